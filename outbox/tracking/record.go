package tracking

import (
	"context"
	"encoding/json/jsontext"
	"encoding/json/v2"
	"errors"
	"fmt"
	"slices"
	"time"
	"uuid"

	"github.com/jackc/pgx/v5"
	"go.uber.org/zap"

	"waybill/carrier"
	"waybill/internal/bykey"
	"waybill/internal/columns"
	"waybill/internal/position"
	"waybill/outbox/events"
)

// known is what is stored about a label.
type known struct {
	histories histories

	// scanned may be true without a physical event in the histories, because earlier releases stored none.
	scanned bool

	// status is empty unless the account follows deliveries.
	status  carrier.DeliveryStatus
	stalled bool
}

// result is what is known about a label after one request.
type result struct {
	known

	// scan is that of the pieces checked so far. complete is true if the check has ended.
	scan     carrier.Scan
	complete bool

	nextAt       time.Time
	unused, void bool
}

// judge adds the response for a check's parcels to what was known.
func (s Settings) judge(c check, before known, fresh []carrier.History, now time.Time) result {
	r := result{known: before}
	r.histories = before.histories.merged(len(c.parcels), c.from, fresh)
	r.scan = r.histories[:c.to].scan()
	r.scanned = r.scanned || r.scan.State == carrier.Scanned
	switch {
	case r.scanned:
		r.scan.State = carrier.Scanned
	case c.unknown:
		r.scan.State = carrier.ScanUnknown
	}
	if r.complete = c.to == len(c.parcels) || r.scanned && !s.Delivery; !r.complete {
		r.unused, r.nextAt = c.unused && r.scan.State == carrier.NotScanned, c.nextAt
		return r
	}
	if r.status, r.stalled = "", false; s.Delivery {
		r.status, r.stalled = r.histories.status(), r.histories.stalled(c.shipsAt, now)
	}
	if r.scanned {
		r.nextAt = s.nextInTransit(c.dates, r.known, now)
		return r
	}
	began := now
	if !c.beganAt.IsZero() {
		began = c.beganAt
	}
	r.unused = r.scan.State == carrier.NotScanned && c.prepaid() && c.voidedAt.IsZero() && !began.Before(s.unusedAt(c.dates))
	// An earlier check has reported the label as unused, and this one confirms it.
	r.void = r.unused && c.unused && s.mayVoid(c.dates, now) && now.Sub(began) < freshFor
	r.nextAt = s.next(c.dates, (r.unused || c.unused) && c.voidable, now)
	return r
}

// events returns the types of the events that a result causes.
func (r result) events(before known) (types []events.Type) {
	if r.scanned && !before.scanned {
		types = append(types, events.LabelScanned)
	}
	if r.status != before.status && !slices.Contains([]carrier.DeliveryStatus{"", carrier.StatusUnknown, carrier.StatusPreTransit}, r.status) {
		types = append(types, events.TrackingPrefix+events.Type(r.status))
	}
	return types
}

// record commits the results with their events and automatic voids, and reports whether a label that is not busy is due.
// Recording a response twice changes nothing, because it is merged into the locked rows.
func (t *Tracker) record(ctx context.Context, a Account, checks []check, fresh []carrier.History, busy []uuid.UUID) (more bool, err error) {
	err = t.txn.InPlainTx(ctx, func(ctx context.Context, tx pgx.Tx) error {
		var now time.Time
		if err := tx.QueryRow(ctx, `UPDATE tracking_accounts SET failures = 0 WHERE carrier = $1 RETURNING now()`, a.id()).Scan(&now); err != nil {
			return err
		}
		unused, err := t.merge(ctx, tx, a, checks, fresh, now)
		if err != nil {
			return err
		}
		if err := t.voidUnused(ctx, tx, a, unused); err != nil {
			return err
		}
		due, err := t.due(ctx, tx, a, 1, busy)
		more = len(due) > 0
		return err
	})
	if err != nil {
		return false, fmt.Errorf("recording the tracking results of account %s: %w", a.id(), err)
	}
	return more, nil
}

// merge stores the results with their events, and returns the labels whose automatic void is due.
func (t *Tracker) merge(ctx context.Context, tx pgx.Tx, a Account, checks []check, fresh []carrier.History, now time.Time) (unused []uuid.UUID, _ error) {
	stored, erased, err := lockKnown(ctx, tx, checks)
	if err != nil {
		return nil, err
	}
	var intents []uuid.UUID
	var types []events.Type
	var outcomes []outcome
	for _, c := range checks {
		before, exists := stored[c.id]
		r := a.judge(c, before, fresh[:c.to-c.from], now)
		if fresh = fresh[c.to-c.from:]; !exists {
			continue // The label has been archived.
		}
		if erased[c.intentID] {
			r.histories.erase()
		}
		outcomes = append(outcomes, outcome{c, r})
		for _, event := range r.events(before) {
			if !c.discarded {
				intents, types = append(intents, c.intentID), append(types, event)
			}
		}
		if r.void {
			unused = append(unused, c.id)
		}
	}
	if err := storeResults(ctx, tx, outcomes); err != nil || len(intents) == 0 {
		return unused, err
	}
	return unused, events.Publish(ctx, tx, t.river, intents, types)
}

// lockKnown locks the checks' rows, and returns them by label. It then reads which intents are erased: an erasure that
// has not committed by then has to wait for the rows.
func lockKnown(ctx context.Context, tx pgx.Tx, checks []check) (stored map[uuid.UUID]known, erased map[uuid.UUID]bool, _ error) {
	stored, erased = map[uuid.UUID]known{}, map[uuid.UUID]bool{}
	var id uuid.UUID
	var k known
	batch := &pgx.Batch{}
	batch.Queue(`
		SELECT label_id, histories, state = 'scanned', coalesce(status, ''), stalled FROM label_tracking
		WHERE label_id = ANY ($1) ORDER BY label_id FOR NO KEY UPDATE`, columns.Values(checks, func(c *check) uuid.UUID { return c.id }),
	).Query(func(rows pgx.Rows) error {
		_, err := pgx.ForEachRow(rows, []any{&id, &k.histories, &k.scanned, &k.status, &k.stalled}, func() error {
			stored[id], k = k, known{}
			return nil
		})
		return err
	})
	batch.Queue(`SELECT intent_id, erased_at IS NOT NULL FROM label_intents WHERE intent_id = ANY ($1)`,
		columns.Values(checks, func(c *check) uuid.UUID { return c.intentID }),
	).Query(func(rows pgx.Rows) error {
		var is bool
		_, err := pgx.ForEachRow(rows, []any{&id, &is}, func() error {
			erased[id] = is
			return nil
		})
		return err
	})
	return stored, erased, tx.SendBatch(ctx, batch).Close()
}

// outcome is a check with its result.
type outcome struct {
	check  check
	result result
}

// rank is the label's rank after the check.
func (o *outcome) rank() int {
	if o.result.scanned {
		return rankInTransit
	}
	return o.check.rank()
}

// storeResults writes all results in one statement, because preparing the table's constraints, indexes and triggers costs more than
// a row does. The times of the first scan never change, because reconciliation reads them once.
func storeResults(ctx context.Context, tx pgx.Tx, outcomes []outcome) error {
	var invalid error
	rows := columns.Unnest(outcomes,
		columns.Of("label_id", "uuid", func(o *outcome) uuid.UUID { return o.check.id }),
		columns.Of("intent_id", "uuid", func(o *outcome) uuid.UUID { return o.check.intentID }),
		columns.Of("ordered_at", "timestamptz", func(o *outcome) time.Time { return o.check.orderedAt }),
		columns.Of("bought_at", "timestamptz", func(o *outcome) time.Time { return o.check.boughtAt }),
		columns.Of("pieces_checked", "smallint", func(o *outcome) int { return o.check.to }),
		columns.Of("complete", "boolean", func(o *outcome) bool { return o.result.complete }),
		columns.Of("state", "text", func(o *outcome) string { return string(o.result.scan.State) }),
		columns.Of("scanned_at", "timestamptz", func(o *outcome) *time.Time { return columns.NullIfZero(o.result.scan.At) }),
		columns.Of("status", "text", func(o *outcome) string { return string(o.result.status) }),
		columns.Of("stalled", "boolean", func(o *outcome) bool { return o.result.stalled }),
		columns.Of("unused", "boolean", func(o *outcome) bool { return o.result.unused }),
		columns.Of("next_at", "timestamptz", func(o *outcome) *time.Time { return columns.NullIfZero(o.result.nextAt) }),
		columns.Of("rank", "smallint", (*outcome).rank),
		columns.Of("histories", "jsonb", func(o *outcome) []byte {
			encoded, err := json.Marshal(o.result.histories, jsontext.AllowInvalidUTF8(true))
			if err != nil {
				invalid = fmt.Errorf("encoding the history of label %s: %w", o.check.id, err)
			}
			return encoded
		}))
	if invalid != nil {
		return invalid
	}
	_, err := tx.Exec(ctx, `
		UPDATE label_tracking AS lt
		SET histories = t.histories, status = nullif(t.status, ''), stalled = t.stalled, unused = t.unused, rank = t.rank,
			next_at = CASE WHEN (t.next_at, t.rank) = (lt.next_at, lt.rank) THEN lt.next_at ELSE `+position.Key("t.next_at")+` END,
			bought_at = t.bought_at, ordered_at = t.ordered_at, intent_id = t.intent_id,
			state = CASE WHEN t.complete OR t.state = 'scanned' THEN t.state ELSE lt.state END,
			checked_at = CASE WHEN t.complete OR t.state = 'scanned' THEN now() ELSE lt.checked_at END,
			scanned_at = CASE WHEN lt.state = 'scanned' THEN lt.scanned_at ELSE t.scanned_at END,
			scan_recorded_at = CASE WHEN t.state = 'scanned' THEN coalesce(lt.scan_recorded_at, clock_timestamp()) END,
			check_began_at = CASE WHEN NOT t.complete THEN coalesce(lt.check_began_at, now()) END,
			pieces_checked = CASE WHEN t.complete THEN 0 ELSE t.pieces_checked END,
			pieces_unknown = NOT t.complete AND t.state = 'unknown'
		FROM `+rows.As("t")+`
		WHERE `+bykey.Match("lt.label_id", "t.label_id"), rows.Args()...)
	return err
}

// recordFailure backs the account off, for up to an hour. It also spreads the labels' next checks, so that
// one which the carrier cannot handle does not fail the same request forever. The dispatcher is not told, because
// tracking often has its own credentials and quota, and must not hold purchases.
// Requests that were in flight together count as one failure.
func (t *Tracker) recordFailure(ctx context.Context, a Account, failed ...response) error {
	t.cfg.Logger.Warn("a tracking request failed",
		zap.String("carrier", a.id()), zap.String("error", carrier.Sanitise(failed[0].err.Error())), zap.Int("requests", len(failed)))
	var retryAfter time.Duration
	var checks []check
	for _, f := range failed {
		if fault, ofAccount := errors.AsType[*carrier.AccountError](f.err); ofAccount {
			retryAfter = max(retryAfter, min(fault.RetryAfter, 24*time.Hour))
		} else {
			checks = append(checks, f.checks...)
		}
	}
	err := t.txn.InPlainTx(ctx, func(ctx context.Context, tx pgx.Tx) error {
		var now time.Time
		err := tx.QueryRow(ctx, `
			UPDATE tracking_accounts
			SET failures = failures + 1, retry_at = now() + greatest($2::interval, make_interval(secs => least(2 ^ least(failures, 12), 3600)))
			WHERE carrier = $1
			RETURNING now()`, a.id(), retryAfter).Scan(&now)
		if err != nil || len(checks) == 0 {
			return err
		}
		_, err = tx.Exec(ctx, `
			UPDATE label_tracking AS lt
			SET next_at = CASE WHEN t.goes_on THEN clock_timestamp() + random() * $3::interval END,
				check_began_at = NULL, pieces_checked = 0, pieces_unknown = false
			FROM unnest($1::uuid[], $2::boolean[]) AS t (label_id, goes_on)
			WHERE lt.label_id = t.label_id AND lt.next_at IS NOT NULL`,
			columns.Values(checks, func(c *check) uuid.UUID { return c.id }),
			columns.Values(checks, func(c *check) bool { return now.Before(a.until(c.dates)) }), a.FirstCheckAfter)
		return err
	})
	if err != nil {
		return fmt.Errorf("recording a failed tracking request of account %s: %w", a.id(), err)
	}
	return nil
}
