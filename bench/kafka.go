package main

import (
	"fmt"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kmsg"
)

const (
	benchTopic = "label-events"

	// brokerLatency is a slow acks=all write, replicated between availability zones.
	brokerLatency = 20 * time.Millisecond

	// kafkaBacklog is the number of events that wait when the publisher's own rate is measured.
	kafkaBacklog = 20_000
)

// kafka compares purchases with and without a Kafka endpoint, and measures the rate and lag of delivery. The
// broker is kfake in this process, with added latency and without storage.
func (r *run) kafka() error {
	broker, err := kfake.NewCluster(kfake.SeedTopics(12, benchTopic), kfake.BlackholeProduce(), kfake.SleepOutOfOrder())
	if err != nil {
		return fmt.Errorf("starting the broker: %w", err)
	}
	defer broker.Close()
	broker.ControlKey(int16(kmsg.Produce), func(kmsg.Request) (kmsg.Response, error, bool) {
		broker.SleepControl(func() { time.Sleep(brokerLatency) }) //nolint:forbidigo // The latency is what is simulated.
		return nil, nil, false
	})
	var bought, cost [2]float64
	var delivery []figure
	order := turns(r, 2, 0, 1, 1, 0)
	for _, on := range order {
		if err := r.on("kafka", nil, func(s *stack) error {
			if err := s.serveWithTopic([]string{"", strings.Join(broker.ListenAddrs(), ",")}[on]); err != nil {
				return err
			}
			w, err := s.burst(r.settings.Duration)
			if err != nil {
				return err
			}
			bought[on] += w.bought / float64(len(order)/2)
			cost[on] += w.processor()
			if on == 1 && delivery == nil {
				delivery, err = s.measureDelivery(w)
			}
			return err
		}); err != nil {
			return err
		}
	}
	r.report.add(
		figure{What: "bought without Kafka", Value: bought[0], Unit: "/s"},
		figure{What: "bought with Kafka", Value: bought[1], Unit: "/s"},
		figure{What: "CPU per label with Kafka, ratio to without", Value: cost[1] / cost[0]},
	)
	r.report.add(delivery...)
	return nil
}

// serveWithTopic starts the service. With brokers, it adds a Kafka endpoint, and bursts wait for its events.
func (s *stack) serveWithTopic(brokers string) error {
	if err := s.serve(map[string]string{"WAYBILL_KAFKA_BROKERS": brokers}); err != nil || brokers == "" {
		return err
	}
	s.books.open += ` OR EXISTS (SELECT FROM webhook_deliveries WHERE state = 'due')`
	_, err := s.operate("webhooks", "create", "--caller", "fulfilment", "--kafka-topic", benchTopic)
	return err
}

// measureDelivery reports on the events of a burst, and then times a backlog.
func (s *stack) measureDelivery(w work) ([]figure, error) {
	var delivered int64
	var keepsUp, rate float64
	var lag []float64
	err := s.db.QueryRow(s.run.ctx, `
		SELECT count(*),
			extract(epoch FROM max(occurred_at) - min(occurred_at)) / greatest(extract(epoch FROM max(ended_at) - min(ended_at)), 0.001),
			percentile_cont(ARRAY[0.5, 0.99]) WITHIN GROUP (ORDER BY 1000 * extract(epoch FROM ended_at - occurred_at))
		FROM (SELECT * FROM webhook_deliveries ORDER BY occurred_at DESC LIMIT $1) AS d
		WHERE state = 'delivered'`, w.labels).Scan(&delivered, &keepsUp, &lag)
	if err != nil {
		return nil, fmt.Errorf("measuring the lag: %w", err)
	}
	if delivered != w.labels {
		return nil, fmt.Errorf("%d labels were bought and %d events delivered", w.labels, delivered)
	}
	var began time.Time
	if err := s.db.QueryRow(s.run.ctx, `
		WITH added AS (
			INSERT INTO webhook_deliveries (endpoint_id, event_id, type, intent_id, revision)
			SELECT endpoint_id, gen_random_uuid(), type, intent_id, revision
			FROM generate_series(0, $1::bigint / $2::bigint) AS n, webhook_deliveries ORDER BY n LIMIT $1
			RETURNING occurred_at
		)
		SELECT max(occurred_at) FROM added`, sized(s.run, kafkaBacklog, 100), w.labels).Scan(&began); err != nil {
		return nil, fmt.Errorf("adding a backlog: %w", err)
	}
	if err := s.drain(); err != nil {
		return nil, err
	}
	if err := s.db.QueryRow(s.run.ctx, `
		SELECT count(*) / extract(epoch FROM max(ended_at) - $1) FROM webhook_deliveries WHERE ended_at > $1`, began).Scan(&rate); err != nil {
		return nil, fmt.Errorf("timing the backlog: %w", err)
	}
	return []figure{
		{What: "delivery rate, ratio to the purchase rate", Value: keepsUp, AtLeast: .95},
		{What: "time from purchase to acknowledgement, p50", Value: lag[0], Unit: "ms"},
		{What: "time from purchase to acknowledgement, p99", Value: lag[1], Unit: "ms", Below: 2000},
		{What: "delivered from a backlog", Value: rate, Unit: "/s", AtLeast: 2000},
	}, nil
}
