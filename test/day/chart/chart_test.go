package chart

import (
	"encoding/xml"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"waybill/test"
	"waybill/test/day/record"
)

func TestMain(m *testing.M) { test.Main(m) }

func TestSVG(t *testing.T) {
	t.Parallel()
	at := func(seconds int) time.Time { return time.Date(2026, time.November, 30, 9, 0, seconds, 0, time.UTC) }
	order := func(activity, state string, wait int) *record.Order {
		return &record.Order{Activity: activity, Caller: "A&B", Intent: record.Intent{State: state, Created: at(0), Finished: at(wait)}}
	}
	svg := SVG(&record.Day{
		Start: at(0), Close: at(20),
		Orders: []*record.Order{order("packers", record.Purchased, 20), order("waves", record.Purchased, 40), order("waves", "rejected", 5)},
		Accounts: []*record.Account{{Name: "postal", Ledger: []record.Entry{
			{Kind: record.Charge, At: at(20), Cents: 600}, {Kind: record.Void, At: at(40), Cents: 600},
		}}},
	})
	require.NoError(t, xml.Unmarshal(svg, &struct{}{}))
	text := string(svg)
	require.Equal(t, 2, strings.Count(text, `r="2.5"`), "one point for each label")
	require.Contains(t, text, `cx="450.0" cy="195.0"`, "the packer is in the middle of both axes")
	require.Contains(t, text, `cx="830.0" cy="70.0"`, "the wave is at the top right")
	require.Contains(t, text, "M70 670.0H450.0V420.0H830.0V670.0", "spend rises with the charge and falls with the void")
}

func TestSVGOfEmptyDay(t *testing.T) {
	t.Parallel()
	require.NotContains(t, string(SVG(&record.Day{})), "NaN")
}
