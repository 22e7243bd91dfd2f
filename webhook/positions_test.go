package webhook

import (
	"errors"
	"fmt"
	"testing"
	"time"
	"uuid"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/stretchr/testify/require"
	"go.uber.org/zap"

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
	require.NoError(t, w.sender.cfg.Tracker.Advance(t.Context()))
	fresh, retries := eventqueue.Starts(w.sender.cfg.Tracker.Positions(), id)
	require.WithinDuration(t, time.Now(), fresh, 10*time.Minute)
	require.WithinDuration(t, time.Now(), retries, 10*time.Minute)

	w.buy()
	w.ring(id)
	require.Len(t, r.all(), 1)

	w.later()
	require.NoError(t, w.sender.cfg.Tracker.Advance(t.Context()))
	fresh, _ = eventqueue.Starts(w.sender.cfg.Tracker.Positions(), id)
	require.WithinDuration(t, time.Now(), fresh, 10*time.Minute, "a due retry does not move the position of new events")
	w.exec(`DELETE FROM river_job`)
	require.NoError(t, w.box.Maintenance.RequeueEvents(t.Context()))
	require.Equal(t, 1, w.count(`SELECT count(*) FROM river_job WHERE kind = 'send_events'`))
	w.ring(id)
	require.Len(t, r.all(), 2)
	require.Zero(t, w.count(countDue))
}

func TestEventsThatWaitForALaterRetryCostNothing(t *testing.T) {
	t.Parallel()
	for _, analysed := range []bool{false, true} {
		t.Run(fmt.Sprint("analysed ", analysed), func(t *testing.T) {
			t.Parallel()
			url := testdb.URL(t)
			db := testdb.Pool(t, url)
			explained, plans := testdb.Explained(t, url)
			tracker := position.New(explained, eventqueue.Queue, time.Now)
			s := NewSender(explained, Config{Tracker: tracker, Logger: zap.NewNop(), Registry: prometheus.NewRegistry(), Now: time.Now})
			testdb.Exec(t, db, `INSERT INTO callers (caller_id) VALUES ('fulfilment')`)
			hook, _, hookErr := NewEndpoints(db, nil).Create(t.Context(), "fulfilment", "https://orders.example.com/", nil)
			topic, err := NewEndpoints(db, nil).CreateTopic(t.Context(), "fulfilment", "labels", nil)
			require.NoError(t, errors.Join(hookErr, err))
			buffers := func() (n int) {
				testdb.Exec(t, db, `
					DELETE FROM webhook_deliveries WHERE failures = 0;
					INSERT INTO webhook_deliveries (endpoint_id, event_id, type)
					SELECT endpoint_id, gen_random_uuid(), 'test' FROM webhook_endpoints, generate_series(1, 5)`)
				plans()
				_, topicsErr := s.dueTopics(t.Context())
				_, candidatesErr := s.candidates(t.Context(), hook)
				due, takeErr := s.take(t.Context(), hook, wanted{places: [lanes]int{32, 8, 8}})
				records, err := s.takeInOrder(t.Context(), topic, topicBatch)
				require.NoError(t, errors.Join(topicsErr, candidatesErr, takeErr, err, position.New(explained, eventqueue.Queue, time.Now).Advance(t.Context())))
				require.Len(t, append(due, records...), 10)
				for _, plan := range plans() {
					n += plan.Buffers
				}
				return n
			}
			buffers() // The first run also reads the catalogs.
			none := buffers()
			testdb.Exec(t, db, `
				INSERT INTO webhook_deliveries (endpoint_id, event_id, type, failures, due_since, next_at)
				SELECT endpoint_id, gen_random_uuid(), 'test', 5, now() - random() * interval '2 days', now() + (1 + random()) * interval '1 hour'
				FROM webhook_endpoints, generate_series(1, 50000)`)
			if analysed {
				testdb.Exec(t, db, `ANALYZE webhook_deliveries`)
			}
			many := buffers()
			t.Logf("%d buffers without waiting events, and %d with 100,000", none, many)
			require.LessOrEqual(t, many, 2*none)
		})
	}
}

func TestKafkaKeepsTheOrderOfAnEventThatCommitsLate(t *testing.T) {
	t.Parallel()
	w := newTopicWorld(t, kafkarig.New(t))
	w.buy()
	p := w.publisher()
	w.publish(p)
	w.deliverUnderSnapshot(w.id)
	require.NoError(t, p.cfg.Tracker.Advance(t.Context()))

	const add = `
		INSERT INTO webhook_deliveries (endpoint_id, event_id, type, intent_id)
		SELECT $1, gen_random_uuid(), $2, intent_id FROM label_intents RETURNING due_since`
	late, err := w.db.Begin(t.Context())
	require.NoError(t, err)
	written := testdb.Value[time.Time](t, late, add, w.id, "e1")
	for testdb.Value[bool](t, w.db, `SELECT now() < $1`, written.Add(250*time.Millisecond)) {
		require.NoError(t, p.cfg.Tracker.Advance(t.Context()))
	}
	require.NoError(t, late.Commit(t.Context()))
	w.exec(add, w.id, "e2")

	require.NotNil(t, p.cfg.Tracker.Positions())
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
	p.cfg.Tracker = position.New(w.db, eventqueue.Queue, func() time.Time { return time.Now().Add(skipped) })
	require.NoError(t, p.cfg.Tracker.Advance(t.Context()))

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
