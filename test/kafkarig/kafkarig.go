// Package kafkarig gives tests a Kafka topic: on kfake, which checks sequence numbers, or on KAFKA_BROKERS.
package kafkarig

import (
	"context"
	"net"
	"os"
	"strings"
	"testing"
	"time"
	"uuid"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// Partitions is the number of partitions of every topic.
const Partitions = 4

// Topic is a new, empty topic.
type Topic struct {
	Brokers []string
	Name    string

	t *testing.T
}

// New returns a topic for a test that injects no broker fault. It is on the plaintext cluster in KAFKA_BROKERS
// if that is set.
func New(t *testing.T) Topic {
	t.Helper()
	brokers := os.Getenv("KAFKA_BROKERS")
	if brokers == "" {
		return NewFake(t).Topic
	}
	topic := Topic{Brokers: strings.Split(brokers, ","), Name: "waybill-test-" + uuid.New().String(), t: t}
	client := topic.client()
	create := kmsg.NewPtrCreateTopicsRequest()
	create.Topics = []kmsg.CreateTopicsRequestTopic{{Topic: topic.Name, NumPartitions: Partitions, ReplicationFactor: -1}}
	created, err := create.RequestWith(t.Context(), client)
	require.NoError(t, err)
	require.NoError(t, kerr.ErrorForCode(created.Topics[0].ErrorCode))
	t.Cleanup(func() {
		remove := kmsg.NewPtrDeleteTopicsRequest()
		remove.TopicNames, remove.Topics = []string{topic.Name}, []kmsg.DeleteTopicsRequestTopic{{Topic: &topic.Name}}
		_, err := remove.RequestWith(context.WithoutCancel(t.Context()), client)
		require.NoError(t, err)
	})
	require.Eventually(t, func() bool { return topic.size(client) == 0 }, time.Minute, 50*time.Millisecond, "the partitions have leaders")
	return topic
}

// Fake is a topic on a kfake cluster whose network can fail.
type Fake struct {
	Topic
	*Network

	Cluster *kfake.Cluster
}

// NewFake starts three brokers on loopback.
func NewFake(t *testing.T, options ...kfake.Opt) Fake {
	t.Helper()
	const name = "label-events"
	network := &Network{}
	cluster, err := kfake.NewCluster(append([]kfake.Opt{
		kfake.SeedTopics(Partitions, name),
		kfake.AllowAutoTopicCreation(), // A client that asks for it would create a missing topic.
		kfake.ListenFn(func(kind, address string) (net.Listener, error) {
			l, err := new(net.ListenConfig).Listen(t.Context(), kind, address)
			return listener{l, network}, err
		}),
	}, options...)...)
	require.NoError(t, err)
	t.Cleanup(cluster.Close)
	return Fake{Topic{Brokers: cluster.ListenAddrs(), Name: name, t: t}, network, cluster}
}

// Stored returns the number of records in the topic, without using the network.
func (f Fake) Stored() (n int) {
	for _, partition := range f.Cluster.PartitionInfos(f.Name) {
		n += int(partition.HighWatermark)
	}
	return n
}

// Env returns the worker's setting for the topic's cluster.
func (t Topic) Env() string { return "WAYBILL_KAFKA_BROKERS=" + strings.Join(t.Brokers, ",") }

// Records returns all records of the topic. Those of one partition are in order.
func (t Topic) Records() (records []*kgo.Record) {
	t.t.Helper()
	client := t.client(kgo.ConsumeTopics(t.Name), kgo.FetchMaxWait(100*time.Millisecond))
	ctx, cancel := context.WithTimeout(t.t.Context(), time.Minute)
	defer cancel()
	size := t.size(client)
	require.GreaterOrEqual(t.t, size, 0, "listing the topic's offsets")
	for len(records) < size {
		fetches := client.PollFetches(ctx)
		require.NoError(t.t, fetches.Err())
		records = append(records, fetches.Records()...)
	}
	return records
}

// size returns the number of records, or -1 if a partition does not respond.
func (t Topic) size(client *kgo.Client) (n int) {
	topic := kmsg.ListOffsetsRequestTopic{Topic: t.Name}
	for i := range int32(Partitions) {
		topic.Partitions = append(topic.Partitions, kmsg.ListOffsetsRequestTopicPartition{Partition: i, CurrentLeaderEpoch: -1, Timestamp: -1})
	}
	req := kmsg.NewPtrListOffsetsRequest()
	req.Topics = append(req.Topics, topic)
	resp, err := req.RequestWith(t.t.Context(), client)
	if err != nil {
		return -1
	}
	for _, topic := range resp.Topics {
		for _, partition := range topic.Partitions {
			if partition.ErrorCode != 0 {
				return -1
			}
			n += int(partition.Offset)
		}
	}
	return n
}

func (t Topic) client(options ...kgo.Opt) *kgo.Client {
	t.t.Helper()
	client, err := kgo.NewClient(append(options, kgo.SeedBrokers(t.Brokers...))...)
	require.NoError(t.t, err)
	t.t.Cleanup(client.Close)
	return client
}

// Headers returns a record's headers by name.
func Headers(record *kgo.Record) map[string]string {
	headers := map[string]string{}
	for _, h := range record.Headers {
		headers[h.Key] = string(h.Value)
	}
	return headers
}
