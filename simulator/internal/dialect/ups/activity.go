package ups

import (
	"slices"

	"waybill/simulator/internal/core"
	"waybill/simulator/internal/ledger"
	"waybill/simulator/internal/wire"
)

// activityStatuses gives the type, code, status code and description of each kind of event.
var activityStatuses = map[ledger.EventKind]struct{ activityType, code, statusCode, text string }{
	ledger.EventLabelCreated:   {"M", "MP", "003", "Shipper created a label, UPS has not received the package yet. "},
	ledger.EventLabelVoided:    {"MV", "VP", "007", "Manifest cancelled and shipment voided"},
	ledger.EventInTransit:      {"I", "OR", "160", "Origin Scan"},
	ledger.EventOutForDelivery: {"I", "OT", "021", "Out For Delivery Today"},
	ledger.EventDeliveryFailed: {"X", "48", "022", "The receiver was not available for delivery."},
	ledger.EventDelivered:      {"D", "FS", "011", "DELIVERED "},
	ledger.EventException:      {"X", "7W", "052", "Severe weather conditions have delayed delivery."},
	ledger.EventReturned:       {"X", "3N", "035", "The package was not picked up by the receiver and will be returned to sender."},
}

// addHistory adds a package's activities, latest first, with its current status and delivery details.
func addHistory(tracked wire.Object, p core.Parcel) {
	var activities []wire.Object
	for _, e := range p.Events(ledger.EventLabelVoided) {
		status, place, at := activityStatuses[e.Kind], p.Place(e), e.At.UTC()
		activities = slices.Insert(activities, 0, wire.Object{
			"status":   wire.Object{"type": status.activityType, "code": status.code, "statusCode": status.statusCode, "description": status.text},
			"location": wire.Object{"address": wire.Object{"city": place.City, "stateProvince": place.State, "countryCode": place.Country}},
			"date":     at.Format(dateLayout), "time": at.Format("150405"), "gmtOffset": "+00:00", "logicalScan": false,
		})
		tracked["activity"], tracked["currentStatus"] = activities, wire.Object{"code": status.statusCode}
		if signer := p.Signer(e); signer != "" {
			tracked["deliveryInformation"] = wire.Object{"receivedBy": signer}
		}
	}
	if at, ok := p.Expected(); ok {
		tracked["deliveryDate"] = []wire.Object{{"type": "SDD", "date": at.Format(dateLayout)}}
	}
}
