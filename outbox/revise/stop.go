package revise

import (
	"context"
	"uuid"

	"github.com/jackc/pgx/v5"

	"waybill/outbox/internal/intent"
	"waybill/outbox/machine"
	"waybill/outbox/query"
	"waybill/outbox/shippable"
	"waybill/outbox/void"
	"waybill/storage/audit"
)

// Cancel records the cancellation of a label's order, and requests the void unless the carrier has scanned the label.
func (s Service) Cancel(ctx context.Context, callerID string, labelID uuid.UUID, actor string) error {
	_, err := s.run(ctx, Transaction{River: s.river, CallerID: callerID, ID: labelID, Change: Change{Void: true}, canceller: actor})
	return err
}

// spares reports whether the change is a cancellation that comes after the parcel has left.
func (t *Transaction) spares(l query.Label) bool {
	return t.canceller != "" && l.Scan.State == string(void.Scanned)
}

// recordDecisions stores who has stopped the parcel, which matters even if the label's fields stay as they were before.
func (t *Transaction) recordDecisions(ctx context.Context, tx pgx.Tx, before query.Label) error {
	if t.Change.Void && before.VoidState == void.Requested {
		if err := void.TakeOver(ctx, tx, t.River, t.ID, t.canceller == ""); err != nil {
			return err
		}
	}
	switch {
	case t.canceller != "":
		return t.recordCancellation(ctx, tx, before)
	case t.Change.Held != nil && *t.Change.Held && audit.ByOperator(ctx):
		return holdParcel(ctx, tx, before)
	}
	return nil
}

func (t *Transaction) recordCancellation(ctx context.Context, tx pgx.Tx, before query.Label) error {
	reason := string(machine.Withdrawn)
	switch {
	case t.spares(before) && (before.VoidState == void.None || before.VoidState == void.Refused):
		reason = string(void.Scanned)
	case audit.ByOperator(ctx):
		reason = shippable.ParcelStopped
	}
	err := intent.RecordCancellation(ctx, tx, before.IntentID, t.canceller, reason)
	if err == nil && t.spares(before) && before.VoidState == void.None {
		return void.Spare(ctx, tx, t.River, t.ID, before.IntentID)
	}
	return err
}

// holdParcel makes a label's hold an operator's, which passes to the next version. If that is already bought, it is held at once.
func holdParcel(ctx context.Context, tx pgx.Tx, before query.Label) error {
	tag, err := tx.Exec(ctx, `
		WITH l AS (
			-- A new hold has already raised the revision.
			UPDATE labels SET held_by_operator = true, revision = revision + $2::boolean::integer WHERE label_id = $1 AND NOT held_by_operator RETURNING *
		)
		SELECT inherit_hold(`+shippable.ReplacedBy("l")+`, l.label_version) FROM l`, before.ID, before.Held)
	if err != nil || tag.RowsAffected() == 0 || !before.Held {
		return err
	}
	return audit.Record(ctx, tx, audit.Hold, before.IntentID.String(), "")
}
