package purchase

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"waybill/internal/timezone"
	"waybill/test/accounts"
	"waybill/test/simbench"
)

func TestMovedShipDateIsThatOfANewOrder(t *testing.T) {
	t.Parallel()
	start := time.Date(2099, 12, 15, 0, 0, 0, 0, time.UTC) // USPS postpones dates that have passed on the real clock.
	for name, schedule := range map[string]string{
		"Default": "",
		"Own":     `, collection_days: [mon, thu], cutoff: "15:00", closed_dates: ["2099-12-28"]`,
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			set := accounts.Start(t, "COMMON", "COMMON"+schedule)
			rapid.Check(t, func(t *rapid.T) {
				ordered := start.Add(time.Duration(rapid.IntRange(0, 40*24).Draw(t, "ordered")) * time.Hour)
				now := ordered.Add(time.Duration(rapid.IntRange(0, 10*24).Draw(t, "waited")) * time.Hour)
				for _, kind := range accounts.Kinds {
					given := simbench.Shipment(accounts.Ground[kind])
					waiting, _, _ := set.Normalize(kind, given, "1", ordered)
					want, _, _ := set.Normalize(kind, given, "2", now)
					if waiting.ShipDate >= timezone.In(now, waiting.TimeZone).Format(time.DateOnly) {
						want = waiting
					}
					account := Account{Carrier: set.Adapter(kind), Calendar: set.Calendar(kind)}
					require.Equal(t, want.ShipDate, currentShipDate(account, &waiting, now), kind)
				}
			})
		})
	}
}
