package kafka

import (
	"context"
	"crypto/rand"
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"waybill/test"
	"waybill/test/kafkarig"
)

func TestMain(m *testing.M) { test.Main(m) }

func open(t *testing.T, s Settings, password string) *Client {
	t.Helper()
	client, err := s.Open(func(string) string { return password })
	require.NoError(t, err)
	t.Cleanup(client.Close)
	return client
}

func producerOf(t *testing.T, topic kafkarig.Topic) *Producer {
	t.Helper()
	p := open(t, Settings{Brokers: topic.Brokers}, "").Producer(topic.Name)
	t.Cleanup(p.Close)
	return p
}

// numbered returns n records with the values 0 to n-1, spread over ten keys.
func numbered(n int) (records []Record) {
	for i := range n {
		records = append(records, Record{Key: fmt.Sprint(i % 10), Value: fmt.Append(nil, i)})
	}
	return records
}

// requireOnceInOrder checks that the topic holds exactly these records, and each key's in order.
func requireOnceInOrder(t *testing.T, topic kafkarig.Topic, records []Record) {
	t.Helper()
	want, got := map[string][]string{}, map[string][]string{}
	for _, r := range records {
		want[r.Key] = append(want[r.Key], string(r.Value))
	}
	for _, r := range topic.Records() {
		got[string(r.Key)] = append(got[string(r.Key)], string(r.Value))
	}
	require.Equal(t, want, got)
}

func TestKafkaPublishesInOrder(t *testing.T) {
	t.Parallel()
	topic, records := kafkarig.New(t), numbered(100)
	require.Equal(t, make([]error, 100), producerOf(t, topic).Publish(records))
	requireOnceInOrder(t, topic, records)
}

func TestKafkaProducerIsIdempotentAndWaitsForAllReplicas(t *testing.T) {
	t.Parallel()
	fake := kafkarig.NewFake(t)
	weaker := fake.Cluster.Fault(kfake.Fault{Keys: []kmsg.Key{kmsg.Produce}, Count: -1, When: func(r kmsg.Request) bool {
		return r.(*kmsg.ProduceRequest).Acks != -1
	}})
	require.Equal(t, []error{nil}, producerOf(t, fake.Topic).Publish(numbered(1)))
	require.Zero(t, weaker.Hits())
	require.GreaterOrEqual(t, fake.Records()[0].ProducerID, int64(0))
}

func TestKafkaDroppedAcknowledgementsLeaveNoDuplicate(t *testing.T) {
	t.Parallel()
	fake, records := kafkarig.NewFake(t), numbered(30)
	producer, done := producerOf(t, fake.Topic), make(chan []error, 1)
	const all = 1000
	fake.DropAcks.Store(all)
	go func() { done <- producer.Publish(records) }()
	require.Eventually(t, func() bool { return fake.Stored() >= 10 && fake.DropAcks.Load() <= all-6 }, time.Minute, time.Millisecond,
		"the brokers append the records, and receive them again")
	require.Empty(t, done, "nothing was acknowledged")

	fake.Cluster.ShufflePartitionLeaders()
	fake.DropAcks.Store(0)
	require.Equal(t, make([]error, 30), <-done)
	requireOnceInOrder(t, fake.Topic, records)
}

func TestKafkaRejectedRecordFailsAlone(t *testing.T) {
	t.Parallel()
	fake := kafkarig.NewFake(t, kfake.BrokerConfigs(map[string]string{"message.max.bytes": "500"}))
	records := numbered(30)
	records[13].Value = make([]byte, 2000)
	_, _ = rand.Read(records[13].Value) // so that compression does not help
	for i, err := range producerOf(t, fake.Topic).Publish(records) {
		require.Equal(t, i == 13, err != nil, "record %d: %v", i, err)
		require.Equal(t, i == 13, Rejected(err))
	}
	requireOnceInOrder(t, fake.Topic, append(records[:13], records[14:]...))
}

func TestKafkaProducerRecovers(t *testing.T) {
	t.Parallel()
	t.Run("FromARefusedProducerID", func(t *testing.T) {
		t.Parallel()
		fake := kafkarig.NewFake(t)
		fake.Cluster.ControlKey(int16(kmsg.InitProducerID), func(r kmsg.Request) (kmsg.Response, error, bool) {
			resp := r.ResponseKind().(*kmsg.InitProducerIDResponse)
			resp.ErrorCode = kerr.ClusterAuthorizationFailed.Code
			return resp, nil, true
		})
		producer := producerOf(t, fake.Topic)
		for _, err := range producer.Publish(numbered(20)) {
			require.ErrorIs(t, err, kerr.ClusterAuthorizationFailed)
		}
		require.Equal(t, make([]error, 20), producer.Publish(numbered(20)))
		requireOnceInOrder(t, fake.Topic, numbered(20))
	})
	t.Run("FromARecreatedTopic", func(t *testing.T) {
		t.Parallel()
		fake := kafkarig.NewFake(t)
		producer := producerOf(t, fake.Topic)
		require.Equal(t, []error{nil}, producer.Publish(numbered(1)))
		require.NoError(t, fake.Cluster.DeleteTopic(fake.Name))
		require.NoError(t, fake.Cluster.CreateTopic(fake.Name, kafkarig.Partitions, nil))
		require.Error(t, producer.Publish(numbered(1))[0])
		require.Equal(t, []error{nil}, producer.Publish(numbered(1)))
		require.Equal(t, 1, fake.Stored())
	})
}

func TestKafkaMissingTopicIsNotCreated(t *testing.T) {
	t.Parallel()
	topic := kafkarig.New(t)
	topic.Name += "-missing"
	require.ErrorIs(t, producerOf(t, topic).Publish(numbered(1))[0], kerr.UnknownTopicOrPartition)
	client := open(t, Settings{Brokers: topic.Brokers}, "")
	for range 2 {
		require.ErrorIs(t, client.CheckTopic(t.Context(), topic.Name), kerr.UnknownTopicOrPartition)
	}
}

func TestKafkaHungBrokerBlocksNeitherChecksNorClose(t *testing.T) {
	t.Parallel()
	fake := kafkarig.NewFake(t)
	producer, done := producerOf(t, fake.Topic), make(chan []error, 1)
	require.Equal(t, []error{nil}, producer.Publish(numbered(1)))
	fake.Hung.Store(true)
	go func() { done <- producer.Publish(numbered(20)) }()

	ctx, cancel := context.WithTimeout(t.Context(), 100*time.Millisecond)
	defer cancel()
	require.True(t, TimedOut(open(t, Settings{Brokers: fake.Brokers}, "").CheckTopic(ctx, fake.Name)))
	producer.Close()
	for _, err := range <-done {
		require.ErrorIs(t, err, kgo.ErrClientClosed)
	}
}

func TestKafkaTopicNames(t *testing.T) {
	t.Parallel()
	for _, name := range []string{"a", "waybill.label-events_v1", fmt.Sprintf("%0249d", 0)} {
		require.NoError(t, CheckTopicName(name))
	}
	for _, name := range []string{"", ".", "..", "a b", "a/b", "é", "a\n", "__consumer_offsets", fmt.Sprintf("%0250d", 0)} {
		require.Error(t, CheckTopicName(name), name)
	}
}
