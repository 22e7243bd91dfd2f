package manifest

import (
	"context"
	"errors"
	"fmt"
	"time"
	"uuid"

	"github.com/jackc/pgx/v5"
	"github.com/riverqueue/river"

	"waybill/carrier"
	"waybill/internal/columns"
	"waybill/outbox/internal/txn"
)

// errLeaseEnded means that another worker has taken the batch over, or that it was cancelled.
var errLeaseEnded = errors.New("the lease has ended")

// attempt is one worker's step on a batch, under a lease.
type attempt struct {
	batch

	txn   txn.Runner
	river *river.Client[pgx.Tx]
	token uuid.UUID
	lease time.Duration
}

// selectBatch returns a query that reads the batch $1 if it has a next step. A restore also concerns the batches
// that are created in the two days after it, because it may have lost an earlier manifest of the same labels.
func selectBatch(b *batch) (sql string, selected columns.List) {
	selected = columns.List{
		columns.Read("b.batch_id", &b.id),
		columns.Read("b.manifest_id", &b.manifestID),
		columns.Read("m.caller_id", &b.caller),
		columns.Read("b.carrier", &b.carrier),
		columns.Read("b.account", &b.account),
		columns.Read("to_char(b.ship_date, 'YYYY-MM-DD')", &b.shipDate),
		columns.Read("b.group_hash", &b.groupHash),
		columns.Read("b.whole_account", &b.wholeAccount),
		columns.Read("b.state", &b.state),
		columns.Read("b.remote_id", &b.remoteID),
		columns.Read("b.steps", &b.steps),
		columns.Read("b.failures", &b.failures),
		columns.Read("b.void_waits", &b.voidWaits),
		columns.Read("b.calls", &b.calls),
		columns.Read("b.call_open", &b.open),
		columns.Read("now()", &b.now),
		columns.Read("b.created_at", &b.createdAt),
		columns.Read("greatest(b.next_at, CASE WHEN b.lease_token <> $2 THEN b.locked_until END)", &b.dueAt),
		columns.Read("b.first_called_at", columns.ZeroIfNull(&b.firstCalledAt)),
		columns.Read("b.last_call_until", columns.ZeroIfNull(&b.lastCallUntil)),
		columns.Read("m.accepted_labels", &b.accepted),
		columns.Read("(SELECT min(r.lost_since) FROM recoveries AS r WHERE r.began_at > coalesce(b.last_call_until, b.created_at - interval '2 days'))", columns.ZeroIfNull(&b.lostSince)),
	}
	return `
		SELECT ` + selected.SQL() + `
		FROM manifest_batches AS b
		JOIN manifests AS m USING (manifest_id)
		WHERE b.batch_id = $1 AND b.next_at IS NOT NULL`, selected
}

// load reads the batch without a lease. The error is problem.ErrNotFound if it has no next step.
func (a *attempt) load(ctx context.Context, id uuid.UUID) error {
	ctx, cancel := context.WithTimeout(ctx, txn.Timeout)
	defer cancel()
	sql, selected := selectBatch(&a.batch)
	return txn.ReadError("manifest batch", selected.Scan(a.txn.DB.QueryRow(ctx, sql, id, a.token)))
}

// claim takes the lease and reads the batch again. The error is errLeaseEnded unless a step is due.
func (a *attempt) claim(ctx context.Context) error {
	return a.txn.InTx(ctx, "manifest_claim", func(ctx context.Context, tx pgx.Tx) error {
		var b batch
		sql, selected := selectBatch(&b)
		err := selected.Scan(tx.QueryRow(ctx, sql+` FOR NO KEY UPDATE OF b`, a.id, a.token))
		if errors.Is(err, pgx.ErrNoRows) || err == nil && b.dueAt.After(b.now) {
			return errLeaseEnded
		}
		if err != nil {
			return err
		}
		a.batch = b
		_, err = tx.Exec(ctx, `UPDATE manifest_batches SET lease_token = $2, locked_until = now() + $3::interval WHERE batch_id = $1`,
			a.id, a.token, a.lease)
		return err
	})
}

// recordCall commits the batch's final labels and an open call, and renews the lease. The call may take
// effect for the quiet period after that lease. After a restore, it records the call that may have been lost.
func (a *attempt) recordCall(ctx context.Context, entries []entry, quiet time.Duration) error {
	lostSince := columns.NullIfZero(a.lostSince)
	err := a.txn.InTx(ctx, "manifest_call", func(ctx context.Context, tx pgx.Tx) error {
		err := tx.QueryRow(ctx, `
			UPDATE manifest_batches
			SET calls = $3 + 1, call_open = true, reason = $6, locked_until = now() + $4::interval,
				first_called_at = coalesce(least(first_called_at, $5), now()),
				last_call_until = CASE WHEN $5 IS NULL THEN now() + $4::interval + $7::interval ELSE now() END
			WHERE batch_id = $1 AND lease_token = $2
			RETURNING last_call_until, now()`, a.id, a.token, a.calls, a.lease, lostSince, reasonQueued, quiet).Scan(&a.lastCallUntil, &a.now)
		if errors.Is(err, pgx.ErrNoRows) {
			return errLeaseEnded
		}
		if err != nil {
			return err
		}
		batch := &pgx.Batch{}
		queueEntries(batch, a.manifestID, &a.id, entries)
		return tx.SendBatch(ctx, batch).Close()
	})
	if err == nil {
		a.calls++
	}
	return err
}

// record commits a conclusion, ends the lease, and reports whether the batch has a further step. A form
// is stored even after the lease has ended, because some carriers supply its document only once.
func (a *attempt) record(ctx context.Context, c conclusion, forms *formSet) (more bool, err error) {
	err = a.txn.InTx(ctx, "manifest_result", func(ctx context.Context, tx pgx.Tx) error {
		// The manifest's lock serialises the numbering of its forms.
		if _, err := tx.Exec(ctx, `SELECT FROM manifests WHERE manifest_id = $1 FOR NO KEY UPDATE`, a.manifestID); err != nil {
			return err
		}
		var state string
		err := tx.QueryRow(ctx, `
			SELECT state FROM manifest_batches
			WHERE batch_id = $1 AND (lease_token = $2 OR $3 AND calls = $4 AND state <> 'failed')
			FOR NO KEY UPDATE`, a.id, a.token, forms != nil, a.calls).Scan(&state)
		if errors.Is(err, pgx.ErrNoRows) {
			return errLeaseEnded
		}
		if err != nil {
			return err
		}
		if err := a.moveLabels(ctx, tx, c.moved); err != nil {
			return err
		}
		batch := &pgx.Batch{}
		queueEntries(batch, a.manifestID, &a.id, c.entries)
		switch {
		case c.state == Failed:
			batch.Queue(freeLabels, []uuid.UUID{a.id})
		case forms != nil && state == Created:
			forms.queueDocuments(batch, &a.batch)
		case forms != nil:
			forms.queueInsert(batch, &a.batch)
		}
		if c.documentsLost {
			batch.Queue(`UPDATE manifest_forms SET document_state = 'lost' WHERE batch_id = $1 AND document_state = 'pending'`, a.id)
		}
		a.queueConclusion(batch, c, &more)
		return tx.SendBatch(ctx, batch).Close()
	})
	if err != nil {
		return false, fmt.Errorf("recording the result of manifest %s: %w", a.manifestID, err)
	}
	return more, nil
}

func (a *attempt) queueConclusion(batch *pgx.Batch, c conclusion, more *bool) {
	batch.Queue(`
		UPDATE manifest_batches AS b
		SET state = $2, reason = $3, call_open = $4, lease_token = NULL, locked_until = NULL, steps = steps + 1,
			failures = CASE WHEN $2 = 'created' AND state <> 'created' THEN 0 ELSE failures + $10::boolean::integer END,
			void_waits = void_waits + $11::boolean::integer,
			finished_at = CASE WHEN $2 <> 'pending' THEN coalesce(finished_at, now()) END,
			next_at = CASE
				WHEN $2 = 'pending' OR EXISTS (SELECT FROM manifest_forms AS f WHERE f.batch_id = b.batch_id AND f.document_state = 'pending')
				THEN now() + $5::interval
			END,
			remote_id = CASE WHEN $4 OR $2 = 'created' THEN coalesce(nullif($6, ''), remote_id) ELSE '' END,
			carrier_code = CASE WHEN $7 THEN $8 ELSE carrier_code END,
			carrier_message = CASE WHEN $7 THEN $9 ELSE carrier_message END
		WHERE batch_id = $1
		RETURNING next_at IS NOT NULL`,
		a.id, c.state, c.reason, c.open, c.wait, carrier.Sanitise(c.result.RemoteID),
		c.result.Outcome != "", carrier.Sanitise(c.result.Code), carrier.Sanitise(c.result.Message), c.failed, c.voidWait,
	).QueryRow(func(row pgx.Row) error { return row.Scan(more) })
}
