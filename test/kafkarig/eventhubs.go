package kafkarig

import (
	"errors"
	"net"
	"strconv"
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// maxEventHubsRequest is the documented size above which Event Hubs closes the connection.
const maxEventHubsRequest = 1_046_528

// NewEventHubs starts a stand-in for Azure Event Hubs. It has one broker, refuses compressed batches, closes the
// connection after a large request, and reports neither replicas nor topic ids.
func NewEventHubs(t *testing.T) Fake {
	t.Helper()
	f := NewFake(t, kfake.NumBrokers(1))
	f.Cluster.ControlKey(kmsg.Produce.Int16(), func(r kmsg.Request) (kmsg.Response, error, bool) {
		f.Cluster.KeepControl()
		req := r.(*kmsg.ProduceRequest)
		if len(req.AppendTo(nil)) > maxEventHubsRequest {
			t.Error("a produce request is too large for Event Hubs")
			return nil, errors.New("the request is too large"), true
		}
		return nil, nil, false
	})
	f.Cluster.Fault(kfake.Fault{Keys: []kmsg.Key{kmsg.Produce}, Count: -1, Err: kerr.UnsupportedForMessageFormat, When: compressed})

	host, port, err := net.SplitHostPort(f.Brokers[0])
	require.NoError(t, err)
	number, err := strconv.ParseUint(port, 10, 16)
	require.NoError(t, err)
	broker := kmsg.MetadataResponseBroker{Host: host, Port: int32(number)}
	f.Cluster.ControlKey(kmsg.Metadata.Int16(), func(r kmsg.Request) (kmsg.Response, error, bool) {
		f.Cluster.KeepControl()
		resp := r.ResponseKind().(*kmsg.MetadataResponse)
		resp.Brokers = []kmsg.MetadataResponseBroker{broker}
		topic := kmsg.NewMetadataResponseTopic()
		topic.Topic = &f.Name
		for i := range int32(Partitions) {
			topic.Partitions = append(topic.Partitions, kmsg.MetadataResponseTopicPartition{Partition: i, LeaderEpoch: -1})
		}
		resp.Topics = append(resp.Topics, topic)
		return resp, nil, true
	})
	return f
}

// compressed reports whether a produce request has a compressed batch.
func compressed(r kmsg.Request) bool {
	const codecBits = 0b111
	for _, topic := range r.(*kmsg.ProduceRequest).Topics {
		for _, partition := range topic.Partitions {
			var batch kmsg.RecordBatch
			if batch.ReadFrom(partition.Records) == nil && batch.Attributes&codecBits != 0 {
				return true
			}
		}
	}
	return false
}
