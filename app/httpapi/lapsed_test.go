package httpapi

import (
	"net/http"
	"strconv"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"waybill/outbox/problem"
	"waybill/outbox/recovery"
)

func TestARecoveryAcceptsLapsedOrders(t *testing.T) {
	t.Parallel()
	date := func(days int) string { return strconv.Quote(time.Now().AddDate(0, 0, days).Format(time.DateOnly)) }
	instant := func(d time.Duration) string { return strconv.Quote(time.Now().Add(d).Format(time.RFC3339)) }
	for name, tt := range map[string]struct {
		changes  []string
		accepted bool
	}{
		"Deadline":            {[]string{"buy_by", instant(-time.Minute)}, true},
		"ShipDate":            {[]string{"ship_date", date(-20)}, true},
		"ShipDateAndDeadline": {[]string{"ship_date", date(-2), "buy_by", instant(time.Hour)}, true},
		"PaddedOrderID":       {[]string{"order_id", `"#1101 "`}, true},
		"NeverValid":          {[]string{"buy_by", instant(-time.Minute), "weight_g", "0"}, false},
		"TooFarAhead":         {[]string{"ship_date", date(20)}, false},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			b := setup(t)
			o := orderWith("lapsed", tt.changes...)
			b.post(t, o).requireProblem(t, problem.InvalidRequest)
			require.NoError(t, recovery.Store{DB: b.pool}.Begin(t.Context(), recovery.Restore{LostSince: time.Now().Add(-time.Hour), Actor: "ops", Why: "a test"}))
			got := b.post(t, o)
			if !tt.accepted {
				got.requireProblem(t, problem.InvalidRequest)
				return
			}
			require.Equal(t, http.StatusAccepted, got.status, got.body)
			intent, err := b.api.outbox.AnyIntent(t.Context(), got.intentID(t))
			require.NoError(t, err)
			require.True(t, intent.BuyBy.Before(time.Now()), "it may only be looked up")
		})
	}
}
