package purchase

import (
	"time"

	"waybill/carrier"
	"waybill/internal/timezone"
)

// currentShipDate returns the ship date for a new purchase or quote. It is the shipment's own date, unless that has passed
// at the warehouse. It is then the date that a new order would get.
// The repeat of an open call must not use it, because a repeat needs the same bytes.
func currentShipDate(account Account, ship *carrier.Shipment, now time.Time) string {
	today := timezone.In(now, ship.TimeZone).Format(time.DateOnly)
	if ship.ShipDate == "" || ship.ShipDate >= today {
		return ship.ShipDate
	}
	moved := *ship
	if account.Calendar != nil {
		moved.ShipDate = account.Calendar.NextShipDate(moved, now)
	}
	if r, ok := account.Carrier.(carrier.Rescheduler); ok {
		return max(today, moved.ShipDate, r.Reschedule(moved))
	}
	return max(today, moved.ShipDate)
}
