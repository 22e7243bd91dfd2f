package outbox

import (
	"cmp"
	"context"
	"fmt"

	"github.com/google/uuid"
	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"

	"waybill/carrier"
	"waybill/internal/operations/audit"
	"waybill/internal/operations/lineage"
	"waybill/outbox/internal/dispatch"
	"waybill/outbox/internal/machine"
	"waybill/outbox/internal/search"
	"waybill/outbox/internal/txn"
)

// Cancel withdraws one of the caller's orders and returns the intent. It is safe to repeat.
//
//   - With no call open, the intent is rejected at once, and the next label version may be ordered.
//   - With a call open, the intent stays unfinished until that call is resolved. It is then rejected,
//     and a label that was sold is discarded and voided.
//   - A purchased intent stays purchased, and its label's void is requested.
//
// The actor is recorded in the timeline, and in the audit log unless [WithActor] gives another. The errors
// are ErrNotFound and ErrUnavailable.
func (o *Outbox) Cancel(ctx context.Context, callerID string, id uuid.UUID, actor string) (Intent, error) {
	if _, err := o.Intent(ctx, callerID, id); err != nil {
		return Intent{}, err
	}
	leave, err := o.changes.Acquire(ctx, callerID)
	if err != nil {
		return Intent{}, err
	}
	actor = cmp.Or(carrier.Sanitise(actor), callerID)
	ctx = audit.WithDefaultActor(ctx, actor)
	err = o.withdraw(ctx, id, actor)
	leave()
	if err != nil {
		return Intent{}, err
	}
	intent, err := o.Intent(ctx, callerID, id)
	if err == nil && intent.State == Purchased {
		_, err = o.Revise(ctx, callerID, intent.LabelID, Change{Void: true}, nil)
	}
	return intent, err
}

// withdraw records a cancellation, and ends the intent if no call is open. It needs no lease.
func (o *Outbox) withdraw(ctx context.Context, id uuid.UUID, actor string) error {
	// A restored database may not have been seen by a worker yet.
	reading, cancel := context.WithTimeout(ctx, txn.Timeout)
	defer cancel()
	question, err := lineage.Question(reading, o.db)
	if err != nil {
		return txn.ReadError("lineage", err)
	}
	// A client that disconnects must not interrupt a COMMIT that is waiting for a standby.
	err = o.txn.InTx(context.WithoutCancel(ctx), "cancel", func(ctx context.Context, tx pgx.Tx) error {
		rows := make(map[uuid.UUID]claimRow, 1)
		batch := &pgx.Batch{}
		var first, lost bool
		queueCancel(batch, id, actor, &first)
		queueReadIntents(batch, []uuid.UUID{id}, o.cfg.Now(), rows)
		queueReadLost(batch, &lost)
		dispatch.QueueWake(batch, id)
		if err := tx.SendBatch(ctx, batch).Close(); err != nil {
			return err
		}
		if first {
			if err := audit.Record(ctx, tx, audit.Cancel, id.String(), ""); err != nil {
				return err
			}
		}
		row, found := rows[id]
		if first && row.progress.State == InDoubt {
			return search.Resume(ctx, tx, id)
		}
		concl, ok := machine.ConcludeIdle(row.progress)
		if !found || !ok || row.progress.State != Pending || lost || question != "" || row.loss.unmet() {
			return nil
		}
		return o.concludeUnleased(ctx, tx, []completeItem{{lease: lease{intentID: id, slot: row.owner}, order: row.order, conclusion: concl}})
	})
	if err != nil {
		return fmt.Errorf("updating label intent %s: %w", id, err)
	}
	return nil
}

// queueCancel locks the key of an unfinished intent and records the first cancellation. It sets first
// if this is that cancellation.
func queueCancel(batch *pgx.Batch, id uuid.UUID, actor string, first *bool) {
	batch.Queue(`
		UPDATE idempotency_keys AS k SET cancelled = true
		FROM label_intents AS i
		WHERE i.intent_id = $1 AND k.caller_id = i.caller_id AND k.idem_key = i.idem_key AND k.state = 'started'`, id)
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

// discardCancelled replaces the response that fence has just saved for a purchase whose order was
// cancelled while its call was open.
func discardCancelled(ctx context.Context, tx pgx.Tx, it completeItem) (completeItem, error) {
	it.conclusion = it.conclusion.Cancel()
	status, body := it.answer()
	_, err := tx.Exec(ctx, `
		UPDATE idempotency_keys SET response_status = $3, response_body = $4
		WHERE caller_id = $1 AND idem_key = $2`, it.lease.slot.caller, it.lease.slot.key, status, body)
	return it, err
}
