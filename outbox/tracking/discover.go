package tracking

import (
	"bytes"
	"cmp"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"time"
	"uuid"

	"github.com/jackc/pgx/v5"

	"waybill/internal/columns"
	"waybill/internal/position"
	"waybill/outbox/internal/labelid"
	"waybill/outbox/jobs"
	"waybill/outbox/query"
	"waybill/outbox/shippable"
)

const (
	// pageSize is the number of labels that each cursor passes in one transaction.
	pageSize = 1000

	// commitLag keeps the first cursor behind the labels that are still being committed.
	commitLag = 30 * time.Second
)

// Schedule starts tracking the accounts' new labels, and enqueues a job for each account that has a check
// due. It returns a positive number while it is behind. Call it every few seconds.
func (t *Tracker) Schedule(ctx context.Context) (behind int, err error) {
	if len(t.accounts) > 0 {
		t.checks.Next(ctx)
	}
	for id, a := range t.accounts {
		var n int
		if failed := t.txn.InPlainTx(ctx, func(ctx context.Context, tx pgx.Tx) (err error) {
			n, err = t.schedule(ctx, tx, a)
			return err
		}); failed != nil {
			err = errors.Join(err, fmt.Errorf("scheduling the tracking of account %s: %w", id, failed))
		}
		behind += n
	}
	return behind, err
}

func (t *Tracker) schedule(ctx context.Context, tx pgx.Tx, a Account) (behind int, err error) {
	if _, err := tx.Exec(ctx, `
		INSERT INTO tracking_accounts (carrier) SELECT $1 WHERE NOT EXISTS (SELECT FROM tracking_accounts WHERE carrier = $1)
		ON CONFLICT DO NOTHING`, a.id()); err != nil {
		return 0, err
	}
	var newest, sweep uuid.UUID
	var now time.Time
	var changed bool
	// This waits for the lock, because a busy account's job holds it most of the time.
	err = tx.QueryRow(ctx, `
		SELECT newest_id, sweep_id, now(), (delivery, prepaid) <> ($2, $3) FROM tracking_accounts WHERE carrier = $1
		FOR NO KEY UPDATE`, a.id(), a.Delivery, a.Prepaid).Scan(&newest, &sweep, &now, &changed)
	if err != nil {
		return 0, err
	}
	if changed { // The sweep would apply the new settings too, but only the first cursor catches up quickly.
		newest = uuid.Nil()
	}
	oldest := idAt(now.Add(-labelid.UniqueFor))
	newest, full, err := a.discover(ctx, tx, later(newest, oldest), idAt(now.Add(-commitLag)), now)
	if err != nil {
		return 0, err
	}
	if full {
		behind = pageSize
	}
	// The sweep takes a page whenever the first cursor does, so it outruns any rate of purchases.
	if sweep, full, err = a.discover(ctx, tx, later(sweep, oldest), uuid.Max(), now); err != nil {
		return 0, err
	}
	if !full {
		sweep = uuid.Nil()
	}
	batch := &pgx.Batch{}
	batch.Queue(`
		UPDATE tracking_accounts SET newest_id = $2, sweep_id = $3, delivery = $4, prepaid = $5
		WHERE carrier = $1 AND (newest_id, sweep_id, delivery, prepaid) <> ($2, $3, $4, $5)`, a.id(), newest, sweep, a.Delivery, a.Prepaid)
	a.queuePromoteVoided(batch)
	if err := tx.SendBatch(ctx, batch).Close(); err != nil {
		return 0, err
	}
	return behind, t.enqueue(ctx, tx, a)
}

// idAt returns the lowest UUIDv7 of a time. Label ids are made when the label is stored, also when an
// intent is settled long after its purchase.
func idAt(t time.Time) (id uuid.UUID) {
	binary.BigEndian.PutUint64(id[:], uint64(t.UnixMilli())<<16)
	return id
}

func later(a, b uuid.UUID) uuid.UUID {
	if bytes.Compare(a[:], b[:]) > 0 {
		return a
	}
	return b
}

// shipsAt is SQL for the later of the purchase of a label l, with intent i, and the start of its ship date d.ship_date.
const shipsAt = `greatest(l.bought_at, d.ship_date::timestamp AT TIME ZONE ` + query.TimeZone + `)`

// newLabel is a label that is not tracked yet.
type newLabel struct {
	dates

	id                        uuid.UUID
	caller, service, shipDate string

	// waits is true of a label that costs nothing unless it is used, or that may be used at any time.
	waits bool
}

// discover adds the account's labels from one page of all labels between two ids, and applies changed settings to those
// that it has already. It returns the page's last id, and whether the page was full.
func (a Account) discover(ctx context.Context, tx pgx.Tx, after, before uuid.UUID, now time.Time) (last uuid.UUID, full bool, err error) {
	var page []uuid.UUID
	if err := tx.QueryRow(ctx, `SELECT ARRAY(SELECT label_id FROM labels WHERE label_id > $1 AND label_id < $2 ORDER BY label_id LIMIT $3)`,
		after, before, pageSize).Scan(&page); err != nil || len(page) == 0 {
		return after, false, err
	}
	if err := a.follow(ctx, tx, page); err != nil {
		return after, false, err
	}
	var l newLabel
	var sold time.Time
	var tracked bool
	selected := columns.List{
		columns.Read("l.label_id", &l.id),
		columns.Read("l.caller_id", &l.caller),
		columns.Read("l.service", &l.service),
		columns.Read("d.ship_date", &l.shipDate),
		columns.Read("l.bought_at", &l.boughtAt),
		columns.Read("l.voided_at", columns.ZeroIfNull(&l.voidedAt)),
		columns.Read(shipsAt, &l.shipsAt),
		columns.Read(soldAt, &sold),
		columns.Read("lt.label_id IS NOT NULL", &tracked),
		// An erased order no longer says whether it was for a return.
		columns.Read("l.billed_on_use OR i.erased_at IS NOT NULL OR coalesce((i.request ->> 'return')::boolean, false)", &l.waits),
	}
	rows, _ := tx.Query(ctx, `
		SELECT `+selected.SQL()+`
		FROM unnest($1::uuid[]) AS t (label_id)
		LEFT JOIN LATERAL (SELECT label_id, refund_by, state FROM label_tracking AS lt WHERE lt.label_id = t.label_id LIMIT 1) AS lt ON true
		CROSS JOIN LATERAL (
			SELECT * FROM labels AS l
			WHERE l.label_id = t.label_id AND lt.refund_by IS NULL AND lt.state IS DISTINCT FROM 'scanned'
			LIMIT 1
		) AS l
		CROSS JOIN LATERAL (SELECT * FROM label_intents AS i WHERE i.intent_id = l.intent_id LIMIT 1) AS i
		CROSS JOIN LATERAL (SELECT `+shippable.ShipDate+` AS ship_date) AS d
		WHERE l.carrier = $2 AND l.account = $3 AND l.tracking_no <> ''`, page, a.id(), a.Carrier.Account())
	var found []newLabel
	if err := selected.ForEach(rows, func() error {
		l.refundBy = time.Time{}
		if terms := a.Carrier.RefundTerms(l.service); (terms.Prepaid || a.Prepaid) && !l.waits {
			l.refundBy = sold.Add(cmp.Or(terms.Window, defaultWindow))
		}
		if (!tracked || l.prepaid()) && !a.first(l.dates, now).IsZero() {
			found = append(found, l)
		}
		return nil
	}); err != nil {
		return after, false, err
	}
	return page[len(page)-1], len(page) == pageSize, a.insert(ctx, tx, found, now)
}

func (a Account) insert(ctx context.Context, tx pgx.Tx, labels []newLabel, now time.Time) error {
	if len(labels) == 0 {
		return nil
	}
	table := columns.Unnest(labels,
		columns.Of("label_id", "uuid", func(l *newLabel) uuid.UUID { return l.id }),
		columns.Of("caller_id", "text", func(l *newLabel) string { return l.caller }),
		columns.Of("ship_date", "text[]::date", func(l *newLabel) string { return l.shipDate }),
		columns.Of("ships_at", "timestamptz", func(l *newLabel) time.Time { return l.shipsAt }),
		columns.Of("refund_by", "timestamptz", func(l *newLabel) *time.Time { return columns.NullIfZero(l.refundBy) }),
		columns.Of("next_at", "timestamptz", func(l *newLabel) time.Time { return a.first(l.dates, now) }),
		columns.Of("rank", "smallint", func(l *newLabel) int { return l.rank() }))
	account := table.Param(a.id())
	_, err := tx.Exec(ctx, `
		INSERT INTO label_tracking AS lt (carrier, label_id, caller_id, ship_date, ships_at, refund_by, rank, next_at)
		SELECT `+account+`, label_id, caller_id, ship_date, ships_at, refund_by, rank, `+position.Key("next_at")+` FROM `+table.As("t")+`
		ON CONFLICT (label_id) DO UPDATE SET refund_by = excluded.refund_by, rank = excluded.rank, next_at = excluded.next_at
		WHERE lt.refund_by IS NULL AND lt.state <> 'scanned'`, table.Args()...)
	return err
}

// follow resumes the checks of scanned labels that are still on their way if the account follows deliveries, and ends them
// if it does not. They are out of step after the setting has changed, or if an earlier release recorded the scan.
func (a Account) follow(ctx context.Context, tx pgx.Tx, labelIDs []uuid.UUID) error {
	_, err := tx.Exec(ctx, `
		UPDATE label_tracking SET rank = $3, next_at = CASE WHEN $4 THEN clock_timestamp() END, status = CASE WHEN $4 THEN status END, stalled = stalled AND $4
		WHERE label_id = ANY ($1) AND carrier || '' = $2 AND state = 'scanned' AND (next_at IS NULL) = $4 AND (NOT $4 OR (
			coalesce(status, '') NOT IN ('delivered', 'returned')
				AND least(ships_at + make_interval(secs => $5), bought_at + make_interval(secs => $6)) > now()
		))`, labelIDs, a.id(), rankInTransit, a.Delivery, a.Horizon.Seconds(), labelid.UniqueFor.Seconds())
	return err
}

// queuePromoteVoided gives recently voided labels their rank, and resumes their checks if those had ended.
// A label that this misses gets its rank with its next check.
func (a Account) queuePromoteVoided(batch *pgx.Batch) {
	batch.Queue(`
		UPDATE label_tracking SET rank = $2, unused = false, next_at = greatest(next_at, clock_timestamp())
		WHERE label_id = ANY (ARRAY(
			SELECT l.label_id FROM labels AS l
			CROSS JOIN LATERAL (SELECT * FROM label_tracking AS lt WHERE lt.label_id = l.label_id LIMIT 1) AS lt
			WHERE l.voided_at > now() - interval '1 hour' AND lt.carrier = $1 AND lt.rank <> $2 AND lt.state <> 'scanned'
		)) AND state <> 'scanned'`, a.id(), rankVoided)
}

// enqueue inserts the account's job if it has something to do and is not parked.
func (t *Tracker) enqueue(ctx context.Context, tx pgx.Tx, a Account) error {
	job := jobs.TrackLabels{Carrier: a.id()}
	due, err := t.due(ctx, tx, a, 1, nil)
	if err != nil || len(due) == 0 {
		return err
	}
	var parked bool
	if err := tx.QueryRow(ctx, `SELECT EXISTS (SELECT FROM dispatch_tickets WHERE work_id = $1)`, job.WorkID()).Scan(&parked); err != nil || parked {
		return err
	}
	return jobs.Insert(ctx, tx, t.river, []jobs.TrackLabels{job})
}
