package carrier

import (
	"context"
	"time"
)

// Tracker is a carrier that can tell whether it has physically received a parcel.
type Tracker interface {
	Carrier

	// TrackingRules never changes while the process runs.
	TrackingRules() TrackingRules

	// Track returns one Scan per parcel, in the same order, for at most [TrackingRules.BatchSize] parcels. It
	// sends one tracking request, costs nothing and is safe to repeat. The error may wrap an [*AccountError].
	Track(ctx context.Context, parcels []ParcelRef) ([]Scan, error)

	// RefundTerms returns the terms for an unused label of the service. It calls no carrier.
	RefundTerms(service string) RefundTerms
}

// TrackingRules describes an account's tracking requests.
type TrackingRules struct {
	// BatchSize is the number of parcels per request. It is 0 if the account is not set up for tracking.
	BatchSize int
}

// RefundTerms says what an unused label costs.
type RefundTerms struct {
	// Prepaid is true if the label is paid for at purchase, so that only a void recovers the money.
	Prepaid bool

	// Window is how long after the purchase the carrier accepts a void.
	Window time.Duration
}

// ScanState is what tracking shows about a parcel.
type ScanState string

// The states of a parcel.
const (
	// Scanned means that the history has a physical event. A manifest's scan is not one.
	Scanned ScanState = "scanned"

	// NotScanned means that the carrier knows the label and shows no physical event.
	NotScanned ScanState = "not_scanned"

	// ScanUnknown covers everything else, including "not found". It never means that the label is unused.
	ScanUnknown ScanState = "unknown"
)

// Scan is the tracking result of one parcel.
type Scan struct {
	State ScanState

	// At is the time of the first physical event. It is the zero time if the carrier gave none with a zone.
	At time.Time
}
