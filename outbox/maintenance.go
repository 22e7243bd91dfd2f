package outbox

import (
	"context"

	"waybill/outbox/internal/events"
	"waybill/outbox/internal/jobs"
	"waybill/outbox/internal/maintenance"
)

// SweepBatch is the largest number of keys that one call of SweepKeys deletes.
const SweepBatch = maintenance.SweepBatch

// SweepKeys deletes a batch of completed keys past their expiry and returns how many. The intent and
// the label remain, so a purged key never buys again.
func (o *Outbox) SweepKeys(ctx context.Context) (int, error) {
	n, err := maintenance.SweepKeys(ctx, o.txn)
	o.cfg.Metrics.sweptKeys.Add(float64(n))
	return n, err
}

// RequeueOrphans enqueues a job for all unfinished work that has none, and returns how many.
func (o *Outbox) RequeueOrphans(ctx context.Context) (int, error) {
	n, err := jobs.Requeuer{Txn: o.txn, Client: o.river, Leases: o.leases}.RequeueOrphans(ctx)
	o.cfg.Metrics.rungJobs.Add(float64(n))
	return n, err
}

// RequeueEvents enqueues a job for every webhook endpoint with due deliveries.
func (o *Outbox) RequeueEvents(ctx context.Context) error { return events.Requeue(ctx, o.txn, o.river) }

// Gauge updates the metrics that are computed from the database.
func (o *Outbox) Gauge(ctx context.Context) error { return o.cfg.Metrics.gauges.Update(ctx, o.db) }
