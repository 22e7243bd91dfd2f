package search

import (
	"context"
	"encoding/json/v2"
	"fmt"
	"time"

	"github.com/riverqueue/river"
	"go.uber.org/zap"

	"waybill/carrier"
	"waybill/internal/fault"
	"waybill/internal/tracing"
	"waybill/outbox/internal/dispatch"
	"waybill/outbox/internal/dispatch/policy"
	"waybill/outbox/internal/labeljob"
	"waybill/outbox/internal/txn"
	"waybill/outbox/jobs"
	"waybill/outbox/machine"
	"waybill/outbox/query"
)

// Searcher works the jobs that search for lost purchases. Any number may run at once.
type Searcher struct {
	river.WorkerDefaults[jobs.SearchLabel]

	store  Store
	cfg    labeljob.Config
	report Reporter
}

// Reporter is told of each conclusion once it has been committed.
type Reporter func(ctx context.Context, logger *zap.Logger, carrierName string, traits policy.Traits, c machine.Conclusion)

// NewSearcher returns a Searcher.
func NewSearcher(store Store, cfg labeljob.Config, report Reporter) *Searcher {
	return &Searcher{store: store, cfg: cfg, report: report}
}

// NextRetry backs off exponentially, up to a minute.
func (w *Searcher) NextRetry(job *river.Job[jobs.SearchLabel]) time.Time {
	return w.cfg.RetryAt(labeljob.Attempt(job.JobRow, job.Args.Resumed), time.Minute)
}

// Work performs the next step of the intent's search, or else of a pursuit, if one is due. The step after that gets a job
// of its own from the requeuer.
func (w *Searcher) Work(ctx context.Context, job *river.Job[jobs.SearchLabel]) error {
	loading, cancel := context.WithTimeout(ctx, txn.Timeout)
	defer cancel()
	before, err := load(loading, w.store.Txn.DB, job.Args.IntentID)
	if err != nil {
		return err
	}
	if before == nil || !before.due {
		return w.pursue(ctx, job)
	}
	w.store.adjust(before, before.late)
	var result result
	err = json.Unmarshal(before.request, &result.ship) // Only a search needs a readable request.
	if before.current && !before.cancelling {
		if err != nil {
			return fmt.Errorf("decoding the request of label intent %s: %w", before.intentID, err)
		}
		if err := w.search(ctx, job, before.target, policy.Resolve, &result, before.RiskDue(w.store.Policy)); err != nil {
			return err
		}
	}
	concl, late, err := w.store.save(context.WithoutCancel(ctx), before, result)
	if err != nil {
		return fmt.Errorf("storing the search for label intent %s: %w", before.intentID, err)
	}
	logger := w.cfg.Logger.With(zap.Stringer("intent_id", before.intentID))
	for _, l := range late {
		logger.Warn("a search found a label after its intent was settled", zap.String("carrier", before.carrier), zap.String("carrier_label_id", l.ID))
	}
	if len(concl.Evidence) > 0 {
		logger.Info("search", zap.String("carrier", before.carrier),
			zap.String("state", string(concl.State)), zap.String("reason", string(concl.Reason)), zap.Error(result.err))
		w.report(ctx, logger, before.carrier, dispatch.TraitsOf(before.caller, &result.ship), concl.Conclusion)
	}
	return nil
}

// result is the carrier's response to one search.
type result struct {
	ship  carrier.Shipment
	found []carrier.Label
	err   error

	// caps is nil if the account offers no search.
	caps *carrier.Search

	// quote is the order's price if it was asked for and given, and otherwise 0.
	quote int64
}

// uncountedWait is the delay before a search is repeated that was throttled or interrupted.
const uncountedWait = 10 * time.Second

// search asks the carrier about r.ship, and with quote also for its price. Its errors never change the account's state,
// because searching is authorised and rationed separately from buying.
func (w *Searcher) search(ctx context.Context, job *river.Job[jobs.SearchLabel], t target, class policy.Class, r *result, quote bool) error {
	ctx, permit, err := w.cfg.Permit(ctx, labeljob.Request{
		Job: job.JobRow, Resumed: job.Args.Resumed, Kind: job.Args.Kind(), ID: t.intentID, Carrier: t.carrier, Account: t.account,
		Class: class, Caller: t.caller, Since: t.since, Patience: labeljob.Recheck,
	})
	if err != nil {
		return err
	}
	var find finder
	if find, r.caps = t.finder(permit.Carrier); find == nil {
		return nil
	}
	working := ctx
	ctx, cancel := context.WithTimeout(ctx, permit.Timeout)
	defer cancel()
	if rater, ok := permit.Carrier.(carrier.Rater); ok && quote { // The quote comes first, so that the search is as recent as possible.
		quoting, cancel := context.WithTimeout(ctx, permit.Timeout/4)
		defer cancel()
		rates, _ := rater.Rates(quoting, r.ship) // If the carrier is down, the price is estimated.
		price, _ := machine.PriceOf(rates, r.ship.Service)
		r.quote = price.Cents
	}
	if err := fault.Point(ctx, "search", "before_send"); err != nil {
		return err
	}
	_, span := tracing.Call(tracing.Resume(ctx, t.traceParent), "carrier search")
	r.found, r.err = find(ctx, carrier.Query{
		Reference: t.reference, Since: t.since, Shipment: r.ship,
		CarrierKey: query.InstallationOf(t.reference).PurchaseKey(t.caller, t.key, t.generation),
	})
	span.Failed(r.err != nil).End()
	if len(r.found) == 0 && r.err != nil && !permit.Counts(working, r.err) {
		return river.JobSnooze(uncountedWait)
	}
	return fault.Point(ctx, "search", "after_answer")
}

// finder is a carrier's search or lookup.
type finder func(context.Context, carrier.Query) ([]carrier.Label, error)

// finder returns the request that can show the target's label and what that request offers, or nil if there is none.
func (t target) finder(c carrier.Carrier) (finder, *carrier.Search) {
	caps := c.Capabilities()
	searcher, searches := c.(carrier.Searcher)
	switch {
	case t.delivered && caps.Lookup != nil && caps.Lookup.ByKey:
		return nil, nil // The key would only show the delivered label, and use up its reprints.
	case searches && caps.Search != nil:
		return searcher.Search, caps.Search
	case t.risked && caps.Lookup != nil:
		return c.Find, &carrier.Search{}
	default:
		return nil, nil
	}
}

// conclude applies the state machine to a result.
func (r result) conclude(s *state, policy machine.Policy) machine.SearchConclusion {
	switch {
	case s.cancelling:
		return s.ConcludeCancellation(s.cancellation(), s.waited, policy)
	case r.caps == nil:
		return s.ConcludeUnsearchable()
	default:
		return machine.ConcludeSearch(s.Search, r.ship, s.reference, r.found, r.err, *r.caps, policy)
	}
}
