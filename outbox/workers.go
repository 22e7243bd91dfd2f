package outbox

import (
	"context"
	"maps"
	"time"

	"github.com/riverqueue/river"
	"github.com/riverqueue/river/rivertype"

	"waybill/outbox/internal/fetch"
	"waybill/outbox/internal/jobs"
	"waybill/outbox/internal/purchase"
	"waybill/outbox/internal/search"
	"waybill/outbox/internal/settle"
	"waybill/outbox/internal/tracking"
	"waybill/outbox/internal/void"
)

// Buyer works purchase jobs: it asks the dispatcher, takes a lease, performs the planned step and stores the
// result. Any number may run at once.
type Buyer struct {
	river.WorkerDefaults[BuyLabel]

	worker *purchase.Worker
}

// NewBuyer returns a Buyer for the named accounts. Jobs of other accounts wait.
func (o *Outbox) NewBuyer(accounts map[string]Account) (*Buyer, error) {
	worker, err := o.purchases.NewWorker(accounts)
	if err != nil {
		return nil, err
	}
	return &Buyer{worker: worker}, nil
}

// Work makes one attempt. A step that has begun is finished even if the process is asked to stop.
func (b *Buyer) Work(ctx context.Context, job *river.Job[BuyLabel]) error {
	return b.worker.Work(ctx, job)
}

// NextRetry returns the time of a failed job's next run, by exponential backoff with full jitter.
func (b *Buyer) NextRetry(job *river.Job[BuyLabel]) time.Time { return b.worker.NextRetry(job) }

// Reconsider ends the manual reviews whose cause has gone, such as an account that was missing from the configuration.
// It returns how many. Call it at the start and about every 30 seconds.
func (b *Buyer) Reconsider(ctx context.Context) (int, error) { return b.worker.Reconsider(ctx) }

// FetchJobs lets the dispatcher decide when a worker takes jobs from a River queue, and how many. It calls fetch once,
// with a limit from 1 to room, unless the wait fails or ctx ends first. Calls for one queue must not overlap.
func (o *Outbox) FetchJobs(ctx context.Context, queue string, room int, fetch func(limit int) ([]*rivertype.JobRow, error)) error {
	return o.dispatcher.Fetch(ctx, queue, room, fetch)
}

// Yielding reports whether bulk purchases have recently had to give way to accepting. See [Config.MinBulkRate].
func (o *Outbox) Yielding() bool { return o.dispatcher.Yielding() }

// The workers of jobs that buy nothing. Any number may run at once.
type (
	// Voider works the jobs that void labels.
	Voider = void.Voider
	// Fetcher works the jobs that fetch documents.
	Fetcher = fetch.Fetcher
	// Searcher works the jobs that search for purchases whose outcome is unknown.
	Searcher = search.Searcher
)

// NewVoider returns a Voider for the named accounts. Jobs of other accounts wait.
func (o *Outbox) NewVoider(accounts map[string]Account) *Voider {
	cfg := o.purchases.LabelJobs("voider", "label_id", accounts)
	tracked, _ := trackedAccounts(accounts) // An account that cannot track sends no automatic void.
	return void.NewVoider(o.txn, o.river, tracking.Guard(tracking.NewTracker(o.txn, o.river, tracked, o.dispatcher.Contended, cfg)), cfg)
}

// NewFetcher returns a Fetcher for the named accounts. Jobs of other accounts wait.
func (o *Outbox) NewFetcher(accounts map[string]Account) *Fetcher {
	return fetch.NewFetcher(o.documents, o.purchases.LabelJobs("fetcher", "label_id", accounts))
}

// NewSearcher turns searches on and returns their worker for the named accounts. The program must work
// [SearchQueue] with it and call [Outbox.EnqueueSearches]. Without a Searcher, an unknown outcome at a blind
// carrier goes straight to manual review.
func (o *Outbox) NewSearcher(accounts map[string]Account) *Searcher {
	o.purchases.Searches.Store(true)
	// Unknown outcomes may close a program's own gate, so searches must not wait for it.
	ungated := maps.Clone(accounts)
	store := search.Store{
		Txn: o.txn, River: o.river, Policy: o.cfg.Policy, Guard: o.requireLineage,
		Complete: o.intents.ConcludeSearch, RecordExtra: o.intents.RecordExtra, ShipAnyway: map[string]ShipAnyway{},
	}
	for name, a := range ungated {
		a.Gate = nil
		ungated[name], store.ShipAnyway[name] = a, a.ShipAnyway
	}
	return search.NewSearcher(store, o.purchases.LabelJobs("searcher", "intent_id", ungated), o.purchases.ReportSearch)
}

// EnqueueSearches enqueues a job for every search whose next step is due. It also ends the orders in doubt that were
// cancelled and replaced by a later version, and begins the search for their labels. Call it about once a second.
func (o *Outbox) EnqueueSearches(ctx context.Context) error {
	if err := (jobs.Requeuer{Txn: o.txn, Client: o.river}).EnqueueSearches(ctx); err != nil || o.lineage.Lost() {
		return err
	}
	return settle.Replaced{Txn: o.txn, Guard: o.requireLineage, Complete: o.intents.ConcludeSearch}.End(ctx)
}
