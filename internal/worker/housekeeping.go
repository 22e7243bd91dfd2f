package worker

import (
	"context"
	"math/rand/v2"
	"sync"
	"time"

	"go.uber.org/zap"

	"waybill/internal/operations/storage"
)

// Housekeeping runs in every worker, each task in a loop of its own, whether or not there is traffic.
const (
	// requeueEvery bounds how long an expired lease or, without a backlog, a lost job goes unnoticed.
	requeueEvery = 2 * time.Second

	// The search for lost jobs reads the whole backlog. So that it does not slow the workers down, it rests
	// for requeueRest times as long as it took, up to requeueSeldom.
	requeueRest   = 20
	requeueSeldom = 15 * time.Second

	// Tasks that read all waiting orders also rest for so long per order, so that those cost almost nothing.
	requeuePerOrder = time.Millisecond
	gaugePerParked  = 300 * time.Microsecond

	// sweepEvery is how often expired keys are looked for; while there are more, there is no pause.
	sweepEvery = 5 * time.Second

	// gaugeEvery is how old the gauges of intents may be. An intent in doubt must show within a minute.
	gaugeEvery = 5 * time.Second
)

// housekeeping keeps running until ctx ends.
func (w *worker) housekeeping(ctx context.Context) *sync.WaitGroup {
	o, s, logger := w.outbox, w.sender, w.logger
	var running sync.WaitGroup
	start := func(name string, p pace, task func(context.Context) error) {
		running.Go(func() { w.repeat(ctx, logger.With(zap.String("task", name)), p, task) })
	}
	loop := func(name string, every time.Duration, task func(context.Context) error) {
		start(name, pace{every: every}, task)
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
	start("revive", pace{every: requeueEvery, rest: requeueRest, seldom: requeueSeldom}, requeue(o.ReviveJobs))
	start("ring", pace{every: requeueEvery, rest: requeueRest, seldom: requeueSeldom, perOrder: requeuePerOrder, orders: o.Backlog},
		requeue(o.ReplaceLostJobs))
	loop("check commits", time.Second, o.CheckCommits)
	loop("enqueue searches", time.Second, o.EnqueueSearches)
	start("advance recovery", pace{every: time.Second, rest: 2, seldom: requeueSeldom}, drain(o.AdvanceRecovery))
	loop("check accounts", gaugeEvery, drain(o.CheckAccounts))
	loop("schedule tracking", sweepEvery, drain(w.tracker.Schedule))
	loop("sweep", sweepEvery, drain(o.SweepKeys))
	start("gauge", pace{every: gaugeEvery, perOrder: gaugePerParked, orders: o.Parked}, o.Gauge)
	loop("ring for events", requeueEvery, o.RequeueEvents)
	loop("sweep events", sweepEvery, s.Sweep)
	loop("gauge events", gaugeEvery, s.Gauge)
	loop("sweep statistics", time.Hour, o.SweepStats)
	loop("prove storage ownership", storage.MaintainEvery, w.stores.Maintain)
	loop("gauge deletions", 30*time.Second, w.stores.Gauge)
	loop("move documents", sweepEvery, drain(o.Documents().Move))
	loop("delete objects", sweepEvery, drain(o.Documents().DeleteObjects))
	loop("find orphaned objects", time.Hour, drain(o.Documents().FindOrphans))
	expire := func(name string, days int, task func(context.Context, time.Duration) (int, error)) {
		if days > 0 {
			loop(name, time.Minute, drain(func(ctx context.Context) (int, error) {
				return task(ctx, time.Duration(days)*24*time.Hour)
			}))
		}
	}
	expire("expire documents", w.settings.KeepDocumentsDays, o.ExpireDocuments)
	expire("expire personal data", w.settings.KeepPersonalDataDays, o.ExpirePersonalData)
	if w.archiving != nil {
		loop("archive", time.Minute, w.archiving.run)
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
		}
		return nil
	}
}

// pace is how often a task comes: every so often, or after it has rested for so many times what it took, if that is
// later, but not more seldom than so.
type pace struct {
	every  time.Duration
	rest   int
	seldom time.Duration

	// perOrder is the least rest for each of the orders, counting up to maxOrders.
	perOrder time.Duration
	orders   func() int
}

// maxOrders keeps the gauges within a minute of the truth however large the backlog is.
const maxOrders = 150_000

// after is how long the next turn is away, of a task that took so long.
func (p pace) after(took time.Duration) time.Duration {
	pause := max(p.every, min(time.Duration(p.rest)*took, p.seldom))
	if p.orders != nil {
		pause = max(pause, p.perOrder*time.Duration(min(p.orders(), maxOrders)))
	}
	return pause
}

// repeat runs a task again and again, with some jitter: workers that start together should not
// come at the same moments ever after.
func (w *worker) repeat(ctx context.Context, logger *zap.Logger, p pace, task func(context.Context) error) {
	for {
		began := w.now()
		err := task(ctx)
		pause := p.after(w.now().Sub(began))
		if err != nil && ctx.Err() == nil {
			logger.Warn("housekeeping will be tried again", zap.Error(err))
			pause = p.every // It has waited for the database, not worked it.
		}
		jitter := time.Duration(rand.Int64N(int64(pause / 4))) //nolint:gosec // Not a secret.
		select {
		case <-ctx.Done():
			return
		case <-time.After(pause - pause/8 + jitter):
		}
	}
}
