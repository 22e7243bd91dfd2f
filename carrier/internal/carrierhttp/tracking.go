package carrierhttp

import (
	"errors"
	"fmt"
	"net/http"
	"regexp"
	"time"

	"waybill/carrier"
)

// Day is the unit of refund windows.
const Day = 24 * time.Hour

// ErrUnreadableTracking is returned for a successful response that holds no tracking results.
var ErrUnreadableTracking = errors.New("the carrier's response is not a tracking result")

// CheckBatch returns an error unless there are 1 to size parcels.
func CheckBatch(parcels []carrier.ParcelRef, size int) error {
	switch {
	case size == 0:
		return errors.New("the account has no tracking credentials")
	case len(parcels) == 0 || len(parcels) > size:
		return fmt.Errorf("a tracking request takes 1 to %d parcels, not %d", size, len(parcels))
	}
	return nil
}

// TrackingError describes a refused tracking request. Carriers grant access to tracking separately, so it wraps
// a [*carrier.AccountError] only for a rate limit that purchases share.
func (a Answer) TrackingError(quota Quota) error {
	if a.Status == http.StatusTooManyRequests && quota == SharedQuota {
		return a.Err()
	}
	return fmt.Errorf("the carrier responded to a tracking request with status %d", a.Status)
}

// History reduces a parcel's statuses and events to a scan. The zero value is [carrier.ScanUnknown].
type History struct {
	physical, created, unrecognised, formScanned bool
	first                                        time.Time
}

// Scans returns one scan per parcel, in order. record adds the parcel's statuses and events to an empty history.
func Scans(parcels []carrier.ParcelRef, record func(*History, carrier.ParcelRef)) []carrier.Scan {
	scans := make([]carrier.Scan, len(parcels))
	for i, parcel := range parcels {
		var history History
		record(&history, parcel)
		scans[i] = history.Scan()
	}
	return scans
}

// Add records a status or event: [carrier.Scanned] if it is physical, [carrier.NotScanned] if it concerns only
// the label's data, and [carrier.ScanUnknown] otherwise. The timestamp is used only if it is RFC 3339, with a zone.
func (h *History) Add(kind carrier.ScanState, timestamp string) {
	switch kind {
	case carrier.Scanned:
		h.physical = true
		if at, err := time.Parse(time.RFC3339, timestamp); err == nil && (h.first.IsZero() || at.Before(h.first)) {
			h.first = at.UTC()
		}
	case carrier.NotScanned:
		h.created = true
	default:
		h.unrecognised = true
	}
}

// formScanMessage is USPS's text for the event that a SCAN form creates.
var formScanMessage = regexp.MustCompile(`(?i)acceptance pending`)

// AddRelayed is [History.Add] for an event that an aggregator relays, with the carrier's own code and message.
// Aggregators report the scan of a SCAN form as a movement of every parcel on it, even one that was left behind.
func (h *History) AddRelayed(kind carrier.ScanState, timestamp, code, message string) {
	if code == "TM" || formScanMessage.MatchString(message) {
		kind, h.formScanned = carrier.NotScanned, true
	}
	h.Add(kind, timestamp)
}

// FormScanned reports whether an event was the scan of a form, which explains a status of "in transit".
func (h *History) FormScanned() bool { return h.formScanned }

// Scan returns the result. One physical event is enough, and one unrecognised event rules out NotScanned.
func (h *History) Scan() carrier.Scan {
	switch {
	case h.physical:
		return carrier.Scan{State: carrier.Scanned, At: h.first}
	case h.created && !h.unrecognised:
		return carrier.Scan{State: carrier.NotScanned}
	}
	return carrier.Scan{State: carrier.ScanUnknown}
}
