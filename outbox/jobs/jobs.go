// Package jobs defines the outbox's River jobs and holds all of its SQL on River's tables.
//
// A job only says that a row may need work. The row says what to do, so a missing, repeated or late job
// is harmless.
package jobs

import (
	"regexp"
	"uuid"

	"github.com/riverqueue/river"

	"waybill/internal/uuids"
)

// Queue returns a carrier's own queue, for its documents, voids and released purchases.
func Queue(carrierName string) string {
	if !queueName.MatchString(carrierName) {
		return SharedQueue
	}
	return SharedQueue + "-" + carrierName
}

// queueName matches the names that River accepts. An invalid name would fail a whole batch.
var queueName = regexp.MustCompile(`^[a-z0-9]+([_-][a-z0-9]+)*$`)

const (
	// SharedQueue is the queue in which all purchases start.
	SharedQueue = "labels"

	// SearchQueue is the queue of searches and of a recovery's checks.
	SearchQueue = "searches"

	// HandoverQueue is the queue of manifests and tracking.
	HandoverQueue = "handover"

	// SendQueue is the queue of webhook deliveries.
	SendQueue = "webhooks"
)

// Resumed is what a job carries over from being parked.
type Resumed struct {
	// Retries counts the failed attempts of the work's earlier jobs.
	Retries int `json:"retries,omitzero"`

	// Permit is true if the dispatcher has granted the job a share of its account's budgets.
	Permit bool `json:"permit,omitzero"`
}

// BuyLabel is the job of an unfinished intent.
type BuyLabel struct {
	IntentID uuid.UUID `json:"intent_id" river:"unique"`

	// Carrier lets a worker check the account's limits without reading the intent.
	Carrier string `json:"carrier"`

	Resumed Resumed `json:"resumed,omitzero"`
}

// Kind implements [river.JobArgs].
func (BuyLabel) Kind() string { return "buy_label" }

// InsertOpts implements [river.JobArgsWithInsertOpts].
func (j BuyLabel) InsertOpts() river.InsertOpts { return insertOpts(j.Kind(), j.Carrier) }

// FetchDocument is the job of a label that was sold without its document.
type FetchDocument struct {
	LabelID uuid.UUID `json:"label_id" river:"unique"`
	Carrier string    `json:"carrier"`
	Resumed Resumed   `json:"resumed,omitzero"`
}

// Kind implements [river.JobArgs].
func (FetchDocument) Kind() string { return "fetch_document" }

// InsertOpts implements [river.JobArgsWithInsertOpts].
func (f FetchDocument) InsertOpts() river.InsertOpts { return insertOpts(f.Kind(), f.Carrier) }

// VoidLabel is the job of a label whose void is requested. Voids are idempotent and need no lease.
type VoidLabel struct {
	LabelID uuid.UUID `json:"label_id" river:"unique"`
	Carrier string    `json:"carrier"`
	Resumed Resumed   `json:"resumed,omitzero"`
}

// Kind implements [river.JobArgs].
func (VoidLabel) Kind() string { return "void_label" }

// InsertOpts implements [river.JobArgsWithInsertOpts].
func (v VoidLabel) InsertOpts() river.InsertOpts { return insertOpts(v.Kind(), v.Carrier) }

// SearchLabel is the job of a search whose next step is due.
type SearchLabel struct {
	IntentID uuid.UUID `json:"intent_id" river:"unique"`
	Carrier  string    `json:"carrier"`
	Resumed  Resumed   `json:"resumed,omitzero"`
}

// Kind implements [river.JobArgs].
func (SearchLabel) Kind() string { return "search_label" }

// InsertOpts implements [river.JobArgsWithInsertOpts].
func (j SearchLabel) InsertOpts() river.InsertOpts { return insertOpts(j.Kind(), j.Carrier) }

// CheckLabel is the job of a recovery's lookup that is due.
type CheckLabel struct {
	CheckID uuid.UUID `json:"check_id" river:"unique"`
	Carrier string    `json:"carrier"`
	Resumed Resumed   `json:"resumed,omitzero"`
}

// Kind implements [river.JobArgs].
func (CheckLabel) Kind() string { return "check_label" }

// InsertOpts implements [river.JobArgsWithInsertOpts].
func (j CheckLabel) InsertOpts() river.InsertOpts { return insertOpts(j.Kind(), j.Carrier) }

// SendManifest is the job of a manifest's batch whose next step is due.
type SendManifest struct {
	BatchID uuid.UUID `json:"batch_id" river:"unique"`
	Carrier string    `json:"carrier"`
	Resumed Resumed   `json:"resumed,omitzero"`
}

// Kind implements [river.JobArgs].
func (SendManifest) Kind() string { return "send_manifest" }

// InsertOpts implements [river.JobArgsWithInsertOpts].
func (j SendManifest) InsertOpts() river.InsertOpts { return insertOpts(j.Kind(), j.Carrier) }

// TrackLabels is the job of an account that has labels to check for a scan.
type TrackLabels struct {
	Carrier string  `json:"carrier" river:"unique"`
	Resumed Resumed `json:"resumed,omitzero"`
}

// Kind implements [river.JobArgs].
func (TrackLabels) Kind() string { return "track_labels" }

// InsertOpts implements [river.JobArgsWithInsertOpts].
func (t TrackLabels) InsertOpts() river.InsertOpts { return insertOpts(t.Kind(), t.Carrier) }

// WorkID identifies the account's tracking to the dispatcher.
func (t TrackLabels) WorkID() uuid.UUID { return uuids.NewV5(uuid.Nil(), t.Carrier) }

// SendEvents is the job of an endpoint with due deliveries. It is not unique, because a uniqueness
// check would serialise all transactions that notify one endpoint.
type SendEvents struct {
	EndpointID uuid.UUID `json:"endpoint_id"`
}

// Kind implements [river.JobArgs].
func (SendEvents) Kind() string { return "send_events" }

// InsertOpts implements [river.JobArgsWithInsertOpts].
func (j SendEvents) InsertOpts() river.InsertOpts { return insertOpts(j.Kind(), "") }
