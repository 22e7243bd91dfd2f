package kafka

import (
	"errors"
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kmsg"

	"waybill/test/kafkarig"
)

func TestKafkaProbeStoresNothing(t *testing.T) {
	t.Parallel()
	topic, records := kafkarig.New(t), numbered(10)
	p := producerOf(t, topic)
	require.NoError(t, p.Probe(t.Context()))
	require.Empty(t, topic.Records())
	require.Equal(t, make([]error, 10), p.Publish(records))
	requireOnceInOrder(t, topic, records)
}

func TestProbeReportsRefusals(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		request  kmsg.Key
		response *kerr.Error
		want     error
	}{
		"NoIdempotentWrite": {kmsg.InitProducerID, kerr.ClusterAuthorizationFailed, kerr.ClusterAuthorizationFailed},
		"NoWrite":           {kmsg.Produce, kerr.TopicAuthorizationFailed, kerr.TopicAuthorizationFailed},
		"TooFewReplicas":    {kmsg.Produce, kerr.NotEnoughReplicas, kerr.NotEnoughReplicas},
		"Unclear":           {kmsg.Produce, kerr.UnknownServerError, ErrInconclusive},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			fake := kafkarig.NewFake(t)
			fake.Cluster.Fault(kfake.Fault{Keys: []kmsg.Key{c.request}, Count: -1, Err: c.response})
			require.ErrorIs(t, producerOf(t, fake.Topic).Probe(t.Context()), c.want)
		})
	}
}

func TestProbeIsInconclusiveIfTheBrokerDisconnects(t *testing.T) {
	t.Parallel()
	fake := kafkarig.NewFake(t)
	fake.Cluster.ControlKey(kmsg.Produce.Int16(), func(kmsg.Request) (kmsg.Response, error, bool) {
		return nil, errors.New("disconnect"), true
	})
	require.ErrorIs(t, producerOf(t, fake.Topic).Probe(t.Context()), ErrInconclusive)
}
