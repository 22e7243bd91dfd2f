package purchase

import (
	"time"

	"waybill/carrier"
	"waybill/internal/platform/timezone"
)

// currentShipDate returns the ship date for a new purchase or quote. It is the shipment's own date, unless that has passed
// at the warehouse. The repeat of an open call must not use it, because a repeat needs the same bytes.
func currentShipDate(adapter carrier.Carrier, ship *carrier.Shipment, now time.Time) string {
	today := timezone.In(now, ship.TimeZone).Format(time.DateOnly)
	if ship.ShipDate == "" || ship.ShipDate >= today {
		return ship.ShipDate
	}
	if r, ok := adapter.(carrier.Rescheduler); ok {
		return max(today, r.Reschedule(*ship))
	}
	return today
}
