package usps

import (
	"net/http"
	"time"

	"waybill/carrier/sim/simserver/internal/core"
	"waybill/carrier/sim/simserver/internal/ledger"
	"waybill/carrier/sim/simserver/internal/wire"
)

// labelHandler handles a request about an existing label.
type labelHandler func(w http.ResponseWriter, r *http.Request, charge ledger.Record)

// byKey finds the label by its idempotency key. These routes exist only in keyed mode.
func (s *server) byKey(next labelHandler) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		s.Delay()
		key, ok := s.readKey(w, r)
		if !ok {
			return
		}
		switch charge, found := s.ByKey(key); {
		case !s.Keyed() || key == "":
			refuse(w, http.StatusNotFound, "", keyHeader, "There is no such resource.")
		case !found || charge.Dialect != name:
			refuse(w, http.StatusBadRequest, "", keyHeader, "Order not found")
		default:
			w.Header().Set(keyHeader, key)
			next(w, r, charge)
		}
	}
}

func (s *server) byTrackingNo(next labelHandler) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		s.Delay()
		if charge, found := s.ByLabel(name, r.PathValue("trackingNumber")); found {
			next(w, r, charge)
		} else {
			refuse(w, http.StatusBadRequest, "", "trackingNumber", "Order not found")
		}
	}
}

type cancelResponse struct {
	TrackingNumber string `json:"trackingNumber"`
	Status         string `json:"status"`
	DisputeID      string `json:"disputeId,omitzero"`
}

// cancel responds CANCELED, or DISPUTED once the label is manifested, on the night after its mailing date.
func (s *server) cancel(w http.ResponseWriter, r *http.Request, charge ledger.Record) {
	switch result := s.Void(charge.LabelID, ""); {
	case result == core.VoidFailed:
		failures[core.Internal](w, r)
	case result != core.Voided:
		refuse(w, http.StatusBadRequest, "", "trackingNumber",
			"A refund request for this order has already been submitted today")
	case s.mailed(charge):
		wire.Reply(w, http.StatusOK, cancelResponse{charge.TrackingNo, "DISPUTED", "103789"})
	default:
		wire.Reply(w, http.StatusOK, cancelResponse{charge.TrackingNo, "CANCELED", ""})
	}
}

// mailed reports whether the mailing date has passed.
func (s *server) mailed(charge ledger.Record) bool {
	day, _ := time.Parse(time.DateOnly, ledger.DecodeRequest[orderRequest](charge).Package.MailingDate)
	return !s.Now().Before(day.Add(35 * time.Hour)) // midnight in American Samoa
}

func (s *server) reprint(w http.ResponseWriter, r *http.Request, charge ledger.Record) {
	var body struct {
		ImageInfo imageInfo `json:"imageInfo"`
	}
	_, err := wire.ReadJSON(w, r, &body)
	f := formats[body.ImageInfo.ImageType]
	switch {
	case err != nil:
		refuse(w, http.StatusBadRequest, "", "body", err.Error())
	case f == "":
		refuse(w, http.StatusBadRequest, "", "imageInfo.imageType", "The simulator prints PDF, PNG, ZPL203DPI and ZPL300DPI.")
	case charge.Voided:
		refuse(w, http.StatusBadRequest, "", "trackingNumber", "Canceled labels are not eligible for reprint")
	case s.mailed(charge):
		refuse(w, http.StatusBadRequest, "", "trackingNumber", "The mailing date is over")
	case !s.countReprint(charge.LabelID):
		refuse(w, http.StatusBadRequest, "", "trackingNumber", "The label was printed as often as can be")
	default:
		wire.Reply(w, http.StatusOK, newReprint(charge, f))
	}
}

const maxReprints = 3

// countReprint counts a reprint, or returns false if the label has reached the limit.
func (s *server) countReprint(id string) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.reprints[id] >= maxReprints {
		return false
	}
	s.reprints[id]++
	return true
}
