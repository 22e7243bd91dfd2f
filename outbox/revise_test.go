package outbox

import (
	"cmp"
	"context"
	"testing"
	"uuid"

	"github.com/jackc/pgx/v5"
	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"waybill/outbox/accept"
	"waybill/outbox/problem"
	"waybill/outbox/query"
	"waybill/outbox/revise"
)

// bought is a label of a new order.
func (b *testBundle) bought() (s accept.Submission, label query.Label) {
	b.t.Helper()
	s, id := b.accepted()
	require.NoError(b.t, b.work(id))
	intent, err := b.box.Intent(b.t.Context(), s.CallerID, id)
	require.NoError(b.t, err)
	return s, b.label(s.CallerID, intent.LabelID)
}

func (b *testBundle) label(callerID string, id uuid.UUID) query.Label {
	b.t.Helper()
	label, err := b.box.Label(b.t.Context(), callerID, id)
	require.NoError(b.t, err)
	return label
}

func TestRevise(t *testing.T) {
	t.Parallel()

	t.Run("ChangesNothingElseAndNoSavedAnswer", func(t *testing.T) {
		t.Parallel()
		b := setup(t, keyed)
		s, was := b.bought()
		saved := b.accept(s)
		now, err := b.box.Revisions.Revise(t.Context(), s.CallerID, was.ID, revise.Change{Held: new(true), WeightG: new(int64(7))}, nil)
		require.NoError(t, err)
		was.Held, was.WeightG, was.Revision, was.Standing.Obstacles = true, 7, query.FirstRevision+1, "held"
		require.Equal(t, was, now)
		require.Equal(t, was, b.label(s.CallerID, was.ID))
		require.Equal(t, saved, b.accept(s))
		b.exec(`DELETE FROM idempotency_keys`)
		require.Equal(t, saved.Body, b.accept(s).Body, "made again, it is what it was")
	})

	t.Run("IsNobodyElses", func(t *testing.T) {
		t.Parallel()
		b := setup(t, keyed)
		s, was := b.bought()
		_, err := b.box.Revisions.Revise(t.Context(), "returns", was.ID, revise.Change{Held: new(true)}, nil)
		require.ErrorIs(t, err, problem.ErrNotFound)
		require.Equal(t, was, b.label(s.CallerID, was.ID))
	})

	// A writer that waits for the row's lock judges what the other has left, not what it read before.
	t.Run("WaitsForTheOtherAndThenJudges", func(t *testing.T) {
		t.Parallel()
		b := setup(t, keyed)
		s, was := b.bought()
		late := make(chan error, 1)
		require.NoError(t, b.box.txn.InTx(t.Context(), "test", func(ctx context.Context, tx pgx.Tx) error {
			_, err := tx.Exec(ctx, `UPDATE labels SET note = 'first', revision = 2 WHERE label_id = $1`, was.ID)
			go func() {
				_, err := b.box.Revisions.Revise(t.Context(), s.CallerID, was.ID, revise.Change{Note: new("second")}, revise.Condition{1})
				late <- err
			}()
			b.awaitLock()
			return err
		}))
		require.ErrorIs(t, <-late, revise.ErrRevised)
		require.Equal(t, "first", b.label(s.CallerID, was.ID).Note)
	})

	// Its COMMIT's answer lost, a change that another has overwritten must not be said not to have been.
	t.Run("DoesNotDenyWhatItMayHaveDone", func(t *testing.T) {
		t.Parallel()
		b := setup(t, keyed)
		s, was := b.bought()
		r := revise.Transaction{CallerID: s.CallerID, ID: was.ID, Change: revise.Change{Note: new("mine")}, When: revise.Condition{1}}
		require.NoError(t, b.box.txn.InTx(t.Context(), "test", r.Run))
		require.NoError(t, b.box.txn.InTx(t.Context(), "test", r.Run))
		require.NoError(t, r.Refusal, "run again, it recognises its own")
		require.EqualValues(t, 2, r.Label.Revision)
		_, err := b.box.Revisions.Revise(t.Context(), s.CallerID, was.ID, revise.Change{Note: new("theirs")}, nil)
		require.NoError(t, err)
		require.NoError(t, b.box.txn.InTx(t.Context(), "test", r.Run))
		require.ErrorIs(t, r.Refusal, problem.ErrUnavailable)
		require.Equal(t, "theirs", b.label(s.CallerID, was.ID).Note)
	})
}

// TestAFloodOfChangesIsItsCallersOwn: one caller sends more changes of a label than there are connections, and all wait
// for its lock. Others change theirs meanwhile, and order.
func TestAFloodOfChangesIsItsCallersOwn(t *testing.T) {
	t.Parallel()
	b := setup(t, keyed)
	s, contested := b.bought()
	other := submission()
	other.CallerID = "returns"
	ordered := b.accept(other)
	require.NoError(t, b.work(ordered.IntentID))
	intent, err := b.box.Intent(t.Context(), other.CallerID, ordered.IntentID)
	require.NoError(t, err)

	hold := b.begin()
	letGo := func() { _ = hold.Rollback(context.WithoutCancel(t.Context())) } // twice at most
	t.Cleanup(letGo)
	_, err = hold.Exec(t.Context(), `SELECT FROM labels WHERE label_id = $1 FOR UPDATE`, contested.ID)
	require.NoError(t, err)
	flood, hangUp := context.WithCancel(t.Context())
	defer hangUp()
	changes := make(chan error, 2*b.db.Config().MaxConns)
	for range cap(changes) {
		go func() {
			_, err := b.box.Revisions.Revise(flood, s.CallerID, contested.ID, revise.Change{Held: new(true)}, nil)
			changes <- err
		}()
	}
	own := int(b.box.changes.Limit()) - 1
	b.awaitLocks(func(waiting int) bool { return waiting == own })
	_, err = b.box.Revisions.Revise(t.Context(), other.CallerID, intent.LabelID, revise.Change{Held: new(true)}, nil)
	require.NoError(t, err)
	b.accepted()

	hangUp()
	for range cap(changes) - own {
		err := <-changes
		require.ErrorIs(t, err, problem.ErrUnavailable, "who hangs up waits no longer")
		require.ErrorIs(t, err, context.Canceled)
	}
	letGo()
	for range own {
		require.NoError(t, <-changes, "what was begun is ended")
	}
}

// TestReviseProperty plays writers, each with what it has read at some time, against a label that is
// kept on paper.
func TestReviseProperty(t *testing.T) {
	t.Parallel()
	b := setup(t, keyed)
	rapid.Check(t, func(t *rapid.T) {
		s, label := b.bought()
		history := []query.Label{{}, label} // by revision
		for range rapid.IntRange(1, 8).Draw(t, "writes") {
			var change revise.Change
			if rapid.Bool().Draw(t, "hold") {
				change.Held = new(rapid.Bool().Draw(t, "held"))
			}
			if rapid.Bool().Draw(t, "write") {
				change.Note = new(rapid.SampledFrom([]string{"", "a", "b"}).Draw(t, "note"))
			}
			var when revise.Condition
			if rapid.Bool().Draw(t, "conditional") {
				when = revise.Condition{rapid.Int64Range(-1, int64(len(history))).Draw(t, "revision")}
			}
			now := history[len(history)-1]
			wanted := now
			wanted.Held, wanted.Note = *cmp.Or(change.Held, &now.Held), *cmp.Or(change.Note, &now.Note)
			wanted.Standing.Obstacles = map[bool]string{true: "held"}[wanted.Held]
			got, err := b.box.Revisions.Revise(context.Background(), s.CallerID, label.ID, change, when)
			switch {
			case when != nil && when[0] != now.Revision && (wanted != now || when[0] < 1 || when[0] > now.Revision):
				require.ErrorIs(t, err, revise.ErrRevised)
				require.Equal(t, now, got)
				continue
			case wanted != now:
				wanted.Revision++
				history = append(history, wanted)
			}
			require.NoError(t, err)
			require.Equal(t, wanted, got)
		}
		require.Equal(t, history[len(history)-1], b.label(s.CallerID, label.ID))
	})
}
