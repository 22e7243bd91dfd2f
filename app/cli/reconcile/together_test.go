package reconcile

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// numbered returns a line for each number from first to last.
func numbered(format string, first, last int) (lines []string) {
	for n := first; n <= last; n++ {
		lines = append(lines, fmt.Sprintf(format, n))
	}
	return lines
}

func TestSmallDifferencesAreDisputedAndCreditedAsOne(t *testing.T) {
	t.Parallel()
	b := setup(t)
	for n := 1; n <= 10; n++ {
		b.buy(label{n: n, cents: 1000})
	}
	config := b.nightlyConfig("")
	b.bill("I1", "2015-03-09", slices.Concat(numbered("freight %d 12.00", 1, 10), numbered("tax %d 2.40", 1, 10))...)
	require.Equal(t, exitFindings, b.nightly(config, 10).status)
	require.Equal(t, 1, b.count("findings"))
	require.Equal(t, []string{"I1 24.00 120.00"}, b.owed())
	id := b.findingID("small_differences")
	for _, flag := range []string{"--kind=small_differences", "--group=small_differences", "--cause=base_rate"} {
		require.Contains(t, b.must("findings", "list", flag), id)
		b.refuses([]string{"findings", "list", flag + "x"}, "kind of finding")
	}
	b.decide("dispute", id)
	require.Equal(t, []string{"24.00 4.00"}, b.columns(b.must("disputes", "file", "--carrier=sim"), "amount_claimed", "tax"))

	b.bill("C1", "2015-03-16", slices.Concat(numbered("freight %d -2.00", 1, 6), numbered("tax %d -0.40", 1, 6))...)
	require.Equal(t, exitClean, b.nightly(config, 16).status)
	require.Equal(t, []string{"C1 0.00 0.00", "I1 9.60 120.00"}, b.owed())
	require.Equal(t, "14.40", b.recovered())

	b.must("credits", "record", id, "--amount=2.40", "--date=2015-03-16", "--reference=portal")
	for _, flags := range [][]string{nil, nil, {"--full"}} {
		b.nightly(config, 17, flags...)
		require.Equal(t, []string{"C1 0.00 0.00", "I1 7.20 120.00"}, b.owed())
		require.Len(t, b.columns(b.must("findings", "parcels", id), "tracking_no"), 10)
	}
	b.bill("C2", "2015-03-23", slices.Concat(numbered("adjustment %d -2.00", 7, 10), numbered("tax %d -0.40", 7, 10))...)
	require.Equal(t, exitClean, b.nightly(config, 23).status)
	require.Equal(t, "24.00", b.recovered())
	require.Equal(t, map[string]int64{"freight": 10000, "tax": 2000, "payable": -12000}, b.marchLedger())
}

func TestWhichSmallDifferencesAreUnusual(t *testing.T) {
	t.Parallel()
	b := setup(t)
	for n := 1; n <= 60; n++ {
		b.buy(label{n: n, cents: 1000})
	}
	for _, tt := range []struct {
		name               string
		same, later, found []string
	}{
		{name: "2% of the quotes", same: slices.Concat(numbered("residential %d 2.00", 1, 3), numbered("weight %d 2.00", 21, 23))},
		{name: "more than 2%", same: slices.Concat(numbered("residential %d 2.00", 1, 3), numbered("weight %d 2.01", 21, 23)), found: []string{"12.03"}},
		{
			name: "one price and four corrections", same: append(numbered("weight %d 2.50", 1, 4), "unknown 5 2.01"),
			found: []string{"10.00", "2.01"},
		},
		{name: "four parcels with two causes", same: slices.Concat(numbered("residential %d 2.00", 1, 4), numbered("weight %d 2.50", 1, 4))},
		{name: "half of the parcels", same: numbered("unknown %d 0.10", 1, 30)},
		{name: "most parcels", same: numbered("unknown %d 0.10", 1, 31), found: []string{"3.10"}},
		{name: "rounding", same: numbered("fuel %d 0.01", 1, 60)},
		{name: "a few late corrections", later: numbered("weight %d 2.00", 1, 6)},
		{name: "many late corrections", later: numbered("weight %d 2.00", 1, 7), found: []string{"14.00"}},
	} {
		b.bill("I1", "2015-03-09", append(numbered("freight %d 10.00", 1, 60), tt.same...)...)
		b.bill("I2", "2015-03-16", append(tt.later, "invoice_level - 9.00")...)
		b.run("--no-store")
		var found []string
		for _, e := range b.exceptionRows() {
			if e["severity"] != "info" {
				found = append(found, e["difference"])
			}
		}
		require.ElementsMatch(t, tt.found, found, tt.name)
	}
}

func TestANightSkipsAcknowledgedFindingsUntilTheyChange(t *testing.T) {
	t.Parallel()
	b := setup(t)
	config := b.nightlyConfig("")
	b.bill("I1", "2015-03-02", numbered("freight X%d 10.00", 1, 3)...)
	b.nightly(config, 2)
	b.bill("I2", "2015-03-03", numbered("freight Y%d 10.00", 1, 200)...)
	b.nightly(config, 3)
	b.must(append([]string{"findings", "ack", "--why=ours"}, b.columns(b.reported("2015-03-03/sim/exceptions.csv"), "finding_id")...)...)
	b.nightly(config, 4)
	b.nightly(config, 5)
	require.Len(t, b.table("2015-03-05/sim/exceptions.csv"), 200)
	require.Equal(t, 203, b.count("findings WHERE state = 'acknowledged'"))

	b.decide("reopen", b.findingID("X1"))
	b.bill("C1", "2015-03-06", "freight X2 -10.00")
	require.Equal(t, exitFindings, b.nightly(config, 6).status)
	require.Equal(t, 3, b.count("findings WHERE (tracking_no, state) IN (('X1', 'open'), ('X2', 'cleared'), ('X3', 'acknowledged'))"))
}

func TestFreightThatAnotherPartyPaysIsAChargeback(t *testing.T) {
	t.Parallel()
	b := setup(t)
	b.buy(label{n: 1})
	b.buy(label{n: 2})
	b.exec(`UPDATE labels SET billed_on_use = true; UPDATE label_intents SET request = '{"billing": {"payer": "third_party"}}'`)
	b.bill("I1", "2015-03-09", "freight 1 8.40")
	b.run()
	require.Equal(t, []string{"error chargeback SIM000001 8.40"}, b.exceptions())
	require.Empty(t, b.table("accruals.csv"))
}

func TestAPriceRiseIsClaimedWithoutTheCorrections(t *testing.T) {
	t.Parallel()
	b := setup(t)
	for n := 1; n <= 30; n++ {
		b.buy(label{n: n, cents: 1000})
	}
	config := b.nightlyConfig("")
	b.bill("I1", "2015-03-09", slices.Concat(numbered("freight %d 10.40", 1, 30), numbered("weight %d 1.50", 1, 5))...)
	b.nightly(config, 10)
	require.Equal(t, []string{"I1 19.50 300.00"}, b.owed())
	require.Contains(t, b.must("findings", "groups", "--cause=base_rate"), "1 finding, 12.00 USD")
	require.Contains(t, b.must("findings", "groups", "--group=corrections"), "1 finding, 7.50 USD")
	withCause := func(cause string) string { return strings.Fields(b.must("findings", "list", "--cause="+cause))[0] }
	b.decide("dispute", withCause("base_rate"))
	b.decide("ack", withCause("weight"))
	require.Equal(t, exitClean, b.nightly(config, 11, "--full").status)
	require.Equal(t, []string{"12.00"}, b.columns(b.must("disputes", "file", "--carrier=sim"), "amount_claimed"))
}
