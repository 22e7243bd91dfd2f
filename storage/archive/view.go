package archive

import (
	"context"
	"encoding/json/v2"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/jackc/pgx/v5"

	"waybill/internal/bykey"
)

// maxViewed bounds the orders of one view, and so its memory.
const maxViewed = 20_000

// View returns db as if the archived orders a that meet a condition were still in Postgres. It serves SELECT
// statements with positional arguments. If there are no such orders, it returns db itself and false.
func View(ctx context.Context, db DB, condition string, args ...any) (Querier, bool, error) {
	rows, _ := db.Query(ctx, `
		SELECT file_id, array_agg(DISTINCT row_no::bigint ORDER BY row_no::bigint)
		FROM (SELECT a.file_id, a.row_no FROM archived_orders AS a WHERE `+condition+` LIMIT `+strconv.Itoa(maxViewed+1)+`) AS a
		GROUP BY file_id`, args...)
	numbers := make(map[int32][]int64)
	var ids []int32
	var id int32
	var inFile []int64
	var total int
	if _, err := pgx.ForEachRow(rows, []any{&id, &inFile}, func() error {
		ids, numbers[id], total = append(ids, id), inFile, total+len(inFile)
		return nil
	}); err != nil || total == 0 {
		return db, false, err
	}
	if total > maxViewed {
		return nil, false, fmt.Errorf("%w: more than %d archived orders match; query the archive's files instead", ErrUnavailable, maxViewed)
	}
	orders, err := readOrders(ctx, db, ids, numbers)
	if err != nil {
		return nil, false, err
	}
	encoded, err := json.Marshal(orders)
	return view{db, string(encoded)}, true, err
}

func readOrders(ctx context.Context, db Querier, fileIDs []int32, numbers map[int32][]int64) (orders []Order, err error) {
	files, err := Files(ctx, db, `f.file_id = ANY ($1)`, fileIDs)
	if err != nil {
		return nil, err
	}
	store, err := Located(ctx, db)
	if err != nil {
		return nil, err
	}
	for _, f := range files {
		found, err := decoded(ctx, store, f, func(content []byte) ([]Order, error) { return decodeAt[Order](content, numbers[f.ID]) })
		if err != nil {
			return nil, err
		}
		orders = append(orders, found...)
	}
	return orders, nil
}

// overlay hides each table behind a union of its rows and the archived ones, which are the JSON parameter $orders.
// Archived orders are erased. Their decisions and pieces have stayed in Postgres.
const overlay = `
	WITH archived AS (
		SELECT value AS o FROM jsonb_array_elements($orders::jsonb)
	), archived_labels AS (
		SELECT o - '{labels, timeline}'::text[] || value AS l FROM archived, jsonb_array_elements(o -> 'labels')
	), label_intents AS NOT MATERIALIZED (
		TABLE label_intents UNION ALL
		SELECT r.* FROM archived, jsonb_populate_record(NULL::label_intents, o || jsonb_build_object(
			'carrier_message', NULL, 'erased_at', o -> 'finished_at', 'cancelled_by', CASE WHEN (o -> 'cancel_requested')::boolean THEN '' END
		)) AS r
	), labels AS NOT MATERIALIZED (
		TABLE labels UNION ALL
		SELECT r.* FROM archived_labels, jsonb_populate_record(NULL::labels, l || jsonb_build_object(
			'created_by_key', l -> 'idem_key', 'void_message', '', 'note', '', 'custom_reference', '', 'document_state', 'stored', 'forms_due', false,
			'hold_released', false, 'confirmed_void', l -> 'void_requested_at'
		)) AS r
	), carrier_calls AS NOT MATERIALIZED (
		TABLE carrier_calls UNION ALL
		SELECT r.* FROM archived, jsonb_array_elements(o -> 'timeline') AS e,
			jsonb_populate_record(NULL::carrier_calls, e || jsonb_build_object('intent_id', o -> 'intent_id', 'carrier_message', '')) AS r
		WHERE NOT (e -> 'decision')::boolean
	), label_tracking AS NOT MATERIALIZED (
		TABLE label_tracking UNION ALL
		SELECT r.* FROM archived_labels, jsonb_populate_record(NULL::label_tracking, l || (l -> 'scan')) AS r WHERE l ? 'scan'
	), manifest_labels AS NOT MATERIALIZED (
		TABLE manifest_labels UNION ALL
		SELECT r.* FROM archived_labels, jsonb_populate_record(NULL::manifest_labels, l) AS r WHERE l ? 'manifest_id'
	)
	`

type view struct {
	db     DB
	orders string
}

func (v view) Query(ctx context.Context, sql string, args ...any) (pgx.Rows, error) {
	sql = strings.Replace(overlay, "$orders", "$"+strconv.Itoa(len(args)+1), 1) + sql
	return bykey.QueryUnder(ctx, v.db, bykey.NoJIT, sql, append(slices.Clip(args), v.orders)...)
}

func (v view) QueryRow(ctx context.Context, sql string, args ...any) pgx.Row {
	rows, _ := v.Query(ctx, sql, args...) // The rows repeat the error.
	return bykey.FirstRow(rows)
}
