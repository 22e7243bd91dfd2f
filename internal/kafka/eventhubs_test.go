package kafka

import (
	"bytes"
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"waybill/test/kafkarig"
)

// The records compress well, and together exceed the size of one request.
func TestEventHubsAcceptsAFullBatch(t *testing.T) {
	t.Parallel()
	hub := kafkarig.NewEventHubs(t)
	records := make([]Record, 1000)
	for i := range records {
		records[i] = Record{Key: fmt.Sprint(i), Value: bytes.Repeat([]byte("x"), 5000)}
	}
	require.Equal(t, make([]error, len(records)), producerOf(t, hub.Topic).Publish(records))
	require.Equal(t, len(records), hub.Stored())
}

func TestEventHubsReportsNoReplicas(t *testing.T) {
	t.Parallel()
	hub := kafkarig.NewEventHubs(t)
	topic, err := open(t, Settings{Brokers: hub.Brokers}, "").DescribeTopic(t.Context(), hub.Name)
	require.NoError(t, err)
	require.Zero(t, topic)
}

func TestProbeUsesTheProducersCompression(t *testing.T) {
	t.Parallel()
	hub := kafkarig.NewEventHubs(t)
	p := producerOf(t, hub.Topic)
	require.NoError(t, p.Probe(t.Context()))
	p.options = append(p.options, kgo.ProducerBatchCompression(kgo.SnappyCompression()))
	require.ErrorIs(t, p.Probe(t.Context()), kerr.UnsupportedForMessageFormat)
	require.ErrorIs(t, p.Publish([]Record{{Value: make([]byte, 1000)}})[0], kerr.UnsupportedForMessageFormat)
	require.Zero(t, hub.Stored())
}
