package intent

import (
	"context"
	"uuid"

	"github.com/jackc/pgx/v5"

	"waybill/outbox/machine"
	"waybill/storage/audit"
)

// Abandon records the cancellation of an intent that had already ended without a label, so that its parcel no longer needs
// attention. Only the timeline and the audit log change. It is safe to repeat.
func (s *Store) Abandon(ctx context.Context, id uuid.UUID, actor string) error {
	return s.cfg.Txn.InPlainTx(context.WithoutCancel(ctx), func(ctx context.Context, tx pgx.Tx) error {
		tag, err := tx.Exec(ctx, `SELECT FROM label_intents WHERE intent_id = $1 AND state IN ('rejected', 'failed') FOR NO KEY UPDATE`, id)
		if err != nil || tag.RowsAffected() == 0 {
			return err
		}
		return RecordCancellation(ctx, tx, id, actor, string(machine.Withdrawn))
	})
}

// RecordCancellation adds the first cancellation of a finished intent to its timeline and the audit log. The transaction must have
// locked the intent or its label.
func RecordCancellation(ctx context.Context, tx pgx.Tx, id uuid.UUID, actor, reason string) error {
	tag, err := tx.Exec(ctx, `
		INSERT INTO carrier_calls (intent_id, kind, outcome, reason, actor)
		SELECT $1, 'settle', 'cancel_requested', $3, $2
		WHERE NOT EXISTS (SELECT FROM carrier_calls WHERE intent_id = $1 AND outcome = 'cancel_requested')`, id, actor, reason)
	if err != nil || tag.RowsAffected() == 0 {
		return err
	}
	return audit.Record(ctx, tx, audit.Cancel, id.String(), "")
}
