package outbox

import (
	"context"
	"errors"

	"github.com/google/uuid"
	"github.com/jackc/pgx/v5"

	"waybill/outbox/internal/query"
	"waybill/outbox/internal/txn"
)

// ErrVersionConflict means that a label cannot be ordered yet in the version that is asked for: the one
// before it was not ordered by the caller, or what became of it is not known.
var ErrVersionConflict = errors.New("the previous label version is missing or unfinished")

// MayOrder tells whether the caller may order a parcel's label in this version. The first one is always
// free; a later one is a reprint, and two versions under way, or in doubt, could both be bought for one box.
// An end is never taken back, so what may be ordered now may be ordered later. The errors are
// ErrVersionConflict and ErrUnavailable.
func (o *Outbox) MayOrder(ctx context.Context, callerID string, p Parcel) error {
	if p.LabelVersion <= 1 {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, txn.Timeout)
	defer cancel()
	var ended bool
	err := o.db.QueryRow(ctx, `
		SELECT finished_at IS NOT NULL FROM label_intents
		WHERE (order_id = $1 OR order_text = $5 AND shop = $6) AND parcel_no = $2 AND label_version = $3 AND caller_id = $4`,
		p.OrderID, p.ParcelNo, p.LabelVersion-1, callerID, p.OrderText, p.Shop).Scan(&ended)
	switch {
	case errors.Is(err, pgx.ErrNoRows), err == nil && !ended:
		return ErrVersionConflict
	default:
		return txn.ReadError("label version", err)
	}
}

// reprints are the labels of a batch that were bought for a parcel which may have one already.
type reprints struct {
	intents []uuid.UUID

	// voids are the jobs for the labels that they replace, once the batch was sent.
	voids []VoidLabel
}

func (r *reprints) add(l *Label) {
	if l.Parcel.LabelVersion > 1 {
		r.intents = append(r.intents, l.IntentID)
	}
}

// queue notes which labels are replaced, and asks for the void of each whose successor was ordered with
// that wish: in the transaction that stores the successor, so that no crash comes between the two. The
// label before is the last that was bought: a version between that came to nothing has replaced none. It is
// asked for as by the caller, and under the same rules (see [Change]).
func (r *reprints) queue(batch *pgx.Batch) {
	if len(r.intents) == 0 {
		return
	}
	batch.Queue(`
		UPDATE labels AS l
		SET replaced_at = now(),
			revision = l.revision + before.asked::integer,
			void_state = CASE WHEN before.asked THEN 'requested' ELSE l.void_state END,
			void_requested_at = CASE WHEN before.asked THEN now() ELSE l.void_requested_at END,
			void_code = CASE WHEN before.asked THEN '' ELSE l.void_code END,
			void_message = CASE WHEN before.asked THEN '' ELSE l.void_message END
		FROM (
			SELECT l.label_id, i.void_previous AND l.void_state IN ('none', 'in_doubt') AS asked
			FROM unnest($1::uuid[]) AS t (intent_id)
			CROSS JOIN LATERAL (
				SELECT * FROM label_intents AS i WHERE i.intent_id = t.intent_id LIMIT 1
			) AS i
			CROSS JOIN LATERAL (
				SELECT l.label_id, l.void_state FROM labels AS l
				WHERE `+query.SameParcel("l", "i")+` AND l.discarded IS NULL
					AND l.label_version < i.label_version AND l.caller_id = i.caller_id
				ORDER BY l.label_version DESC
				LIMIT 1
				-- Its caller may be changing it.
				FOR NO KEY UPDATE
			) AS l
		) AS before
		WHERE l.label_id = before.label_id
		RETURNING l.label_id, l.carrier, before.asked`, r.intents,
	).Query(func(rows pgx.Rows) error {
		var job VoidLabel
		var asked bool
		_, err := pgx.ForEachRow(rows, []any{&job.LabelID, &job.Carrier, &asked}, func() error {
			if asked {
				r.voids = append(r.voids, job)
			}
			return nil
		})
		return err
	})
}
