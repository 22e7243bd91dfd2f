package shipengine

import (
	"net/http"

	"waybill/simulator/internal/core"
	"waybill/simulator/internal/ledger"
	"waybill/simulator/internal/wire"
)

// trackingStatuses gives the status code and detail code of each kind of event. The scan of a form is an acceptance.
var trackingStatuses = map[ledger.EventKind]struct{ code, detail string }{
	ledger.EventLabelCreated:      {"NY", "SHIPMENT_CREATED"},
	ledger.EventAcceptancePending: {"AC", "RECEIVED_BY_CARRIER"},
	ledger.EventInTransit:         {"IT", "IN_TRANSIT"},
	ledger.EventOutForDelivery:    {"IT", "OUT_FOR_DELIVERY"},
	ledger.EventDeliveryFailed:    {"AT", "ATTEMPTED_DELIVERY"},
	ledger.EventDelivered:         {"DE", "DELIVERED"},
	ledger.EventException:         {"EX", "DELAYED_NOT_CARRIER"},
	ledger.EventReturned:          {"EX", "RETURN_TO_SENDER"},
}

// trackLabel serves /labels/{label}/track, whose literal pattern would conflict with that of external ids.
func (s *server) trackLabel(w http.ResponseWriter, r *http.Request) {
	charge, found := s.ByLabel(name, r.PathValue("label"))
	if !found || r.PathValue("part") != "track" {
		refuse(w, http.StatusNotFound, apiError{Type: "validation", Code: "invalid_identifier", Message: "There is no such label."})
		return
	}
	s.track(w, r, charge.TrackingNo)
}

func (s *server) trackNumber(w http.ResponseWriter, r *http.Request) {
	if query := r.URL.Query(); query.Get("carrier_id") == "" && query.Get("carrier_code") == "" {
		refuseInvalid(w, "carrier_code", "It or carrier_id is required.")
		return
	}
	s.track(w, r, r.URL.Query().Get("tracking_number"))
}

// track lists the latest event first. It reports a miss as ShipEngine relays one from USPS: "not yet in system", without events.
func (s *server) track(w http.ResponseWriter, r *http.Request, number string) {
	parcels, ok := s.Track(w, r, dialect(false), number)
	if !ok {
		return
	}
	p, found := parcels[number]
	if !found {
		wire.Reply(w, http.StatusOK, wire.Object{"tracking_number": number, "status_code": "NY", "carrier_status_code": "-2147219284", "events": []wire.Object{}})
		return
	}
	log := wire.Object{"tracking_number": number}
	var events []wire.Object
	for _, e := range p.Events(ledger.EventAcceptancePending) {
		status, relayed, place := trackingStatuses[e.Kind], core.USPSEvents[e.Kind], p.Place(e)
		event := wire.Object{
			"status_code": status.code, "status_detail_code": status.detail, "occurred_at": e.At, "event_code": relayed.Code,
			"description": relayed.Text, "city_locality": place.City, "country_code": place.Country, "signer": p.Signer(e),
		}
		if place.State != "" {
			event["state_province"] = place.State
		}
		events = append([]wire.Object{event}, events...)
		log["status_code"], log["status_detail_code"], log["events"] = status.code, status.detail, events
	}
	if at, ok := p.Expected(); ok {
		log["estimated_delivery_date"] = wire.Date(at) + "T00:00:00Z"
	}
	wire.Reply(w, http.StatusOK, log)
}
