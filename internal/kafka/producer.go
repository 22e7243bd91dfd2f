package kafka

import (
	"context"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
)

// These limits suit Apache Kafka too, and Azure Event Hubs requires them.
const (
	// maxRequestBytes is below 1,046,528 bytes, from which Event Hubs closes the connection. A request holds
	// the batches of several partitions.
	maxRequestBytes = 1_040_000

	// produceTimeout is the Java client's default. Event Hubs may take 20 seconds, whatever the request asks for.
	produceTimeout = 30 * time.Second
)

// Producer publishes to one topic, one batch at a time.
type Producer struct {
	options []kgo.Opt
	topic   string

	mu     sync.Mutex
	kgo    *kgo.Client // nil until it is needed, and after a failure
	closed bool
}

// Producer returns a producer with its own connections and sequence numbers.
func (c *Client) Producer(topic string) *Producer {
	// franz-go is idempotent by default. There is no delivery timeout and no retry limit: a record that is
	// failed after it was written loses its sequence number, and publishing it again would duplicate it.
	return &Producer{topic: topic, options: append(c.options,
		kgo.RequiredAcks(kgo.AllISRAcks()),
		kgo.RecordPartitioner(kgo.StickyKeyPartitioner(nil)), // murmur2, as in the Java client
		kgo.MetadataMinAge(time.Second),                      // finds a new leader sooner than the default of 5 s
		kgo.ProducerBatchCompression(kgo.NoCompression()),    // Event Hubs refuses franz-go's default, Snappy.
		kgo.BrokerMaxWriteBytes(maxRequestBytes),
		kgo.ProduceRequestTimeout(produceTimeout),
	)}
}

// Close ends the connections and makes Publish return. It may be repeated.
func (p *Producer) Close() { p.disconnect(true) }

func (p *Producer) connect() (client *kgo.Client, err error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.closed {
		return nil, kgo.ErrClientClosed
	}
	if p.kgo == nil {
		p.kgo, err = kgo.NewClient(p.options...)
	}
	return p.kgo, err
}

func (p *Producer) disconnect(permanently bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.kgo != nil {
		p.kgo.Close()
	}
	p.kgo, p.closed = nil, p.closed || permanently
}

// Record is a message to publish.
type Record struct {
	Key     string
	Value   []byte
	Headers []Header
}

// Header is a header of a record.
type Header struct{ Name, Value string }

// Publish returns one error per record, which is nil if the broker has acknowledged it. A record is sent only
// after the previous one with its key was acknowledged or [Rejected].
//
// Publish waits for as long as the brokers are unavailable, until Close is called. It takes no context,
// because franz-go can cancel a record whose first acknowledgement was lost.
func (p *Producer) Publish(records []Record) []error {
	// Wave n holds the nth record of each key. Most batches have one wave.
	var waves [][]int
	seen := make(map[string]int, len(records))
	for i, r := range records {
		n := seen[r.Key]
		seen[r.Key]++
		if n == len(waves) {
			waves = append(waves, nil)
		}
		waves[n] = append(waves[n], i)
	}
	b := batch{topic: p.topic, records: records, errs: make([]error, len(records))}
	b.client, b.failure = p.connect()
	for _, wave := range waves {
		b.produce(wave)
	}
	if b.failure != nil {
		// Some failures are permanent for a franz-go client, such as a refused producer id or a topic that
		// was deleted and created again. No record is in flight, so the next batch can use a new client.
		p.disconnect(false)
	}
	return b.errs
}

// batch is the state of one call of Publish.
type batch struct {
	client  *kgo.Client
	topic   string
	records []Record
	errs    []error
	failure error // an error that is not about one record; nothing is sent after it
}

// produce sends the records at the given positions. A broker rejects all of a partition's records because of
// one, so rejected records are sent again in halves until each is accepted or rejected alone.
func (b *batch) produce(positions []int) {
	if b.failure != nil {
		for _, i := range positions {
			b.errs[i] = b.failure
		}
		return
	}
	records := make([]*kgo.Record, len(positions))
	position := make(map[*kgo.Record]int, len(positions))
	for n, i := range positions {
		records[n] = &kgo.Record{Topic: b.topic, Key: []byte(b.records[i].Key), Value: b.records[i].Value}
		for _, h := range b.records[i].Headers {
			records[n].Headers = append(records[n].Headers, kgo.RecordHeader{Key: h.Name, Value: []byte(h.Value)})
		}
		position[records[n]] = i
	}
	var rejected []int
	for _, result := range b.client.ProduceSync(context.Background(), records...) { //nolint:forbidigo // See Publish.
		i := position[result.Record]
		b.errs[i] = result.Err
		if Rejected(result.Err) {
			rejected = append(rejected, i)
		} else if result.Err != nil {
			b.failure = result.Err
		}
	}
	if len(positions) > 1 && len(rejected) > 0 {
		b.produce(rejected[:len(rejected)/2])
		b.produce(rejected[len(rejected)/2:])
	}
}
