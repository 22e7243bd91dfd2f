package purchase

import (
	"context"
	"errors"
	"fmt"
	"sync/atomic"
	"time"
	"uuid"

	"github.com/riverqueue/river"
	"go.uber.org/zap"

	"waybill/carrier"
	"waybill/internal/fault"
	"waybill/internal/tracing"
	"waybill/outbox/internal/intent"
	"waybill/outbox/jobs"
	"waybill/outbox/machine"
)

// Worker works purchase jobs. Any number may run at once, in any number of processes.
type Worker struct {
	river.WorkerDefaults[jobs.BuyLabel]
	*Service

	Accounts map[string]Account
	Logger   *zap.Logger

	// busy counts, by account, the workers of the shared queue that are in use.
	busy map[string]*atomic.Int64
}

// NewWorker returns a Worker for the named accounts. The jobs of other accounts wait for another worker.
func (s *Service) NewWorker(accounts map[string]Account) (*Worker, error) {
	w := &Worker{Service: s, Accounts: accounts, Logger: s.cfg.Logger.Named("buyer"), busy: map[string]*atomic.Int64{}}
	for name, a := range accounts {
		if lease := s.cfg.Leases.Of(name); a.Timeout+Margin(lease) >= lease {
			return nil, fmt.Errorf("carrier %s: timeout %s and a margin of %s do not fit into the lease of %s: "+
				"shorten the timeout or lengthen the lease", name, a.Timeout, Margin(lease), lease)
		}
		w.busy[name] = new(atomic.Int64)
		// An alert on a counter's increase needs the series to exist before the first event.
		s.cfg.Metrics.Ended.WithLabelValues(name, string(machine.Purchased), "")
		s.cfg.Metrics.Unstored.WithLabelValues(name)
		s.cfg.Metrics.Warnings.WithLabelValues(name, carrier.WarningDutiesNotPrepaid)
		s.cfg.Metrics.Warnings.WithLabelValues(name, carrier.WarningFormsNotRecovered)
		s.cfg.Metrics.Warnings.WithLabelValues(name, carrier.WarningUnknownDocument)
	}
	s.serve(accounts)
	return w, nil
}

// Margin is the part of a lease that is reserved for storing the result.
func Margin(lease time.Duration) time.Duration { return lease / 15 }

// errWrongPass means that a job's pass does not allow the step that its intent needs now.
var errWrongPass = errors.New("the step needs another pass")

// maxPasses limits the passes that one run of a job asks for.
const maxPasses = 3

// Work gets the dispatcher's pass for a job, and makes one attempt with it. Its error is the job's result for River.
func (w *Worker) Work(ctx context.Context, job *river.Job[jobs.BuyLabel]) error {
	if err := fault.Point(ctx, "claim", "before_queue"); err != nil {
		return err
	}
	pass, err := w.unmeteredPass(ctx, job)
	if err != nil {
		return err
	}
	for range maxPasses {
		if pass == nil {
			if pass, err = w.Route(ctx, job); pass == nil {
				return err // The job is parked, postponed or finished.
			}
		}
		if err := w.UsePass(ctx, job, pass); !errors.Is(err, errWrongPass) { // It calls attempt.
			return err
		}
		pass = nil
	}
	return river.JobSnooze(time.Second)
}

// attempt takes one step under one lease. For a plain purchase, that is the whole purchase.
func (w *Worker) attempt(ctx context.Context, job *river.Job[jobs.BuyLabel], pass *Pass) error {
	// Claim and record: one transaction takes the lease, plans the step, and records a purchase call as open.
	claim, err := w.cfg.Intents.Claim(ctx, w.ClaimRequest(job.Args.IntentID, pass))
	if err != nil {
		return err
	}
	if claim.TookOver {
		w.reportTakeover(job, claim)
	}
	if claim.Status != intent.Granted {
		return withoutLease(claim)
	}
	if err := fault.Point(ctx, "claim", "lease_granted"); err != nil {
		return err
	}

	// A step that has begun is finished even if the process is asked to stop.
	ctx, span := tracing.Start(tracing.Resume(context.WithoutCancel(ctx), claim.Order.TraceParent), "buy_label")
	defer span.End("waybill.carrier", claim.Account.ID, "waybill.step", string(claim.Plan.Step))
	a := w.NewAttempt(ctx, job.ID, claim, pass)

	// Call: no transaction is open.
	conclusion, err := a.Perform(ctx)
	if err != nil {
		return err
	}

	// Complete: one transaction checks the lease's token, and stores the label and the response.
	return a.Complete(ctx, conclusion)
}

// ClaimRequest returns the request for a lease with a new token. The claim calls [Service.plan] in its transaction.
func (s *Service) ClaimRequest(id uuid.UUID, pass *Pass) intent.ClaimRequest {
	return intent.ClaimRequest{
		IntentID: id, Token: uuid.New(), Account: s.describe(pass.Account), ExtraTime: pass.Account.slotWaits(), Held: pass.held,
		Plan: func(c *intent.Claim, row *intent.Row) bool { return s.plan(c, row, pass) },
	}
}

// withoutLease returns the job's result after a claim that has granted no lease.
func withoutLease(c *intent.Claim) error {
	switch c.Status {
	case intent.Busy, intent.Postponed:
		return river.JobSnooze(c.Wait)
	case intent.NotAllowed:
		return errWrongPass
	default:
		return nil
	}
}
