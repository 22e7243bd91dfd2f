package fedex

import (
	"slices"
	"time"

	"waybill/simulator/internal/core"
	"waybill/simulator/internal/ledger"
	"waybill/simulator/internal/wire"
)

// scanEvents gives the type, derived status, description and exception of each kind of event.
var scanEvents = map[ledger.EventKind]struct{ eventType, derived, text, exceptionCode, exception string }{
	ledger.EventLabelCreated:   {"OC", "IN", "Shipment information sent to FedEx", "", ""},
	ledger.EventLabelVoided:    {"CA", "CA", "Shipment cancelled by sender", "", ""},
	ledger.EventInTransit:      {"PU", "PU", "Picked up", "", ""},
	ledger.EventOutForDelivery: {"OD", "IT", "On FedEx vehicle for delivery", "", ""},
	ledger.EventDeliveryFailed: {"DE", "DE", "Delivery exception", "08", "Customer not available or business closed"},
	ledger.EventDelivered:      {"DL", "DL", "Delivered", "", ""},
	ledger.EventException:      {"DY", "DY", "Delay", "A52", "Package delayed"},
	ledger.EventReturned:       {"RS", "RS", "Returning package to shipper", "", ""},
}

// addHistory adds a package's latest status and delivery details to its row. If scans is true, it also adds the
// events, latest first.
func addHistory(row wire.Object, p core.Parcel, scans bool) {
	var events []wire.Object
	for _, e := range p.Events(ledger.EventLabelVoided) {
		scan, place := scanEvents[e.Kind], p.Place(e)
		events = slices.Insert(events, 0, wire.Object{
			"eventType": scan.eventType, "derivedStatusCode": scan.derived, "eventDescription": scan.text, "date": e.At.Format(time.RFC3339),
			"exceptionCode": scan.exceptionCode, "exceptionDescription": scan.exception,
			"scanLocation": wire.Object{"city": place.City, "stateOrProvinceCode": place.State, "countryCode": place.Country},
		})
		row["latestStatusDetail"] = wire.Object{"code": scan.eventType, "derivedCode": scan.derived, "description": scan.text}
		if signer := p.Signer(e); signer != "" {
			row["deliveryDetails"] = wire.Object{"receivedByName": signer}
		}
	}
	if scans {
		row["scanEvents"] = events
	}
	if at, ok := p.Expected(); ok {
		row["estimatedDeliveryTimeWindow"] = wire.Object{"window": wire.Object{"ends": at.Format(time.RFC3339)}}
	}
}
