package kafka

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/kversion"

	"waybill/internal/loop"
)

// ErrInconclusive means that a broker's response to [Producer.Probe] does not show whether it would accept events.
var ErrInconclusive = errors.New("the broker neither accepted nor clearly refused the test request")

// lastProduceByName is the last version of the produce request that names its topic. Later versions need the topic's
// id, which Azure Event Hubs does not report.
const lastProduceByName = 12

// Probe checks that Publish would work, and stores nothing. With the producer's settings, it obtains a producer id and
// sends a produce request for every partition to its leader.
//
// Kafka has no dry run, and consumers see aborted transactions unless they opt out. The request's batch therefore has no
// record and a wrong checksum. A broker verifies the checksum only after the permission, the format, the leadership and
// the in-sync replicas, so a complaint about the batch means that all of those are in order.
func (p *Producer) Probe(ctx context.Context) error {
	versions := kversion.Stable()
	versions.SetMaxKeyVersion(kmsg.Produce.Int16(), lastProduceByName)
	client, err := kgo.NewClient(append(slices.Clip(p.options), kgo.MaxVersions(versions))...)
	if err != nil {
		return err
	}
	defer client.Close()
	_, err = loop.Await(ctx, func() (struct{}, error) { return struct{}{}, probe(ctx, client, p.topic) })
	return err
}

func probe(ctx context.Context, client *kgo.Client, name string) error {
	topic, err := (&Client{kgo: client}).metadata(ctx, name)
	if err != nil {
		return err
	}
	batch, err := probeBatch(ctx, client)
	if err != nil {
		return err
	}
	var inconclusive error
	for _, partition := range topic.Partitions {
		err := probePartition(ctx, client.Broker(int(partition.Leader)), name, partition.Partition, batch)
		if err == nil {
			continue
		}
		err = fmt.Errorf("partition %d on broker %d: %w", partition.Partition, partition.Leader, err)
		if !errors.Is(err, ErrInconclusive) {
			return err
		}
		inconclusive = err
	}
	return inconclusive
}

// probeBatch returns a batch with the client's producer id and compression, no record, and a checksum of zero.
func probeBatch(ctx context.Context, client *kgo.Client) ([]byte, error) {
	id, epoch, err := client.ProducerID(ctx)
	if err != nil {
		return nil, fmt.Errorf("obtaining the id of an idempotent producer: %w", err)
	}
	batch := kmsg.RecordBatch{PartitionLeaderEpoch: -1, Magic: 2, LastOffsetDelta: -1, ProducerID: id, ProducerEpoch: epoch}
	codecs, _ := client.OptValue(kgo.ProducerBatchCompression).([]kgo.CompressionCodec)
	compressor, err := kgo.DefaultCompressor(codecs...)
	if err != nil {
		return nil, err
	}
	if compressor != nil {
		records, codec := compressor.Compress(new(bytes.Buffer), nil)
		batch.Records, batch.Attributes = records, int16(codec)
	}
	const beforeLength = 12 // The length counts neither the first offset nor itself.

	batch.Length = int32(len(batch.AppendTo(nil)) - beforeLength) //nolint:gosec // G115: less than a hundred bytes.
	return batch.AppendTo(nil), nil
}

func probePartition(ctx context.Context, leader *kgo.Broker, topic string, partition int32, batch []byte) error {
	// This tells a leader that cannot be reached from one that disconnects because of the batch.
	if _, err := leader.RetriableRequest(ctx, &kmsg.MetadataRequest{Topics: []kmsg.MetadataRequestTopic{{Topic: &topic}}}); err != nil {
		return err
	}
	req := kmsg.NewPtrProduceRequest() // The client sets its acks.
	req.TimeoutMillis = int32(produceTimeout / time.Millisecond)
	req.Topics = []kmsg.ProduceRequestTopic{{Topic: topic, Partitions: []kmsg.ProduceRequestTopicPartition{{Partition: partition, Records: batch}}}}
	resp, err := req.RequestWith(ctx, leader)
	switch {
	case TimedOut(err), Refused(err):
		return err
	case err != nil:
		return fmt.Errorf("%w: %s", ErrInconclusive, Reason(err))
	case len(resp.Topics) != 1 || len(resp.Topics[0].Partitions) != 1:
		return ErrInconclusive
	}
	switch err := kerr.ErrorForCode(resp.Topics[0].Partitions[0].ErrorCode); {
	case errors.Is(err, kerr.CorruptMessage), errors.Is(err, kerr.InvalidRecord):
		return nil
	case errors.Is(err, kerr.UnknownServerError), errors.Is(err, kerr.InvalidRequest), errors.Is(err, kerr.NotLeaderForPartition):
		return fmt.Errorf("%w: %s", ErrInconclusive, Reason(err))
	default:
		return err
	}
}
