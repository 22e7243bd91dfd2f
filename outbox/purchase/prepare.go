package purchase

import (
	"context"
	"regexp"
	"time"

	"go.uber.org/zap"

	"waybill/carrier"
	"waybill/internal/fault"
	"waybill/internal/tracing"
	"waybill/outbox/machine"
)

// recordAndCall makes a purchase that the claim has not recorded. It first sends the free requests that the order
// needs: a quote, and the preparation of a two-step carrier's shipment. lookup is the conclusion of a lookup that has
// ruled out the earlier calls, or zero.
func (a *Attempt) recordAndCall(ctx context.Context, lookup machine.Conclusion) (machine.Conclusion, error) {
	if a.foreignPayer(a.Order.Carrier) {
		return a.refuseForeignPayer(ctx, lookup), nil
	}
	if crosses(&a.Order, a.pass.Account) {
		return a.refuseCrossing(ctx, lookup), nil
	}
	a.SetShipDate(currentShipDate(a.pass.Account, &a.Order.Shipment, a.DatabaseTime(a.cfg.Now())))

	// If an earlier call was sent, the order was quoted before it. An assumed call may never have been sent.
	if lookup.Reason == "" || a.Before.Restored {
		if refusal, over := a.quoteOverLimit(ctx); over {
			return a.refusedUnsent(ctx, refusal, lookup), nil
		}
	}
	prepared, unsent := a.prepare(ctx, lookup)
	if unsent != nil {
		return *unsent, nil
	}
	limited, err := a.waitForSlot(ctx)
	if err != nil {
		return a.unrecorded(lookup, noSlot), nil //nolint:nilerr // Nothing was sent.
	}
	recorded, err := a.cfg.Intents.RecordCall(ctx, a.Claim, prepared.RemoteID)
	if err != nil {
		return lookup, err
	}
	if !recorded {
		return a.unrecorded(lookup, notRecorded), nil
	}
	var conclusion machine.Conclusion
	if prepared.Sold {
		conclusion = machine.ConcludeSoldBefore(a.Account.Caps)
		a.log("preparation", conclusion)
	} else {
		conclusion = a.call(limited)
	}
	conclusion.Evidence = append(lookup.Evidence, conclusion.Evidence...)
	return conclusion, nil
}

// quoteOverLimit gets a quote if the order needs one, and checks it against the order's price limit. Without a quote
// the purchase goes ahead, and a label that is above the limit or has no price is voided.
func (a *Attempt) quoteOverLimit(ctx context.Context) (carrier.Result, bool) {
	ship := a.Order.Shipment
	rater, _ := a.adapter.(carrier.Rater)
	limit := min(a.timeLeft()-a.timeout, a.timeout) / 2
	if a.quoteMissing = needsQuote(a.Claim, a.pass); !a.quoteMissing || limit <= 0 {
		return carrier.Result{}, false
	}
	rates, err := quote(ctx, a.pass.Permit, rater, ship, limit, limit)
	price, quoted := machine.PriceOf(rates, ship.Service)
	if err != nil || !quoted {
		return carrier.Result{}, false
	}
	a.pass.report.Quote, a.quoteMissing = price.Cents, false
	refusal := carrier.Result{Outcome: carrier.Rejected, Code: carrier.CodeOverPrice, Message: machine.OverPriceMessage(price)}
	return refusal, ship.MaxCostCents != nil && price.Cents > *ship.MaxCostCents
}

// prepare returns the shipment to buy from a two-step carrier, and creates it if necessary. A conclusion that is not
// nil ends the attempt, with nothing charged.
func (a *Attempt) prepare(ctx context.Context, lookup machine.Conclusion) (carrier.Preparation, *machine.Conclusion) {
	preparer, twoSteps := a.adapter.(carrier.Preparer)
	if !twoSteps || a.Order.RemoteID != "" {
		return carrier.Preparation{RemoteID: a.Order.RemoteID}, nil
	}
	ctx, err := a.waitForSlot(ctx)
	limit := min(a.timeLeft()-a.timeout, a.timeout)
	if err != nil || limit <= 0 {
		return carrier.Preparation{}, new(a.unrecorded(lookup, leaseTooShort))
	}
	prepared, timedOut, err := a.sendPreparation(ctx, limit, preparer)
	switch {
	case prepared.RemoteID != "" && err == nil:
		return prepared, nil
	case err != nil, timedOut && limit < a.timeout:
		// The lease was too short, which is not the carrier's fault. The next lease is longer.
		return carrier.Preparation{}, new(a.unrecorded(lookup, leaseTooShort))
	default:
		return carrier.Preparation{}, new(a.refusedUnsent(ctx, prepared.Refusal, lookup))
	}
}

// validRemoteID is what [carrier.Preparation] allows.
var validRemoteID = regexp.MustCompile(`^[!-~]{1,255}$`)

// sendPreparation asks the carrier to create the shipment. That buys no label, so any unclear outcome counts as not bought.
func (a *Attempt) sendPreparation(
	ctx context.Context, limit time.Duration, preparer carrier.Preparer,
) (prepared carrier.Preparation, timedOut bool, err error) {
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	if err := fault.Point(ctx, "prepare", "before_send"); err != nil {
		return carrier.Preparation{}, false, err
	}
	_, span := tracing.Call(ctx, "carrier prepare")
	prepared = preparer.Prepare(ctx, a.purchase())
	span.Failed(prepared.RemoteID == "").End()
	if err := fault.Point(ctx, "prepare", "after_answer"); err != nil {
		return carrier.Preparation{}, false, err
	}
	if validRemoteID.MatchString(prepared.RemoteID) {
		return prepared, false, nil
	}
	prepared.RemoteID, prepared.Refusal = "", sanitise(prepared.Refusal)
	if prepared.Refusal.Outcome != carrier.Rejected {
		prepared.Refusal.Outcome = carrier.NotBought
	}
	return prepared, ctx.Err() != nil, nil
}

// refusedUnsent ends an attempt that was refused before its purchase call, with no call open.
func (a *Attempt) refusedUnsent(ctx context.Context, refusal carrier.Result, lookup machine.Conclusion) machine.Conclusion {
	refusal.Unreadable = nil // Nothing can have been charged.
	before := a.Before
	before.OpenCalls = 0
	c := a.judge(ctx, before, refusal, true)
	c.Closes, c.Counts, c.WritesOff = machine.AllCalls, true, a.Before.OpenCalls > 0
	c.Evidence = append(lookup.Evidence, c.Evidence...)
	a.log("preparation", c, zap.String("outcome", string(refusal.Outcome)), zap.String("carrier_code", refusal.Code))
	return c
}

// unrecorded ends an attempt that did not get as far as recording its call. It keeps the result of any lookup.
func (a *Attempt) unrecorded(lookup machine.Conclusion, why string) machine.Conclusion {
	c := a.notBegun(why)
	c.Counts, c.Closes = true, 0
	if lookup.Reason == "" {
		return c
	}
	lookup.Unbegun, lookup.Counts = true, true
	return lookup
}
