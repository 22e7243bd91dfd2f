package outbox

import (
	"context"
	"fmt"

	"github.com/google/uuid"
	"github.com/jackc/pgx/v5"

	"waybill/outbox/internal/txn"
)

// AnswerKind says what a key, or a parcel, stands for.
type AnswerKind string

// The kinds of answer.
const (
	// Accepted: this submission became a new intent.
	Accepted AnswerKind = "accepted"

	// InProgress: same key, same body, not final yet.
	InProgress AnswerKind = "in_progress"

	// Doubtful: same key, same body, and the intent is in doubt.
	Doubtful AnswerKind = "in_doubt"

	// Final: the saved answer.
	Final AnswerKind = "final"

	// KeyReused: the key was used with another body.
	KeyReused AnswerKind = "key_reused"

	// ParcelLabelled: another key already names the parcel.
	ParcelLabelled AnswerKind = "parcel_labelled"

	// NoSuchKey is Lookup's answer for a key that names nothing.
	NoSuchKey AnswerKind = "no_such_key"
)

// Answer is what a submission is told.
type Answer struct {
	Kind AnswerKind

	// IntentID is uuid.Nil where it must not be told: the intent belongs to another caller.
	IntentID uuid.UUID

	// Status and Body are the saved answer, byte for byte; for Final only.
	Status int
	Body   []byte

	// LabelID names the label of a Final answer with status 201.
	LabelID uuid.UUID

	// Late is true for a Final answer whose key had been purged: it was made again from the
	// intent and the label.
	Late bool

	// OtherKey is true if the answer is that of an intent ordered under another key of the same
	// caller, with the same body.
	OtherKey bool

	// OtherShipment is true for ParcelLabelled if the two orders share a parcel, but are not the same pieces.
	OtherShipment bool

	// Hold is the state of the carrier account while it holds the unfinished intent, or empty.
	Hold AccountState

	// lateReuse is true for KeyReused if the key had been purged.
	lateReuse bool

	// mismatch is true if a key led to another caller's intent, which must never happen.
	mismatch bool

	// archived is set, and nothing else, until the answer has been read from the archive.
	archived archivedMatch

	// left is true if the intent is in doubt and left to a person: waiting longer is no use.
	left bool
}

// Lookup tells what a key stands for, without storing anything. A nil fingerprint is that of a body
// which cannot be what was accepted.
func (o *Outbox) Lookup(ctx context.Context, callerID, key string, fingerprint *[32]byte) (Answer, error) {
	var found []*intentStatus
	err := o.txn.InTx(ctx, "look_up_key", func(ctx context.Context, tx pgx.Tx) (err error) {
		found, err = readStatuses(ctx, tx, []statusQuery{{slot: slot{callerID, key}}})
		return err
	})
	if err != nil {
		return Answer{}, fmt.Errorf("looking up a key: %w", err)
	}
	s := found[0]
	switch {
	case s == nil:
		return Answer{Kind: NoSuchKey}, nil
	case fingerprint == nil:
		fingerprint = new([32]byte) // Matches no stored hash.
	}
	sub := Submission{CallerID: callerID, Key: key, Fingerprint: *fingerprint}
	answer, err := s.answer(sub)
	if err == nil {
		answer, err = o.fromArchive(ctx, answer, sub)
	}
	if err == nil {
		o.cfg.Metrics.count(&answer)
	}
	return answer, err
}

// answer compares the body before anything else, on every path: no path returns another body's answer.
func (s *intentStatus) answer(sub Submission) (Answer, error) {
	sameCaller := s.owner.caller == sub.CallerID
	sameBody := equalHash(s.requestHash, sub.Fingerprint)
	switch {
	case s.archived:
		return Answer{archived: archivedMatch{s.intentID, s.byParcel, s.overlaps}}, nil
	case !sameCaller:
		// By its key nobody can reach another caller's intent: if it happens all the same, it is
		// counted, and told nothing.
		return Answer{Kind: ParcelLabelled, mismatch: !s.byParcel}, nil
	case !sameBody && s.byParcel:
		return Answer{Kind: ParcelLabelled, IntentID: s.intentID, OtherShipment: s.overlaps}, nil
	case !sameBody:
		return Answer{Kind: KeyReused, IntentID: s.intentID, lateReuse: !s.keyPresent}, nil
	}
	return s.current()
}

// current is the answer of an intent to the one who ordered it.
func (s *intentStatus) current() (Answer, error) {
	a := Answer{IntentID: s.intentID, OtherKey: s.byParcel, Hold: s.hold}
	switch s.state {
	case Pending:
		a.Kind = InProgress
		return a, nil
	case InDoubt:
		a.Kind, a.left = Doubtful, s.settledBy == SettledByPerson
		return a, nil
	case Purchased, Rejected, Failed:
		a.Kind, a.LabelID = Final, s.labelID
	default:
		return Answer{}, fmt.Errorf("%w: label intent %s has unknown state %q", txn.ErrBroken, s.intentID, s.state)
	}
	if s.keyPresent {
		a.Status, a.Body = s.status, s.body
		return a, nil
	}
	// The key was purged: the same answer, made again from what is kept for ever.
	a.Late = true
	a.Status, a.Body = s.response()
	return a, nil
}

// count updates the metrics on replays and key conflicts.
func (m *Metrics) count(a *Answer) {
	if a.Kind == Final {
		m.replays.Inc()
	}
	if a.Late || a.lateReuse {
		m.lateRepeats.Inc()
		a.lateReuse = false // The response is the same whether or not the key was purged.
	}
	if a.Kind == ParcelLabelled || a.OtherKey {
		m.parcelConflicts.Inc()
	}
	if a.mismatch {
		m.callerMismatches.Inc()
	}
}
