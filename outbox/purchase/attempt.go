package purchase

import (
	"context"
	"fmt"
	"net/http"
	"time"

	"go.uber.org/zap"

	"waybill/carrier"
	"waybill/carrier/connector"
	"waybill/internal/fault"
	"waybill/internal/groupcommit"
	"waybill/internal/tracing"
	"waybill/outbox/internal/failover"
	"waybill/outbox/internal/intent"
	"waybill/outbox/machine"
	"waybill/outbox/recovery"
)

// Attempt is one lease and the one step that is taken under it.
type Attempt struct {
	*intent.Claim

	worker *Worker
	cfg    *Config
	pass   *Pass
	jobID  int64
	logger *zap.Logger

	// adapter reaches the carrier, and timeout bounds each of its calls.
	adapter carrier.Carrier
	timeout time.Duration

	// quoteMissing is true if the order needed a quote and got none.
	quoteMissing bool

	// A RankStep sets quoted, an AskStep sets lost, and a step that moves an assumed call sets relocation. They are stored with the result.
	quoted     *failover.Choices
	lost       []recovery.Answer
	relocation *intent.Relocation
}

// NewAttempt returns the attempt of a claim that was granted.
func (w *Worker) NewAttempt(ctx context.Context, jobID int64, c *intent.Claim, pass *Pass) *Attempt {
	return &Attempt{
		Claim: c, worker: w, cfg: &w.cfg, pass: pass, jobID: jobID, adapter: pass.Account.Carrier, timeout: pass.Account.Timeout,
		logger: w.Logger.WithLazy(zap.Stringer("intent_id", c.Lease.IntentID), zap.Int64("job_id", jobID), tracing.Field(ctx)),
	}
}

// Perform takes the planned step and returns its conclusion. Every purchase is sent by [Attempt.call], after
// the claim or [intent.Store.RecordCall] has committed it as open.
func (a *Attempt) Perform(ctx context.Context) (machine.Conclusion, error) {
	switch a.Plan.Step {
	case machine.CallStep:
		ctx, err := a.waitForSlot(ctx)
		if err != nil {
			return a.notBegun(noSlot), nil //nolint:nilerr // The call is closed as not sent.
		}
		return a.call(ctx), nil
	case machine.PrepareStep:
		return a.recordAndCall(ctx, machine.Conclusion{})
	case machine.LookupStep:
		lookup := a.lookUp(ctx)
		if lookup.Reason != machine.QuietPeriodOver {
			return lookup, nil
		}
		return a.recordAndCall(ctx, lookup) // The lookups have proved that the open calls bought nothing.
	case machine.AskStep:
		return a.askFirst(ctx)
	case machine.ProveStep:
		return a.proveBeforeRepeat(ctx), nil
	case machine.RankStep:
		return a.rank(ctx), nil
	case machine.MoveStep:
		return a.moveAssumedCall(), nil
	default: // machine.IdleStep
		conclusion, _ := machine.ConcludeIdle(a.Before)
		return conclusion, nil
	}
}

// call sends the purchase that is on record. The worker may have been slow since the claim, so it first checks
// that the plan still holds.
func (a *Attempt) call(ctx context.Context) machine.Conclusion {
	switch {
	case a.timeLeft() < a.timeout: // The call must end before another worker can take the lease.
		return a.notBegun(leaseTooShort)
	case a.keyExpired():
		return a.notBegun(keyTooOld)
	case a.secretReplaced(): // The call is on record with the earlier secret.
		return a.notBegun(newSecret)
	case a.pastDeadline():
		return a.notBegun(deadlinePassed)
	}
	ctx, cancel := context.WithTimeout(ctx, a.timeout)
	defer cancel()
	sent := a.cfg.Now()
	res := a.buy(ctx)
	took := a.cfg.Now().Sub(sent)
	a.cfg.Metrics.CarrierCalls.WithLabelValues(a.Order.Carrier, string(res.Outcome)).Observe(took.Seconds())
	a.pass.report.SentAt = sent
	conclusion := a.judge(ctx, a.Before, res, false)
	a.log("purchase call", conclusion, zap.String("outcome", string(res.Outcome)), zap.String("carrier_code", res.Code), zap.Duration("took", took))
	return conclusion
}

// buy is the only place that asks a carrier to sell a label. The outcome of a timeout is [carrier.Unknown], and so
// is that of an injected fault.
func (a *Attempt) buy(ctx context.Context) carrier.Result {
	if err := fault.Point(ctx, "call", "before_send"); err != nil {
		return carrier.Result{Outcome: carrier.Unknown, Message: err.Error()}
	}
	if a.Before.OpenCalls > 0 {
		ctx = connector.WithRepeat(ctx)
	}
	_, span := tracing.Call(ctx, "carrier buy")
	res := a.adapter.Buy(ctx, a.purchase())
	span.Failed(res.Outcome != carrier.Bought).End("waybill.outcome", string(res.Outcome))
	if err := fault.Point(ctx, "call", "after_answer"); err != nil {
		return carrier.Result{Outcome: carrier.Unknown, Message: err.Error()}
	}
	if a.quoteMissing {
		res = machine.RequirePrice(res, a.Order.Shipment)
	}
	return sanitise(machine.RequirePieces(machine.RequireRecipient(res, a.Order.Shipment), a.Order.Shipment))
}

// purchase returns the order as the carrier gets it. Every repeat of an open call has the same key and bytes.
func (a *Attempt) purchase() carrier.Purchase {
	return carrier.Purchase{
		CarrierKey:    a.Order.CarrierKey(a.Lease.Key),
		Reference:     a.Order.Reference,
		RemoteID:      a.Order.RemoteID,
		Shipment:      a.Order.Shipment,
		RequestFormat: a.Order.Format,
	}
}

// sanitise makes an adapter's result safe for storage, logs and metrics.
func sanitise(res carrier.Result) carrier.Result {
	switch res.Outcome {
	case carrier.Bought, carrier.Rejected, carrier.NotBought, carrier.Unknown:
	default:
		res.Outcome = carrier.Unknown
	}
	res.Code, res.Message = carrier.Sanitise(res.Code), carrier.Sanitise(res.Message)
	if res.Outcome == carrier.Bought && !machine.Storable(res.Label) {
		res.Unreadable = &carrier.UnreadableResponse{Status: http.StatusOK, Excerpt: "The label is incomplete or invalid."}
	}
	return res
}

// Complete stores the conclusion, and returns the job's result for River.
func (a *Attempt) Complete(ctx context.Context, conclusion machine.Conclusion) error {
	if conclusion.Label != nil {
		conclusion.Label = a.Order.WithDefaults(conclusion.Label)
		a.fetchLinked(ctx, conclusion.Label)
	} else {
		a.fetchForReview(ctx, conclusion.Evidence)
	}
	if conclusion.Label != nil && a.pass.Account.blind() {
		ctx = groupcommit.WithUrgency(ctx, groupcommit.Immediate) // Until the commit, only this process knows of the label.
	}
	result := a.Result(conclusion, a.cfg.Now())
	result.JobID, result.Choices, result.Lost, result.Relocation = a.jobID, a.quoted, a.lost, a.relocation
	result.Staged = result.Files()
	a.cfg.Documents.Stage(ctx, result.Staged, a.timeLeft()) // A document is durable before the commit that announces it.
	completion, err := a.store(ctx, result)
	if err != nil {
		return fmt.Errorf("completing label intent %s: %w", a.Lease.IntentID, err)
	}
	if err := fault.Point(ctx, "complete", "before_follow_up"); err != nil {
		return err
	}
	return a.followUp(result.Conclusion, completion)
}

// timeLeft returns how much of the lease is left for requests.
func (a *Attempt) timeLeft() time.Duration {
	return a.Deadline.Sub(a.cfg.Now()) - Margin(a.cfg.Leases.Of(a.Order.Carrier))
}

// keyExpired reports whether the carrier may have forgotten the key since this repeat was planned.
func (a *Attempt) keyExpired() bool {
	age := a.Before.Now.Sub(a.Before.FirstCalledAt) + a.cfg.Now().Sub(a.AskedAt)
	return a.Before.OpenCalls > 0 && a.Account.Caps.Class(age) != carrier.Keyed
}

// pastDeadline reports whether buy_by has passed since this new purchase was planned.
func (a *Attempt) pastDeadline() bool {
	return a.Before.OpenCalls == 0 && !a.Before.BuyBy.IsZero() && !a.DatabaseTime(a.cfg.Now()).Before(a.Before.BuyBy)
}

// waitForSlot waits until the account's request limit allows the next request, for as long as the lease leaves time
// for the request itself. The request must use the returned context.
func (a *Attempt) waitForSlot(ctx context.Context) (context.Context, error) {
	if a.pass.Account.RequestsPerMinute == 0 {
		return ctx, nil
	}
	return a.pass.Permit.Reserve(ctx, a.timeLeft()-a.timeout)
}
