package void

import (
	"context"
	"fmt"
	"uuid"

	"github.com/jackc/pgx/v5"
	"github.com/riverqueue/river"

	"waybill/carrier"
	"waybill/outbox/jobs"
	"waybill/storage/audit"
)

// requestable is SQL for the rule of [Request] about a label l. It also lets a request take over an automatic void, which
// could otherwise still be withdrawn.
var requestable = `(l.void_state IN ('none', 'in_doubt') OR l.void_state = 'refused' AND l.void_code = '` + carrier.CodeVoidNotOffered + `'
	OR ` + Spared + ` OR ` + Automatic + `)`

// RequestUnheld requests the void of those labels that are not held, by the rule of [Request].
func RequestUnheld(ctx context.Context, tx pgx.Tx, client *river.Client[pgx.Tx], labelIDs []uuid.UUID, detail string) error {
	_, err := request(ctx, tx, client, labelIDs, `NOT l.held AND `+requestable, detail)
	return err
}

// TakeOver makes a label's automatic void an ordinary one. A deliberate request also takes over the void of a cancellation or of
// void_previous, and is sent whatever tracking shows.
func TakeOver(ctx context.Context, tx pgx.Tx, client *river.Client[pgx.Tx], labelID uuid.UUID, deliberate bool) error {
	condition := Automatic
	if deliberate {
		condition = `(` + Automatic + ` OR ` + implied + `)`
	}
	_, err := request(ctx, tx, client, []uuid.UUID{labelID}, condition, "")
	return err
}

// request requests the void of the labels l that meet a condition, with a job and an audit entry each. It returns their intents.
func request(ctx context.Context, tx pgx.Tx, client *river.Client[pgx.Tx], labelIDs []uuid.UUID, condition, detail string) ([]uuid.UUID, error) {
	rows, _ := tx.Query(ctx, `
		UPDATE labels
		SET void_state = 'requested', void_requested_at = now(), void_code = '', void_message = '', revision = revision + 1
		WHERE label_id = ANY (ARRAY(
			SELECT label_id FROM labels AS l
			WHERE label_id = ANY ($1) AND `+condition+`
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
