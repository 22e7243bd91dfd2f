package usps

import (
	"net/http"
	"strings"
	"time"

	"waybill/simulator/internal/core"
	"waybill/simulator/internal/ledger"
	"waybill/simulator/internal/wire"
)

// labelHandler handles a request about an existing label.
type labelHandler func(w http.ResponseWriter, r *http.Request, charge ledger.Record)

// keyMemory is how long after its mailing date a label can be found by its key.
const keyMemory = 7 * 24 * time.Hour

// byKey finds the latest label that was bought with the request's key. Blind mode finds none.
func (s *server) byKey(next labelHandler) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		s.Delay()
		key, ok := s.readKey(w, r)
		if !ok {
			return
		}
		if key == "" {
			refuse(w, http.StatusBadRequest, "", keyParameter, "It is required.")
			return
		}
		charge, found := s.Ledger.ByKey(key)
		if !found || !servedBy(r, charge) || s.Blind() || !s.Visible(charge) || s.KeyExpired(charge.At) || s.sinceMailing(charge) >= keyMemory {
			refuse(w, http.StatusBadRequest, "160412", keyParameter, "Idempotency-Key not found for a mailing date within the last 7 days")
			return
		}
		w.Header().Set(keyHeader, key)
		next(w, r, charge)
	}
}

func (s *server) byTrackingNo(next labelHandler) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		s.Delay()
		if charge, found := s.ByLabel(name, r.PathValue("trackingNumber")); found && servedBy(r, charge) {
			next(w, r, charge)
		} else {
			refuse(w, http.StatusBadRequest, "160378", "trackingNumber", "Tracking number not found for a mailing date within the last 45 days")
		}
	}
}

// servedBy reports whether the label was sold by the API, domestic or international, that r calls.
func servedBy(r *http.Request, charge ledger.Record) bool {
	return charge.Dialect == name && strings.Contains(r.URL.Path, internationalRoute) == (classes[charge.Order.Service] == internationalRoute)
}

type cancelResponse struct {
	TrackingNumber string `json:"trackingNumber"`
	Status         string `json:"status"`
	DisputeID      string `json:"disputeId,omitzero"`
}

// cancel responds CANCELED, or DISPUTED once the label is manifested, by a SCAN form or on the night after its mailing date.
func (s *server) cancel(w http.ResponseWriter, r *http.Request, charge ledger.Record) {
	if s.formPending(charge) {
		refuse(w, http.StatusBadRequest, "160174", "trackingNumber", "Labels associated with a scan form cannot be canceled")
		return
	}
	switch result := s.Void(charge.LabelID, ""); {
	case result == core.VoidFailed:
		failures[core.Internal](w, r)
	case result == core.VoidLater: // The response is assumed.
		refuse(w, http.StatusBadRequest, "", "", core.OutageMessage)
	case result == core.VoidRefused: // The error inventory lists the code. That a used label gets it is assumed.
		refuse(w, http.StatusBadRequest, "160184", "trackingNumber", "Order cannot be canceled")
	case result != core.Voided:
		refuse(w, http.StatusBadRequest, "", "trackingNumber",
			"A refund request for this order has already been submitted today")
	case s.mailed(charge), len(s.Handovers.ManifestsOf(charge.TrackingNo)) > 0:
		wire.Reply(w, http.StatusOK, cancelResponse{charge.TrackingNo, "DISPUTED", "103789"})
	default:
		wire.Reply(w, http.StatusOK, cancelResponse{charge.TrackingNo, "CANCELED", ""})
	}
}

// mailed reports whether the mailing date has passed.
func (s *server) mailed(charge ledger.Record) bool { return s.sinceMailing(charge) >= 0 }

// sinceMailing returns the time since the end of the label's mailing date.
func (s *server) sinceMailing(charge ledger.Record) time.Duration {
	day, _ := time.Parse(time.DateOnly, ledger.DecodeRequest[orderRequest](charge).Package.MailingDate)
	return s.Now().Sub(day.Add(endOfDate))
}

func (s *server) reprint(w http.ResponseWriter, r *http.Request, charge ledger.Record) {
	var body struct {
		ImageInfo struct {
			ImageType        string `json:"imageType"`
			LabelType        string `json:"labelType"`
			SuppressPostage  bool   `json:"suppressPostage"`
			SuppressMailDate bool   `json:"suppressMailDate"`
		} `json:"imageInfo"`
	}
	_, err := wire.ReadJSON(w, r, &body)
	f := formats[body.ImageInfo.ImageType]
	switch {
	case err != nil:
		refuse(w, http.StatusBadRequest, "", "body", err.Error())
	case f == "":
		refuse(w, http.StatusBadRequest, "", "imageInfo.imageType", "The simulator prints PDF, PNG, ZPL203DPI and ZPL300DPI.")
	case f == "png" && charge.Order.Customs:
		refuse(w, http.StatusBadRequest, "", "imageInfo.imageType", "A label with a customs form cannot be printed as PNG.")
	case charge.Voided:
		refuse(w, http.StatusBadRequest, "160979", "trackingNumber", "Canceled labels are unavailable for reprint")
	case s.mailed(charge):
		refuse(w, http.StatusBadRequest, "160381", "trackingNumber", "Labels past their mailingDate are unavailable for reprint")
	default:
		if n := s.countReprint(charge.LabelID); n <= maxReprints {
			wire.Reply(w, http.StatusOK, newReprint(charge, f, n))
		} else {
			refuse(w, http.StatusBadRequest, "160382", "reprintInfo.reprintCount", "This label has reached the reprint limit of 3 reprints")
		}
	}
}

// maxReprints is shared by reprints by key and by tracking number.
const maxReprints = 3

// countReprint returns the number of the label's next reprint.
func (s *server) countReprint(id string) int {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.reprints[id]++
	return s.reprints[id]
}
