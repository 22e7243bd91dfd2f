package outbox

import (
	"context"
	"errors"
	"time"

	"waybill/carrier"
	"waybill/outbox/internal/events"
	"waybill/outbox/internal/fetch"
	"waybill/outbox/internal/jobs"
	"waybill/outbox/internal/maintenance"
)

// SweepBatch is the largest number of keys that one call of SweepKeys deletes.
const SweepBatch = maintenance.SweepBatch

// SweepKeys deletes a batch of completed keys past their expiry and returns how many. The intent and
// the label remain, so a purged key never buys again. After the last batch, it also deletes the documents that
// were kept for reviews that have ended.
func (o *Outbox) SweepKeys(ctx context.Context) (int, error) {
	n, err := maintenance.SweepKeys(ctx, o.txn, o.expiryPositions)
	o.cfg.Metrics.sweptKeys.Add(float64(n))
	if err == nil && n < SweepBatch {
		err = fetch.SweepKept(ctx, o.txn)
	}
	return n, err
}

// RequeueOrphans enqueues a job for all unfinished work that has none, and returns how many.
func (o *Outbox) RequeueOrphans(ctx context.Context) (int, error) {
	return o.requeue(ctx, jobs.Requeuer.RequeueOrphans)
}

// ReviveJobs is the part of RequeueOrphans that frees the jobs of dead workers. It is cheap, so it can run often.
func (o *Outbox) ReviveJobs(ctx context.Context) (int, error) {
	return o.requeue(ctx, jobs.Requeuer.ReviveAbandoned)
}

// ReplaceLostJobs is the other part of RequeueOrphans. It reads the whole backlog.
func (o *Outbox) ReplaceLostJobs(ctx context.Context) (int, error) {
	return o.requeue(ctx, jobs.Requeuer.ReplaceLost)
}

func (o *Outbox) requeue(ctx context.Context, part func(jobs.Requeuer, context.Context) (int, error)) (int, error) {
	n, err := part(jobs.Requeuer{Txn: o.txn, Client: o.river, Leases: o.leases}, ctx)
	o.cfg.Metrics.requeuedJobs.Add(float64(n))
	return n, err
}

// RequeueEvents enqueues a job for every webhook endpoint with due deliveries.
func (o *Outbox) RequeueEvents(ctx context.Context) error {
	return events.Requeue(ctx, o.txn, o.river, o.eventPositions)
}

// Gauge updates the metrics that are computed from the database.
func (o *Outbox) Gauge(ctx context.Context) error { return o.cfg.Metrics.gauges.Update(ctx, o.db) }

// Parked returns the number of jobs that were waiting for a carrier account when Gauge last ran.
func (o *Outbox) Parked() int { return int(o.cfg.Metrics.gauges.Parked.Load()) }

// Backlog returns the number of pending orders when Gauge last ran, or Parked if that is larger.
func (o *Outbox) Backlog() int { return max(int(o.cfg.Metrics.gauges.Pending.Load()), o.Parked()) }

// SweepStats deletes hourly purchase statistics after 90 days.
func (o *Outbox) SweepStats(ctx context.Context) error { return maintenance.SweepStats(ctx, o.txn) }

// ExpireDocuments deletes a batch of documents and forms older than keep. It returns 0 when none are due.
func (o *Outbox) ExpireDocuments(ctx context.Context, keep time.Duration) (int, error) {
	return maintenance.ExpireDocuments(ctx, o.txn, o.expiryPositions, keep)
}

// ExpirePersonalData erases a batch of intents that ended more than keep ago, as EraseOrder does. It
// returns 0 when none are due.
func (o *Outbox) ExpirePersonalData(ctx context.Context, keep time.Duration) (int, error) {
	return maintenance.ExpirePersonalData(ctx, o.txn, keep)
}

// ErrUnresolved means that an order has an unfinished intent or void and cannot be erased yet.
var ErrUnresolved = maintenance.ErrUnresolved

// EraseOrder removes the addresses, notes and documents of all parcels of an order, writes an audit
// record, and returns the number of intents. Replays, duplicate detection and reconciliation keep
// working. It is safe to repeat. The errors are ErrNotFound, ErrUnresolved and ErrUnavailable.
func (o *Outbox) EraseOrder(ctx context.Context, shop, orderID, actor, reason string) (int, error) {
	if actor, reason = carrier.Sanitise(actor), carrier.Sanitise(reason); actor == "" || reason == "" {
		return 0, errors.New("an erasure requires an actor and a reason")
	}
	return maintenance.EraseOrder(ctx, o.txn, Parcel{}.WithOrder(shop, orderID, false), actor, reason)
}
