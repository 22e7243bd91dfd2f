package dispatch

import (
	"context"
	"fmt"
	"math"
	"sync"
	"time"

	"github.com/riverqueue/river/rivertype"

	"waybill/internal/platform/groupcommit"
	"waybill/internal/platform/loop"
	"waybill/internal/platform/pressure"
	"waybill/outbox/internal/dispatch/policy"
	"waybill/outbox/internal/jobs"
	"waybill/outbox/internal/txn"
)

// readPressureEvery is how often a worker that has purchases to start reads whether accepting is slow.
const readPressureEvery = 100 * time.Millisecond

// intake is the state of the dispatcher's first decision: how many jobs this worker takes from River. Orders that are
// held back here stay in the queue and cost nothing. Parking them would cost the database more than accepting them did.
type intake struct {
	mu     sync.Mutex
	yield  policy.Yield
	readAt time.Time
	queues map[string]*queueIntake
}

// queueIntake is used by one goroutine at a time, because River fetches from a queue in one loop.
type queueIntake struct {
	pace groupcommit.Pace

	// urgent is the size of the last fetch if that was cut short before it met a bulk purchase, and otherwise 0.
	urgent int
}

// Fetch calls fetch, which takes up to limit jobs from a River queue, when and with the limit that the dispatcher allows.
// room is the number of jobs that the worker has room for.
func (d *Dispatcher) Fetch(ctx context.Context, queue string, room int, fetch func(limit int) ([]*rivertype.JobRow, error)) error {
	q := d.queueIntake(queue)
	if err := loop.Sleep(ctx, q.pace.Rest(d.cfg.Now())); err != nil {
		return err
	}
	limit := room
	if queue == jobs.SharedQueue {
		allowed, err := d.bulkRoom(ctx)
		if err == nil && allowed == 0 && q.urgent == 0 {
			err = loop.Sleep(ctx, q.pace.Gather)
		}
		if err != nil {
			return err
		}
		// Jobs come in order of priority. Taking at least one finds a packer's order, and doubling finds those behind it.
		limit = min(room, max(1, allowed, 2*q.urgent))
	}
	began := d.cfg.Now()
	fetched, err := fetch(limit)
	q.pace.Begin(began, len(fetched), d.cfg.Now().Sub(began))
	bulk := countNewBulk(fetched)
	if q.urgent = 0; bulk == 0 && len(fetched) == limit {
		q.urgent = limit
	}
	d.startBulk(bulk)
	return err
}

// countNewBulk counts the bulk purchases among jobs, except those that a round has released and so has counted already.
func countNewBulk(fetched []*rivertype.JobRow) (n int) {
	for _, job := range fetched {
		released := job.Queue != jobs.SharedQueue || job.ScheduledAt.Equal(jobs.Front)
		if job.Kind == (jobs.BuyLabel{}).Kind() && job.Priority > int(policy.High) && !released {
			n++
		}
	}
	return n
}

func (d *Dispatcher) queueIntake(queue string) *queueIntake {
	d.intake.mu.Lock()
	defer d.intake.mu.Unlock()
	if d.intake.queues[queue] == nil {
		d.intake.queues[queue] = &queueIntake{pace: d.cfg.Batch.Pace()}
	}
	return d.intake.queues[queue]
}

// bulkRoom returns how many bulk purchases this worker may start now, whether by a fetch or by a release.
func (d *Dispatcher) bulkRoom(ctx context.Context) (int, error) {
	if d.cfg.MinBulkRate == 0 {
		return math.MaxInt, nil
	}
	in := &d.intake
	in.mu.Lock()
	age := d.cfg.Now().Sub(in.readAt)
	due := age >= readPressureEvery || age < 0
	if due {
		in.readAt = d.cfg.Now()
	}
	in.mu.Unlock()
	var p policy.Pressure
	if due { // The mutex is free meanwhile, so that a stalled database does not block the metrics.
		ctx, cancel := context.WithTimeout(ctx, txn.Timeout)
		defer cancel()
		if err := d.cfg.Txn.DB.QueryRow(ctx, pressure.ReadSQL).Scan(&p.Signals, &p.Jobs); err != nil {
			return 0, fmt.Errorf("reading whether accepting is slow: %w", err)
		}
	}
	in.mu.Lock()
	defer in.mu.Unlock()
	if due {
		in.yield.Observe(p, d.cfg.Now())
	}
	return in.yield.Room(d.cfg.Now()), nil
}

func (d *Dispatcher) startBulk(n int) {
	d.intake.mu.Lock()
	defer d.intake.mu.Unlock()
	d.intake.yield.Start(n, d.cfg.Now())
}

// finishPurchase records the time from sending a purchase to storing its result.
func (d *Dispatcher) finishPurchase(took time.Duration) {
	d.intake.mu.Lock()
	defer d.intake.mu.Unlock()
	d.intake.yield.Finish(took)
}

// Yielding reports whether an API has recently been slow to accept orders.
func (d *Dispatcher) Yielding() bool {
	d.intake.mu.Lock()
	defer d.intake.mu.Unlock()
	return d.intake.yield.Signalled(d.cfg.Now())
}
