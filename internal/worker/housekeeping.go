package worker

import (
	"context"
	"sync"
	"time"

	"go.uber.org/zap"

	"waybill/internal/operations/lineage"
	"waybill/internal/operations/storage"
	"waybill/internal/order/wave"
	"waybill/internal/platform/connlimit"
	"waybill/internal/platform/loop"
	"waybill/internal/platform/monitor"
	"waybill/internal/records"
)

// Housekeeping runs in every worker, each task in a loop of its own, whether or not there is traffic.
const (
	// requeueEvery bounds how long an expired lease or, without a backlog, a missing job goes unnoticed.
	requeueEvery = 2 * time.Second

	// The search for missing jobs reads the whole backlog. So that it does not slow the workers down, it rests
	// for requeueRest times as long as it took, up to requeueMaxRest.
	requeueRest    = 20
	requeueMaxRest = 15 * time.Second

	// Tasks that read all waiting orders also rest for so long per order, so that those cost almost nothing.
	requeuePerOrder = time.Millisecond
	gaugePerParked  = 300 * time.Microsecond

	// sweepEvery is how often expired keys are looked for; while there are more, there is no pause.
	sweepEvery = 5 * time.Second

	// refreshEvery bounds the changes that a reader of a derived table has to apply itself.
	refreshEvery = 2 * time.Second

	// reconsiderEvery is how often manual reviews are checked for a cause that has gone.
	reconsiderEvery = 30 * time.Second

	// storageBackoff exceeds the time for which a failed check or deletion in the document store is not repeated.
	storageBackoff = 90 * time.Second

	// gaugeEvery is how old the gauges of intents may be. An intent in doubt must show within a minute.
	gaugeEvery = 5 * time.Second
)

// housekeeping keeps running until ctx ends.
func (w *worker) housekeeping(ctx context.Context) *sync.WaitGroup {
	o, s, logger := w.outbox, w.sender, w.logger
	log := monitor.NewLog(logger, "housekeeping will be tried again", "housekeeping works again")
	var running sync.WaitGroup
	start := func(name string, p pace, task func(context.Context) error) {
		logger.Debug("housekeeping is scheduled", zap.String("task", name))
		tasks := monitor.Tasks{Log: log, Registry: w.registry, Backoff: p.backoff}
		step := w.paced(logger.With(zap.String("task", name)), p, task)
		running.Go(func() { tasks.Run(connlimit.With(ctx, p.class, name), name, step) })
	}
	every := func(name string, pause time.Duration, task func(context.Context) error) {
		start(name, pace{every: pause}, task)
	}
	requeue := func(task func(context.Context) (int, error)) func(context.Context) error {
		return func(ctx context.Context) error {
			n, err := task(ctx)
			if n > 0 {
				logger.Info("requeued work that had no live job", zap.Int("jobs", n))
			}
			return err
		}
	}
	start("revive", pace{every: requeueEvery, rest: requeueRest, maxRest: requeueMaxRest, class: connlimit.Short}, requeue(o.ReviveJobs))
	start("ring", pace{every: requeueEvery, rest: requeueRest, maxRest: requeueMaxRest, perOrder: requeuePerOrder, orders: o.Backlog},
		requeue(o.ReplaceLostJobs))
	every("check commits", lineage.HeartbeatEvery, func(ctx context.Context) error {
		return o.CheckCommits(connlimit.Without(ctx)) // Nothing is bought without this check.
	})
	start("enqueue searches", pace{every: time.Second, class: connlimit.Short}, o.EnqueueSearches)
	start("advance recovery", pace{every: time.Second, rest: 2, maxRest: requeueMaxRest}, drain(o.AdvanceRecovery))
	every("check accounts", gaugeEvery, drain(o.CheckAccounts))
	every("reconsider reviews", reconsiderEvery, drain(w.buyer.Reconsider))
	every("resume searches", time.Minute, w.searcher.ResumeSpent)
	every("schedule tracking", sweepEvery, drain(w.tracker.Schedule))
	for _, table := range append(o.DerivedTables(), wave.Candidates, records.StoredViews) {
		every("refresh "+table.Name, refreshEvery, drain(func(ctx context.Context) (int, error) { return table.Maintain(ctx, w.pool) }))
	}
	every("repair order_views", time.Minute, records.RepairViews(w.pool))
	every("sweep", sweepEvery, drain(o.SweepKeys))
	start("gauge", pace{every: gaugeEvery, perOrder: gaugePerParked, orders: o.Parked}, o.Gauge) // The alert ServiceDown uses this name.
	start("ring for events", pace{every: requeueEvery, class: connlimit.Short}, o.RequeueEvents)
	every("sweep events", sweepEvery, s.Sweep)
	every("gauge events", gaugeEvery, s.Gauge)
	every("sweep statistics", time.Hour, o.SweepStats)
	start("prove storage ownership", pace{every: storage.MaintainEvery, class: connlimit.Short, backoff: storageBackoff}, w.stores.Maintain)
	every("gauge deletions", 30*time.Second, w.stores.Gauge)
	every("move documents", sweepEvery, drain(o.Documents().Move))
	start("delete objects", pace{every: sweepEvery, backoff: storageBackoff}, drain(o.Documents().DeleteObjects))
	every("find orphaned objects", time.Hour, drain(o.Documents().FindOrphans))
	expire := func(name string, days int, task func(context.Context, time.Duration) (int, error)) {
		if days > 0 {
			every(name, time.Minute, drain(func(ctx context.Context) (int, error) {
				return task(ctx, time.Duration(days)*24*time.Hour)
			}))
		}
	}
	expire("expire documents", w.settings.KeepDocumentsDays, o.ExpireDocuments)
	expire("expire personal data", w.settings.KeepPersonalDataDays, o.ExpirePersonalData)
	if w.archiving != nil {
		every("archive", time.Minute, w.archiving.run)
	}
	return &running
}

// smallBatch is the batch size below which a task has caught up. Under steady load it never reaches 0.
const smallBatch = 32

// drain repeats a batch task until it has caught up.
func drain(batch func(context.Context) (int, error)) func(context.Context) error {
	return func(ctx context.Context) error {
		for ctx.Err() == nil {
			if n, err := batch(ctx); err != nil || n < smallBatch {
				return err
			}
			monitor.Progress(ctx, 0)
		}
		return nil
	}
}

// pace sets the pause between two runs of a task.
type pace struct {
	every   time.Duration // the shortest pause
	backoff time.Duration // see [monitor.Tasks]

	// class is Short for a task that orders wait for, so that it does not queue behind gauges and sweeps.
	class connlimit.Class

	// A slow task pauses for rest times as long as it took, up to maxRest.
	rest    int
	maxRest time.Duration

	// perOrder is the least rest for each of the orders, counting up to maxOrders. They are counted again throughout the
	// rest, so that a task does not run into a backlog that has built up since its last run.
	perOrder time.Duration
	orders   func() int
}

// maxOrders keeps the gauges within a minute of the truth however large the backlog is.
const maxOrders = 150_000

// after returns the pause after a run that took the given time.
func (p pace) after(took time.Duration) time.Duration {
	return max(p.every, min(time.Duration(p.rest)*took, p.maxRest))
}

// rested reports whether a rest of the given length is enough for the orders that are waiting now.
func (p pace) rested(rest time.Duration) bool {
	return p.orders == nil || rest >= p.perOrder*time.Duration(min(p.orders(), maxOrders))
}

// paced returns a step that runs a task once it has rested. The jitter keeps workers that start together from staying in step.
func (w *worker) paced(logger *zap.Logger, p pace, task func(context.Context) error) func(context.Context) (time.Duration, error) {
	jitter := loop.Jitter{Below: 0.125, Above: 0.125}
	var succeeded time.Time
	return func(ctx context.Context) (time.Duration, error) {
		began := w.now()
		if !p.rested(began.Sub(succeeded)) {
			return time.Second, nil
		}
		if err := task(ctx); err != nil {
			succeeded = time.Time{} // A rest would be reported as a success.
			return jitter.Apply(p.every), err
		}
		succeeded = w.now()
		logger.Debug("housekeeping has run", zap.Duration("took", succeeded.Sub(began)))
		return jitter.Apply(p.after(succeeded.Sub(began))), nil
	}
}
