package settle

import (
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"waybill/carrier"
)

func TestWarnings(t *testing.T) {
	t.Parallel()
	const number = "1Z5R89390357567127"
	usd := func(cents int64) carrier.Money { return carrier.Money{Cents: cents, Currency: "USD"} }
	twin := pastLabel{Service: "03", Country: "US", Currency: "USD", WeightG: 1200, Cents: 600, Pieces: 1}
	freight := twin
	freight.Cents = 90_000
	for name, tt := range map[string]struct {
		edit func(*expectation, *carrier.Label)
		want string
	}{
		"Plausible": {func(*expectation, *carrier.Label) {}, ""},
		"Format":    {func(_ *expectation, l *carrier.Label) { l.TrackingNo = "oops" }, `"oops" does not look like a tracking number of the account east.`},
		"Piece": {func(_ *expectation, l *carrier.Label) {
			l.Pieces = []carrier.LabelPiece{{TrackingNo: number}, {TrackingNo: "1Z5R89390357567128"}}
		}, "The tracking number 1Z5R89390357567128 has a wrong check digit, so it is probably mistyped."},
		"NumberFromTheCarrier": {func(e *expectation, l *carrier.Label) {
			l.TrackingNo, e.shown = "NEW", map[string]carrier.Money{"NEW": {}}
		}, ""},
		"Service": {func(_ *expectation, l *carrier.Label) { l.Service = "01" }, "The service is 01, but the order asks for 03."},
		"Cents": {
			func(_ *expectation, l *carrier.Label) { l.Cost = usd(60_000) }, "The cost is 600.00 USD, but similar labels of this account cost 6.00 USD.",
		},
		"Dollars": {func(_ *expectation, l *carrier.Label) { l.Cost = usd(6) }, "The cost is 0.06 USD, but similar labels of this account cost 6.00 USD."},
		"Zero": {
			func(_ *expectation, l *carrier.Label) { l.Cost = usd(0) }, "The cost is zero. If the carrier has not stated the price, record it as unknown.",
		},
		"Unknown": {func(_ *expectation, l *carrier.Label) { l.Cost, l.CostUnknown = usd(0), true }, ""},
		"Limit": {
			func(e *expectation, _ *carrier.Label) { e.shipment.MaxCostCents = new(int64(649)) }, "The cost is 6.50 USD, but the order's limit is 6.49 USD.",
		},
		"Quote":          {func(e *expectation, _ *carrier.Label) { e.quotes["03"] = usd(300) }, "The cost is 6.50 USD, but the carrier stated 3.00 USD."},
		"QuoteOutweighs": {func(e *expectation, l *carrier.Label) { e.quotes["03"], l.Cost = usd(9000), usd(9900) }, ""},
		"Heavier":        {func(e *expectation, l *carrier.Label) { e.shipment.WeightG, l.Cost = 30_000, usd(4500) }, ""},
		"NothingSimilar": {
			func(e *expectation, l *carrier.Label) { e.shipment.WeightG, l.Cost = 30_000, usd(450_000) },
			"The cost is 4500.00 USD, but recent labels of this account cost 6.00 USD.",
		},
		"OneOutlier": {
			func(e *expectation, l *carrier.Label) {
				e.recent, l.Cost = append(slices.Repeat(e.recent, 30), freight), usd(60_000)
			},
			"The cost is 600.00 USD, but similar labels of this account cost 6.00 USD.",
		},
		"NothingKnown": {func(e *expectation, l *carrier.Label) { *e, l.Cost = expectation{}, usd(60_000) }, ""},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			e := expectation{
				account:  account{name: "east", kind: "ups", currency: "USD", recent: []pastLabel{twin}},
				shipment: carrier.Shipment{Service: "03", WeightG: 1000, ShipTo: carrier.Address{Country: "US"}},
				quotes:   map[string]carrier.Money{"03": {}},
			}
			l := &carrier.Label{TrackingNo: number, Service: "03", Cost: usd(650)}
			tt.edit(&e, l)
			require.Equal(t, tt.want, strings.Join(e.warnings(l), " "))
		})
	}
}
