// Package kafka publishes records with an idempotent producer and acks=all, and inspects topics. It never
// creates a topic.
package kafka

import (
	"fmt"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
)

// metadataMaxAge is below the four minutes that Azure Event Hubs permits.
const metadataMaxAge = 3 * time.Minute

// Client inspects the topics of one cluster and makes producers for them. It is safe for concurrent use.
type Client struct {
	options []kgo.Opt
	kgo     *kgo.Client
}

// Open returns a client, or nil if no brokers are set. It makes no request, so a program can start during
// an outage.
func (s Settings) Open(getenv func(string) string) (*Client, error) {
	if len(s.Brokers) == 0 {
		return nil, nil
	}
	options, err := s.options(getenv)
	if err != nil {
		return nil, err
	}
	c := &Client{options: slices.Clip(append(options, kgo.ClientID("waybill"), kgo.DisableClientMetrics(), kgo.MetadataMaxAge(metadataMaxAge)))}
	if c.kgo, err = kgo.NewClient(c.options...); err != nil {
		return nil, fmt.Errorf("configuring the Kafka client: %w", err)
	}
	return c, nil
}

// Close ends the client's connections, but not those of its producers. It accepts nil.
func (c *Client) Close() {
	if c != nil {
		c.kgo.Close()
	}
}
