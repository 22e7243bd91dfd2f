package recovery

import (
	"context"
	"uuid"

	"github.com/jackc/pgx/v5"

	"waybill/outbox/jobs"
	"waybill/outbox/query"
	"waybill/outbox/void"
)

// review looks at the parcels of the intents that have finished. Versions finish in any order, so each
// one has its whole parcel reviewed after its commit. A review is idempotent.
func (p Planner) review(ctx context.Context, tx pgx.Tx) (int, error) {
	rows, _ := tx.Query(ctx, `
		UPDATE recovery_intents SET stage = 'done'
		WHERE intent_id = ANY (ARRAY(
			SELECT ri.intent_id FROM recovery_intents AS ri
			JOIN label_intents AS i USING (intent_id)
			WHERE ri.stage = 'planned' AND i.finished_at IS NOT NULL AND NOT EXISTS (
				SELECT FROM recovery_checks AS c WHERE c.intent_id = i.intent_id AND c.result IS NULL
			)
			LIMIT $1 FOR UPDATE OF ri SKIP LOCKED
		))
		RETURNING intent_id`, planBatch)
	ids, err := pgx.CollectRows(rows, pgx.RowTo[uuid.UUID])
	if err != nil || len(ids) == 0 {
		return 0, err
	}
	extra, replacing, err := judgeLabels(ctx, tx, ids)
	if err != nil {
		return 0, err
	}
	voids := void.Reprints{Intents: replacing}
	batch := &pgx.Batch{}
	voids.QueueSuperseded(batch, extra)
	voids.Queue(batch)
	// A parcel has many checks ahead, and those that found nothing have served their purpose.
	batch.Queue(`
		DELETE FROM recovery_checks AS c USING label_intents AS i
		WHERE i.intent_id = ANY ($1) AND c.intent_id = i.intent_id AND (c.label_version >= i.label_version OR c.parcel_no IS NOT NULL)
			AND c.result IN ('none', 'unknown')`, ids)
	if err := tx.SendBatch(ctx, batch).Close(); err != nil {
		return 0, err
	}
	return len(ids), jobs.Insert(ctx, tx, p.River, voids.Jobs)
}

// judgeLabels sorts the live labels that the recovery has stored for the intents' parcels, by intent. An
// extra label was bought after the restore, although a later version has a label from before it. The
// others may replace an earlier label, which a missing version can have prevented so far.
func judgeLabels(ctx context.Context, tx pgx.Tx, ids []uuid.UUID) (extra, replacing []uuid.UUID, err error) {
	rows, _ := tx.Query(ctx, `
		SELECT DISTINCT v.intent_id, v.label_version > 1, v.calls - v.unbegun > ri.calls AND NOT ri.by_key AND EXISTS (
			SELECT FROM label_intents AS later
			JOIN recovery_intents AS found ON found.intent_id = later.intent_id AND found.recovery_id = ri.recovery_id
			JOIN labels AS l ON l.intent_id = later.intent_id
			WHERE `+query.SameParcel("later", "v")+` AND later.label_version > v.label_version
				AND later.calls - later.unbegun = found.calls
		)
		FROM label_intents AS i
		JOIN label_intents AS v ON `+query.SameParcel("v", "i")+`
		JOIN recovery_intents AS ri ON ri.intent_id = v.intent_id
		JOIN labels AS l ON l.label_id = v.label_id
		WHERE i.intent_id = ANY ($1) AND l.void_state = 'none'`, ids)
	var id uuid.UUID
	var reprint, superseded bool
	_, err = pgx.ForEachRow(rows, []any{&id, &reprint, &superseded}, func() error {
		if superseded {
			extra = append(extra, id)
		} else if reprint {
			replacing = append(replacing, id)
		}
		return nil
	})
	return extra, replacing, err
}
