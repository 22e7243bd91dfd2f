package outbox

import (
	"cmp"
	"context"

	"github.com/google/uuid"

	"waybill/carrier"
	"waybill/internal/operations/audit"
	"waybill/outbox/internal/accept"
)

// Orders and their results.
type (
	// Submission is an order that has been authenticated, validated and normalised. Set these fields:
	//
	//   - CallerID and Key: the caller and its idempotency key.
	//   - Fingerprint: the SHA-256 of the request, which distinguishes a retry from another order under the same key.
	//   - Parcel: the order id, parcel number and label version, as a [Parcel].
	//   - Carrier and Shipment: the account's id, and the [carrier.Shipment] with all defaults filled in.
	//   - RequestID: the id that a saved error response names.
	//
	// [accept.Submission] describes the optional fields, such as BuyBy, Fallbacks, Priority, Metadata and VoidPrevious.
	Submission = accept.Submission
	// Equivalents recognises the other fingerprints of a Submission.
	Equivalents = accept.Equivalents
	// Fallbacks are the choices that an order may use instead of its first.
	Fallbacks = accept.Fallbacks
	// Choice is a carrier account and the shipment for it.
	Choice = accept.Choice
	// Answer is the result of a submission. Kind says what happened, and IntentID names the intent. If Kind is [Final],
	// Status and Body are the saved response, and LabelID is set if a label was bought. See [accept.Answer].
	Answer = accept.Answer
	// AnswerKind classifies an Answer.
	AnswerKind = accept.AnswerKind
)

// The kinds of Answer.
const (
	Accepted       = accept.Accepted       // The submission has become a new intent.
	InProgress     = accept.InProgress     // It repeats an intent that is pending.
	Doubtful       = accept.Doubtful       // It repeats an intent that is in doubt.
	Final          = accept.Final          // It repeats a final intent, and gets the saved response.
	KeyReused      = accept.KeyReused      // Its key was used with another body.
	ParcelLabelled = accept.ParcelLabelled // Its parcel was ordered under another key.
	NoSuchKey      = accept.NoSuchKey      // Lookup has not found the key.
)

// ErrVersionConflict means that the caller has not ordered the previous version of a label, or that this version
// may still deliver a label.
var ErrVersionConflict = accept.ErrVersionConflict

// Accept commits the key, the intent and the job of a submission together. If the key or the parcel is taken, it
// stores nothing and returns the existing intent's status. It is always safe to repeat. After ErrOverloaded nothing
// was stored. After ErrUnavailable or the end of ctx, repeat the call to learn the result.
func (o *Outbox) Accept(ctx context.Context, s Submission) (Answer, error) {
	return o.accept.Accept(ctx, s)
}

// Full reports whether Accept would now return ErrOverloaded, so that a request can be refused before it is parsed.
func (o *Outbox) Full(callerID string) bool { return o.accept.Admission.Full(callerID) }

// Lookup returns the result of an earlier submission by its key, and stores nothing. A nil fingerprint stands for an
// invalid body, which cannot be the one that was accepted.
func (o *Outbox) Lookup(ctx context.Context, callerID, key string, fingerprint *[32]byte) (Answer, error) {
	return o.accept.Lookup(ctx, callerID, key, fingerprint)
}

// LookupSubmission is [Outbox.Lookup] for a submission of which only CallerID, Key, Fingerprint and Equivalents are read.
func (o *Outbox) LookupSubmission(ctx context.Context, s Submission) (Answer, error) {
	return o.accept.LookupSubmission(ctx, s)
}

// Wait blocks until the answer's intent is final or needs manual review, or until ctx ends, and returns its result
// at that time. The answer must be recent, because an intent that ended long ago causes no notification.
func (o *Outbox) Wait(ctx context.Context, last Answer) (Answer, error) {
	return o.waiter.Wait(ctx, last)
}

// MayOrder checks that the caller may order this version of a parcel's label. The first version is always allowed. A
// later one must wait until the previous one has ended or is cancelled, because both could be delivered for one box.
// A cancellation is not enough if a restore concerns the order. After a restore, versions may be repeated in any order,
// and the workers keep them apart. The errors are ErrVersionConflict and ErrUnavailable.
func (o *Outbox) MayOrder(ctx context.Context, callerID string, p Parcel) error {
	return o.MayOrderSubmission(ctx, Submission{CallerID: callerID, Parcel: p})
}

// MayOrderSubmission is [Outbox.MayOrder] for a submission of which only CallerID, Parcel and FirstSentAt are read.
func (o *Outbox) MayOrderSubmission(ctx context.Context, s Submission) error {
	return o.accept.MayOrder(ctx, s)
}

// Cancel withdraws one of the caller's orders and returns the intent. It is safe to repeat.
//
//   - With no call open, the intent is rejected at once, and the next label version may be ordered.
//   - With a call open, the intent stays unfinished until that call is resolved. It is then rejected,
//     and a label that was sold is discarded and voided.
//   - A purchased intent stays purchased, and its label's void is requested. If the carrier has scanned the label, the void ends
//     as refused without being sent, and LastReason is "scanned".
//   - An intent that has ended without a label keeps its result. The console stops listing its parcel as without a label.
//
// The actor is recorded in the timeline, and in the audit log unless [WithActor] gives another. An actor other than the caller
// counts as an operator. The errors are ErrNotFound and ErrUnavailable.
func (o *Outbox) Cancel(ctx context.Context, callerID string, id uuid.UUID, actor string) (Intent, error) {
	if _, err := o.Intent(ctx, callerID, id); err != nil {
		return Intent{}, err
	}
	release, err := o.changes.Acquire(ctx, callerID)
	if err != nil {
		return Intent{}, err
	}
	actor = cmp.Or(carrier.Sanitise(actor), callerID)
	ctx = audit.WithDefaultActor(ctx, actor)
	err = o.intents.Cancel(ctx, id, actor)
	release()
	if err != nil {
		return Intent{}, err
	}
	cancelled, err := o.Intent(ctx, callerID, id)
	switch {
	case err == nil && cancelled.State == Purchased:
		err = o.revisions().Cancel(ctx, callerID, cancelled.LabelID, actor)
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
