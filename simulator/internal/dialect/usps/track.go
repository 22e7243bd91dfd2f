package usps

import (
	"net/http"
	"slices"
	"strconv"
	"time"

	"waybill/simulator/internal/core"
	"waybill/simulator/internal/ledger"
	"waybill/simulator/internal/wire"
)

const maxTracked = 35

func (s *server) track(w http.ResponseWriter, r *http.Request) {
	var body []struct {
		TrackingNumber string `json:"trackingNumber"`

		// MailingDate selects among parcels with the same number. The simulator never reuses a number, so it checks only the format.
		MailingDate string `json:"mailingDate"`
	}
	if _, err := wire.ReadJSON(w, r, &body); err != nil || len(body) == 0 || len(body) > maxTracked {
		refuse(w, http.StatusBadRequest, "", "body", "The request must list 1 to 35 tracking numbers.")
		return
	}
	var numbers []string
	for _, item := range body {
		if _, err := time.Parse(time.DateOnly, item.MailingDate); err != nil && item.MailingDate != "" {
			refuse(w, http.StatusBadRequest, "", "mailingDate", "The mailing date must have the format YYYY-MM-DD.")
			return
		}
		numbers = append(numbers, item.TrackingNumber)
	}
	parcels, ok := s.Track(w, r, dialect, numbers...)
	if !ok {
		return
	}
	if len(parcels) == 0 {
		refuse(w, http.StatusNotFound, "150002", "trackingNumber", "The tracking number may be incorrect or the status update is not yet available.")
		return
	}
	status, results := http.StatusOK, make([]wire.Object, len(numbers))
	for i, no := range numbers {
		results[i] = wire.Object{"trackingNumber": no}
		if p, found := parcels[no]; found {
			results[i]["trackingEvents"] = eventsOf(p)
			if at, ok := p.Expected(); ok {
				results[i]["deliveryDateExpectation"] = wire.Object{"expectedDeliveryDate": wire.Date(at)}
			}
		} else {
			status, results[i]["statusCode"] = http.StatusMultiStatus, strconv.Itoa(http.StatusNotFound)
			results[i]["error"] = wire.Object{"code": "404", "message": "Tracking information is not available."}
		}
	}
	wire.Reply(w, status, results)
}

// eventsOf returns a parcel's events, latest first.
func eventsOf(p core.Parcel) (events []wire.Object) {
	for _, e := range slices.Backward(p.Events(ledger.EventAcceptancePending)) {
		event, place := core.USPSEvents[e.Kind], p.Place(e)
		events = append(events, wire.Object{
			"eventCode": event.Code, "eventType": event.Text, "GMTTimestamp": e.At.UTC().Format(time.RFC3339),
			"eventCity": place.City, "eventState": place.State, "recipientName": p.Signer(e),
		})
	}
	return events
}
