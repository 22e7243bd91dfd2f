package webhook

import (
	"context"
	"errors"
	"strings"
	"uuid"

	"waybill/internal/kafka"
	"waybill/outbox/events"
)

// A Kafka topic is an endpoint whose URL is topicScheme and the topic's name. Its rests_until is always
// 'infinity', so the queries for due webhooks never take its events.
const (
	topicScheme = "kafka:"

	// isTopic is true for a row of webhook_endpoints that is a Kafka topic.
	isTopic = `(url LIKE '` + topicScheme + `%')`

	// awake is the rests_until of an endpoint that is not suspended.
	awake = `CASE WHEN ` + isTopic + ` THEN 'infinity'::timestamptz END`
)

var (
	errTopicTaken  = errors.New("the caller already has an enabled endpoint for this topic")
	errTopicSecret = errors.New("a Kafka endpoint has no signing secret; its credentials are the workers' WAYBILL_KAFKA_ settings")
)

// Topic returns the endpoint's Kafka topic, or "" for a webhook.
func (e Endpoint) Topic() string {
	if topic, ok := strings.CutPrefix(e.URL, topicScheme); ok {
		return topic
	}
	return ""
}

// CreateTopic adds an endpoint that publishes the caller's events to an existing Kafka topic.
func (s *Endpoints) CreateTopic(ctx context.Context, callerID, topic string, types []events.Type) (uuid.UUID, error) {
	if err := errors.Join(kafka.CheckTopicName(topic), CheckTypes(types)); err != nil {
		return uuid.Nil(), err
	}
	id, _, err := s.insert(ctx, callerID, topicScheme+topic, types) // The table requires a secret, which stays unused.
	if errors.Is(err, ErrTaken) {
		err = errTopicTaken
	}
	return id, err
}
