package tracking

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/google/uuid"
	"github.com/jackc/pgx/v5"

	"waybill/carrier"
	"waybill/internal/operations/audit"
	"waybill/internal/platform/columns"
	"waybill/outbox/internal/accountstate"
	"waybill/outbox/internal/events"
	"waybill/outbox/internal/void"
)

// result is what one request has shown about a label.
type result struct {
	// state is empty while pieces remain to be checked. unknown is then true if one so far was not found.
	state   carrier.ScanState
	unknown bool

	scannedAt, nextAt time.Time
	unused, void      bool
}

// judge interprets the scans of a check's parcels.
func (s Settings) judge(c check, scans []carrier.Scan, now time.Time) result {
	r := result{unknown: c.unknown}
	for _, scan := range scans {
		switch {
		case scan.State != carrier.Scanned:
			r.unknown = r.unknown || scan.State != carrier.NotScanned
		case r.scannedAt.IsZero() || !scan.At.IsZero() && scan.At.Before(r.scannedAt):
			r.state, r.scannedAt = carrier.Scanned, scan.At
		}
	}
	switch {
	case r.state == carrier.Scanned:
		return r
	case c.to < len(c.parcels):
		r.unused, r.nextAt = c.unused && !r.unknown, c.nextAt
		return r
	case r.unknown:
		r.state = carrier.ScanUnknown
	default:
		r.state = carrier.NotScanned
		r.unused = c.prepaid() && c.voidedAt.IsZero() && !c.beganAt.Before(s.unusedAt(c.dates))
		// An earlier check has reported the label as unused, and this one confirms it.
		r.void = r.unused && c.unused && c.live && s.mayVoid(c.dates, now) && now.Sub(c.beganAt) < freshFor
	}
	r.nextAt = s.next(c.dates, r.unused && c.live, now)
	return r
}

// record commits the results with their events and automatic voids, and reports whether another request is due.
func (t *Tracker) record(ctx context.Context, a Account, checks []check, scans []carrier.Scan) (more bool, err error) {
	err = t.txn.InPlainTx(ctx, func(ctx context.Context, tx pgx.Tx) error {
		var now time.Time
		var restoring bool
		if err := tx.QueryRow(ctx, `
			UPDATE tracking_accounts SET failures = 0 WHERE carrier = $1
			RETURNING now(), EXISTS (SELECT FROM recoveries WHERE ended_at IS NULL)`, a.id()).Scan(&now, &restoring); err != nil {
			return err
		}
		var scanned, unused []uuid.UUID
		batch, rest := &pgx.Batch{}, scans
		for _, c := range checks {
			r := a.judge(c, rest[:c.to-c.from], now)
			rest = rest[c.to-c.from:]
			queueResult(batch, c, r, func() {
				if r.state == carrier.Scanned && c.delivered {
					scanned = append(scanned, c.intentID)
				}
				if r.void && !restoring { // A restore may have lost the label's hold.
					unused = append(unused, c.id)
				}
			})
		}
		if err := tx.SendBatch(ctx, batch).Close(); err != nil {
			return err
		}
		if len(scanned) > 0 {
			if err := events.Publish(ctx, tx, t.river, scanned, slices.Repeat([]string{events.Scanned}, len(scanned))); err != nil {
				return err
			}
		}
		if err := t.voidUnused(ctx, tx, unused); err != nil {
			return err
		}
		due, err := a.due(ctx, tx, 1)
		more = len(due) > 0
		return err
	})
	return more, err
}

// queueResult stores a result and calls stored, unless another worker has stored the same step. A scan
// counts in any case.
func queueResult(batch *pgx.Batch, c check, r result, stored func()) {
	batch.Queue(`
		UPDATE label_tracking
		SET state = coalesce(nullif($4, ''), state), unused = $5, next_at = $6, rank = $7, scanned_at = $8,
			checked_at = CASE WHEN $4 = '' THEN checked_at ELSE now() END,
			scan_recorded_at = CASE WHEN $4 = 'scanned' THEN clock_timestamp() END,
			check_began_at = CASE WHEN $4 = '' THEN $9::timestamptz END,
			pieces_checked = CASE WHEN $4 = '' THEN $10 ELSE 0 END,
			pieces_unknown = $4 = '' AND $11
		WHERE label_id = $1 AND state <> 'scanned' AND ($4 = 'scanned' OR next_at = $2 AND pieces_checked = $3)
		RETURNING true`,
		c.id, c.nextAt, c.from, string(r.state), r.unused, columns.NullIfZero(r.nextAt), c.rank(),
		columns.NullIfZero(r.scannedAt.UTC()), c.beganAt, c.to, r.unknown,
	).Query(func(rows pgx.Rows) error {
		if rows.Next() {
			stored()
		}
		return nil
	})
}

// voidUnused requests the automatic voids, and says why in the timeline and the audit log.
func (t *Tracker) voidUnused(ctx context.Context, tx pgx.Tx, labelIDs []uuid.UUID) error {
	if len(labelIDs) == 0 {
		return nil
	}
	intents, err := void.RequestUnheld(audit.WithActor(ctx, accountstate.SystemActor), tx, t.river, labelIDs,
		"auto_void_after: the carrier shows no scan")
	if err != nil {
		return err
	}
	_, err = tx.Exec(ctx, `
		INSERT INTO carrier_calls (intent_id, kind, outcome, reason) SELECT unnest($1::uuid[]), 'settle', 'void_requested', 'unused'`, intents)
	return err
}

// recordFailure backs the account off, for up to an hour. It also spreads the labels' next checks, so that
// one which the carrier cannot handle does not fail the same request forever.
func (t *Tracker) recordFailure(ctx context.Context, a Account, checks []check, cause error) error {
	var retryAfter time.Duration
	fault, ofAccount := errors.AsType[*carrier.AccountError](cause)
	if ofAccount {
		retryAfter = min(fault.RetryAfter, 24*time.Hour)
	}
	err := t.txn.InPlainTx(ctx, func(ctx context.Context, tx pgx.Tx) error {
		var now time.Time
		err := tx.QueryRow(ctx, `
			UPDATE tracking_accounts
			SET failures = failures + 1, retry_at = now() + greatest($2::interval, make_interval(secs => least(2 ^ least(failures, 12), 3600)))
			WHERE carrier = $1
			RETURNING now()`, a.id(), retryAfter).Scan(&now)
		if err != nil || ofAccount {
			return err
		}
		_, err = tx.Exec(ctx, `
			UPDATE label_tracking AS lt
			SET next_at = CASE WHEN t.goes_on THEN now() + random() * $3::interval END,
				check_began_at = NULL, pieces_checked = 0, pieces_unknown = false
			FROM unnest($1::uuid[], $2::boolean[]) AS t (label_id, goes_on)
			WHERE lt.label_id = t.label_id AND lt.state <> 'scanned'`,
			columns.Values(checks, func(c *check) uuid.UUID { return c.id }),
			columns.Values(checks, func(c *check) bool { return now.Before(a.until(c.dates)) }), a.FirstCheckAfter)
		return err
	})
	if err != nil {
		return fmt.Errorf("recording a failed tracking request of account %s: %w", a.id(), err)
	}
	return nil
}
