//go:build compat

package compat

import (
	"net/http"
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/tidwall/gjson"

	"waybill/test/kafkarig"
	"waybill/test/stack"
)

// testKafkaDeliveries upgrades with one event published, and two that wait because the worker has no brokers.
func testKafkaDeliveries(t *testing.T, released string) {
	topic := kafkarig.New(t)
	s := newInstallation(t, released, stack.StartSimulator(t, stack.SimKind).CarriersFile, topic.Env())
	s.Run(0, "api", "webhooks", "create", "--caller=shop", "--kafka-topic", topic.Name)
	s.Restart(released)
	label := s.Finish(stack.SimKind.Order(1), http.StatusCreated).Location
	s.AwaitTrue(`EXISTS (SELECT FROM webhook_deliveries WHERE state = 'delivered')`)
	s.Env = append(s.Env, "WAYBILL_KAFKA_BROKERS=")
	s.Restart(released)
	s.Void(label)
	s.Finish(stack.Reprint(stack.SimKind.Order(1), 2), http.StatusCreated)
	require.Len(t, s.Query(`SELECT '' FROM webhook_deliveries WHERE state = 'due'`), 2)

	s.Env = append(s.Env, topic.Env())
	s.upgrade()
	s.AwaitTrue(`NOT EXISTS (SELECT FROM webhook_deliveries WHERE state <> 'delivered')`)
	var events []string
	for _, record := range topic.Records() {
		events = append(events, gjson.GetBytes(record.Value, "type").Str)
	}
	require.Equal(t, []string{"intent.purchased", "label.voided", "intent.purchased"}, events, "each event once, in order")
}
