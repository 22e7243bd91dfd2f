package main

import (
	"fmt"

	"github.com/twmb/franz-go/pkg/kfake"
)

const brokerTopic = "label-events"

// broker is a Kafka broker on loopback. It counts records but discards them, so its memory does not grow.
type broker struct{ *kfake.Cluster }

func startBroker() (*broker, error) {
	cluster, err := kfake.NewCluster(kfake.NumBrokers(1), kfake.SeedTopics(4, brokerTopic), kfake.BlackholeProduce())
	if err != nil {
		return nil, fmt.Errorf("starting a Kafka broker: %w", err)
	}
	return &broker{cluster}, nil
}

func (b *broker) address() string { return b.ListenAddrs()[0] }

// records returns the number of records that the topic has received.
func (b *broker) records() (n int64) {
	for _, partition := range b.PartitionInfos(brokerTopic) {
		n += partition.HighWatermark
	}
	return n
}
