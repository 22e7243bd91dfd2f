package void

import (
	"context"
	"fmt"
	"time"
	"uuid"

	"github.com/jackc/pgx/v5"
	"github.com/riverqueue/river"

	"waybill/outbox/events"
	"waybill/outbox/shippable"
)

// implied is SQL that is true while a label l waits for a void that only follows from a cancellation or from void_previous. That void is not
// sent if the label is scanned first. A cancelled order's label cannot have left if it was never delivered, but after a restore it may have been.
const implied = `(l.void_state = 'requested' AND (l.void_requested_at IS NOT DISTINCT FROM l.replaced_at OR EXISTS (
	SELECT FROM carrier_calls AS c WHERE c.intent_id = l.intent_id AND c.outcome = 'cancel_requested' AND c.recorded_at = l.void_requested_at OFFSET 0
) OR l.discarded IS NOT DISTINCT FROM 'cancelled' AND l.lost_no = 0 AND EXISTS (
	SELECT FROM label_intents WHERE intent_id = l.intent_id AND recovery_id IS NOT NULL AND finished_at >= l.void_requested_at OFFSET 0
)))`

// Spared is SQL that is true if the refusal of a label l comes from [Spare]. The code alone could be a carrier's.
const Spared = `(l.void_state = 'refused' AND l.void_code = '` + string(Scanned) + `' AND EXISTS (
	SELECT FROM carrier_calls AS c WHERE c.intent_id = l.intent_id AND c.outcome = 'void_withdrawn' AND c.recorded_at >= l.void_requested_at OFFSET 0
))`

// Spare ends the implied void of a parcel that has already left, without asking the carrier. The void counts as refused, because
// callers wait for that state or its event. The transaction must have locked the label.
func Spare(ctx context.Context, tx pgx.Tx, client *river.Client[pgx.Tx], labelID, intentID uuid.UUID) error {
	if _, err := tx.Exec(ctx, `
		WITH refused AS (
			UPDATE labels
			SET void_state = 'refused', void_code = $3, void_message = 'not sent, because the carrier has scanned the parcel',
				void_requested_at = coalesce(void_requested_at, now()), void_failures = 0, revision = revision + 1
			WHERE label_id = $1
		)
		INSERT INTO carrier_calls (intent_id, kind, outcome, reason) VALUES ($2, 'settle', 'void_withdrawn', $3)`,
		labelID, intentID, string(Scanned)); err != nil {
		return fmt.Errorf("refusing the void of a scanned label: %w", err)
	}
	return events.Publish(ctx, tx, client, []uuid.UUID{intentID}, []events.Type{events.VoidRefused})
}

// spareIfScanned tracks a label before its implied void, because the parcel may have left. If that gives no result, the void is sent,
// because the caller wants the label withdrawn.
func (v *Voider) spareIfScanned(ctx context.Context, p *pending, deadline time.Time) (spared bool, err error) {
	if !p.unlessScanned {
		return false, nil
	}
	if !p.scanned {
		if err := v.guard.LookForScan(ctx, p.carrier, p.labelID, deadline); err != nil {
			return false, err
		}
	}
	err = v.store.txn.ByKey().QueryRow(ctx, `SELECT `+shippable.Scanned("l")+` FROM labels AS l WHERE label_id = $1`, p.labelID).Scan(&spared)
	if err != nil || !spared {
		return false, err
	}
	return true, v.store.whileUnchanged(ctx, p, func(ctx context.Context, tx pgx.Tx) error {
		return Spare(ctx, tx, v.store.river, p.labelID, p.intentID)
	})
}
