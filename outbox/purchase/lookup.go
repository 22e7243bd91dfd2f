package purchase

import (
	"cmp"
	"context"
	"slices"

	"go.uber.org/zap"

	"waybill/carrier"
	"waybill/internal/fault"
	"waybill/internal/tracing"
	"waybill/outbox/machine"
)

// lookUp asks the carrier whether an open call has bought a label.
func (a *Attempt) lookUp(ctx context.Context) machine.Conclusion {
	ctx, err := a.waitForSlot(ctx)
	if err != nil {
		return machine.ConcludeLookupPostponed()
	}
	ctx, cancel := context.WithTimeout(ctx, a.timeout)
	defer cancel()
	sent := a.cfg.Now()
	_, span := tracing.Call(ctx, "carrier lookup")
	found, err := a.find(ctx)
	span.Failed(err != nil).End()
	took := a.cfg.Now().Sub(sent)
	a.pass.Permit.ObserveError(ctx, err)
	if err == nil && len(found) == 0 && a.secretReplaced() { // Another customer may have been asked.
		return machine.ConcludeLookupPostponed()
	}
	found = slices.DeleteFunc(slices.Clone(found), a.Before.IsDismissed)
	conclude := func() machine.Conclusion {
		return machine.ConcludeLookup(a.Before, a.Order.Shipment, a.Order.Reference, found, err, *a.Account.Caps.Lookup, a.cfg.Policy)
	}
	conclusion := conclude()
	if conclusion.Reason == machine.SecretChanged { // That holds only if the account is another customer.
		shown, failure := a.proveSender(ctx)
		a.Before.Unproved, err = !shown && failure == nil, cmp.Or(err, failure)
		conclusion = conclude()
	}
	if a.Before.Restored && err == nil {
		conclusion = a.followAssumedCall(conclusion, found)
	}
	if conclusion.Label != nil && !a.Before.Restored {
		a.worker.doubtResolved(ctx, a.logger, a.Order.Carrier, traitsOf(a.Claim), a.Before.LastCallUntil)
	}
	a.log("look-up", conclusion, zap.Int("found", len(found)), zap.Duration("took", took), zap.Error(err))
	return conclusion
}

func (a *Attempt) find(ctx context.Context) ([]carrier.Label, error) {
	if err := fault.Point(ctx, "look_up", "before_send"); err != nil {
		return nil, err
	}
	since := a.Order.CreatedAt
	if first := a.Before.FirstCalledAt; !first.IsZero() && first.Before(since) {
		since = first // The order was submitted again after a restore, so its first call may be older than its intent.
	}
	found, err := a.adapter.Find(ctx, carrier.Query{
		Reference: a.Order.Reference, RemoteID: a.Order.RemoteID, Since: since,
		CarrierKey: a.Order.CarrierKey(a.Lease.Key), Shipment: a.Order.Shipment, Exhaustive: len(a.Before.Dismissed) > 0,
	})
	if err == nil {
		err = fault.Point(ctx, "look_up", "after_answer")
	}
	return found, err
}
