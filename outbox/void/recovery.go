package void

import (
	"context"
	"fmt"
	"slices"
	"uuid"

	"github.com/jackc/pgx/v5"
	"github.com/riverqueue/river"

	"waybill/carrier"
	"waybill/internal/columns"
	"waybill/outbox/accountstate"
	"waybill/outbox/events"
	"waybill/outbox/jobs"
	"waybill/outbox/machine"
	"waybill/storage/audit"
)

// Adopt marks the stored labels as void that a lookup at the named account has shown as void. A label
// must match in id, number and reference, because carriers reuse each of them.
func Adopt(ctx context.Context, tx pgx.Tx, client *river.Client[pgx.Tx], carrierName string, voided []carrier.Label) error {
	if len(voided) == 0 {
		return nil
	}
	rows, _ := tx.Query(ctx, `
		WITH adopted AS (
			UPDATE labels AS l
			SET void_state = 'voided', voided_at = now(), void_requested_at = coalesce(l.void_requested_at, now()),
				void_code = '', void_message = '', revision = l.revision + 1
			FROM unnest($2::text[], $3::text[], $4::text[]) AS t (id, tracking_no, reference)
			WHERE l.carrier = $1 AND l.tracking_no = t.tracking_no AND l.carrier_label_id = t.id AND l.reference = t.reference
				AND l.void_state = 'none'
			RETURNING l.intent_id
		)
		INSERT INTO carrier_calls (intent_id, kind, outcome, reason) SELECT intent_id, 'void', $5, $6 FROM adopted
		RETURNING intent_id`, carrierName,
		columns.Values(voided, func(l *carrier.Label) string { return carrier.Sanitise(l.ID) }),
		columns.Values(voided, func(l *carrier.Label) string { return carrier.Sanitise(l.TrackingNo) }),
		columns.Values(voided, func(l *carrier.Label) string { return l.Reference }),
		string(carrier.Voided), reasonFound)
	intents, err := pgx.CollectRows(rows, pgx.RowTo[uuid.UUID])
	if err != nil {
		return fmt.Errorf("recording voids that a lookup has shown: %w", err)
	}
	return Announce(ctx, tx, client, intents)
}

// Announce publishes that the labels of the intents are void.
func Announce(ctx context.Context, tx pgx.Tx, client *river.Client[pgx.Tx], intents []uuid.UUID) error {
	if len(intents) == 0 {
		return nil
	}
	return events.Publish(ctx, tx, client, intents, slices.Repeat([]events.Type{events.LabelVoided}, len(intents)))
}

// QueueSuperseded requests the void of the intents' labels, which a later version had replaced before
// they were bought.
func (r *Reprints) QueueSuperseded(batch *pgx.Batch, intents []uuid.UUID) {
	if len(intents) == 0 {
		return
	}
	batch.Queue(`
		WITH requested AS (
			UPDATE labels AS l
			SET void_state = 'requested', void_requested_at = now(), replaced_at = coalesce(replaced_at, now()), revision = revision + 1
			WHERE intent_id = ANY ($1) AND (void_state = 'none' OR `+Automatic+`)
			RETURNING label_id, intent_id, carrier
		), noted AS (
			INSERT INTO carrier_calls (intent_id, kind, outcome, reason) SELECT intent_id, 'settle', 'void_requested', $2 FROM requested
		), audited AS (
			`+audit.Insert+`SELECT $3, $4, intent_id::text, 'a later version was recovered' FROM requested
		)
		SELECT label_id, carrier FROM requested`, intents, string(machine.EndSuperseded), accountstate.SystemActor, string(audit.Void),
	).Query(func(rows pgx.Rows) error {
		var job jobs.VoidLabel
		_, err := pgx.ForEachRow(rows, []any{&job.LabelID, &job.Carrier}, func() error {
			r.Jobs = append(r.Jobs, job)
			return nil
		})
		return err
	})
}
