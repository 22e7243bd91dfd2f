package jobs

import (
	"context"
	"slices"
	"uuid"

	"github.com/riverqueue/river"
	"github.com/riverqueue/river/rivertype"

	"waybill/outbox/internal/txn"
)

// kind describes one kind of job. The name, queue and priority are stored with each job.
type kind struct {
	name     string
	queue    string // If it is empty, the job goes to its carrier's queue.
	priority int    // Within a queue, 2 runs after the default.

	// job returns the arguments for a row or, for tracking, an account. It is nil if the kind calls no carrier.
	// A job that calls a carrier can be parked, and only one such job may be unfinished for the same work.
	job func(id uuid.UUID, carrier string, r Resumed) river.JobArgs

	// source is the rows that need a job, and inTx runs the transaction that inserts their missing jobs. They are
	// not set if another package enqueues the kind's due work.
	source Source
	inTx   func(context.Context, txn.Runner, txn.Func) error

	// replaced is true if [Requeuer.ReplaceLost] covers the kind.
	replaced bool
}

// kinds declares every kind of job. A new kind also needs its argument type, and a worker in app/worker.
var kinds = []kind{
	{
		name: BuyLabel{}.Kind(), queue: SharedQueue, source: purchases, replaced: true,
		job:  func(id uuid.UUID, carrier string, r Resumed) river.JobArgs { return BuyLabel{id, carrier, r} },
		inTx: func(ctx context.Context, r txn.Runner, fn txn.Func) error { return r.ForScans().InTx(ctx, "ring", fn) },
	},
	{
		name: FetchDocument{}.Kind(), priority: 2, source: Documents, replaced: true,
		job: func(id uuid.UUID, carrier string, r Resumed) river.JobArgs { return FetchDocument{id, carrier, r} },
		inTx: func(ctx context.Context, r txn.Runner, fn txn.Func) error {
			return r.ForScans().InTx(ctx, "ring_documents", fn)
		},
	},
	{
		name: VoidLabel{}.Kind(), priority: 2, source: voids, replaced: true,
		job:  func(id uuid.UUID, carrier string, r Resumed) river.JobArgs { return VoidLabel{id, carrier, r} },
		inTx: func(ctx context.Context, r txn.Runner, fn txn.Func) error { return r.InTx(ctx, "ring_voids", fn) },
	},
	{
		name: SearchLabel{}.Kind(), queue: SearchQueue, source: searches,
		job:  func(id uuid.UUID, carrier string, r Resumed) river.JobArgs { return SearchLabel{id, carrier, r} },
		inTx: func(ctx context.Context, r txn.Runner, fn txn.Func) error { return r.InTx(ctx, "enqueue_searches", fn) },
	},
	{
		name: CheckLabel{}.Kind(), queue: SearchQueue, priority: 2,
		job: func(id uuid.UUID, carrier string, r Resumed) river.JobArgs { return CheckLabel{id, carrier, r} },
	},
	{
		name: SendManifest{}.Kind(), queue: HandoverQueue, source: manifests, replaced: true,
		job:  func(id uuid.UUID, carrier string, r Resumed) river.JobArgs { return SendManifest{id, carrier, r} },
		inTx: func(ctx context.Context, r txn.Runner, fn txn.Func) error { return r.InPlainTx(ctx, fn) },
	},
	{
		name: TrackLabels{}.Kind(), queue: HandoverQueue, priority: 2,
		job: func(_ uuid.UUID, carrier string, r Resumed) river.JobArgs { return TrackLabels{carrier, r} },
	},
	{name: SendEvents{}.Kind(), queue: SendQueue},
}

// Kinds lists the kinds of job that call a carrier, and so can be parked.
var Kinds = func() (names []string) {
	for _, k := range kinds {
		if k.job != nil {
			names = append(names, k.name)
		}
	}
	return names
}()

func kindNamed(name string) kind {
	return kinds[slices.IndexFunc(kinds, func(k kind) bool { return k.name == name })]
}

// Resume returns the job of parked work. The kind must be one of Kinds.
func Resume(kind string, id uuid.UUID, carrierName string, r Resumed) river.JobArgs {
	return kindNamed(kind).job(id, carrierName, r)
}

// maxJobAttempts is never reached in practice: the intent's own counters decide when to stop.
const maxJobAttempts = 10_000

func insertOpts(name, carrierName string) river.InsertOpts {
	k := kindNamed(name)
	opts := river.InsertOpts{Queue: k.queue, Priority: k.priority}
	if k.queue == "" {
		opts.Queue = Queue(carrierName)
	}
	if k.job != nil {
		opts.MaxAttempts = maxJobAttempts
		opts.UniqueOpts = river.UniqueOpts{ByArgs: true, ByState: []rivertype.JobState{
			rivertype.JobStateAvailable, rivertype.JobStatePending, rivertype.JobStateRetryable,
			rivertype.JobStateRunning, rivertype.JobStateScheduled,
		}}
	}
	return opts
}
