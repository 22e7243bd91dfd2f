package intent

import (
	"context"
	"fmt"
	"uuid"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"

	"waybill/internal/bykey"
	"waybill/outbox/internal/dispatch"
	"waybill/outbox/internal/txn"
	"waybill/outbox/machine"
	"waybill/outbox/search"
	"waybill/storage/audit"
	"waybill/storage/lineage"
)

// Cancel records the cancellation of an unfinished intent, and ends the intent if it provably has no label. It
// needs no lease.
func (s *Store) Cancel(ctx context.Context, id uuid.UUID, actor string) error {
	// The database may have been restored without a worker having noticed yet.
	reading, cancel := context.WithTimeout(ctx, txn.Timeout)
	defer cancel()
	question, err := lineage.Question(reading, s.cfg.Txn.DB)
	if err != nil {
		return txn.ReadError("lineage", err)
	}
	// A client that disconnects must not interrupt a COMMIT that is waiting for a standby.
	err = s.cfg.Txn.InTx(context.WithoutCancel(ctx), "cancel", func(ctx context.Context, tx pgx.Tx) error {
		batch := &pgx.Batch{}
		var first, lostCommits bool
		queueCancel(batch, id, actor, &first)
		rows := queueReadRows(batch, id)
		queueReadLostCommits(batch, &lostCommits)
		dispatch.QueueWake(batch, id)
		if err := tx.SendBatch(ctx, batch).Close(); err != nil {
			return err
		}
		if first {
			if err := audit.Record(ctx, tx, audit.Cancel, id.String(), ""); err != nil {
				return err
			}
		}
		row := rows[id]
		if row == nil { // The intent is final, and its key has been purged.
			return nil
		}
		if first && row.Progress.State == machine.InDoubt {
			return search.Resume(ctx, tx, id)
		}
		conclusion, ok := row.Withdrawal()
		if !ok || row.Progress.State != machine.Pending || lostCommits || question != "" {
			return nil
		}
		return s.ConcludeLocked(ctx, tx, row.Result(conclusion))
	})
	if err != nil {
		return fmt.Errorf("updating label intent %s: %w", id, err)
	}
	return nil
}

// queueCancel locks the key of an unfinished intent and records the first cancellation. It sets first if this is
// that cancellation.
func queueCancel(batch *pgx.Batch, id uuid.UUID, actor string, first *bool) {
	batch.Queue(`
		UPDATE idempotency_keys AS k SET cancelled = true
		FROM label_intents AS i
		WHERE i.intent_id = $1 AND `+bykey.Match("k.caller_id", "i.caller_id")+` AND k.idem_key = i.idem_key AND k.state = 'started'`, id)
	batch.Queue(`
		WITH first AS (
			UPDATE label_intents SET cancelled_by = $2
			WHERE intent_id = $1 AND finished_at IS NULL AND cancelled_by IS NULL
			RETURNING intent_id
		)
		INSERT INTO carrier_calls (intent_id, kind, outcome, reason, actor)
		SELECT intent_id, 'settle', 'cancel_requested', $3, $2 FROM first`, id, actor, string(machine.Withdrawn),
	).Exec(func(tag pgconn.CommandTag) error {
		*first = tag.RowsAffected() > 0
		return nil
	})
}

// discardCancelled turns a purchase into a cancellation, because the order was cancelled while its call was open.
// It replaces the response that endLeases has just saved.
func discardCancelled(ctx context.Context, tx pgx.Tx, r *Result) error {
	r.Conclusion = r.Conclusion.Cancel()
	u := r.keyUpdate()
	_, err := tx.Exec(ctx, `
		UPDATE idempotency_keys SET response_status = $3, response_body = $4
		WHERE caller_id = $1 AND idem_key = $2`, r.Lease.Key.Caller, r.Lease.Key.Name, u.status, u.body)
	return err
}
