// Package maintenance holds the outbox's periodic tasks. Any number of workers may run them at once.
package maintenance

import (
	"context"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promauto"

	"waybill/internal/eventqueue"
	"waybill/internal/position"
	"waybill/outbox/events"
	"waybill/outbox/internal/txn"
	"waybill/outbox/jobs"
)

// Metrics are the Prometheus metrics of the periodic tasks.
type Metrics struct {
	*Gauges

	sweptKeys, requeuedJobs prometheus.Counter
}

// NewMetrics registers the metrics.
func NewMetrics(reg prometheus.Registerer) *Metrics {
	counter := func(name, help string) prometheus.Counter {
		return promauto.With(reg).NewCounter(prometheus.CounterOpts{Name: name, Help: help})
	}
	return &Metrics{
		Gauges:       NewGauges(reg),
		sweptKeys:    counter("waybill_swept_keys_total", "Expired idempotency keys deleted."),
		requeuedJobs: counter("waybill_rung_jobs_total", "Jobs inserted or revived for work that had no live job."),
	}
}

// Service runs the tasks. A task that works in batches returns the size of its batch, and 0 when nothing is due.
type Service struct {
	txn      txn.Runner
	requeuer jobs.Requeuer
	metrics  *Metrics

	// Events has the positions in the queue of events, which the webhook sender shares. A worker must run it.
	Events *eventqueue.Tracker

	// Each task that reads a queue starts from a remembered position.
	keys      position.Single
	documents map[string]position.Single // by table
}

// New returns a Service whose positions are at the start.
func New(requeuer jobs.Requeuer, metrics *Metrics, now func() time.Time) *Service {
	db := requeuer.Txn.DB
	s := &Service{
		txn: requeuer.Txn, requeuer: requeuer, metrics: metrics,
		Events:    position.New(db, eventqueue.Queue, now),
		keys:      position.NewSingle(db, position.ByTime("idempotency_keys", "idempotency_keys_expiry", "state = 'completed'", "expires_at"), now),
		documents: map[string]position.Single{},
	}
	for _, table := range documentTables {
		s.documents[table] = position.NewSingle(db, expirableDocuments(table), now)
	}
	return s
}

// ReviveJobs frees the jobs of dead workers, and returns how many. It is cheap, so it can run often.
func (s *Service) ReviveJobs(ctx context.Context) (int, error) {
	n, err := s.requeuer.ReviveAbandoned(ctx)
	s.metrics.requeuedJobs.Add(float64(n))
	return n, err
}

// ReplaceLostJobs enqueues a job for all unfinished work that has none, and returns how many. It reads the whole backlog.
func (s *Service) ReplaceLostJobs(ctx context.Context) (int, error) {
	n, err := s.requeuer.ReplaceLost(ctx)
	s.metrics.requeuedJobs.Add(float64(n))
	return n, err
}

// RequeueEvents enqueues a job for every webhook endpoint with due deliveries.
func (s *Service) RequeueEvents(ctx context.Context) error {
	return events.Requeue(ctx, s.txn, s.requeuer.Client, s.Events.Positions())
}

// Gauge updates the metrics that are computed from the database.
func (s *Service) Gauge(ctx context.Context) error { return s.metrics.Update(ctx, s.txn.DB) }

// Parked returns the number of jobs that were waiting for a carrier account when Gauge last ran.
func (s *Service) Parked() int { return int(s.metrics.Parked.Load()) }

// Backlog returns the number of pending orders when Gauge last ran, or Parked if that is larger.
func (s *Service) Backlog() int { return max(int(s.metrics.Pending.Load()), s.Parked()) }
