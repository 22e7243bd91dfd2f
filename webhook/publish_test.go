package webhook

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"
	"uuid"

	"github.com/prometheus/client_golang/prometheus/testutil"
	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kmsg"
	"go.uber.org/zap/zaptest"

	"waybill/internal/kafka"
	"waybill/test/kafkarig"
	"waybill/test/testfile"
)

// topicWorld is a world with one Kafka endpoint.
type topicWorld struct {
	*world
	topic kafkarig.Topic
	id    uuid.UUID
}

func newTopicWorld(t *testing.T, topic kafkarig.Topic) topicWorld {
	t.Helper()
	w := topicWorld{world: newWorld(t), topic: topic}
	var err error
	w.id, err = w.endpoints.CreateTopic(t.Context(), "fulfilment", topic.Name, nil)
	require.NoError(t, err)
	return w
}

func (w topicWorld) client() *kafka.Client {
	client, err := kafka.Settings{Brokers: w.topic.Brokers}.Open(func(string) string { return "" })
	require.NoError(w.t, err)
	w.t.Cleanup(client.Close)
	return client
}

// publisher returns the publisher of a new worker, for tests that run it batch by batch.
func (w topicWorld) publisher() *publisher {
	p := w.newSender(zaptest.NewLogger(w.t)).newPublisher(w.client(), Endpoint{ID: w.id, CallerID: "fulfilment", URL: topicScheme + w.topic.Name})
	w.t.Cleanup(p.producer.Close)
	return p
}

// start runs a worker's loop until the returned function is called, or the test ends.
func (w topicWorld) start() (stop func()) {
	ctx, cancel := context.WithCancel(w.t.Context())
	sender, client := w.newSender(zaptest.NewLogger(w.t)), w.client()
	var running sync.WaitGroup
	running.Go(func() { sender.Publish(ctx, client) })
	stop = func() {
		cancel()
		running.Wait()
	}
	w.t.Cleanup(stop)
	return stop
}

func (w topicWorld) await(want int, sql string) {
	w.t.Helper()
	require.Eventually(w.t, func() bool { return w.count(sql) == want }, time.Minute, 10*time.Millisecond, sql)
}

func (w topicWorld) publish(p *publisher) {
	w.t.Helper()
	_, err := p.publishBatch(w.t.Context())
	require.NoError(w.t, err)
}

// repeat adds n more events for every intent, with the types e1 to en in that order.
func (w topicWorld) repeat(n int) {
	w.exec(`
		INSERT INTO webhook_deliveries (endpoint_id, event_id, type, intent_id, due_since)
		SELECT $1, gen_random_uuid(), 'e' || n, intent_id, now() + n * interval '1 microsecond'
		FROM generate_series(1, $2::integer) AS n, label_intents`, w.id, n)
}

// requireOnceInOrder checks that each parcel has its purchase and then the events of repeat.
func (w topicWorld) requireOnceInOrder(repeated int) {
	w.t.Helper()
	want := []string{"intent.purchased"}
	for n := range repeated {
		want = append(want, fmt.Sprint("e", n+1))
	}
	got := map[string][]string{}
	for _, r := range w.topic.Records() {
		got[string(r.Key)] = append(got[string(r.Key)], kafkarig.Headers(r)["ce_type"])
	}
	require.Len(w.t, got, int(w.orders))
	for key, types := range got {
		require.Equal(w.t, want, types, key)
	}
}

const (
	countDue    = `SELECT count(*) FROM webhook_deliveries WHERE state = 'due'`
	countLeased = countDue + ` AND next_at > clock_timestamp()`
)

func TestKafkaRecordIsTheWebhooksEvent(t *testing.T) {
	t.Parallel()
	w, r := newTopicWorld(t, kafkarig.New(t)), newReceiver(t)
	hook, _ := w.endpoint(r.url)
	w.buy()
	const parent = "00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-01"
	w.exec(`UPDATE label_intents SET trace_parent = $1`, parent)
	w.exec(`UPDATE webhook_deliveries SET occurred_at = now()`) // Each endpoint's row has its own timestamp.
	w.ring(hook)
	w.ring(w.id)
	require.Equal(t, 1, w.count(countDue+` AND tries = '[]'`), "a job leaves a topic's events alone")

	p := w.publisher()
	w.publish(p)
	log, err := w.endpoints.Log(t.Context(), w.id, false, 10)
	require.NoError(t, err)
	require.Equal(t, "delivered", log[0].State)
	records := w.topic.Records()
	require.Len(t, records, 1)
	require.Equal(t, "1/1", string(records[0].Key))
	require.Equal(t, string(r.all()[0].body), string(records[0].Value))
	require.Equal(t, map[string]string{
		"ce_specversion": "1.0", "ce_id": r.all()[0].id(), "ce_source": "/waybill/fulfilment", "ce_type": "intent.purchased",
		"ce_subject": "1/1", "ce_time": log[0].OccurredAt.UTC().Format(time.RFC3339Nano), "content-type": "application/json",
		"traceparent": parent,
	}, kafkarig.Headers(records[0]))

	require.NoError(t, w.endpoints.Redeliver(t.Context(), w.id, log[0].EventID))
	w.publish(p)
	records = w.topic.Records()
	require.Len(t, records, 2)
	require.Equal(t, records[0].Headers, records[1].Headers)
}

func TestKafkaRecordKey(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		want  string
		about Data
	}{
		{"1001/2", Data{OrderID: new(int64(1001)), ParcelNo: new(int32(2)), LabelVersion: new(int32(1))}},
		{"1001/2", Data{OrderText: "1001", ParcelNo: new(int32(2)), LabelVersion: new(int32(3))}},
		{"eu/1001/2", Data{Shop: "eu", OrderText: "1001", ParcelNo: new(int32(2))}},
		{"eu%2F1001/2", Data{OrderText: "eu/1001", ParcelNo: new(int32(2))}},
		{"test", Data{}},
	} {
		require.Equal(t, c.want, recordKey(delivery{event: Event{Data: c.about}}))
	}
}

func TestKafkaWorkersKeepAParcelsOrder(t *testing.T) {
	t.Parallel()
	w := newTopicWorld(t, kafkarig.New(t))
	for range 50 {
		w.buy()
	}
	const repeated = 3 * topicBatch / 50
	w.repeat(repeated)
	for range 3 {
		w.start()
	}
	w.await(0, countDue)
	w.requireOnceInOrder(repeated)
}

func TestKafkaOutageLosesNoEvent(t *testing.T) {
	t.Parallel()
	fake := kafkarig.NewFake(t)
	w := newTopicWorld(t, fake.Topic)
	fake.Down.Store(true)
	w.buy()
	w.buy()
	w.repeat(3)
	w.start()
	try, err := w.endpoints.Test(t.Context(), w.id)
	require.NoError(t, err)
	require.Contains(t, []outcome{unreachable, timedOut}, outcome(try.Outcome), "the test reports why earlier events wait")
	w.exec(`DELETE FROM webhook_deliveries WHERE type = 'test'`)

	w.exec(`UPDATE webhook_deliveries SET due_since = due_since - interval '40 days'`)
	require.NoError(t, w.sender.Sweep(t.Context()))
	require.NoError(t, w.sender.Gauge(t.Context()))
	require.Greater(t, testutil.ToFloat64(w.sender.metrics.oldestForKafka), (39 * 24 * time.Hour).Seconds())
	require.Equal(t, 8, w.count(countDue+` AND failures = 0 AND next_at <= now()`), "no event is given up or delayed")

	fake.Down.Store(false)
	w.await(0, countDue)
	w.await(0, `SELECT failures FROM webhook_endpoints`)
	w.requireOnceInOrder(3)
}

func TestKafkaBatchInDoubtStaysWithItsWorker(t *testing.T) {
	t.Parallel()
	fake := kafkarig.NewFake(t)
	w := newTopicWorld(t, fake.Topic)
	w.buy()
	first, second := w.publisher(), w.publisher()
	first.renewEvery = time.Millisecond
	var skipped atomic.Int64
	first.cfg.Now = func() time.Time { return time.Now().Add(time.Duration(skipped.Load())) }
	fake.DropAcks.Store(1000)
	done := make(chan error, 1)
	go func() {
		_, err := first.publishBatch(t.Context())
		done <- err
	}()
	w.await(1, `SELECT count(*) FROM webhook_endpoints WHERE failures > 60`)
	require.Eventually(t, func() bool { return fake.Stored() == 1 }, time.Minute, time.Millisecond)
	require.Equal(t, 50, w.count(`SELECT jsonb_array_length(tries) FROM webhook_deliveries WHERE state = 'due'`), "the log is bounded")

	w.exec(`UPDATE webhook_deliveries SET next_at = now()`)
	w.await(1, countLeased) // The lease is renewed.
	w.repeat(2)
	_, err := w.endpoints.RedeliverSince(t.Context(), w.id, time.Time{})
	require.NoError(t, err)
	w.publish(second)
	require.Equal(t, 1, fake.Stored(), "another worker neither repeats the batch nor overtakes it")

	skipped.Store(int64(longestHold))
	renewals := w.count(`SELECT failures FROM webhook_endpoints`)
	w.await(1, fmt.Sprintf(`SELECT count(*) FROM webhook_endpoints WHERE failures > %d`, renewals+1))
	w.exec(`UPDATE webhook_deliveries SET next_at = now()`)
	w.await(1, fmt.Sprintf(`SELECT count(*) FROM webhook_endpoints WHERE failures > %d`, renewals+20))
	require.Zero(t, w.count(countLeased), "a worker that stays cut off lets the others take over")

	fake.DropAcks.Store(0)
	require.NoError(t, <-done)
	w.publish(second)
	w.requireOnceInOrder(2)
}

func TestKafkaStoppingWorkerReleasesItsBatch(t *testing.T) {
	t.Parallel()
	fake := kafkarig.NewFake(t)
	w := newTopicWorld(t, fake.Topic)
	w.buy()
	fake.DropAcks.Store(1000)
	stop := w.start()
	w.await(1, countLeased)
	stop()
	require.Equal(t, 1, w.count(countDue), "without an acknowledgement it is not delivered")
	require.Zero(t, w.count(countLeased))
}

func TestKafkaRejectedEventBlocksNoOther(t *testing.T) {
	t.Parallel()
	fake := kafkarig.NewFake(t)
	w := newTopicWorld(t, fake.Topic)
	w.buy()
	w.buy()
	w.repeat(2)
	w.exec(`UPDATE webhook_deliveries SET type = 'invalid' WHERE event_id = (SELECT event_id FROM webhook_deliveries ORDER BY due_since LIMIT 1)`)
	validation := fake.Cluster.Fault(kfake.Fault{Keys: []kmsg.Key{kmsg.Produce}, Err: kerr.InvalidRecord, Count: -1, When: holdsInvalid})
	p := w.publisher()
	w.publish(p)
	w.buy()
	w.publish(p)
	require.Equal(t, 6, fake.Stored())
	log, err := w.endpoints.Log(t.Context(), w.id, true, 10)
	require.NoError(t, err)
	require.Len(t, log, 1)
	require.Equal(t, "INVALID_RECORD", log[0].Tries[0].Reason)

	validation.Remove()
	w.exec(`UPDATE webhook_deliveries SET next_at = now()`)
	w.publish(p)
	require.Zero(t, w.count(countDue))
	require.Equal(t, 7, fake.Stored())
}

// A rejected record costs up to two further requests, because a broker rejects its whole partition with it.
func TestKafkaRetriesOfRejectedEventsDelayNoOther(t *testing.T) {
	t.Parallel()
	fake := kafkarig.NewFake(t)
	w := newTopicWorld(t, fake.Topic)
	w.exec(`
		INSERT INTO webhook_deliveries (endpoint_id, event_id, type, failures)
		SELECT $1, gen_random_uuid(), 'invalid', 1 FROM generate_series(1, 600)`, w.id)
	validation := fake.Cluster.Fault(kfake.Fault{Keys: []kmsg.Key{kmsg.Produce}, Err: kerr.InvalidRecord, Count: -1, When: holdsInvalid})
	w.buy()
	w.repeat(2)
	p := w.publisher()
	w.publish(p)
	w.requireOnceInOrder(2)
	require.Equal(t, topicRetries, w.count(countDue+` AND failures > 1`))

	validation.Remove()
	w.exec(`UPDATE webhook_deliveries SET next_at = now()`)
	p.drain(t.Context())
	require.Zero(t, w.count(countDue))
}

// holdsInvalid reports whether a produce request has an event of type "invalid".
func holdsInvalid(r kmsg.Request) bool {
	for _, partition := range r.(*kmsg.ProduceRequest).Topics[0].Partitions {
		var batch kmsg.RecordBatch
		_ = batch.ReadFrom(partition.Records)
		records, _ := kfake.BatchRecords(batch)
		for _, record := range records {
			if slices.ContainsFunc(record.Headers, func(h kmsg.Header) bool { return string(h.Value) == "invalid" }) {
				return true
			}
		}
	}
	return false
}

func TestKafkaTopicFailureKeepsTheOrder(t *testing.T) {
	t.Parallel()
	fake := kafkarig.NewFake(t)
	w := newTopicWorld(t, fake.Topic)
	w.buy()
	w.repeat(3)
	p := w.publisher()
	require.NoError(t, fake.Cluster.DeleteTopic(fake.Name))
	_, err := p.publishBatch(t.Context())
	require.EqualError(t, err, "UNKNOWN_TOPIC_OR_PARTITION")

	require.NoError(t, fake.Cluster.CreateTopic(fake.Name, kafkarig.Partitions, nil))
	fake.Cluster.Fault(kfake.Fault{Keys: []kmsg.Key{kmsg.Produce}, Err: kerr.TopicAuthorizationFailed})
	_, err = p.publishBatch(t.Context())
	require.EqualError(t, err, "TOPIC_AUTHORIZATION_FAILED")
	require.Equal(t, 2, w.count(`SELECT failures FROM webhook_endpoints`))

	w.publish(p)
	w.requireOnceInOrder(3)
}

func TestKafkaLostTopicIsRefilledInOrder(t *testing.T) {
	t.Parallel()
	fake := kafkarig.NewFake(t)
	w := newTopicWorld(t, fake.Topic)
	w.buy()
	w.repeat(20)
	w.exec(`UPDATE webhook_deliveries SET occurred_at = due_since, state = 'delivered', ended_at = now()`)
	n, err := w.endpoints.RedeliverAllSince(t.Context(), w.id, time.Time{})
	require.NoError(t, err)
	require.EqualValues(t, 21, n)
	w.publish(w.publisher())
	w.requireOnceInOrder(20)
}

func TestKafkaPublishesNothingWhileHeldOrDisabled(t *testing.T) {
	t.Parallel()
	w := newTopicWorld(t, kafkarig.New(t))
	w.buy()
	p := w.publisher()
	p.cfg.Held = func() bool { return true }
	due, err := p.dueTopics(t.Context())
	require.NoError(t, err)
	require.Empty(t, due)
	w.publish(p)

	p.cfg.Held = nil
	require.NoError(t, w.endpoints.Disable(t.Context(), w.id))
	w.publish(p)
	require.Empty(t, w.topic.Records())

	w.exec(`UPDATE webhook_deliveries SET due_since = due_since - interval '4 days'`)
	require.NoError(t, w.sender.Sweep(t.Context()))
	require.Equal(t, 1, w.count(countDue), "a disabled endpoint keeps its events")
	w.exec(`UPDATE webhook_deliveries SET state = 'given_up', ended_at = now()`) // As a worker of schema 49 did.
	w.exec(testfile.Migration(t, "0104_convert_old_rows.sql"))
	require.NoError(t, w.endpoints.Enable(t.Context(), w.id))
	w.publish(p)
	w.requireOnceInOrder(0)
}

func TestKafkaEndpoint(t *testing.T) {
	t.Parallel()
	w := topicWorld{world: newWorld(t)}
	id, err := w.endpoints.CreateTopic(t.Context(), "fulfilment", "labels", nil)
	require.NoError(t, err)
	_, err = w.endpoints.CreateTopic(t.Context(), "fulfilment", "labels", nil)
	require.ErrorIs(t, err, errTopicTaken)
	_, err = w.endpoints.CreateTopic(t.Context(), "nobody", "labels", nil)
	require.ErrorIs(t, err, ErrUnknownCaller)
	_, err = w.endpoints.CreateTopic(t.Context(), "fulfilment", "a b", nil)
	require.Error(t, err)
	_, err = w.endpoints.Rotate(t.Context(), id)
	require.ErrorIs(t, err, errTopicSecret)

	require.NoError(t, w.endpoints.Enable(t.Context(), id))
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	tested := make(chan error, 1)
	go func() {
		_, err := w.endpoints.Test(ctx, id)
		tested <- err
	}()
	w.await(1, countDue)
	cancel()
	require.Error(t, <-tested)
	require.Equal(t, 1, w.count(`SELECT count(*) FROM webhook_endpoints WHERE rests_until = 'infinity'`), "earlier releases ignore it")
}
