package outbox

import (
	"context"
	"maps"

	"github.com/jackc/pgx/v5"

	"waybill/carrier"
	"waybill/outbox/internal/jobs"
	"waybill/outbox/internal/search"
)

// Searcher works the jobs that search for purchases whose response was lost. Any number may run at once.
type Searcher = search.Searcher

// NewSearcher turns searches on and returns their worker for the named accounts. The program must work
// [SearchQueue] with it and call [Outbox.EnqueueSearches]. Without a Searcher, a lost response at a
// blind carrier goes straight to manual review.
func (o *Outbox) NewSearcher(accounts map[string]Account) *Searcher {
	o.searching.Store(true)
	// Lost responses may close a program's own gate, so searches must not wait for it.
	ungated := maps.Clone(accounts)
	for name, a := range ungated {
		a.Gate = nil
		ungated[name] = a
	}
	store := search.Store{Txn: o.txn, River: o.river, Policy: o.cfg.Policy, Guard: o.requireLineage, Complete: o.completer.completeDecision}
	return search.NewSearcher(store, o.labelJobs("searcher", "intent_id", ungated), o.reportStored)
}

// EnqueueSearches enqueues a job for every search whose next step is due. Call it about once a second.
func (o *Outbox) EnqueueSearches(ctx context.Context) error {
	return jobs.Requeuer{Txn: o.txn, Client: o.river}.EnqueueSearches(ctx)
}

// capabilities returns what a carrier offers, without its search unless this process works searches.
func (o *Outbox) capabilities(c carrier.Carrier) carrier.Capabilities {
	caps := c.Capabilities()
	if !o.searching.Load() {
		caps.Search = nil
	}
	return caps
}

// requireLineage fails if lost commits are being detected and the server has not been verified.
func (o *Outbox) requireLineage(ctx context.Context, tx pgx.Tx) error {
	if !o.cfg.DetectLostCommits {
		return nil
	}
	return o.lineage.Require(ctx, tx)
}
