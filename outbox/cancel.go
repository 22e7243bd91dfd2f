package outbox

import (
	"cmp"
	"context"
	"uuid"

	"waybill/carrier"
	"waybill/outbox/machine"
	"waybill/outbox/query"
	"waybill/storage/audit"
)

// Cancel withdraws one of the caller's orders and returns the intent. It is safe to repeat.
//
//   - With no call open, the intent is rejected at once, and the next label version may be ordered.
//   - With a call open, the intent stays unfinished until that call is resolved. It is then rejected,
//     and a label that was sold is discarded and voided.
//   - A purchased intent stays purchased, and its label's void is requested. If the carrier has scanned the label, the void ends
//     as refused without being sent, and LastReason is "scanned".
//   - An intent that has ended without a label keeps its result. The console stops listing its parcel as without a label.
//
// The actor is recorded in the timeline, and in the audit log unless [audit.WithActor] gives another. An actor other than the caller
// counts as an operator.
func (o *Outbox) Cancel(ctx context.Context, callerID string, id uuid.UUID, actor string) (query.Intent, error) {
	actor = cmp.Or(carrier.Sanitise(actor), callerID)
	ctx = audit.WithDefaultActor(ctx, actor)
	cancelled, err := o.Intent(ctx, callerID, id)
	if err == nil && cancelled.State != machine.Purchased {
		cancelled, err = o.cancelPurchase(ctx, callerID, id, actor)
	}
	switch {
	case err == nil && cancelled.State == machine.Purchased:
		err = o.Revisions.Cancel(ctx, callerID, cancelled.LabelID, actor)
	case err == nil && !cancelled.CancelRequested:
		err = o.intents.Abandon(ctx, id, actor)
	default:
		return cancelled, err
	}
	if err != nil {
		return cancelled, err
	}
	return o.Intent(ctx, callerID, id)
}

// cancelPurchase cancels an intent unless it has finished, and returns the intent as it then is.
func (o *Outbox) cancelPurchase(ctx context.Context, callerID string, id uuid.UUID, actor string) (query.Intent, error) {
	release, err := o.changes.Acquire(ctx, callerID)
	if err != nil {
		return query.Intent{}, err
	}
	err = o.intents.Cancel(ctx, id, actor)
	release()
	if err != nil {
		return query.Intent{}, err
	}
	return o.Intent(ctx, callerID, id)
}
