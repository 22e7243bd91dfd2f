package native

import (
	"net/http"

	"waybill/simulator/internal/core"
	"waybill/simulator/internal/ledger"
	"waybill/simulator/internal/wire"
)

func (s *server) track(w http.ResponseWriter, r *http.Request) {
	list, ok := readParcels(w, r, maxTracked)
	if !ok {
		return
	}
	parcels, ok := s.Track(w, r, dialect, list.TrackingNos...)
	if !ok {
		return
	}
	var results []wire.Object
	for _, no := range list.TrackingNos {
		result := wire.Object{"tracking_no": no, "status": "not_found"}
		if parcel, found := parcels[no]; found {
			result = trackedParcel(parcel)
		}
		results = append(results, result)
	}
	wire.Reply(w, http.StatusOK, wire.Object{"parcels": results})
}

func trackedParcel(p core.Parcel) wire.Object {
	var events []wire.Object
	for _, e := range p.Events() {
		place := p.Place(e)
		events = append(events, wire.Object{
			"type": e.Kind, "at": e.At, "description": eventTexts[e.Kind], "city": place.City, "state": place.State, "country": place.Country,
		})
	}
	result := wire.Object{"tracking_no": p.TrackingNo, "status": "created", "events": events}
	if at := p.ScannedAt(); !at.IsZero() {
		result["status"], result["scanned_at"] = "scanned", at
	}
	if at, ok := p.Expected(); ok {
		result["expected_on"] = wire.Date(at)
	}
	return result
}

var eventTexts = map[ledger.EventKind]string{
	ledger.EventLabelCreated:      "Label created",
	ledger.EventAcceptancePending: "Manifest scanned, acceptance pending",
	ledger.EventInTransit:         "In transit",
	ledger.EventOutForDelivery:    "Out for delivery",
	ledger.EventDeliveryFailed:    "Delivery attempted",
	ledger.EventDelivered:         "Delivered",
	ledger.EventException:         "Delayed",
	ledger.EventReturned:          "Returned to sender",
}
