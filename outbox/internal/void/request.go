package void

import (
	"context"
	"fmt"

	"github.com/google/uuid"
	"github.com/jackc/pgx/v5"
	"github.com/riverqueue/river"

	"waybill/internal/operations/audit"
	"waybill/outbox/internal/jobs"
)

// RequestUnheld requests the void of those labels that are not held, by the rule of [Request], with a job
// and an audit entry each. It returns the intents of the labels that it has changed.
func RequestUnheld(ctx context.Context, tx pgx.Tx, client *river.Client[pgx.Tx], labelIDs []uuid.UUID, detail string) ([]uuid.UUID, error) {
	rows, _ := tx.Query(ctx, `
		UPDATE labels
		SET void_state = 'requested', void_requested_at = now(), void_code = '', void_message = '', revision = revision + 1
		WHERE label_id = ANY (ARRAY(
			SELECT label_id FROM labels
			WHERE label_id = ANY ($1) AND NOT held AND void_state IN ('none', 'in_doubt')
			ORDER BY label_id
			FOR NO KEY UPDATE
		))
		RETURNING label_id, carrier, intent_id`, labelIDs)
	var voids []jobs.VoidLabel
	var intents []uuid.UUID
	var job jobs.VoidLabel
	var intentID uuid.UUID
	if _, err := pgx.ForEachRow(rows, []any{&job.LabelID, &job.Carrier, &intentID}, func() error {
		voids, intents = append(voids, job), append(intents, intentID)
		return nil
	}); err != nil {
		return nil, fmt.Errorf("requesting voids: %w", err)
	}
	for _, id := range intents {
		if err := audit.Record(ctx, tx, audit.Void, id.String(), detail); err != nil {
			return nil, err
		}
	}
	return intents, jobs.Insert(ctx, tx, client, voids)
}
