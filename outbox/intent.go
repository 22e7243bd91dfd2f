package outbox

import (
	"strconv"
	"time"

	"waybill/carrier"
)

// Submission is one request that is authenticated, validated and canonical.
type Submission struct {
	CallerID string

	// Key is the bare idempotency key, scoped to the caller.
	Key string

	// Fingerprint is SHA-256 over method, path and the canonical body.
	Fingerprint [32]byte

	// RequestID names the HTTP request; it becomes the instance of a saved problem.
	RequestID string
	Parcel    Parcel
	Carrier   string

	// VoidPrevious has the parcel's label before this one voided once this one is bought, and never before.
	VoidPrevious bool

	// Shipment has the configured defaults filled in: it is what the carrier will get, however
	// the configuration changes later.
	Shipment carrier.Shipment

	// Normalized lists the request fields that normalisation changed.
	Normalized FieldList

	// BuyBy is the time after which no new purchase starts. The zero value means no deadline.
	BuyBy time.Time

	// Fallbacks are further choices after Carrier and Shipment, or nil.
	Fallbacks *Fallbacks

	// Priority is the order's place among those that wait for its account.
	Priority Priority

	// DefaultsOnly is true if the caller gave none of the shipment's references, ship date and exact
	// measures. A worker that knows none of them may then buy the order.
	DefaultsOnly bool
}

// carrierKey is the key sent downstream. It names the caller: keys are scoped per caller, so two
// callers' equal keys must not be one purchase at the carrier. A later generation names nobody where
// the first names the caller, and so is no caller's key of any generation but its own.
func carrierKey(s slot, generation int) string {
	if generation <= 1 {
		return "carrier:" + s.caller + ":" + s.key
	}
	return "carrier::" + strconv.Itoa(generation) + ":" + s.caller + ":" + s.key
}
