//go:build compat

package compat

import (
	"net/http"
	"testing"

	"github.com/stretchr/testify/require"

	"waybill/test/kafkarig"
)

// testReleasedWorkerLeavesKafkaEvents lets the release's worker buy a label and handle its event's job. It must not
// try the event, and if it gives it up after three days, this build's worker must still publish it.
func testReleasedWorkerLeavesKafkaEvents(t *testing.T, released string) {
	topic := kafkarig.New(t)
	s := newStack(t, released, startSimulator(t, simKind).carriersFile, topic.Env())
	s.start("api", "serve")
	s.start("worker")
	s.switchTo(current)
	s.run(0, "api", "webhooks", "create", "--caller=shop", "--kafka-topic", topic.Name)
	s.finish(simKind.order(1), http.StatusCreated)
	holds := func(sql string) func() bool { return func() bool { return len(s.query(sql)) > 0 } }
	s.await("the job is done", holds(`SELECT '' FROM river_job WHERE kind = 'send_events' AND state = 'completed'`))
	require.Equal(t, []string{"[]"}, s.query(`SELECT tries::text FROM webhook_deliveries WHERE next_at <= now()`))

	s.query(`UPDATE webhook_deliveries SET due_since = due_since - interval '4 days' RETURNING ''`)
	s.await("the release gives up", holds(`SELECT '' FROM webhook_deliveries WHERE state = 'given_up'`))
	s.start("worker")
	s.await("the event is delivered", holds(`SELECT '' FROM webhook_deliveries WHERE state = 'delivered'`))
	require.Len(t, topic.Records(), 1)
}
