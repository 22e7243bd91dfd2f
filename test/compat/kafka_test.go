//go:build compat

package compat

import (
	"net/http"
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/tidwall/gjson"

	"waybill/test/kafkarig"
)

// testKafkaDeliveries upgrades with one event published, and two that wait because the worker has no brokers.
func testKafkaDeliveries(t *testing.T, released string) {
	topic := kafkarig.New(t)
	s := newStack(t, released, startSimulator(t, simKind).carriersFile, topic.Env())
	s.run(0, "api", "webhooks", "create", "--caller=shop", "--kafka-topic", topic.Name)
	s.restart(released)
	label := s.finish(simKind.order(1), http.StatusCreated).location
	s.awaitTrue(`EXISTS (SELECT FROM webhook_deliveries WHERE state = 'delivered')`)
	s.env = append(s.env, "WAYBILL_KAFKA_BROKERS=")
	s.restart(released)
	s.void(label)
	s.finish(reprint(simKind.order(1), 2), http.StatusCreated)
	require.Len(t, s.query(`SELECT '' FROM webhook_deliveries WHERE state = 'due'`), 2)

	s.env = append(s.env, topic.Env())
	s.upgrade()
	s.awaitTrue(`NOT EXISTS (SELECT FROM webhook_deliveries WHERE state <> 'delivered')`)
	var events []string
	for _, record := range topic.Records() {
		events = append(events, gjson.GetBytes(record.Value, "type").Str)
	}
	require.Equal(t, []string{"intent.purchased", "label.voided", "intent.purchased"}, events, "each event once, in order")
}

// testOutdatedWorkerLeavesKafkaEvents lets the release's worker void a label and handle its event's job. It must not
// try the event, and if it gives it up after three days, this build's worker must still publish it.
func testOutdatedWorkerLeavesKafkaEvents(t *testing.T, released string) {
	topic := kafkarig.New(t)
	s := newStack(t, released, startSimulator(t, simKind).carriersFile, topic.Env())
	s.start("api", "serve")
	s.start("worker")
	label := s.finish(simKind.order(1), http.StatusCreated).location
	s.switchTo(current)
	s.run(0, "api", "webhooks", "create", "--caller=shop", "--kafka-topic", topic.Name)
	s.void(label)
	holds := func(sql string) func() bool { return func() bool { return len(s.query(sql)) > 0 } }
	s.await("the job is done", holds(`SELECT '' FROM river_job WHERE kind = 'send_events' AND state = 'completed'`))
	require.Equal(t, []string{"[]"}, s.query(`SELECT tries::text FROM webhook_deliveries WHERE next_at <= now()`))

	s.query(`UPDATE webhook_deliveries SET due_since = due_since - interval '4 days' RETURNING ''`)
	s.await("the release gives up", holds(`SELECT '' FROM webhook_deliveries WHERE state = 'given_up'`))
	s.start("worker")
	s.await("the event is delivered", holds(`SELECT '' FROM webhook_deliveries WHERE state = 'delivered'`))
	require.Len(t, topic.Records(), 1)
}
