package webhook

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/jackc/pgx/v5/pgconn"
	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promauto"

	"waybill/internal/monitor"
	"waybill/internal/position"
)

const (
	// retention is how long what was delivered, or given up, is kept to be looked at and sent again.
	retention = 30 * 24 * time.Hour

	// sweepBatch bounds one statement of the sweeper.
	sweepBatch = 1000
)

// metrics are what an operator sees of events; docs/reference.md says what each means.
type metrics struct {
	sent   *prometheus.HistogramVec
	oldest *monitor.Gauge

	oldestForKafka *monitor.Gauge
}

func newMetrics(registry prometheus.Registerer) metrics {
	with := promauto.With(registry)
	return metrics{
		sent: with.NewHistogramVec(prometheus.HistogramOpts{
			Name:    "waybill_webhook_seconds",
			Help:    "Time of one request to a caller's endpoint, by outcome: accepted, refused, timed_out, unreachable, forbidden.",
			Buckets: []float64{.005, .01, .025, .05, .1, .25, .5, 1, 2.5, 5, 10, 15},
		}, []string{"outcome"}),
		oldest: monitor.NewGauge(registry, "waybill_webhook_oldest_due_seconds", "Age of the oldest undelivered event."),
		oldestForKafka: monitor.NewGauge(registry, "waybill_kafka_oldest_due_seconds",
			"Age of the oldest event that Kafka has not acknowledged. Workers without brokers report it too."),
	}
}

// Gauge updates the metrics for the age of the oldest undelivered event.
func (s *Sender) Gauge(ctx context.Context) error {
	var oldest, oldestForKafka float64
	err := s.db.QueryRow(ctx, `
		SELECT coalesce(extract(epoch FROM now() - min(d.due_since)), 0)::float8,
			coalesce(extract(epoch FROM now() - min(d.due_since) FILTER (WHERE `+isTopic+`)), 0)::float8
		FROM webhook_endpoints AS e
		CROSS JOIN LATERAL (
			SELECT d.due_since
			FROM webhook_deliveries AS d
			WHERE d.endpoint_id = e.endpoint_id AND d.state = 'due'
			ORDER BY d.due_since
			LIMIT 1
		) AS d
		WHERE e.disabled_at IS NULL`).Scan(&oldest, &oldestForKafka)
	if err != nil {
		return fmt.Errorf("looking for the oldest event that is due: %w", err)
	}
	s.metrics.oldest.Set(oldest)
	s.metrics.oldestForKafka.Set(oldestForKafka)
	return nil
}

// Sweep gives up the backlog of enabled HTTP endpoints that have failed too often, and deletes deliveries that ended more
// than 30 days ago. It is safe to run concurrently.
func (s *Sender) Sweep(ctx context.Context) error {
	if err := errors.Join(s.markBacklogs(ctx), s.giveUpBacklogs(ctx)); err != nil {
		return err
	}
	return sweep(ctx, "deleting old events", s.deleteOld)
}

// sweep repeats a statement until it changes less than a full batch.
func sweep(ctx context.Context, what string, batch func(context.Context) (pgconn.CommandTag, error)) error {
	for ctx.Err() == nil {
		tag, err := batch(ctx)
		if err != nil {
			return fmt.Errorf("%s: %w", what, err)
		}
		if tag.RowsAffected() < sweepBatch {
			break
		}
		monitor.Progress(ctx, 0)
	}
	return nil
}

// endedEvents is the index from whose start old events are deleted.
var endedEvents = position.ByTime("webhook_deliveries", "webhook_deliveries_ended", "state <> 'due'", "ended_at")

func (s *Sender) deleteOld(ctx context.Context) (pgconn.CommandTag, error) {
	return s.db.Exec(ctx, `
		DELETE FROM webhook_deliveries
		WHERE ctid = ANY (ARRAY(
			SELECT ctid
			FROM webhook_deliveries
			WHERE state <> 'due' AND ended_at >= $3 AND ended_at < now() - make_interval(secs => $1)
			ORDER BY ended_at
			LIMIT $2
			FOR UPDATE SKIP LOCKED
		))`, retention.Seconds(), sweepBatch, s.oldestEnded.Next(ctx))
}
