package root

import (
	"context"
	"errors"
	"slices"

	"github.com/jackc/pgx/v5/pgxpool"

	"waybill/internal/command"
	"waybill/internal/kafka"
	"waybill/webhook"
)

// checkKafka checks the brokers and the topics of enabled endpoints. It prints nothing if there are neither.
func (c doctorCommand) checkKafka(p *command.Process, r *report) {
	client, err := c.Kafka.Open(p.Getenv)
	if err != nil {
		r.check("kafka", err, "Correct the setting. The worker does not start with it.")
		return
	}
	defer client.Close()
	var topics []string
	c.withDatabase(p, r, func(ctx context.Context, _ *command.Process, r *report, pool *pgxpool.Pool) {
		if topics, err = enabledTopics(ctx, pool); err != nil && client != nil {
			r.check("kafka endpoints", err, "Connect with the role of a worker.")
		}
	})
	if client == nil {
		if len(topics) > 0 {
			r.check("kafka", errors.New("topic "+topics[0]+" has an endpoint, but WAYBILL_KAFKA_BROKERS is not set in this command's environment"),
				"Set it for the workers and for this command. Events wait until a worker has it.")
		}
		return
	}
	ctx, cancel := context.WithTimeout(p.Ctx, c.Timeout)
	defer cancel()
	if !r.check("kafka brokers", client.Ping(ctx), "Check WAYBILL_KAFKA_BROKERS, the TLS settings, and the SASL mechanism, user and password.") {
		return
	}
	for _, topic := range topics {
		if c.checkTopic(p.Ctx, r, client, topic) {
			c.checkPublishing(p.Ctx, r, client, topic)
		}
	}
}

func enabledTopics(ctx context.Context, pool *pgxpool.Pool) (topics []string, err error) {
	endpoints, err := webhook.NewEndpoints(pool, nil).List(ctx)
	for _, e := range endpoints {
		if e.DisabledAt == nil && e.Topic() != "" && !slices.Contains(topics, e.Topic()) {
			topics = append(topics, e.Topic())
		}
	}
	return topics, err
}

func (c doctorCommand) checkTopic(ctx context.Context, r *report, client *kafka.Client, topic string) (passed bool) {
	ctx, cancel := context.WithTimeout(ctx, c.Timeout)
	defer cancel()
	name := "kafka topic " + topic
	found, err := client.DescribeTopic(ctx, topic)
	if !r.check(name, err, "The topic must exist, have its replicas online, and allow this user to write. Waybill does not create it.") {
		return false
	}
	if found.InSync == 1 || found.MinInSync == 1 {
		r.warn(name, "a single replica can acknowledge an event, so losing one broker can lose it",
			"Use a replication factor of 3 and min.insync.replicas=2.")
	}
	if found.Compacted {
		r.warn(name, "the topic is compacted, so a slow consumer sees only a parcel's latest event", "Set cleanup.policy=delete.")
	}
	return true
}

// checkPublishing sends produce requests as a worker would, but without a record.
func (c doctorCommand) checkPublishing(ctx context.Context, r *report, client *kafka.Client, topic string) {
	ctx, cancel := context.WithTimeout(ctx, c.Timeout)
	defer cancel()
	name := "publishing to kafka topic " + topic
	producer := client.Producer(topic)
	defer producer.Close()
	if err := producer.Probe(ctx); errors.Is(err, kafka.ErrInconclusive) {
		r.warn(name, err.Error(), `Publish a test event with "waybill webhooks test ID".`)
	} else {
		r.check(name, err, "Events wait until this is corrected. Workers must reach every partition's leader, and the user needs Write on the topic.")
	}
}
