package evaluate

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"time"

	"waybill/carrier/invoice"
	"waybill/reconcile"
)

// checkpoint lets the next evaluation skip what has not changed.
type checkpoint struct {
	// Version is checkpointVersion; FullAt is the time of the last audit or full evaluation.
	Version int
	FullAt  time.Time
	// Audited is the bill number at which the last audit stopped.
	Audited int64
	// LastAllocation is the latest allocation that is accounted for. A lock makes allocations commit in order.
	LastAllocation int64
	// Labels bought or voided before Watermark, and carrier calls up to LastCall, are accounted for.
	Watermark time.Time
	LastCall  int64
	// Copies describes how each copy counted, by its id.
	Copies map[int64]string
	// Bought sums the labels before Watermark by currency. Totals sums reconcile_results.
	Bought map[string]reconcile.Sum
	Totals []result
	// Waiting sums the labels that only wait for their invoice. Those from before GraceStart are overdue, and are not included.
	// Unused return labels have a day that is no earlier than OldReturns.
	Waiting    []waitingSum
	GraceStart time.Time
	OldReturns invoice.Date
	// Sums has the tax and fees of each invoice, by bill number.
	Sums map[int64]reconcile.InvoiceSums
	// Volumes has the number and the price of the labels whose freight each invoice bills, by bill number.
	Volumes map[int64]reconcile.Sum
	// Surcharged has the invoices with a surcharge that names no parcel. RepeatedTax has the tax that was deducted from Sums.
	Surcharged  map[int64]bool
	RepeatedTax map[int64]int64
	// Partners describes the partners and their tolerances.
	Partners string
}

const (
	// checkpointVersion must be raised when the matching rules change.
	checkpointVersion = 17
	// commitLag is far longer than a purchase or void takes to commit after its timestamp.
	commitLag = time.Hour
	// refreshLag is the age from which a refresh examines purchases itself. A nightly run normally comes first.
	refreshLag = 26 * time.Hour
)

// resume loads the checkpoint if it is usable, and starts the next. Only the books can resume from the checkpoint of a later day.
func (e *evaluation) resume(ctx context.Context) error {
	e.next = checkpoint{
		Version: checkpointVersion, FullAt: e.now, Copies: make(map[int64]string), Bought: make(map[string]reconcile.Sum),
		Sums: make(map[int64]reconcile.InvoiceSums), Volumes: make(map[int64]reconcile.Sum), Partners: fmt.Sprint(e.partners, e.tolerances),
		Surcharged: make(map[int64]bool), RepeatedTax: make(map[int64]int64),
		Watermark: slices.MinFunc([]time.Time{e.end, e.now.Add(-commitLag)}, time.Time.Compare),
	}
	e.tally = tally{sums: make(map[resultKey]reconcile.Sum), keeps: e.mode.checkpoints(), listsParcels: e.mode.saves()}
	e.bought, e.formerlyPlain = make(map[string]reconcile.Sum), make(map[resultKey]reconcile.Sum)
	if !e.mode.resumes() && !e.mode.saves() {
		return nil
	}
	var c *checkpoint
	err := e.conn.QueryRow(ctx, `
		SELECT
			(
				SELECT checkpoint FROM reconcile_checkpoints
				-- No stored result depends on the retention of keys.
				WHERE carrier = $1 AND settings - 'KeyTTL' = $2::jsonb - 'KeyTTL'
					-- Labels that changed since the checkpoint are found by their time, which the archive does not index.
					AND (least((checkpoint ->> 'Watermark')::timestamptz, $3) <= (SELECT max(newest) FROM archive_files)) IS NOT TRUE
			),
			coalesce((SELECT run FROM reconcile_checkpoints WHERE carrier = $1), 0),
			(SELECT coalesce(max(allocation_id), 0) FROM allocations)`,
		e.Carrier, e.Settings, e.next.Watermark).Scan(&c, &e.run, &e.next.LastAllocation)
	if err != nil || !e.mode.resumes() {
		return err
	}
	if c != nil && c.Version == checkpointVersion && c.Partners == e.next.Partners && c.knowsWaitingOn(e.AsOf) &&
		(e.mode.forBooks() || !c.Watermark.After(e.next.Watermark)) {
		e.previous, e.next.FullAt, e.next.Audited, e.next.LastCall = c, c.FullAt, c.Audited, c.LastCall
		maps.Copy(e.next.Bought, c.Bought)
	}
	return nil
}

// advanceWatermark decides how far this evaluation accounts for purchases and calls.
func (e *evaluation) advanceWatermark(ctx context.Context) error {
	if e.mode == refreshRun && e.previous != nil {
		e.next.Watermark = later(e.previous.Watermark, slices.MinFunc([]time.Time{e.end, e.now.Add(-refreshLag)}, time.Time.Compare))
		e.until = later(e.next.Watermark, e.firstGraceDay().Start(e.rules.Zone))
	} else {
		e.until = later(e.now, e.end)
	}
	if !e.mode.checkpoints() || e.previous != nil && e.next.Watermark.Equal(e.previous.Watermark) {
		return nil
	}
	return e.conn.QueryRow(ctx, `
		SELECT coalesce((SELECT call_id FROM carrier_calls WHERE call_id > $2 AND recorded_at < $1 ORDER BY call_id DESC LIMIT 1), $2)`,
		e.next.Watermark, e.next.LastCall).Scan(&e.next.LastCall)
}

func later(a, b time.Time) time.Time { return slices.MaxFunc([]time.Time{a, b}, time.Time.Compare) }
