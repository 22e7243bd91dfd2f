package wave

import (
	"context"
	"uuid"

	"github.com/jackc/pgx/v5"

	"waybill/order/records"
	"waybill/outbox/shippable"
	"waybill/storage/audit"
)

// Confirm lets those of the intents' labels that wait for a supervisor join a wave, and returns their number. A label whose box was
// pulled counts as unprinted again, because its printout has been destroyed.
func (s Service) Confirm(ctx context.Context, intents []uuid.UUID) (int, error) {
	return s.decide(ctx, audit.Confirm, intents, `
		WITH confirmed AS (
			UPDATE labels AS l SET `+shippable.Confirm("l")+`, released_at = now()
			WHERE intent_id = ANY ($1) AND `+records.UnconfirmedSQL+` RETURNING label_id, intent_id
		), pulled AS (
			UPDATE label_prints SET printed_at = NULL, printed_by = NULL, pulled_at = NULL
			WHERE label_id = ANY (ARRAY(SELECT label_id FROM confirmed)) AND pulled_at IS NOT NULL RETURNING label_id
		), pieces AS (
			DELETE FROM piece_prints WHERE label_id = ANY (ARRAY(TABLE pulled))
		)
		SELECT intent_id FROM confirmed`)
}

// MarkPulled takes the intents' labels off the list of boxes to pull, and returns how many were on it.
func (s Service) MarkPulled(ctx context.Context, intents []uuid.UUID) (int, error) {
	return s.decide(ctx, audit.Pull, intents, `
		WITH pulled AS (
			SELECT label_id FROM labels AS l WHERE intent_id = ANY ($1) AND `+records.ToPullSQL+`
		), destroyed AS (
			DELETE FROM piece_fetches WHERE label_id = ANY (ARRAY(TABLE pulled))
		)
		INSERT INTO label_prints AS p (label_id, pulled_at) SELECT label_id, now() FROM pulled
		ON CONFLICT (label_id) DO UPDATE SET pulled_at = now()
		RETURNING (SELECT intent_id FROM labels WHERE label_id = p.label_id)`)
}

// Acknowledge takes the intents' labels off the list of stopped parcels that have left, and returns how many were on it.
func (s Service) Acknowledge(ctx context.Context, intents []uuid.UUID) (int, error) {
	return s.decide(ctx, audit.Departure, intents, `
		INSERT INTO label_prints AS p (label_id, acknowledged_at)
		SELECT label_id, now() FROM labels AS l WHERE intent_id = ANY ($1) AND `+records.UnacknowledgedSQL+`
		ON CONFLICT (label_id) DO UPDATE SET acknowledged_at = now()
		RETURNING (SELECT intent_id FROM labels WHERE label_id = p.label_id)`)
}

// decide runs a statement that returns the intents which it has changed, and audits each.
func (s Service) decide(ctx context.Context, action audit.Action, intents []uuid.UUID, sql string) (n int, err error) {
	err = s.locked(ctx, func(tx pgx.Tx) error {
		rows, _ := tx.Query(ctx, sql, intents)
		changed, err := pgx.CollectRows(rows, pgx.RowTo[uuid.UUID])
		for _, id := range changed {
			if err := audit.Record(ctx, tx, action, id.String(), ""); err != nil {
				return err
			}
		}
		n = len(changed)
		return err
	})
	return n, err
}
