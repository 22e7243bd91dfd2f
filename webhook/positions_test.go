package webhook

import (
	"testing"
	"time"
	"uuid"

	"github.com/stretchr/testify/require"

	"waybill/internal/eventqueue"
	"waybill/internal/position"
	"waybill/test/kafkarig"
	"waybill/test/testdb"
)

// deliverUnderSnapshot leaves enough dead events of an hour ago for the endpoint to need positions.
func (w *world) deliverUnderSnapshot(id uuid.UUID) {
	w.t.Helper()
	testdb.HoldSnapshot(w.t, w.db)
	w.exec(`
		INSERT INTO webhook_deliveries (endpoint_id, event_id, type, due_since)
		SELECT $1, gen_random_uuid(), 'past', now() - interval '1 hour' FROM generate_series(1, $2)`, id, position.Cheap)
	w.exec(`DELETE FROM webhook_deliveries WHERE type = 'past'`)
}

func TestFailingEventHoldsNoPosition(t *testing.T) {
	t.Parallel()
	w, r := newWorld(t), newReceiver(t)
	id, _ := w.endpoint(r.url)
	w.buy()
	w.exec(`UPDATE webhook_deliveries SET due_since = now() - interval '2 hours', failures = 5, next_at = now() + interval '1 hour'`)
	w.deliverUnderSnapshot(id)
	var skipped time.Duration
	w.sender.tracker = position.New(w.db, eventqueue.Queue, func() time.Time { return time.Now().Add(skipped) })
	require.NoError(t, w.sender.tracker.Advance(t.Context()))
	fresh, retries := eventqueue.Starts(w.sender.tracker.Positions(), id)
	require.WithinDuration(t, time.Now(), fresh, 10*time.Minute)
	require.WithinDuration(t, time.Now(), retries, 10*time.Minute)

	w.buy()
	w.ring(id)
	require.Len(t, r.all(), 1)

	w.later()
	skipped = position.MaxRest
	require.NoError(t, w.sender.tracker.Advance(t.Context()))
	fresh, _ = eventqueue.Starts(w.sender.tracker.Positions(), id)
	require.WithinDuration(t, time.Now(), fresh, 10*time.Minute, "a due retry does not move the position of new events")
	w.exec(`DELETE FROM river_job`)
	require.NoError(t, w.box.Maintenance.RequeueEvents(t.Context()))
	require.Equal(t, 1, w.count(`SELECT count(*) FROM river_job WHERE kind = 'send_events'`))
	w.ring(id)
	require.Len(t, r.all(), 2)
	require.Zero(t, w.count(countDue))
}

func TestKafkaKeepsTheOrderOfAnEventThatCommitsLate(t *testing.T) {
	t.Parallel()
	w := newTopicWorld(t, kafkarig.New(t))
	w.buy()
	p := w.publisher()
	w.publish(p)
	w.deliverUnderSnapshot(w.id)
	require.NoError(t, p.tracker.Advance(t.Context()))

	const add = `
		INSERT INTO webhook_deliveries (endpoint_id, event_id, type, intent_id)
		SELECT $1, gen_random_uuid(), $2, intent_id FROM label_intents RETURNING due_since`
	late, err := w.db.Begin(t.Context())
	require.NoError(t, err)
	written := testdb.Value[time.Time](t, late, add, w.id, "e1")
	for testdb.Value[bool](t, w.db, `SELECT now() < $1`, written.Add(250*time.Millisecond)) {
		require.NoError(t, p.tracker.Advance(t.Context()))
	}
	require.NoError(t, late.Commit(t.Context()))
	w.exec(add, w.id, "e2")

	require.NotNil(t, p.tracker.Positions())
	due, err := p.dueTopics(t.Context())
	require.NoError(t, err)
	require.Len(t, due, 1)
	w.publish(p)
	w.requireOnceInOrder(2)
}

func TestKafkaKeepsTheOrderAfterTheClockIsSetBack(t *testing.T) {
	t.Parallel()
	w := newTopicWorld(t, kafkarig.New(t))
	w.buy()
	p := w.publisher()
	w.publish(p)
	w.deliverUnderSnapshot(w.id)
	var skipped time.Duration
	p.tracker = position.New(w.db, eventqueue.Queue, func() time.Time { return time.Now().Add(skipped) })
	require.NoError(t, p.tracker.Advance(t.Context()))

	// A minute passes while the database's clock is set back by as much. The first event was written halfway through.
	const add = `
		INSERT INTO webhook_deliveries (endpoint_id, event_id, type, intent_id, due_since)
		SELECT $1, gen_random_uuid(), $2, intent_id, now() - $3::interval FROM label_intents`
	w.exec(add, w.id, "e1", 30*time.Second)
	w.exec(add, w.id, "e2", time.Duration(0))
	skipped = time.Minute
	w.publish(p)
	w.requireOnceInOrder(2)
}
