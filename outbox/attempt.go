package outbox

import (
	"cmp"
	"context"
	"net/http"
	"slices"
	"time"

	"go.uber.org/zap"

	"waybill/carrier"
	"waybill/internal/platform/fault"
	"waybill/internal/platform/tracing"
	"waybill/outbox/internal/dispatch"
	"waybill/outbox/internal/machine"
)

// attempt is one lease and the one step done under it.
type attempt struct {
	*Buyer
	*claimed

	pass    *pass
	account Account
	jobID   int64
	logger  *zap.Logger

	// report is what the dispatcher is told when the attempt ends.
	report dispatch.Report

	// quoted are the intent's choices after a RankStep.
	quoted *choices

	// relocation is set if the attempt has moved a lost call to another choice.
	relocation *relocation
}

func (a *attempt) run(ctx context.Context) error {
	ship := a.order.shipment
	a.order.billedOnUse = ship.BilledOnUse()
	concl, err := a.step(ctx, ship)
	if err != nil {
		return err
	}
	if concl.Label != nil {
		label := *concl.Label // The adapter may keep or share what it returned.
		concl.Label = &label
		label.Service = cmp.Or(label.Service, ship.Service)
		label.Document.Format = cmp.Or(label.Document.Format, ship.Format)
		a.fetchLinked(ctx, &label)
	}
	return a.deliver(ctx, concl)
}

// step performs the planned step. A lookup that proves absence, and a preparation, continue to the
// call under the same lease, after recording it.
func (a *attempt) step(ctx context.Context, ship carrier.Shipment) (machine.Conclusion, error) {
	var looked machine.Conclusion
	switch a.plan.Step {
	case machine.CallStep:
		limited, err := a.reserve(ctx)
		if err != nil {
			return a.notBegun(noSlot), nil //nolint:nilerr // The call is closed as not sent.
		}
		return a.call(limited, ship), nil
	case machine.IdleStep:
		concl, _ := machine.ConcludeIdle(a.before)
		return concl, nil
	case machine.RankStep:
		var concl machine.Conclusion
		a.quoted, concl = a.rank(ctx)
		return concl, nil
	case machine.MoveStep:
		return a.moveLostCall(), nil
	case machine.LookupStep:
		if looked = a.lookUp(ctx, ship); looked.Reason != machine.QuietPeriodOver {
			return looked, nil
		}
	default:
	}
	// An earlier call was quoted before it was sent, unless it is one that a restore may have lost.
	if looked.Reason == "" || a.before.Restored {
		if refusal, over := a.quoteOverLimit(ctx, ship); over {
			return a.refusedUnsent(refusal, looked), nil
		}
	}
	made, unsent := a.prepared(ctx, ship, looked)
	if unsent != nil {
		return *unsent, nil
	}
	limited, err := a.reserve(ctx)
	if err != nil {
		return a.unprepared(looked, noSlot), nil //nolint:nilerr // Nothing was sent.
	}
	held, err := a.outbox.journalCall(ctx, a.claimed, a.account, made.RemoteID)
	if err != nil {
		return looked, err
	}
	if !held {
		return a.unprepared(looked, leaseGone), nil
	}
	var concl machine.Conclusion
	if made.Sold {
		concl = machine.ConcludeSoldBefore(a.outbox.capabilities(a.account.Carrier))
		a.log("preparation", concl)
	} else {
		concl = a.call(limited, ship)
	}
	concl.Evidence = append(looked.Evidence, concl.Evidence...)
	return concl, nil
}

// reserve waits for the slot of the next call, for as long as the lease leaves time for the call itself.
func (a *attempt) reserve(ctx context.Context) (context.Context, error) {
	if a.account.RequestsPerMinute == 0 {
		return ctx, nil
	}
	return a.pass.permit.Reserve(ctx, a.timeLeft()-a.account.Timeout)
}

// purchase is the order as the carrier gets it.
func (a *attempt) purchase(ship carrier.Shipment) carrier.Purchase {
	return carrier.Purchase{
		CarrierKey:    carrierKey(a.lease.slot, a.order.generation),
		Reference:     a.order.reference,
		RemoteID:      a.order.remoteID,
		Shipment:      ship,
		RequestFormat: a.order.format,
	}
}

// call sends the purchase that is journalled.
func (a *attempt) call(ctx context.Context, ship carrier.Shipment) machine.Conclusion {
	switch {
	case a.timeLeft() < a.account.Timeout:
		return a.notBegun(leaseTooShort)
	case a.keyRanOut():
		return a.notBegun(keyTooOld)
	case a.pastDeadline():
		return a.notBegun(deadlinePassed)
	}
	ctx, cancel := context.WithTimeout(ctx, a.account.Timeout)
	defer cancel()
	sent := a.outbox.cfg.Now()
	res := a.buy(ctx, a.purchase(ship))
	took := a.outbox.cfg.Now().Sub(sent)
	a.report.Result, a.report.SentAt = res, sent
	a.outbox.cfg.Metrics.carrierCalls.
		WithLabelValues(a.order.carrier, string(res.Outcome)).Observe(took.Seconds())
	if res.FaultMayBeOrder {
		a.before.OthersSold = a.outbox.faults.RecoveredSince(context.WithoutCancel(ctx), a.order.carrier, a.before.LastCallUntil)
	}
	concl := machine.ConcludeCall(a.before, res, a.outbox.capabilities(a.account.Carrier), a.outbox.cfg.Policy)
	a.report.InDoubt = concl.State == InDoubt
	if concl.Reason == machine.RefusedRepeatedly {
		a.report.Result.AccountFault = "" // The order was the cause.
	}
	a.log("purchase call", concl, zap.String("outcome", string(res.Outcome)),
		zap.String("carrier_code", res.Code), zap.Duration("took", took))
	return concl
}

// keyRanOut reports whether the carrier key's window has ended since the repeat was planned.
func (a *attempt) keyRanOut() bool {
	if a.before.OpenCalls == 0 {
		return false
	}
	age := a.before.Now.Sub(a.before.FirstCalledAt) + a.outbox.cfg.Now().Sub(a.began)
	return a.account.Carrier.Capabilities().Class(age) != carrier.Keyed
}

// pastDeadline reports whether buy_by has passed since a new purchase was planned.
func (a *attempt) pastDeadline() bool {
	now := a.before.Now.Add(a.outbox.cfg.Now().Sub(a.told))
	return a.before.OpenCalls == 0 && !a.before.BuyBy.IsZero() && !now.Before(a.before.BuyBy)
}

// timeLeft is how much of the lease is left for calls, its margin kept free.
func (a *attempt) timeLeft() time.Duration {
	return a.deadline.Sub(a.outbox.cfg.Now()) - margin(a.outbox.leases.Of(a.order.carrier))
}

// buy sends the purchase. An injected fault counts as a lost response.
func (a *attempt) buy(ctx context.Context, p carrier.Purchase) carrier.Result {
	if err := fault.Point(ctx, "call", "before_send"); err != nil {
		return carrier.Result{Outcome: carrier.Unknown, Message: err.Error()}
	}
	_, span := tracing.Call(ctx, "carrier buy")
	res := a.account.Carrier.Buy(ctx, p)
	span.Failed(res.Outcome != carrier.Bought).End("waybill.outcome", string(res.Outcome))
	if err := fault.Point(ctx, "call", "after_answer"); err != nil {
		return carrier.Result{Outcome: carrier.Unknown, Message: err.Error()}
	}
	return plain(machine.RequirePieces(res, p.Shipment))
}

// plain sanitises an adapter's result for storage, logs and metrics.
func plain(res carrier.Result) carrier.Result {
	switch res.Outcome {
	case carrier.Bought, carrier.Rejected, carrier.NotBought, carrier.Unknown:
	default:
		res.Outcome = carrier.Unknown // an adapter that answers something else has told us nothing
	}
	res.Code, res.Message = carrier.Sanitise(res.Code), carrier.Sanitise(res.Message)
	if res.Outcome == carrier.Bought && !machine.Storable(res.Label) {
		res.Unreadable = &carrier.UnreadableResponse{Status: http.StatusOK, Excerpt: "The label is incomplete or invalid."}
	}
	return res
}

// lookUp asks the carrier what it holds under our reference.
func (a *attempt) lookUp(ctx context.Context, ship carrier.Shipment) machine.Conclusion {
	ctx, err := a.reserve(ctx)
	if err != nil {
		return machine.ConcludeLookupPostponed()
	}
	ctx, cancel := context.WithTimeout(ctx, a.account.Timeout)
	defer cancel()
	sent := a.outbox.cfg.Now()
	_, span := tracing.Call(ctx, "carrier lookup")
	found, err := a.find(ctx, ship)
	span.Failed(err != nil).End()
	took := a.outbox.cfg.Now().Sub(sent)
	a.pass.permit.ObserveError(ctx, err)
	found = slices.DeleteFunc(slices.Clone(found), a.before.IsDismissed)
	lookup := a.account.Carrier.Capabilities().Lookup
	concl := machine.ConcludeLookup(a.before, ship, a.order.reference, found, err, *lookup, a.outbox.cfg.Policy)
	if to, ok := a.otherService(ship, found); ok && err == nil {
		concl = a.relocate(machine.Conclusion{}, to)
	} else if concl.Reason == machine.LookElsewhere {
		concl = a.lookElsewhere(concl, true)
	}
	a.log("look-up", concl, zap.Int("found", len(found)), zap.Duration("took", took), zap.Error(err))
	return concl
}

// find is the look-up itself.
func (a *attempt) find(ctx context.Context, ship carrier.Shipment) ([]carrier.Label, error) {
	if err := fault.Point(ctx, "look_up", "before_send"); err != nil {
		return nil, err
	}
	since := a.order.createdAt
	if first := a.before.FirstCalledAt; !first.IsZero() && first.Before(since) {
		since = first // of an order that was lost with a restore, and came again
	}
	found, err := a.account.Carrier.Find(ctx, carrier.Query{
		Reference: a.order.reference, RemoteID: a.order.remoteID, Since: since,
		CarrierKey: carrierKey(a.lease.slot, a.order.generation), Shipment: ship,
	})
	if err == nil {
		err = fault.Point(ctx, "look_up", "after_answer")
	}
	return found, err
}

func (a *attempt) log(step string, c machine.Conclusion, fields ...zap.Field) {
	write := a.logger.Info
	if c.State == InDoubt {
		write = a.logger.Warn
	}
	write(step, append(fields,
		zap.String("carrier", a.order.carrier),
		zap.String("state", string(c.State)),
		zap.String("plan", string(a.plan.Reason)),
		zap.String("reason", string(c.Reason)),
		zap.Bool("takeover", a.tookOver))...)
}
