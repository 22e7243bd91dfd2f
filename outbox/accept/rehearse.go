package accept

import (
	"context"
	"fmt"
	"time"
	"uuid"

	"github.com/jackc/pgx/v5"
	"github.com/riverqueue/river"

	"waybill/internal/pressure"
	"waybill/outbox/internal/txn"
)

// Rehearse accepts a new submission in tx, which the caller must roll back, and returns the id of its intent.
// It then repeats the submission, which runs the statement that reads an intent's result.
func Rehearse(ctx context.Context, tx pgx.Tx, client *river.Client[pgx.Tx], sub Submission) (uuid.UUID, error) {
	// A new detector sends no signal. That matters, because a rollback would not take a signal back.
	s := &Service{cfg: Config{River: client}, pressure: pressure.NewDetector(0)}
	var id uuid.UUID
	for _, want := range []AnswerKind{Accepted, InProgress} {
		o, err := newOrder(sub, time.Time{})
		if err != nil {
			return uuid.Nil(), err
		}
		answers, _, err := s.acceptIn(ctx, tx, []order{o})
		if err != nil {
			return uuid.Nil(), err
		}
		if got := answers[0].Kind; got != want {
			return uuid.Nil(), fmt.Errorf("%w: the result is %q instead of %q", txn.ErrBroken, got, want)
		}
		id = answers[0].IntentID
	}
	return id, nil
}
