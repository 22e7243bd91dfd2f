// Package revise changes a label after its purchase: it sets the caller's own fields, and requests voids.
package revise

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"uuid"

	"github.com/jackc/pgx/v5"
	"github.com/riverqueue/river"

	"waybill/internal/columns"
	"waybill/internal/fault"
	"waybill/outbox/internal/admission"
	"waybill/outbox/internal/txn"
	"waybill/outbox/jobs"
	"waybill/outbox/problem"
	"waybill/outbox/query"
	"waybill/outbox/void"
	"waybill/storage/audit"
)

var (
	// ErrRevised means that a label or a stop is not at a revision that the change names. It comes with the unchanged label.
	ErrRevised = errors.New("label is at another revision")

	// ErrArchived means that a label is archived, and can no longer be changed.
	ErrArchived = errors.New("the label is archived")
)

// Change is what a caller may change about a label. The values are absolute, so a repeat has no further effect. A
// nil field stays as it is.
type Change struct {
	Held            *bool
	Note            *string
	CustomReference *string

	// WeightG is in grams, above zero.
	WeightG *int64

	// Void asks the carrier to void the label. The request cannot be withdrawn. A void that is in doubt is requested
	// again, but only an operator can repeat one that the carrier has refused.
	Void bool
}

// Condition lists the revisions at which a label may be changed. Nil allows any, and an empty list allows none.
type Condition []int64

// Service changes labels.
type Service struct {
	txn    txn.Runner
	river  *river.Client[pgx.Tx]
	conns  *admission.ConnLimiter
	reader *query.Reader
}

// NewService returns a Service.
func NewService(runner txn.Runner, client *river.Client[pgx.Tx], conns *admission.ConnLimiter, reader *query.Reader) Service {
	return Service{txn: runner, river: client, conns: conns, reader: reader}
}

// Revise changes one of the caller's labels, and returns it as it then is. A change raises the label's revision by
// one, unless it has no effect. A repeat of a successful change therefore succeeds too, although the revision that
// it names has passed. After [problem.ErrUnavailable], the change may or may not have been made.
//
// A void request is recorded in the audit log, under the caller's name unless [audit.WithActor] gives another.
func (s Service) Revise(ctx context.Context, callerID string, id uuid.UUID, change Change, when Condition) (query.Label, error) {
	return s.run(ctx, Transaction{River: s.river, CallerID: callerID, ID: id, Change: change, When: when})
}

func (s Service) run(ctx context.Context, t Transaction) (query.Label, error) {
	callerID, id := t.CallerID, t.ID
	release, err := s.conns.Acquire(ctx, callerID)
	if err != nil {
		return query.Label{}, fmt.Errorf("revising label %s: %w", id, err)
	}
	defer release()
	// A client that disconnects must not interrupt a COMMIT that is waiting for a standby.
	err = s.txn.InTx(context.WithoutCancel(audit.WithDefaultActor(ctx, callerID)), "revise", t.Run)
	switch {
	case err != nil:
		return query.Label{}, fmt.Errorf("revising label %s: %w", id, err)
	case errors.Is(t.Refusal, problem.ErrNotFound):
		// The label may be archived. Only a change that has no effect is allowed then.
		l, err := s.reader.Label(ctx, callerID, id)
		if err == nil && t.wanted(l) != l {
			err = ErrArchived
		}
		return l, err
	case t.Refusal != nil:
		return t.Label, t.Refusal
	default:
		return t.Label, fault.Point(ctx, "revise", "before_answer")
	}
}

// Transaction is one change, across the tries that it takes to commit.
type Transaction struct {
	River    *river.Client[pgx.Tx]
	CallerID string
	ID       uuid.UUID
	Change   Change
	When     Condition

	// Label and Refusal are the result of the latest try.
	Label   query.Label
	Refusal error

	// canceller is the actor, if the change is the cancellation of the label's order.
	canceller string

	// voidsAgain is true if the change may repeat a refused void.
	voidsAgain bool

	// written is true once a try has written the label, and so may have committed.
	written bool
}

// Run is one try.
func (t *Transaction) Run(ctx context.Context, tx pgx.Tx) error {
	l, err := t.lock(ctx, tx)
	t.Label, t.Refusal = l, nil
	switch {
	case errors.Is(err, pgx.ErrNoRows):
		t.Refusal = problem.ErrNotFound
		return nil
	case err != nil:
		return fmt.Errorf("locking the label: %w", err)
	}
	if err := fault.Point(ctx, "revise", "label_locked"); err != nil {
		return err
	}
	wanted := t.wanted(l)
	switch allowed := t.When.Allows(l.Revision, wanted != l); {
	case !allowed && t.written: // An earlier try may have committed before another writer's change.
		t.Refusal = fmt.Errorf("%w: the label was changed again before the outcome of this change was known", problem.ErrUnavailable)
	case !allowed:
		t.Refusal = ErrRevised
	case wanted != l:
		err = t.write(ctx, tx, wanted)
	}
	if err != nil || t.Refusal != nil {
		return err
	}
	if err := t.recordDecisions(ctx, tx, l); err != nil {
		return err
	}
	t.Label, err = t.lock(ctx, tx) // The database derives the reasons not to ship it.
	return err
}

func (t *Transaction) lock(ctx context.Context, tx pgx.Tx) (l query.Label, err error) {
	var spared bool
	selected := append(query.CurrentColumns(&l), columns.Read(void.Spared, &spared))
	err = selected.Scan(tx.QueryRow(ctx, `
		SELECT `+selected.SQL()+` FROM labels AS l
		WHERE `+query.OwnedBy("l")+` AND l.label_id = $2
		-- If two writers have read the same revision, the second waits and then sees the first one's change.
		FOR NO KEY UPDATE`, t.CallerID, t.ID))
	t.voidsAgain = spared || audit.ByOperator(ctx)
	return l, err
}

// write replaces t.Label. A hold, a release or a void request commits together with its audit entry, and a void with its job.
func (t *Transaction) write(ctx context.Context, tx pgx.Tx, l query.Label) error {
	previous := t.Label
	l.Revision++
	tag, err := tx.Exec(ctx, `
		UPDATE labels
		SET held = $3, note = $4, custom_reference = $5, weight_g = $6, revision = $7,
			held_by_operator = held_by_operator AND held AND $3,
			hold_released = CASE WHEN held AND NOT $3 THEN NOT $11 AND (held_by_operator OR hold_released) ELSE hold_released END,
			released_at = CASE WHEN held AND NOT $3 THEN now() ELSE released_at END,
			void_state = $8, void_code = $9, void_message = $10,
			void_requested_at = CASE WHEN $8 = void_state THEN void_requested_at ELSE now() END
		WHERE label_id = $1 AND revision = $2`,
		t.ID, previous.Revision, l.Held, l.Note, l.CustomReference, columns.NullIfZero(l.WeightG), l.Revision,
		l.VoidState, l.VoidCode, l.VoidMessage, audit.ByOperator(ctx))
	if err != nil {
		return fmt.Errorf("writing the label: %w", err)
	}
	if err := txn.Exactly("revising a label", 1)(tag); err != nil {
		return err
	}
	t.written, t.Label = true, l
	if l.Held != previous.Held {
		action := audit.Release
		if l.Held {
			action = audit.Hold
		}
		if err := audit.Record(ctx, tx, action, l.IntentID.String(), ""); err != nil {
			return err
		}
	}
	if l.VoidState == previous.VoidState {
		return nil
	}
	if err := audit.Record(ctx, tx, audit.Void, l.IntentID.String(), ""); err != nil {
		return err
	}
	job := jobs.VoidLabel{LabelID: t.ID}
	if err := tx.QueryRow(ctx, `SELECT carrier FROM labels WHERE label_id = $1`, t.ID).Scan(&job.Carrier); err != nil {
		return fmt.Errorf("reading the id of the label's account: %w", err)
	}
	return jobs.Insert(ctx, tx, t.River, []jobs.VoidLabel{job})
}

// Allows reports whether a change may be made at a revision. A change that has no effect is also allowed if it names
// an earlier revision, because it may be the repeat of one that succeeded (RFC 9110, section 13.1.1).
func (c Condition) Allows(revision int64, hasEffect bool) bool {
	if c == nil || slices.Contains(c, revision) {
		return true
	}
	return !hasEffect && slices.ContainsFunc(c, func(n int64) bool { return n > 0 && n < revision })
}

// wanted returns the label with the change made.
func (t *Transaction) wanted(l query.Label) query.Label {
	c := t.Change
	set(&l.Held, c.Held)
	set(&l.Note, c.Note)
	set(&l.CustomReference, c.CustomReference)
	set(&l.WeightG, c.WeightG)
	if c.Void && !t.spares(l) {
		void.Request(&l, t.voidsAgain)
	}
	return l
}

func set[T any](to, value *T) {
	if value != nil {
		*to = *value
	}
}
