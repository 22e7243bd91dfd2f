package outbox

import (
	"context"
	"regexp"
	"time"

	"go.uber.org/zap"

	"waybill/carrier"
	"waybill/internal/platform/fault"
	"waybill/internal/platform/tracing"
	"waybill/outbox/internal/machine"
)

// prepared returns the shipment to buy from a two-step carrier, creating it if necessary. A non-nil
// conclusion ends the attempt, with nothing charged.
func (a *attempt) prepared(ctx context.Context, ship carrier.Shipment, looked machine.Conclusion) (carrier.Preparation, *machine.Conclusion) {
	preparer, twoSteps := a.account.Carrier.(carrier.Preparer)
	if !twoSteps || a.order.remoteID != "" {
		return carrier.Preparation{RemoteID: a.order.remoteID}, nil
	}
	ctx, err := a.reserve(ctx)
	limit := min(a.timeLeft()-a.account.Timeout, a.account.Timeout)
	if err != nil || limit <= 0 {
		unsent := a.unprepared(looked, leaseTooShort)
		return carrier.Preparation{}, &unsent
	}
	made, cutOff, err := a.askToPrepare(ctx, limit, preparer, a.purchase(ship))
	switch {
	case made.RemoteID != "" && err == nil:
		return made, nil
	case err != nil, cutOff && limit < a.account.Timeout:
		// The lease had no more to spare, which the carrier cannot be blamed for. The next is longer.
		unsent := a.unprepared(looked, leaseTooShort)
		return carrier.Preparation{}, &unsent
	}
	concl := a.refusedUnsent(made.Refusal, looked)
	return carrier.Preparation{}, &concl
}

// refusedUnsent ends an attempt that was refused before its purchase call, with no call open.
func (a *attempt) refusedUnsent(refusal carrier.Result, looked machine.Conclusion) machine.Conclusion {
	refusal.Unreadable = nil // Nothing can have been charged.
	a.report.Result = refusal
	before := a.before
	before.OpenCalls = 0
	concl := machine.ConcludeCall(before, refusal, a.account.Carrier.Capabilities(), a.outbox.cfg.Policy)
	concl.Closes, concl.Counts, concl.WritesOff = machine.AllCalls, true, a.before.OpenCalls > 0
	concl.Evidence = append(looked.Evidence, concl.Evidence...)
	a.log("preparation", concl, zap.String("outcome", string(refusal.Outcome)), zap.String("carrier_code", refusal.Code))
	return concl
}

// quoteOverLimit gets a quote if the order's price limit or the account's spend limit needs one, and
// checks the former. Without a quote the purchase goes ahead, and a label above the limit is voided.
func (a *attempt) quoteOverLimit(ctx context.Context, ship carrier.Shipment) (carrier.Result, bool) {
	rater, ok := a.account.Carrier.(carrier.Rater)
	limit := min(a.timeLeft()-a.account.Timeout, a.account.Timeout) / 2
	if !ok || ship.MaxCostCents == nil && !a.pass.unpriced() || limit <= 0 {
		return carrier.Result{}, false
	}
	rates, err := quote(ctx, a.pass.permit, rater, ship, limit, limit)
	price, quoted := priceOf(rates, ship.Service)
	if err != nil || !quoted {
		return carrier.Result{}, false
	}
	a.report.Quote = price.Cents
	refusal := carrier.Result{Outcome: carrier.Rejected, Code: carrier.CodeOverPrice, Message: machine.OverPriceMessage(price)}
	return refusal, ship.MaxCostCents != nil && price.Cents > *ship.MaxCostCents
}

// unprepared ends an attempt that did not reach its call, keeping the result of its lookup.
func (a *attempt) unprepared(looked machine.Conclusion, why string) machine.Conclusion {
	concl := a.notBegun(why)
	concl.Counts, concl.Closes = true, 0
	if looked.Reason == "" {
		return concl
	}
	looked.Unbegun, looked.Counts = true, true
	return looked
}

// Why a call was not begun, as it is logged.
const (
	leaseTooShort  = "call not begun: the lease does not cover it any more"
	leaseGone      = "call not begun: the lease was gone, or a label known, before the call could be journalled"
	keyTooOld      = "call not begun: the carrier may have forgotten the key by now"
	noSlot         = "call not begun: the request limit left no slot within the lease"
	deadlinePassed = "call not begun: buy_by has passed"
)

// notBegun ends an attempt that has sent no purchase.
func (a *attempt) notBegun(why string) machine.Conclusion {
	a.logger.Warn(why, zap.Duration("left", a.timeLeft()),
		zap.Duration("took", a.outbox.cfg.Now().Sub(a.began)), zap.Int("times_before", a.before.Unbegun))
	return machine.ConcludeNotBegun()
}

// remoteID is what [carrier.Preparation] allows.
var remoteID = regexp.MustCompile(`^[!-~]{1,255}$`)

// askToPrepare sends the free first step, so any unclear result is NotBought. cutOff reports a
// timeout.
func (a *attempt) askToPrepare(
	ctx context.Context, limit time.Duration, preparer carrier.Preparer, p carrier.Purchase,
) (made carrier.Preparation, cutOff bool, err error) {
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	if err := fault.Point(ctx, "prepare", "before_send"); err != nil {
		return carrier.Preparation{}, false, err
	}
	_, span := tracing.Call(ctx, "carrier prepare")
	made = preparer.Prepare(ctx, p)
	span.Failed(made.RemoteID == "").End()
	if err := fault.Point(ctx, "prepare", "after_answer"); err != nil {
		return carrier.Preparation{}, false, err
	}
	if remoteID.MatchString(made.RemoteID) {
		return made, false, nil
	}
	made.RemoteID, made.Refusal = "", plain(made.Refusal)
	if made.Refusal.Outcome != carrier.Rejected {
		made.Refusal.Outcome = carrier.NotBought
	}
	return made, ctx.Err() != nil, nil
}
