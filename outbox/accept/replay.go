package accept

import (
	"context"
	"fmt"
	"uuid"

	"github.com/jackc/pgx/v5"

	"waybill/outbox/accountstate"
	"waybill/outbox/internal/intent"
	"waybill/outbox/internal/txn"
	"waybill/outbox/machine"
	"waybill/outbox/query"
	"waybill/outbox/shippable"
)

// AnswerKind classifies the result of a submission.
type AnswerKind string

// The kinds of result.
const (
	Accepted       AnswerKind = "accepted"        // The submission has become a new intent.
	InProgress     AnswerKind = "in_progress"     // It repeats an intent that is pending.
	Doubtful       AnswerKind = "in_doubt"        // It repeats an intent that is in doubt.
	Final          AnswerKind = "final"           // It repeats a final intent, and gets the saved response.
	KeyReused      AnswerKind = "key_reused"      // Its key was used with another body.
	ParcelLabelled AnswerKind = "parcel_labelled" // Its parcel was ordered under another key.
	TestLabel      AnswerKind = "test_label"      // It is a real order, but its key or parcel has a test label.
	Stopped        AnswerKind = "stopped"         // It is new, and its shop's order is stopped.
	NoSuchKey      AnswerKind = "no_such_key"     // Lookup has not found the key.
)

// Answer is the result of a submission.
type Answer struct {
	Kind AnswerKind

	// IntentID is uuid.Nil if the intent belongs to another caller.
	IntentID uuid.UUID

	// Status and Body are the saved response, byte for byte. They are set only if Kind is Final.
	Status int
	Body   []byte

	// LabelID names the label of a Final answer with status 201.
	LabelID uuid.UUID

	// Late is true for a Final answer whose key had been purged. The response was rebuilt from the intent and its label.
	Late bool

	// OtherKey is true if the same caller has ordered the same body under another key, and this is that order's result.
	OtherKey bool

	// OtherShipment is true for ParcelLabelled if the two orders share a parcel, but are not the same pieces.
	OtherShipment bool

	// SameBatch is true if [Service.Check] has matched another of its submissions, and not a stored intent.
	SameBatch bool

	// Hold is the state of the carrier account while it keeps the unfinished intent waiting, or empty.
	Hold accountstate.State

	// Waiting says why the unfinished intent is delayed. It has no estimate.
	Waiting query.Waiting

	// lateReuse is true for KeyReused if the key had been purged.
	lateReuse bool

	// mismatch is true if a key led to another caller's intent, which must never happen.
	mismatch bool

	// archived is the only field that is set until the result has been read from the archive.
	archived archivedMatch

	// needsReview is true if only a person can settle the intent, so that a request should not wait for it.
	needsReview bool
}

// Lookup returns the result of an earlier submission by its key, and stores nothing. It reads only CallerID, Key,
// Fingerprint, Equivalents and Real. The zero fingerprint stands for an invalid body, and matches no stored one.
func (s *Service) Lookup(ctx context.Context, sub Submission) (Answer, error) {
	var found []*status
	err := s.cfg.Txn.InTx(ctx, "look_up_key", func(ctx context.Context, tx pgx.Tx) (err error) {
		found, err = readStatuses(ctx, tx, []statusQuery{{key: intent.Key{Caller: sub.CallerID, Name: sub.Key}}})
		return err
	})
	if err != nil {
		return Answer{}, fmt.Errorf("looking up a key: %w", err)
	}
	if found[0] == nil {
		return Answer{Kind: NoSuchKey}, nil
	}
	answer, err := found[0].answer(sub)
	if err != nil {
		return Answer{}, err
	}
	return s.finish(ctx, answer, sub)
}

// finish reads the result from the archive if it is there, and counts it. It runs outside the batch, so that a slow
// archive delays no new order.
func (s *Service) finish(ctx context.Context, a Answer, sub Submission) (_ Answer, err error) {
	if a, err = s.resolveArchived(ctx, a, sub); err != nil {
		return Answer{}, err
	}
	s.cfg.Metrics.count(a)
	a.lateReuse = false // The response is the same whether or not the key was purged.
	return a, nil
}

// answer returns the result of a submission whose key or parcel belongs to this intent. It compares the caller and
// the body first, so that no request gets the response to another.
func (s *status) answer(sub Submission) (Answer, error) {
	sameCaller := s.callerID == sub.CallerID
	sameBody := sub.hasFingerprint(s.requestHash)
	switch {
	case s.archived:
		return Answer{archived: archivedMatch{s.IntentID, s.byParcel, s.overlaps}}, nil
	case !sameCaller:
		// A key can never lead to another caller's intent. If it does, that is counted and nothing is revealed.
		return Answer{Kind: ParcelLabelled, mismatch: !s.byParcel}, nil
	case s.testLabel && sub.Real:
		return Answer{Kind: TestLabel, IntentID: s.IntentID}, nil
	case s.byParcel && (!sameBody || s.hasVoidLabel()):
		return Answer{Kind: ParcelLabelled, IntentID: s.IntentID, OtherShipment: s.overlaps}, nil
	case !sameBody:
		return Answer{Kind: KeyReused, IntentID: s.IntentID, lateReuse: !s.keyPresent}, nil
	}
	return s.current()
}

// hasVoidLabel reports whether the label is void or being voided. A caller that then changes only its key wants a replacement,
// and would ship the void label if it got the saved response.
func (s *status) hasVoidLabel() bool {
	return shippable.Status(s.Label.VoidState, false) != shippable.Active
}

// current returns the intent's result for the caller that ordered it.
func (s *status) current() (Answer, error) {
	a := Answer{IntentID: s.IntentID, OtherKey: s.byParcel, Hold: s.hold, Waiting: s.waiting.Explain(s.State, s.account, s.hold)}
	switch s.State {
	case machine.Pending:
		a.Kind = InProgress
	case machine.InDoubt:
		a.Kind, a.needsReview = Doubtful, s.settledBy == machine.SettledByPerson
	case machine.Purchased, machine.Rejected, machine.Failed:
		a.Kind, a.LabelID, a.Status, a.Body = Final, s.labelID, s.savedStatus, s.savedBody
		if a.Late = !s.keyPresent; a.Late {
			a.Status, a.Body = s.Response()
		}
	default:
		return Answer{}, fmt.Errorf("%w: label intent %s has unknown state %q", txn.ErrBroken, s.IntentID, s.State)
	}
	return a, nil
}
