package root

import (
	"cmp"
	"time"

	"waybill/carrier"
	"waybill/carrier/catalog"
)

const (
	missingPhone       = "no phone number is configured for the sender, and ShipEngine may refuse an order without one"
	missingPhoneRemedy = "In carriers.yaml, add phone to default_ship_from, or set the account's fallback_phone."
)

// mayMissPhone reports whether an account would send orders without a sender's phone number that its carrier may want.
// Waybill still sends those orders, because a refusal is not certain.
func mayMissPhone(carriers *catalog.Catalog, name string) bool {
	sender := cmp.Or(carriers.DefaultShipFrom, &carrier.Address{})
	sent, _, _ := carriers.Normalize(name, carrier.Shipment{ShipFrom: *sender}, "", time.Time{})
	return carriers.Account(name).Kind == "shipengine" && sent.ShipFrom.Phone == ""
}
