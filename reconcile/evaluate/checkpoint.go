package evaluate

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"time"

	"waybill/reconcile"
)

// checkpoint lets the next evaluation skip what has not changed.
type checkpoint struct {
	// Version is checkpointVersion; FullAt is when everything was last examined.
	Version int
	FullAt  time.Time
	// Labels bought or voided before Watermark, and carrier calls up to LastCall, are accounted for.
	Watermark time.Time
	LastCall  int64
	// Copies describes how each copy counted, by its id.
	Copies map[int64]string
	// Bought sums the labels before Watermark by currency. Totals sums reconcile_results.
	Bought map[string]reconcile.Sum
	Totals []result
	// Sums has the tax and fees of each invoice, by bill number.
	Sums map[int64]reconcile.InvoiceSums
	// Volumes has the number and the price of the labels whose freight each invoice bills, by bill number.
	Volumes map[int64]reconcile.Sum
	// Partners describes the partners and their tolerances.
	Partners string
}

const (
	// checkpointVersion must be raised when the matching rules change.
	checkpointVersion = 10
	// commitLag is far longer than a purchase or void takes to commit after its timestamp.
	commitLag = time.Hour
	// auditEvery bounds how long a manual change to old rows can go unnoticed.
	auditEvery = 30 * 24 * time.Hour
)

// resume loads the checkpoint if it is usable, and starts the next.
func (e *evaluation) resume(ctx context.Context, now time.Time) error {
	e.next = checkpoint{
		Version: checkpointVersion, FullAt: now, Copies: make(map[int64]string), Bought: make(map[string]reconcile.Sum),
		Sums: make(map[int64]reconcile.InvoiceSums), Volumes: make(map[int64]reconcile.Sum), Partners: fmt.Sprint(e.partners, e.tolerances),
		Watermark: slices.MinFunc([]time.Time{e.end, now.Add(-commitLag)}, time.Time.Compare),
	}
	e.tally = tally{sums: make(map[resultKey]reconcile.Sum), keeps: e.Incremental, listsParcels: e.saves}
	if !e.Incremental {
		return nil
	}
	var c *checkpoint
	err := e.tx.QueryRow(ctx, `
		SELECT
			(
				SELECT checkpoint FROM reconcile_checkpoints
				WHERE carrier = $1 AND settings = $2
					-- Labels that changed since the checkpoint are found by their time, which the archive does not index.
					AND ((checkpoint ->> 'Watermark')::timestamptz <= (SELECT max(newest) FROM archive_files)) IS NOT TRUE
			),
			coalesce((SELECT call_id FROM carrier_calls WHERE recorded_at < $3 ORDER BY call_id DESC LIMIT 1), 0)`,
		e.Carrier, e.Settings, e.next.Watermark).Scan(&c, &e.next.LastCall)
	if c != nil && c.Version == checkpointVersion && c.Partners == e.next.Partners &&
		now.Sub(c.FullAt) < auditEvery && !c.Watermark.After(e.next.Watermark) {
		e.previous, e.next.FullAt = c, c.FullAt
		maps.Copy(e.next.Bought, c.Bought)
	}
	return err
}

// changedCopies returns the copies that count differently than at the checkpoint.
func (e *evaluation) changedCopies() (ids []int64) {
	for _, copies := range []map[int64]string{e.previous.Copies, e.next.Copies} {
		for id := range copies {
			if e.previous.Copies[id] != e.next.Copies[id] {
				ids = append(ids, id)
			}
		}
	}
	return ids
}
