// Package manifest hands labels over to carriers at the end of the day. It owns the tables manifests,
// manifest_batches, manifest_labels and manifest_forms.
//
// A manifest is split into batches, one per carrier request. Like a purchase, a batch's call is committed
// as open before it is sent, under a lease, and only a known outcome closes it. While a call is open, the
// batch's labels do not change and the only request is a lookup. Between calls, a batch is divided if
// its labels turn out to need several requests.
package manifest

import (
	"slices"
	"time"
	"uuid"

	"github.com/jackc/pgx/v5"
	"github.com/riverqueue/river"

	"waybill/carrier"
	"waybill/outbox/internal/admission"
	"waybill/outbox/internal/txn"
)

// Carriers resolves the names of accounts. A *catalog.Catalog implements it.
type Carriers interface {
	Names() []string
	Carrier(name string) (carrier.Carrier, bool)
	ID(name string) string
	Name(id string) string
}

// Service creates and reads manifests. It takes and returns the names of accounts, and calls no carrier.
// A request that it refuses gets a *problem.Error.
type Service struct {
	txn      txn.Runner
	river    *river.Client[pgx.Tx]
	conns    *admission.ConnLimiter
	carriers Carriers
}

// NewService returns a Service whose slow queries are limited by conns.
func NewService(runner txn.Runner, client *river.Client[pgx.Tx], conns *admission.ConnLimiter, carriers Carriers) *Service {
	return &Service{txn: runner, river: client, conns: conns, carriers: carriers}
}

// The states of a manifest. A batch has one of the first four.
const (
	Pending = "pending"
	Created = "created"
	Failed  = "failed"
	InDoubt = "in_doubt"
	Partial = "partial" // Some batches were created and others failed.
	Empty   = "empty"   // No label was eligible.
)

// The reasons why a label is left off.
const (
	offNotFound     = "not_found"
	offManifested   = "already_manifested"
	offVoided       = "voided"
	offVoiding      = "voiding"
	offHeld         = "held"
	offReplaced     = "replaced"
	offDiscarded    = "discarded"
	offTest         = "test"
	offErased       = "erased"
	offNotEligible  = "not_eligible"
	offOtherAccount = "other_account"
	offRefused      = "refused" // The carrier named it when it rejected the request.
	offOmitted      = "omitted" // The carrier made a form without it.
	offFailed       = "failed"  // Its batch has failed.
)

// The reasons of a batch: what it waits for, or why it has ended without a form.
const (
	reasonQueued         = "queued"
	reasonAccountBusy    = "account_busy"
	reasonAccountRemoved = "account_removed"
	reasonVoids          = "waiting_for_voids"
	reasonProcessing     = "carrier_processing"
	reasonUnavailable    = "carrier_unavailable"
	reasonUnknown        = "outcome_unknown"

	reasonRejected  = "rejected"
	reasonDeadline  = "deadline_passed"
	reasonHeld      = "labels_held"
	reasonStopped   = "labels_stopped"
	reasonVoidsOpen = "voids_unfinished"
	reasonNoLabels  = "no_labels"
	reasonGivenUp   = "given_up"
	reasonCancelled = "cancelled"
	reasonUnsettled = "never_confirmed"
)

var details = map[string]string{
	reasonQueued:         "Waiting for a worker or for the carrier's response.",
	reasonAccountBusy:    "Waiting for the account's request limit or throttle. Manifests go ahead of orders.",
	reasonAccountRemoved: "No worker has this account. Configure it again, or cancel the manifest.",
	reasonVoids:          "Waiting for requested voids, because the carrier closes every live label of the day.",
	reasonProcessing:     "The carrier has accepted the request and is making the form.",
	reasonUnavailable:    "The carrier did not take the request. It will be sent again, unless you cancel the manifest.",
	reasonUnknown:        "The carrier's response was lost. Waybill is checking whether the form exists.",
	reasonRejected:       "The carrier rejected the request. Correct the cause and create a new manifest.",
	reasonDeadline:       "The carrier rejected the request, and its deadline for this ship date has passed. " + scanEachParcel,
	reasonHeld:           "A label is on hold, and the carrier closes every live label of the day. Release or void it, then create a new manifest.",
	reasonStopped:        "A label that must not ship was not voided, and the carrier closes every live label of the day. Create a new manifest, which names it first.",
	reasonVoidsOpen:      "A requested void kept failing for about 15 minutes. Create a new manifest when the voids have finished.",
	reasonNoLabels:       "All of its labels were left off.",
	reasonGivenUp:        "The carrier did not take the request in about 12 hours of attempts. Create a new manifest.",
	reasonCancelled:      "The manifest was cancelled.",
	reasonUnsettled: "The carrier did not confirm the form in about 12 hours of attempts. Look for it in the carrier's portal. " +
		"If there is none, an operator can cancel the manifest to free its labels.",
}

// The states of a form's document.
const (
	documentStored     = "stored"
	documentPending    = "pending"
	documentLost       = "lost"
	documentExpired    = "expired"
	documentRestricted = "restricted" // It may list other callers' parcels. This state is not stored.
)

// Manifest is a manifest as one scope sees it: without the labels of other callers.
type Manifest struct {
	ID        uuid.UUID
	State     string
	CreatedAt time.Time

	// Truncated is true if the day had more than [MaxLabels] labels. Another manifest takes the rest.
	Truncated bool

	LabelCount, LeftOffCount int

	Batches []Batch
	Forms   []Form
	LeftOff []LeftOff
}

// Batch is the labels that go to the carrier in one request.
type Batch struct {
	No                       int
	Carrier, ShipDate, State string

	// Reason is a code for what the batch waits for or why it has no form. Detail says so in words.
	Reason, Detail string

	CarrierCode, CarrierMessage string

	LabelCount int
	LabelIDs   []uuid.UUID
}

// Form is a manifest at the carrier, with the document for the driver.
type Form struct {
	No, BatchNo   int
	CarrierFormID string
	Format        carrier.Format
	DocumentState string
	LabelCount    int
}

// LeftOff is a label that is not on the manifest.
type LeftOff struct {
	LabelID uuid.UUID
	Reason  string
}

// Finished reports whether the manifest's state is final and no document is still being fetched.
func (m *Manifest) Finished() bool {
	return m.State != Pending && !slices.ContainsFunc(m.Forms, func(f Form) bool { return f.DocumentState == documentPending })
}

// stateOf derives a manifest's state. A batch that had nothing left to send does not count.
func stateOf(batches []Batch) string {
	has := func(state string) bool {
		return slices.ContainsFunc(batches, func(b Batch) bool { return b.State == state && b.Reason != reasonNoLabels })
	}
	switch {
	case has(Pending):
		return Pending
	case has(InDoubt):
		return InDoubt
	case has(Created) && has(Failed):
		return Partial
	case has(Created):
		return Created
	case has(Failed):
		return Failed
	default:
		return Empty
	}
}
