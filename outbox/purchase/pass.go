package purchase

import (
	"context"

	"github.com/riverqueue/river"

	"waybill/carrier"
	"waybill/internal/groupcommit"
	"waybill/outbox/internal/dispatch"
	"waybill/outbox/internal/dispatch/policy"
	"waybill/outbox/jobs"
	"waybill/outbox/machine"
)

// Pass is the dispatcher's permission for a job to claim its intent at one account. It limits when requests are
// sent, and has no part in the guarantee.
type Pass struct {
	Account Account

	// Permit is nil if the planned step sends no request.
	Permit *dispatch.Permit

	// held is true if the step must do without a purchase.
	held bool

	// routed is true if the order's choices have been compared.
	routed bool

	// preview is true if the pass is only used to find out which step a claim would plan.
	preview bool

	// For a RankStep: the accounts that may be asked for a quote, and why others never will be.
	quotes     map[string]*dispatch.Permit
	unquotable map[string]machine.Reason

	// report is what the dispatcher is told when the attempt ends.
	report dispatch.Report
}

func (p *Pass) allows(step machine.Step) bool {
	switch step {
	case machine.CallStep, machine.PrepareStep:
		return p.Permit != nil && p.Permit.Purchase
	case machine.LookupStep, machine.ProveStep, machine.AskStep: // Without a permit to buy, only a withdrawn order asks.
		return p.Permit != nil
	case machine.RankStep:
		return p.quotes != nil
	default:
		return true
	}
}

// twoSteps reports whether the account sells only shipments that have been prepared.
func (p *Pass) twoSteps() bool {
	_, ok := p.Account.Carrier.(carrier.Preparer)
	return ok
}

// unmeteredPass returns a pass without a transaction if the job's account has no budget to share, and otherwise nil.
// The job's account is only a hint, which the claim checks.
func (w *Worker) unmeteredPass(ctx context.Context, job *river.Job[jobs.BuyLabel]) (*Pass, error) {
	name := job.Args.Carrier
	account, known := w.Accounts[name]
	if !known || job.Args.Resumed.Permit || w.crowded(job, name) || w.cfg.Lineage.Lost() {
		return nil, nil
	}
	permit, err := w.cfg.Dispatcher.Unmetered(ctx, w.Limits(account), policy.Purchase)
	if permit == nil {
		return nil, err
	}
	return &Pass{Account: account, Permit: permit}, nil
}

// UsePass makes an attempt within the account's limits, and reports the result to the dispatcher.
func (w *Worker) UsePass(ctx context.Context, job *river.Job[jobs.BuyLabel], p *Pass) error {
	name := p.Account.Carrier.Name()
	p.report = dispatch.Report{IntentID: job.Args.IntentID}
	if p.Permit != nil {
		defer func() { p.Permit.Done(ctx, p.report) }() // Also after a panic.
	}
	if w.hasShare(job, name) && (p.Permit != nil || p.quotes != nil) {
		defer w.busy[name].Add(-1)
		if w.busy[name].Add(1) > int64(p.Account.Share) {
			return errWrongPass
		}
	}
	if p.Permit != nil {
		if err := p.Permit.Wait(ctx); err != nil {
			return err
		}
	}
	return w.attempt(groupcommit.WithUrgency(ctx, w.urgency(job, p)), job, p)
}

// hasShare reports whether the job counts towards an account's share of the shared queue. Without shares, a carrier
// that hangs would occupy all of that queue's workers.
func (w *Worker) hasShare(job *river.Job[jobs.BuyLabel], name string) bool {
	return job.Queue == jobs.SharedQueue && w.Accounts[name].Share > 0 && jobs.Queue(name) != jobs.SharedQueue
}

// crowded reports whether the account has used up its share, so that the job must be parked.
func (w *Worker) crowded(job *river.Job[jobs.BuyLabel], name string) bool {
	return w.hasShare(job, name) && w.busy[name].Load() >= int64(w.Accounts[name].Share)
}
