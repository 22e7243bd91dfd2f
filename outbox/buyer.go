package outbox

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/cenkalti/backoff/v4"
	"github.com/google/uuid"
	"github.com/jackc/pgx/v5"
	"github.com/riverqueue/river"
	"go.uber.org/zap"

	"waybill/carrier"
	"waybill/internal/platform/fault"
	"waybill/internal/platform/tracing"
	"waybill/outbox/internal/txn"
)

// Buyer works purchase jobs: it takes a lease, performs the planned step and stores the result. Any
// number may run at once.
type Buyer struct {
	river.WorkerDefaults[BuyLabel]

	outbox   *Outbox
	accounts map[string]Account
	shares   map[string]*share
	logger   *zap.Logger
}

// NewBuyer makes a Buyer for the carriers it knows, by name. Jobs of other carriers wait.
func (o *Outbox) NewBuyer(accounts map[string]Account) (*Buyer, error) {
	for name, a := range accounts {
		if lease := o.leases.Of(name); a.Timeout+margin(lease) >= lease {
			return nil, fmt.Errorf("carrier %s: timeout %s and a margin of %s do not fit into the lease of %s: "+
				"shorten the timeout or lengthen the lease", name, a.Timeout, margin(lease), lease)
		}
		// An alert on the counter's increase needs the series to exist before the first warning.
		o.cfg.Metrics.warnings.WithLabelValues(name, carrier.WarningDutiesNotPrepaid)
		o.cfg.Metrics.warnings.WithLabelValues(name, carrier.WarningFormsNotRecovered)
	}
	return &Buyer{
		outbox: o, accounts: accounts, shares: newShares(accounts), logger: o.cfg.Logger.Named("buyer"),
	}, nil
}

// margin is the part of a lease that is reserved for storing the result.
func margin(lease time.Duration) time.Duration { return lease / 15 }

const (
	// unknownCarrierWait postpones a job whose carrier is not configured here. Another worker may have it.
	unknownCarrierWait = 30 * time.Second

	// maxBackoff caps the back-off, so that a carrier that is back is noticed soon.
	maxBackoff = 30 * time.Second
)

// NextRetry is the schedule after failures: exponential, full jitter, capped.
func (b *Buyer) NextRetry(job *river.Job[BuyLabel]) time.Time {
	schedule := backoff.NewExponentialBackOff(
		backoff.WithInitialInterval(500*time.Millisecond),
		backoff.WithRandomizationFactor(1),
		backoff.WithMaxInterval(maxBackoff),
		backoff.WithMaxElapsedTime(0),
	)
	delay := schedule.NextBackOff()
	for range min(len(job.Errors), 20) {
		delay = schedule.NextBackOff()
	}
	return b.outbox.cfg.Now().Add(min(delay, maxBackoff))
}

// Work makes one attempt. A step that has begun is finished even if the process is asked to stop.
func (b *Buyer) Work(ctx context.Context, job *river.Job[BuyLabel]) error {
	// The job's carrier is a hint. It is out of date after a failover.
	err := b.workAt(ctx, job, job.Args.Carrier)
	if moved, ok := errors.AsType[movedError](err); ok {
		err = b.workAt(ctx, job, moved.carrier)
	}
	return err
}

// movedError reports that an intent belongs to another carrier than the one that was tried.
type movedError struct{ carrier string }

func (e movedError) Error() string { return "the intent has moved to carrier " + e.carrier }

func (b *Buyer) workAt(ctx context.Context, job *river.Job[BuyLabel], name string) error {
	id := job.Args.IntentID
	account, known := b.accounts[name]
	if !known {
		if _, finished, err := b.whileWaiting(ctx, id, name, false); finished {
			return err
		}
		b.logger.Warn("carrier is not configured here", zap.String("carrier", name))
		return river.JobSnooze(unknownCarrierWait)
	}
	leave, err := b.shareWorkers(ctx, job.ID, job.Queue, name)
	if err != nil {
		return err
	}
	defer leave()
	if err := fault.Point(ctx, "claim", "before_queue"); err != nil {
		return err
	}

	tracker := b.outbox.tracker(account)
	if b.outbox.lineage.Lost() {
		return river.JobSnooze(tracker.Postpone(2 * time.Second))
	}
	hold, err := tracker.Hold(ctx, true)
	if err != nil {
		return err
	}
	if hold.Purchases {
		open, finished, err := b.whileWaiting(ctx, id, name, true)
		if finished {
			return err
		}
		if hold.All || !open { // An open call may still be looked up.
			return river.JobSnooze(tracker.Postpone(hold.Wait))
		}
	}
	ctx, done, postponed := b.outbox.admit(ctx, account, purchaseHorizon)
	if postponed != nil {
		if _, finished, err := b.whileWaiting(ctx, id, name, account.down()); finished {
			return err
		}
		return postponed
	}
	defer done("") // Also after a panic, or the gate would lose the slot.

	c, err := b.outbox.claimLease(ctx, id, account.Carrier, hold.Purchases)
	if err != nil {
		return err
	}
	if c.status != granted {
		return c.withoutLease()
	}
	if err := fault.Point(ctx, "claim", "lease_granted"); err != nil {
		return err
	}
	ctx, span := tracing.Start(tracing.Resume(ctx, c.order.traceParent), "buy_label")
	defer span.End("waybill.carrier", name, "waybill.step", string(c.plan.Step))
	a := &attempt{
		Buyer: b, account: account, claimed: c, jobID: job.ID, done: done,
		logger: b.logger.WithLazy(zap.Stringer("intent_id", id), zap.Int64("job_id", job.ID), tracing.Field(ctx)),
	}
	return a.run(context.WithoutCancel(ctx))
}

// whileWaiting does what is possible for an intent whose carrier cannot be called now: it ends a
// withdrawn order and, if the carrier is unavailable, fails over. If finished is true, err is the job's
// result. Otherwise open says whether a call is open.
func (b *Buyer) whileWaiting(ctx context.Context, id uuid.UUID, name string, unavailable bool) (open, finished bool, err error) {
	reading, cancel := context.WithTimeout(ctx, txn.Timeout)
	defer cancel()
	var current string
	var ended, withdrawn, hasFallback bool
	err = b.outbox.db.QueryRow(reading, `
		SELECT carrier, finished_at IS NOT NULL OR settled_by IS NOT DISTINCT FROM 'person', open_calls > 0,
			cancelled_by IS NOT NULL OR coalesce(buy_by <= now(), false),
			coalesce((choices ->> 'current')::integer + 1 < json_array_length(choices -> 'list'), false)
		FROM label_intents WHERE intent_id = $1`, id).Scan(&current, &ended, &open, &withdrawn, &hasFallback)
	switch {
	case errors.Is(err, pgx.ErrNoRows):
		return false, true, river.JobCancel(fmt.Errorf("there is no label intent %s", id))
	case err != nil, ended:
		return false, true, txn.ReadError("label intent", err)
	case current != name:
		return false, true, movedError{current}
	case open, !withdrawn && (!unavailable || !hasFallback):
		return open, false, nil
	}
	change := intervention{intentID: id}
	if unavailable {
		change.unavailable = name
	}
	state, err := b.outbox.intervene(ctx, change)
	if err == nil && state == Pending {
		err = river.JobSnooze(0)
	}
	return false, err != nil || state != "", err
}

// withoutLease is the job's result after a claim that granted no lease.
func (c *claimed) withoutLease() error {
	switch c.status {
	case heldByOther, tooEarly:
		return river.JobSnooze(c.wait)
	case rerouted:
		return movedError{c.order.carrier}
	default:
		return nil
	}
}
