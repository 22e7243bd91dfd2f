package order

import (
	"time"

	"waybill/carrier"
	"waybill/carrier/catalog"
	"waybill/outbox/strictjson"
)

// Choice names the account that an order is checked for. Service and Format replace the order's own,
// unless they are empty.
type Choice struct {
	Carrier, Service string
	Format           carrier.Format
}

// DecodeShipment decodes and validates an order as [Service.Submit] does, and returns its normalised
// shipment. It stores nothing, so it ignores the order's deadline and failover.
func DecodeShipment(body []byte, choice Choice, carriers *catalog.Catalog, now time.Time) (carrier.Shipment, error) {
	var wire labelRequest
	found, err := decoder.Decode(body, &wire)
	if err != nil {
		return carrier.Shipment{}, err
	}
	if wire.Carrier != nil && *wire.Carrier != choice.Carrier {
		found.Add("/carrier", "must be "+choice.Carrier+", or omitted")
	}
	wire.Carrier = &choice.Carrier
	if choice.Service != "" {
		wire.Service = &choice.Service
	}
	if choice.Format != "" {
		wire.LabelFormat = strictjson.Keyword(choice.Format)
	}
	shipment := wire.validate(&found, carriers, now)
	return shipment, found.Err()
}
