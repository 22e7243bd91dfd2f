package outbox

import (
	"context"
	"errors"
	"testing"
	"time"
	"uuid"

	"github.com/jackc/pgx/v5"
	"github.com/stretchr/testify/require"
	"go.uber.org/zap"
	"go.uber.org/zap/zaptest/observer"

	"waybill/outbox/accept"
	"waybill/outbox/internal/intent"
	"waybill/outbox/internal/waiters"
	"waybill/outbox/revise"
	"waybill/outbox/settle"
	"waybill/test/testdb"
)

// await starts a request that waits for an intent, and returns its future response.
func (b *testBundle) await(first accept.Answer) <-chan accept.Answer {
	b.t.Helper()
	response := make(chan accept.Answer, 1)
	go func() {
		answer, err := b.box.Waiter.Wait(b.t.Context(), first)
		if err != nil && b.t.Context().Err() == nil {
			b.t.Errorf("waiting: %v", err)
		}
		response <- answer
	}()
	require.Eventually(b.t, func() bool {
		waiting, _ := b.box.Waiter.Hub.Status()
		return waiting > 0
	}, time.Minute, time.Millisecond)
	return response
}

// listener returns a connection of its own that receives a channel's notifications.
func (b *testBundle) listener(channel string) *pgx.Conn {
	b.t.Helper()
	pooled, err := b.db.Acquire(b.t.Context())
	require.NoError(b.t, err)
	conn := pooled.Hijack()
	b.t.Cleanup(func() { _ = conn.Close(context.WithoutCancel(b.t.Context())) })
	testdb.Exec(b.t, conn, "LISTEN "+channel)
	return conn
}

func TestNoTransactionNeedsANotification(t *testing.T) {
	t.Parallel()
	db := testdb.Pool(t, testdb.URL(t))
	testdb.BreakNotifications(t, db)
	core, logs := observer.New(zap.WarnLevel)
	b := setupOn(t, db, newFakeCarrier(t, canVoid(blind)), listens, func(c *Config) { c.Logger, c.Poll = zap.New(core), 20*time.Millisecond })
	endpoint := b.listen("fulfilment")

	first := b.accept(submission())
	response := b.await(first)
	require.NoError(t, b.work(first.IntentID))
	require.Equal(t, accept.Final, (<-response).Kind)
	_, err := b.box.Revisions.Revise(t.Context(), "fulfilment", b.intent(first.IntentID).LabelID, revise.Change{Void: true}, nil)
	require.NoError(t, err)

	// A claim, and not a completion, sends this order to review.
	_, abandoned := b.accepted()
	b.claim(abandoned)
	b.expireLease(abandoned)
	require.NoError(t, b.work(abandoned))
	require.NoError(t, settleWithoutKey(t.Context(), b.box, settle.Settlement{
		IntentID: abandoned, Verdict: settle.TryAgain, Attempts: b.row(abandoned).Attempts, Actor: "operator", Why: "not in the portal",
	}))
	require.NoError(t, b.work(abandoned))
	require.Equal(t, []string{"intent.purchased", "intent.in_doubt", "intent.purchased"}, b.announced(endpoint))

	require.Eventually(t, func() bool { // A busy machine may give a notification up before it is sent.
		b.accepted()
		b.box.txn.Notifier.Wait()
		return logs.FilterMessageSnippet("refuses notifications").Len() > 0
	}, time.Minute, time.Millisecond)
	require.Equal(t, 1, logs.FilterMessageSnippet("refuses notifications").Len())
}

func TestNoTriggerSendsANotification(t *testing.T) {
	t.Parallel()
	require.Empty(t, testdb.Column[string](t, testdb.New(t), `
		SELECT proname::text FROM pg_proc WHERE pronamespace = 'public'::regnamespace AND prosrc ~* 'pg_notify|\mnotify\M'`))
}

func TestOnlyACommittedResultIsNotified(t *testing.T) {
	t.Parallel()
	b := setup(t, keyed)
	listener := b.listener(waiters.Channel)

	_, rolledBack := b.accepted()
	result, failed := bought(b.claim(rolledBack)), errors.New("rolled back")
	require.ErrorIs(t, b.box.txn.InPlainTx(t.Context(), func(ctx context.Context, tx pgx.Tx) error {
		_, err := b.box.intents.CompleteIn(ctx, tx, []intent.Result{result})
		return errors.Join(err, failed)
	}), failed)

	var committed, notified []uuid.UUID
	require.Eventually(t, func() bool { // A busy machine may give a notification up before it is sent.
		committed = append(committed, b.attempted())
		waiting, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		n, err := listener.WaitForNotification(waiting)
		if err == nil {
			notified = waiters.ParsePayload(n.Payload)
		}
		return err == nil
	}, time.Minute, time.Millisecond)
	require.NotEmpty(t, notified)
	require.Subset(t, committed, notified)
}
