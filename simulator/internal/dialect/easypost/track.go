package easypost

import (
	"net/http"

	"waybill/simulator/internal/core"
	"waybill/simulator/internal/ledger"
	"waybill/simulator/internal/wire"
)

// trackerStatuses gives the status and status detail of each kind of event.
var trackerStatuses = map[ledger.EventKind]struct{ status, detail string }{
	ledger.EventLabelCreated:      {"pre_transit", "label_created"},
	ledger.EventAcceptancePending: {"in_transit", "status_update"},
	ledger.EventInTransit:         {"in_transit", "received_at_origin_facility"},
	ledger.EventOutForDelivery:    {"out_for_delivery", "out_for_delivery"},
	ledger.EventDeliveryFailed:    {"in_transit", "delivery_exception"},
	ledger.EventDelivered:         {"delivered", "arrived_at_destination"},
	ledger.EventException:         {"failure", "weather_delay"},
	ledger.EventReturned:          {"return_to_sender", "return"},
}

// trackers returns the trackers that exist. The scan of a form shows as a movement.
func (s *server) trackers(w http.ResponseWriter, r *http.Request) {
	var body struct {
		Codes []string `json:"tracking_codes"`
	}
	if _, err := wire.ReadJSON(w, r, &body); err != nil || len(body.Codes) == 0 {
		refuseInvalid(w, "tracking_codes", "cannot be blank")
		return
	}
	parcels, ok := s.Track(w, r, dialect(http.StatusOK), body.Codes...)
	if !ok {
		return
	}
	var trackers []wire.Object
	for _, parcel := range parcels {
		trackers = append(trackers, newTracker(parcel))
	}
	wire.Reply(w, http.StatusOK, wire.Object{"trackers": wire.Page(trackers, 1, defaultPageSize), "has_more": len(trackers) > defaultPageSize})
}

// withTracker adds the tracker of a purchased shipment.
func (s *server) withTracker(sh shipment) shipment {
	if sh.TrackingCode == nil {
		return sh
	}
	if parcel, found := s.Parcel(name, *sh.TrackingCode); found {
		sh.Tracker = newTracker(parcel)
	}
	return sh
}

func newTracker(p core.Parcel) wire.Object {
	tracker := wire.Object{"object": "Tracker", "tracking_code": p.TrackingNo, "signed_by": nil, "est_delivery_date": nil}
	var details []wire.Object
	for _, e := range p.Events(ledger.EventAcceptancePending) {
		state, relayed, place := trackerStatuses[e.Kind], core.USPSEvents[e.Kind], p.Place(e)
		details = append(details, wire.Object{
			"object": "TrackingDetail", "status": state.status, "status_detail": state.detail, "datetime": e.At,
			"carrier_code": relayed.Code, "message": relayed.Text,
			"tracking_location": wire.Object{"city": place.City, "state": place.State, "country": place.Country, "zip": place.PostalCode},
		})
		tracker["status"], tracker["status_detail"], tracker["tracking_details"] = state.status, state.detail, details
		if signer := p.Signer(e); signer != "" {
			tracker["signed_by"] = signer
		}
	}
	if at, ok := p.Expected(); ok {
		tracker["est_delivery_date"] = wire.Date(at) + "T00:00:00Z"
	}
	return tracker
}
