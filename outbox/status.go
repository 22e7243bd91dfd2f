package outbox

import (
	"context"
	"fmt"
	"slices"

	"github.com/google/uuid"
	"github.com/jackc/pgx/v5"

	"waybill/internal/operations/archive"
	"waybill/internal/platform/columns"
	"waybill/outbox/internal/query"
)

// statusQuery looks for an intent by its idempotency key or, failing that, by its parcel.
type statusQuery struct {
	slot
	parcel Parcel

	// pieces is the number of parcels that an order takes, or 0 to look for no overlap.
	pieces int
}

// intentStatus is the stored intent that a statusQuery found.
type intentStatus struct {
	ending

	owner       slot
	requestHash []byte
	settledBy   Settler
	hold        AccountState
	labelID     uuid.UUID
	byParcel    bool
	overlaps    bool // It shares a parcel, but has other pieces.

	// archived is true if the intent is archived. Only its id and the way it was found are then set.
	archived bool

	// The saved response, unless the key has been purged.
	keyPresent bool
	status     int
	body       []byte
}

// statusColumns selects an intent i, its key k (which may be purged) and its label l.
var statusColumns = `
	i.intent_id, i.caller_id, i.idem_key, i.request_hash, i.state, coalesce(i.settled_by, ''), i.request_id,
	coalesce(i.label_id, '00000000-0000-0000-0000-000000000000'),
	coalesce(i.carrier_code, ''), coalesce(i.carrier_message, ''),
	k.caller_id IS NOT NULL, coalesce(k.response_status, 0), k.response_body,
	coalesce(i.end_reason, ''), ` + query.HoldColumn + `,
	` + query.LabelColumns(&Label{}).SQL()

const statusJoins = `
	LEFT JOIN LATERAL (
		SELECT * FROM idempotency_keys AS k
		WHERE k.caller_id = i.caller_id AND k.idem_key = i.idem_key LIMIT 1
	) AS k ON true
	-- The label is needed only to make a purged answer again.
	LEFT JOIN LATERAL (
		SELECT * FROM labels AS l
		WHERE l.label_id = i.label_id AND k.caller_id IS NULL LIMIT 1
	) AS l ON true`

// readStatuses returns the intent of each query, or nil. LATERAL with LIMIT 1 forces index lookups.
func readStatuses(ctx context.Context, tx pgx.Tx, questions []statusQuery) ([]*intentStatus, error) {
	if len(questions) == 0 {
		return nil, nil
	}
	found, err := readStatusesByKey(ctx, tx, questions)
	if err != nil || !slices.Contains(found, nil) {
		return found, err // Most repeats are of a key that is known.
	}
	if err := readStatusesByParcel(ctx, tx, questions, found); err != nil {
		return nil, err
	}
	// After the others, to find an intent that is archived between two reads.
	if err := readArchived(ctx, tx, questions, found); err != nil {
		return nil, err
	}
	return found, readOverlapping(ctx, tx, questions, found)
}

func readStatusesByKey(ctx context.Context, tx pgx.Tx, questions []statusQuery) ([]*intentStatus, error) {
	callers, keys := make([]string, len(questions)), make([]string, len(questions))
	for i, q := range questions {
		callers[i], keys[i] = q.caller, q.key
	}
	found := make([]*intentStatus, len(questions))
	rows, _ := tx.Query(ctx, `
		SELECT t.n, `+statusColumns+`
		FROM unnest($1::text[], $2::text[]) WITH ORDINALITY AS t (caller_id, idem_key, n)
		CROSS JOIN LATERAL (
			SELECT * FROM label_intents AS i
			WHERE i.caller_id = t.caller_id AND i.idem_key = t.idem_key LIMIT 1
		) AS i`+statusJoins, callers, keys)
	if err := scanStatuses(rows, found, false); err != nil {
		return nil, fmt.Errorf("reading what %d keys stand for: %w", len(questions), err)
	}
	return found, nil
}

// readStatusesByParcel fills in the results that are still nil.
func readStatusesByParcel(ctx context.Context, tx pgx.Tx, questions []statusQuery, found []*intentStatus) error {
	var places []int64
	var references []string
	for i, q := range questions {
		if found[i] == nil {
			places = append(places, int64(i+1))
			references = append(references, query.Reference(q.parcel))
		}
	}
	rows, _ := tx.Query(ctx, `
		SELECT t.n, `+statusColumns+`
		FROM unnest($1::text[], $2::bigint[]) AS t (reference, n)
		CROSS JOIN LATERAL (
			SELECT * FROM label_intents AS i
			WHERE i.reference = t.reference LIMIT 1
		) AS i`+statusJoins, references, places)
	if err := scanStatuses(rows, found, true); err != nil {
		return fmt.Errorf("reading what %d parcels stand for: %w", len(places), err)
	}
	return nil
}

// readStatus returns the intent with an id, or nil if db does not have it.
func readStatus(ctx context.Context, db archive.Querier, id uuid.UUID) (*intentStatus, error) {
	found := make([]*intentStatus, 1)
	rows, _ := db.Query(ctx, `SELECT 1, `+statusColumns+` FROM label_intents AS i`+statusJoins+` WHERE i.intent_id = $1`, id)
	if err := scanStatuses(rows, found, false); err != nil {
		return nil, fmt.Errorf("reading label intent %s: %w", id, err)
	}
	return found[0], nil
}

// scanStatuses stores each row at the position given by its first column.
func scanStatuses(rows pgx.Rows, found []*intentStatus, byParcel bool) error {
	defer rows.Close()
	for rows.Next() {
		var (
			n int64
			s = &intentStatus{byParcel: byParcel, ending: ending{label: &Label{}}}
		)
		if err := append(columns.List(columns.Values([]any{
			&n, &s.intentID, &s.owner.caller, &s.owner.key, &s.requestHash, &s.state, &s.settledBy, &s.requestID,
			&s.labelID, &s.carrierCode, &s.carrierMessage, &s.keyPresent, &s.status, &s.body, &s.reason, &s.hold,
		}, unnamed)), query.LabelColumns(s.label)...).Scan(rows); err != nil {
			return err
		}
		found[n-1] = s
	}
	return rows.Err()
}
