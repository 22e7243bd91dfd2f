package kafka

import (
	"context"
	"errors"
	"fmt"
	"regexp"
	"strconv"
	"strings"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"waybill/internal/loop"
)

var topicName = regexp.MustCompile(`^[a-zA-Z0-9._-]{1,249}$`)

// CheckTopicName applies Kafka's rules for a topic's name, and refuses the prefix of its internal topics.
func CheckTopicName(name string) error {
	if !topicName.MatchString(name) || name == "." || name == ".." || strings.HasPrefix(name, "__") {
		return errors.New(`a Kafka topic's name has 1 to 249 letters, digits, dots, hyphens or underscores, is not "." or "..", and does not begin with "__"`)
	}
	return nil
}

// Ping checks that a broker is reachable and accepts the credentials.
//
// The requests in this file use [loop.Await], because one can stay queued behind the handshake with a hung broker
// after ctx has ended.
func (c *Client) Ping(ctx context.Context) error {
	_, err := loop.Await(ctx, func() (struct{}, error) { return struct{}{}, c.kgo.Ping(ctx) })
	return err
}

// CheckTopic checks that the topic exists and that each of its partitions has a leader.
func (c *Client) CheckTopic(ctx context.Context, name string) error {
	_, err := c.metadata(ctx, name)
	return err
}

// Topic is what decides whether a topic keeps the records that it acknowledges.
type Topic struct {
	// InSync is the smallest number of in-sync replicas of any partition. It is 0 if the broker does not report
	// replicas, as on Azure Event Hubs.
	InSync int

	// MinInSync is min.insync.replicas, or 0 if the user may not read the topic's configuration, or if InSync is 0.
	MinInSync int

	// Compacted is true if the topic keeps only the latest record of each key.
	Compacted bool
}

// DescribeTopic is CheckTopic, and also fails if the broker would refuse writes. It writes nothing.
func (c *Client) DescribeTopic(ctx context.Context, name string) (Topic, error) {
	found, err := c.metadata(ctx, name)
	if err != nil {
		return Topic{}, err
	}
	// The field is not positive if the broker does not report permissions.
	if allowed := found.AuthorizedOperations; allowed > 0 && allowed&(1<<kmsg.ACLOperationWrite) == 0 {
		return Topic{}, fmt.Errorf("the user may not write to it: %w", kerr.TopicAuthorizationFailed)
	}
	topic := Topic{InSync: len(found.Partitions[0].ISR)}
	for _, p := range found.Partitions {
		topic.InSync = min(topic.InSync, len(p.ISR))
	}
	config := c.config(ctx, name)
	if topic.InSync > 0 {
		topic.MinInSync, _ = strconv.Atoi(config["min.insync.replicas"])
	}
	topic.Compacted = strings.Contains(config["cleanup.policy"], "compact")
	if topic.InSync < topic.MinInSync {
		return topic, fmt.Errorf("a partition has %d in-sync replicas, and min.insync.replicas is %d", topic.InSync, topic.MinInSync)
	}
	return topic, nil
}

func (c *Client) metadata(ctx context.Context, name string) (*kmsg.MetadataResponseTopic, error) {
	req := kmsg.NewPtrMetadataRequest()
	req.Topics = []kmsg.MetadataRequestTopic{{Topic: &name}}
	req.AllowAutoTopicCreation, req.IncludeTopicAuthorizedOperations = false, true
	resp, err := loop.Await(ctx, func() (*kmsg.MetadataResponse, error) { return req.RequestWith(ctx, c.kgo) })
	if err != nil {
		return nil, err
	}
	if len(resp.Topics) != 1 {
		return nil, kerr.UnknownTopicOrPartition
	}
	topic := &resp.Topics[0]
	if err := kerr.ErrorForCode(topic.ErrorCode); err != nil {
		return nil, err
	}
	if len(topic.Partitions) == 0 {
		return nil, kerr.LeaderNotAvailable
	}
	for _, p := range topic.Partitions {
		if p.Leader < 0 {
			return nil, fmt.Errorf("partition %d: %w", p.Partition, kerr.LeaderNotAvailable)
		}
	}
	return topic, nil
}

// config returns nil if the configuration cannot be read. Publishing does not need that permission, and some
// services do not implement the request.
func (c *Client) config(ctx context.Context, name string) map[string]string {
	req := kmsg.NewPtrDescribeConfigsRequest()
	req.Resources = []kmsg.DescribeConfigsRequestResource{{ResourceType: kmsg.ConfigResourceTypeTopic, ResourceName: name}}
	resp, err := loop.Await(ctx, func() (*kmsg.DescribeConfigsResponse, error) { return req.RequestWith(ctx, c.kgo) })
	if err != nil || len(resp.Resources) != 1 {
		return nil
	}
	config := map[string]string{}
	for _, entry := range resp.Resources[0].Configs {
		if entry.Value != nil {
			config[entry.Name] = *entry.Value
		}
	}
	return config
}
