package dispatch

import (
	"cmp"
	"context"
	"fmt"
	"math"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/riverqueue/river/rivertype"

	"waybill/internal/groupcommit"
	"waybill/internal/jobqueue"
	"waybill/internal/loop"
	"waybill/internal/pressure"
	"waybill/outbox/internal/dispatch/policy"
	"waybill/outbox/internal/txn"
	"waybill/outbox/jobs"
)

const (
	// readPressureEvery is how often a worker that has a backlog reads whether accepting is slow.
	readPressureEvery = 100 * time.Millisecond

	// urgentPoll is how often a worker looks for other jobs while it may start no bulk purchase.
	urgentPoll = 20 * time.Millisecond

	// spareRoom is the number of free places from which a worker can afford to let its jobs wait for their batches.
	spareRoom = 200
)

// intake is the state of the dispatcher's first decision: how many jobs this worker takes from River. Orders that are
// held back here stay in the queue and cost nothing. Parking them would cost the database more than accepting them did.
type intake struct {
	mu     sync.Mutex
	yield  policy.Yield
	readAt time.Time
	queues map[string]*queueIntake

	// firstAccount is the account that went first in the last round that had room for bulk purchases.
	firstAccount string

	// room is the number of places that the last fetch from the shared queue has left free.
	room atomic.Int64
}

// queueIntake is used by one goroutine at a time, because River fetches from a queue in one loop.
type queueIntake struct {
	name string

	// pace spaces the fetches from a backlog. A full worker would otherwise fetch each time that one job ends.
	pace groupcommit.Pace

	// The last fetch was full if it reached its limit, and light if it took at most one job without being full.
	full, light bool
}

// Fetch calls fetch, which takes up to limit jobs from a River queue, when and with the limit that the dispatcher allows.
// room is the number of jobs that the worker has room for. If ctx ends during the wait, fetch is not called.
func (d *Dispatcher) Fetch(ctx context.Context, queue string, room int, fetch func(limit int) ([]*rivertype.JobRow, error)) error {
	q := d.queueIntake(queue)
	limit, err := d.awaitTurn(ctx, q, room)
	if err != nil {
		return err
	}
	began := d.cfg.Now()
	fetched, err := fetch(limit)
	q.pace.Begin(began, len(fetched), d.cfg.Now().Sub(began))
	q.full = len(fetched) == limit
	q.light = len(fetched) <= 1 && !q.full
	if queue == jobs.SharedQueue {
		d.intake.room.Store(int64(room - len(fetched)))
	}
	d.startBulk(countNewBulk(fetched))
	return err
}

// HasSpareRoom reports whether this worker could run many more jobs of the shared queue than it does.
func (d *Dispatcher) HasSpareRoom() bool { return d.intake.room.Load() >= spareRoom }

// awaitTurn returns how many jobs to fetch, from 1 to room. It waits until bulk work may start, unless there are urgent jobs.
func (d *Dispatcher) awaitTurn(ctx context.Context, q *queueIntake, room int) (int, error) {
	for rested := !q.full; ; rested = true {
		allowed, err := d.fetchRoom(ctx, q)
		if err != nil {
			return 0, err
		}
		wait := urgentPoll
		if allowed > 0 {
			if wait = min(wait, q.pace.Rest(d.cfg.Now())); rested || wait == 0 {
				return min(room, allowed), nil
			}
		}
		if urgent, err := jobs.CountUrgent(ctx, d.cfg.Txn, q.name, room); urgent > 0 || err != nil {
			return min(room, max(urgent, allowed)), err
		}
		if err := loop.Sleep(ctx, wait); err != nil {
			return 0, err
		}
	}
}

// countNewBulk counts the bulk purchases among jobs, except those that a round has released and so has counted already.
func countNewBulk(fetched []*rivertype.JobRow) (n int) {
	for _, job := range fetched {
		released := job.Queue != jobs.SharedQueue || jobqueue.AtFront(job.ScheduledAt)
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
		d.intake.queues[queue] = &queueIntake{name: queue, pace: d.cfg.Batch.Pace()}
	}
	return d.intake.queues[queue]
}

// readPressure reads whether accepting is slow, unless the last reading is recent.
func (d *Dispatcher) readPressure(ctx context.Context) error {
	in := &d.intake
	in.mu.Lock()
	age := d.cfg.Now().Sub(in.readAt)
	due := age >= readPressureEvery || age < 0
	if due {
		in.readAt = d.cfg.Now()
	}
	in.mu.Unlock() // The mutex is free during the query, so that a stalled database does not block the metrics.
	if !due {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, txn.Timeout)
	defer cancel()
	var p policy.Pressure
	if err := d.cfg.Txn.DB.QueryRow(ctx, pressure.ReadSQL).Scan(&p.Signals, &p.Jobs); err != nil {
		return fmt.Errorf("reading whether accepting is slow: %w", err)
	}
	in.mu.Lock()
	defer in.mu.Unlock()
	in.yield.Observe(p, d.cfg.Now())
	return nil
}

// fetchRoom returns how many new bulk purchases this worker may fetch from a queue now.
func (d *Dispatcher) fetchRoom(ctx context.Context, q *queueIntake) (int, error) {
	if d.cfg.MinBulkRate == 0 || q.name != jobs.SharedQueue {
		return math.MaxInt, nil
	}
	if !q.light { // Under light load there is nothing to slow down, and each order saves this round trip.
		if err := d.readPressure(ctx); err != nil {
			return 0, err
		}
	}
	d.intake.mu.Lock()
	defer d.intake.mu.Unlock()
	return d.intake.yield.Room(d.cfg.Now()), nil
}

func (d *Dispatcher) startBulk(n int) {
	d.intake.mu.Lock()
	defer d.intake.mu.Unlock()
	d.intake.yield.Start(n, d.cfg.Now())
}

// RefundBulk records that a bulk purchase has been parked, so that its release does not count as a second purchase.
func (d *Dispatcher) RefundBulk() {
	d.intake.mu.Lock()
	defer d.intake.mu.Unlock()
	d.intake.yield.Refund()
}

// releaseRoom returns how many parked bulk purchases this worker may release now.
func (d *Dispatcher) releaseRoom(ctx context.Context) (int, error) {
	if d.cfg.MinBulkRate == 0 {
		return math.MaxInt, nil
	}
	if err := d.readPressure(ctx); err != nil {
		return 0, err
	}
	d.intake.mu.Lock()
	defer d.intake.mu.Unlock()
	return d.intake.yield.ReleaseRoom(d.cfg.Now()), nil
}

// inTurn returns the accounts in the order in which a round offers them its room for bulk purchases. They take turns
// at going first, because the first account may use all of that room.
func (d *Dispatcher) inTurn(accounts []Account) []Account {
	if len(accounts) == 0 {
		return nil
	}
	d.intake.mu.Lock()
	defer d.intake.mu.Unlock()
	accounts = slices.SortedFunc(slices.Values(accounts), func(a, b Account) int { return cmp.Compare(a.Name, b.Name) })
	first := max(0, slices.IndexFunc(accounts, func(a Account) bool { return a.Name > d.intake.firstAccount }))
	d.intake.firstAccount = accounts[first].Name
	return slices.Concat(accounts[first:], accounts[:first])
}

func (d *Dispatcher) releaseBulk(n int) {
	d.intake.mu.Lock()
	defer d.intake.mu.Unlock()
	d.intake.yield.Release(n, d.cfg.Now())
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

// Contended reports whether work that is less urgent than a purchase should wait. See [policy.Yield.Contended].
func (d *Dispatcher) Contended() bool {
	d.intake.mu.Lock()
	defer d.intake.mu.Unlock()
	return d.intake.yield.Contended(d.cfg.Now())
}
