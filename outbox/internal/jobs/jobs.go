// Package jobs defines the outbox's River jobs and holds all of its SQL on River's tables.
//
// A job only says that a row may need work. The row says what to do, so a lost, repeated or late job
// is harmless.
package jobs

import (
	"regexp"

	"github.com/google/uuid"
	"github.com/riverqueue/river"
	"github.com/riverqueue/river/rivertype"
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

// SharedQueue is the queue in which all purchases start.
const SharedQueue = "labels"

// maxJobAttempts is never reached in practice: the intent's own counters decide when to stop.
const maxJobAttempts = 10_000

// Resumed is what a job carries over from being parked.
type Resumed struct {
	// Retries counts the failed attempts of the work's earlier jobs.
	Retries int `json:"retries,omitzero"`

	// Permit is true if the dispatcher has granted the job a share of its account's budgets.
	Permit bool `json:"permit,omitzero"`
}

// Kinds lists the kinds of job that call a carrier, and so can be parked.
var Kinds = []string{
	BuyLabel{}.Kind(), FetchDocument{}.Kind(), VoidLabel{}.Kind(), SearchLabel{}.Kind(), CheckLabel{}.Kind(),
	SendManifest{}.Kind(), TrackLabels{}.Kind(),
}

// Resume returns the job of parked work. The kind must be one of Kinds.
func Resume(kind string, id uuid.UUID, carrierName string, r Resumed) river.JobArgs {
	switch kind {
	case FetchDocument{}.Kind():
		return FetchDocument{LabelID: id, Carrier: carrierName, Resumed: r}
	case VoidLabel{}.Kind():
		return VoidLabel{LabelID: id, Carrier: carrierName, Resumed: r}
	case SearchLabel{}.Kind():
		return SearchLabel{IntentID: id, Carrier: carrierName, Resumed: r}
	case CheckLabel{}.Kind():
		return CheckLabel{CheckID: id, Carrier: carrierName, Resumed: r}
	case SendManifest{}.Kind():
		return SendManifest{BatchID: id, Carrier: carrierName, Resumed: r}
	case TrackLabels{}.Kind():
		return TrackLabels{Carrier: carrierName, Resumed: r}
	default:
		return BuyLabel{IntentID: id, Carrier: carrierName, Resumed: r}
	}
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
func (BuyLabel) InsertOpts() river.InsertOpts { return oneLiveJob(SharedQueue) }

// oneLiveJob allows one unfinished job per set of unique arguments.
func oneLiveJob(queue string) river.InsertOpts {
	return river.InsertOpts{
		Queue:       queue,
		MaxAttempts: maxJobAttempts,
		UniqueOpts: river.UniqueOpts{
			ByArgs: true,
			ByState: []rivertype.JobState{
				rivertype.JobStateAvailable,
				rivertype.JobStatePending,
				rivertype.JobStateRetryable,
				rivertype.JobStateRunning,
				rivertype.JobStateScheduled,
			},
		},
	}
}

// FetchDocument is the job of a label that was sold without its document.
type FetchDocument struct {
	LabelID uuid.UUID `json:"label_id" river:"unique"`
	Carrier string    `json:"carrier"`
	Resumed Resumed   `json:"resumed,omitzero"`
}

// Kind implements [river.JobArgs].
func (FetchDocument) Kind() string { return "fetch_document" }

// InsertOpts implements [river.JobArgsWithInsertOpts].
func (f FetchDocument) InsertOpts() river.InsertOpts { return oneLiveLabelJob(f.Carrier) }

// VoidLabel is the job of a label whose void is requested. Voids are idempotent and need no lease.
type VoidLabel struct {
	LabelID uuid.UUID `json:"label_id" river:"unique"`
	Carrier string    `json:"carrier"`
	Resumed Resumed   `json:"resumed,omitzero"`
}

// Kind implements [river.JobArgs].
func (VoidLabel) Kind() string { return "void_label" }

// InsertOpts implements [river.JobArgsWithInsertOpts].
func (v VoidLabel) InsertOpts() river.InsertOpts { return oneLiveLabelJob(v.Carrier) }

// SearchQueue is the queue of searches and of a recovery's checks. Workers of earlier releases do not fetch from it.
const SearchQueue = "searches"

// SearchLabel is the job of a search whose next step is due.
type SearchLabel struct {
	IntentID uuid.UUID `json:"intent_id" river:"unique"`
	Carrier  string    `json:"carrier"`
	Resumed  Resumed   `json:"resumed,omitzero"`
}

// Kind implements [river.JobArgs].
func (SearchLabel) Kind() string { return "search_label" }

// InsertOpts implements [river.JobArgsWithInsertOpts].
func (SearchLabel) InsertOpts() river.InsertOpts { return oneLiveJob(SearchQueue) }

// CheckLabel is the job of a recovery's lookup that is due.
type CheckLabel struct {
	CheckID uuid.UUID `json:"check_id" river:"unique"`
	Carrier string    `json:"carrier"`
	Resumed Resumed   `json:"resumed,omitzero"`
}

// Kind implements [river.JobArgs].
func (CheckLabel) Kind() string { return "check_label" }

// InsertOpts implements [river.JobArgsWithInsertOpts].
func (CheckLabel) InsertOpts() river.InsertOpts {
	opts := oneLiveJob(SearchQueue)
	opts.Priority = 2 // after the searches
	return opts
}

// HandoverQueue is the queue of manifests and tracking. Workers of earlier releases do not fetch from it.
const HandoverQueue = "handover"

// SendManifest is the job of a manifest's batch whose next step is due.
type SendManifest struct {
	BatchID uuid.UUID `json:"batch_id" river:"unique"`
	Carrier string    `json:"carrier"`
	Resumed Resumed   `json:"resumed,omitzero"`
}

// Kind implements [river.JobArgs].
func (SendManifest) Kind() string { return "send_manifest" }

// InsertOpts implements [river.JobArgsWithInsertOpts].
func (SendManifest) InsertOpts() river.InsertOpts { return oneLiveJob(HandoverQueue) }

// TrackLabels is the job of an account that has labels to check for a scan.
type TrackLabels struct {
	Carrier string  `json:"carrier" river:"unique"`
	Resumed Resumed `json:"resumed,omitzero"`
}

// Kind implements [river.JobArgs].
func (TrackLabels) Kind() string { return "track_labels" }

// InsertOpts implements [river.JobArgsWithInsertOpts].
func (TrackLabels) InsertOpts() river.InsertOpts {
	opts := oneLiveJob(HandoverQueue)
	opts.Priority = 2 // after the manifests
	return opts
}

// WorkID identifies the account's tracking to the dispatcher.
func (t TrackLabels) WorkID() uuid.UUID { return uuid.NewSHA1(uuid.Nil, []byte(t.Carrier)) }

// SendQueue is the queue of webhook deliveries.
const SendQueue = "webhooks"

// SendEvents is the job of an endpoint with due deliveries. It is not unique, because a uniqueness
// check would serialise all transactions that notify one endpoint.
type SendEvents struct {
	EndpointID uuid.UUID `json:"endpoint_id"`
}

// Kind implements [river.JobArgs].
func (SendEvents) Kind() string { return "send_events" }

// InsertOpts implements [river.JobArgsWithInsertOpts].
func (SendEvents) InsertOpts() river.InsertOpts { return river.InsertOpts{Queue: SendQueue} }

func oneLiveLabelJob(carrierName string) river.InsertOpts {
	opts := oneLiveJob(Queue(carrierName))
	opts.Priority = 2 // after the purchases
	return opts
}
