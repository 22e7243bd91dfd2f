package settlement

import (
	"context"
	"errors"
	"fmt"

	"waybill/internal/errdetail"
	"waybill/outbox/machine"
	"waybill/outbox/settle"
)

// RefusalError explains to the operator, in whole sentences, why a settlement was refused. It wraps the outbox's error.
type RefusalError struct {
	text  string
	cause error
}

// Error returns the explanation.
func (e *RefusalError) Error() string { return e.text }

// Unwrap returns the outbox's error.
func (e *RefusalError) Unwrap() error { return e.cause }

const changed = "The order has changed since you saw it. Check with the carrier again."

// explain returns the sentences for a refusal. known is false for any other error.
func explain(err error) (text string, known bool) {
	switch {
	case errors.Is(err, settle.ErrNotSettleable):
		return changed, true
	case errors.Is(err, settle.ErrLabelKnown):
		return "This label belongs to another parcel or version, or has been discarded. Check which label was bought for this order.", true
	case errors.Is(err, settle.ErrOtherAccount):
		return "This order was sent to a different account: " + errdetail.Of(err) + ". Check the account and its number.", true
	case errors.Is(err, settle.ErrPieces):
		return "The label needs one tracking number for each piece: " + errdetail.Of(err) + ".", true
	}
	return "The label is incomplete or cannot be stored. Settle this order on its own.", false
}

// refuse turns a refusal of the outbox into a [*RefusalError], and returns any other error unchanged.
func (s Settler) refuse(ctx context.Context, wanted settle.Settlement, cause error) error {
	text, known := explain(cause)
	switch {
	case !known:
		return cause
	case !errors.Is(cause, settle.ErrNotSettleable):
		return &RefusalError{text + " Nothing was changed.", cause}
	}
	switch i, err := s.Outbox.AnyIntent(ctx, wanted.IntentID); {
	case err != nil:
		return fmt.Errorf("reading label intent %s: %w", wanted.IntentID, err)
	case i.State != machine.InDoubt:
		text = fmt.Sprintf("This intent is %s. Only intents in doubt can be settled.", i.State)
	case i.SettledBy != machine.SettledByPerson && !i.Settleable:
		text = "A carrier lookup is still resolving this intent. Wait for its result."
	case wanted.Attempts != 0 && wanted.Attempts != i.Attempts:
		text = fmt.Sprintf("This intent now has %d attempts, not %d. Check with the carrier again, then retry.", i.Attempts, wanted.Attempts)
	default:
		text = "A worker is processing this intent. Read it again, then retry."
	}
	return &RefusalError{text, cause}
}
