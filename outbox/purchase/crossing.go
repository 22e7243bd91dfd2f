package purchase

import (
	"context"
	"slices"

	"waybill/carrier"
	"waybill/outbox/internal/failover"
	"waybill/outbox/internal/intent"
	"waybill/outbox/machine"
)

// crosses reports whether a purchase at the account would give a real order a test label, or charge for a test order. The API
// skips such a choice, but an order may have been stored before its accounts were told apart. The first choice says what the
// order is. After ranking, any choice may have been the first.
func crosses(o *intent.Order, at Account) bool {
	if o.Choices == nil {
		return false
	}
	first := o.Choices.List[:1]
	if o.Choices.Ranked {
		first = o.Choices.List
	}
	return slices.ContainsFunc(first, func(c failover.Choice) bool { return !c.Skipped && slices.Contains(at.Apart, c.Carrier) })
}

// refuseCrossing drops the current choice, or rejects the order if it has no other.
func (a *Attempt) refuseCrossing(ctx context.Context, lookup machine.Conclusion) machine.Conclusion {
	return a.refuseChoice(ctx, lookup, carrier.Result{
		Outcome: carrier.Rejected, Code: "unsuitable_account",
		Message: "Waybill did not send the order, because its choices mix test labels and real labels. List only one kind.",
	})
}
