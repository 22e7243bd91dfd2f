package outbox

import (
	"testing"

	"github.com/stretchr/testify/require"

	"waybill/outbox/revise"
	"waybill/storage/audit"
	"waybill/test/testdb"
)

func (b *testBundle) auditLog() []string {
	b.t.Helper()
	return testdb.Column[string](b.t, b.box.db, `SELECT concat_ws('|', actor, action, subject, reason) FROM audit_log ORDER BY entry_id`)
}

func TestAudit(t *testing.T) {
	t.Parallel()
	t.Run("VoidIsRecordedForEachRequestToTheCarrier", func(t *testing.T) {
		t.Parallel()
		b := setup(t, canVoid(blind))
		s, label := b.bought()
		for _, change := range []revise.Change{{Held: new(true)}, {Void: true}, {Void: true}, {Void: true, Note: new("note")}} {
			_, err := b.box.Revisions.Revise(t.Context(), s.CallerID, label.ID, change, nil)
			require.NoError(t, err)
		}
		b.exec(`UPDATE labels SET void_state = 'in_doubt'`)
		_, err := b.box.Revisions.Revise(audit.WithReason(audit.WithActor(t.Context(), "ada\x00"), "wrong\nbox"), s.CallerID, label.ID, revise.Change{Void: true}, nil)
		require.NoError(t, err)
		id := label.IntentID.String()
		require.Equal(t, []string{"fulfilment|intent.hold|" + id + "|", "fulfilment|intent.void|" + id + "|", "ada|intent.void|" + id + "|wrong box"}, b.auditLog())
	})

	t.Run("CancellationIsRecordedOnce", func(t *testing.T) {
		t.Parallel()
		b := setup(t, canVoid(blind))
		_, pending := b.accepted()
		_, label := b.bought()
		for _, actor := range []string{"ada", "bob"} {
			_, err := b.box.Cancel(t.Context(), "fulfilment", pending, actor)
			require.NoError(t, err)
			_, err = b.box.Cancel(t.Context(), "fulfilment", label.IntentID, actor)
			require.NoError(t, err)
		}
		require.Equal(t, []string{
			"ada|intent.cancel|" + pending.String() + "|", "ada|intent.void|" + label.IntentID.String() + "|", "ada|intent.cancel|" + label.IntentID.String() + "|",
		}, b.auditLog())
	})

	t.Run("NothingChangesWithoutItsEntry", func(t *testing.T) {
		t.Parallel()
		b := setup(t, canVoid(blind))
		_, pending := b.accepted()
		s, label := b.bought()
		b.exec(`ALTER TABLE audit_log ADD CHECK (false)`)
		_, err := b.box.Cancel(t.Context(), s.CallerID, pending, "")
		require.ErrorContains(t, err, "audit log")
		_, err = b.box.Revisions.Revise(t.Context(), s.CallerID, label.ID, revise.Change{Void: true}, nil)
		require.ErrorContains(t, err, "audit log")
		require.Equal(t, label, b.label(s.CallerID, label.ID))
		require.Zero(t, b.count(`SELECT count(cancelled_by) FROM label_intents`))
	})
}
