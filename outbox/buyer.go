package outbox

import (
	"context"
	"errors"
	"fmt"
	"sync/atomic"
	"time"

	"github.com/cenkalti/backoff/v4"
	"github.com/google/uuid"
	"github.com/riverqueue/river"
	"go.uber.org/zap"

	"waybill/carrier"
	"waybill/internal/platform/fault"
	"waybill/internal/platform/tracing"
	"waybill/outbox/internal/dispatch"
	"waybill/outbox/internal/dispatch/policy"
)

// Buyer works purchase jobs: it asks the dispatcher, takes a lease, performs the planned step and stores the
// result. Any number may run at once.
type Buyer struct {
	river.WorkerDefaults[BuyLabel]

	outbox   *Outbox
	accounts map[string]Account
	busy     map[string]*atomic.Int64 // the workers of the shared queue that each account is using
	logger   *zap.Logger
}

// NewBuyer makes a Buyer for the carriers it knows, by name. Jobs of other carriers wait.
func (o *Outbox) NewBuyer(accounts map[string]Account) (*Buyer, error) {
	busy := make(map[string]*atomic.Int64, len(accounts))
	for name, a := range accounts {
		busy[name] = new(atomic.Int64)
		if lease := o.leases.Of(name); a.Timeout+margin(lease) >= lease {
			return nil, fmt.Errorf("carrier %s: timeout %s and a margin of %s do not fit into the lease of %s: "+
				"shorten the timeout or lengthen the lease", name, a.Timeout, margin(lease), lease)
		}
		// An alert on the counter's increase needs the series to exist before the first warning.
		o.cfg.Metrics.warnings.WithLabelValues(name, carrier.WarningDutiesNotPrepaid)
		o.cfg.Metrics.warnings.WithLabelValues(name, carrier.WarningFormsNotRecovered)
	}
	o.serve(accounts)
	return &Buyer{outbox: o, accounts: accounts, busy: busy, logger: o.cfg.Logger.Named("buyer")}, nil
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
	for range min(retries(job), 20) {
		delay = schedule.NextBackOff()
	}
	return b.outbox.cfg.Now().Add(min(delay, maxBackoff))
}

// retries returns the number of failed attempts of a purchase job and its predecessors.
func retries(job *river.Job[BuyLabel]) int { return job.Args.Resumed.Retries + len(job.Errors) }

// Work makes one attempt. A step that has begun is finished even if the process is asked to stop.
func (b *Buyer) Work(ctx context.Context, job *river.Job[BuyLabel]) error {
	if err := fault.Point(ctx, "claim", "before_queue"); err != nil {
		return err
	}
	p, err := b.unmetered(ctx, job)
	if err != nil {
		return err
	}
	for range maxAdmissions {
		if p == nil {
			if p, err = b.admit(ctx, job); p == nil {
				return err
			}
		}
		if err := b.workWith(ctx, job, p); !errors.Is(err, errNotCovered) {
			return err
		}
		p = nil
	}
	return river.JobSnooze(time.Second)
}

// errNotCovered means that a job's pass does not allow the step that its intent needs now.
var errNotCovered = errors.New("the step needs another pass")

// maxAdmissions bounds the passes that one run of a job asks for.
const maxAdmissions = 3

// unmetered returns a pass if the job's account needs no budget, and otherwise nil. The job's carrier is
// a hint: the claim checks it.
func (b *Buyer) unmetered(ctx context.Context, job *river.Job[BuyLabel]) (*pass, error) {
	name := job.Args.Carrier
	account, known := b.accounts[name]
	if !known || job.Args.Resumed.Permit || b.crowded(job, name) || account.gateDown() || b.outbox.lineage.Lost() {
		return nil, nil
	}
	permit, err := b.outbox.dispatcher.Unmetered(ctx, b.outbox.dispatchAccount(account), policy.Purchase)
	if permit == nil {
		return nil, err
	}
	return &pass{account: account, permit: permit}, nil
}

// admit asks the dispatcher. Without a pass, the error is the job's result.
func (b *Buyer) admit(ctx context.Context, job *river.Job[BuyLabel]) (*pass, error) {
	// An abandoned request would leave its permit to expire.
	a, err := b.outbox.admitting.Do(context.WithoutCancel(ctx), admitItem{buyer: b, job: job, holder: uuid.New()})
	switch {
	case err != nil:
		return nil, err
	case a.ended != nil:
		b.outbox.reportStored(b.logger, a.carrier, *a.ended)
	case errors.Is(a.result, dispatch.Parked):
		b.outbox.dispatcher.Nudge()
	}
	return a.pass, a.result
}

// limited reports whether the job counts towards an account's share of the shared queue. Without
// shares, a carrier that hangs would fill that queue's workers.
func (b *Buyer) limited(job *river.Job[BuyLabel], name string) bool {
	return job.Queue == SharedQueue && b.accounts[name].Share > 0 && Queue(name) != SharedQueue
}

// crowded reports whether the account has used up its share, so that the job must be parked.
func (b *Buyer) crowded(job *river.Job[BuyLabel], name string) bool {
	return b.limited(job, name) && b.busy[name].Load() >= int64(b.accounts[name].Share)
}

func (b *Buyer) workWith(ctx context.Context, job *river.Job[BuyLabel], p *pass) error {
	id, name := job.Args.IntentID, p.account.Carrier.Name()
	a := &attempt{Buyer: b, pass: p, account: p.account, jobID: job.ID, report: dispatch.Report{IntentID: id}}
	if p.permit != nil {
		defer func() { p.permit.Done(ctx, a.report) }() // Also after a panic.
	}
	if b.limited(job, name) && (p.permit != nil || p.quotes != nil) {
		defer b.busy[name].Add(-1)
		if b.busy[name].Add(1) > int64(p.account.Share) {
			return errNotCovered
		}
	}
	if p.permit != nil {
		leave, wait := p.account.enterGate()
		if leave == nil {
			return river.JobSnooze(wait)
		}
		defer func() { leave(dispatch.Health(a.report.Result)) }()
		if err := p.permit.Wait(ctx); err != nil {
			return err
		}
	}
	var err error
	if a.claimed, err = b.outbox.claimLease(ctx, id, p); err != nil {
		return err
	}
	if a.status != granted {
		return a.withoutLease()
	}
	if err := fault.Point(ctx, "claim", "lease_granted"); err != nil {
		return err
	}
	ctx, span := tracing.Start(tracing.Resume(ctx, a.order.traceParent), "buy_label")
	defer span.End("waybill.carrier", name, "waybill.step", string(a.plan.Step))
	a.logger = b.logger.WithLazy(zap.Stringer("intent_id", id), zap.Int64("job_id", job.ID), tracing.Field(ctx))
	return a.run(context.WithoutCancel(ctx))
}

// withoutLease is the job's result after a claim that granted no lease.
func (c *claimed) withoutLease() error {
	switch c.status {
	case heldByOther, tooEarly:
		return river.JobSnooze(c.wait)
	case notCovered:
		return errNotCovered
	default:
		return nil
	}
}
