package archiver

import (
	"context"
	"fmt"
	"time"

	"github.com/jackc/pgx/v5"

	"waybill/storage/archive"
)

// dayCopies is a common table expression of the archived copies of each day that count now. A day without any has a
// row of NULLs. A merge's key determines its repeated rows. Its placeholder is a condition on the files f.
const dayCopies = `
	WITH counting AS MATERIALIZED (
		SELECT copy::bigint AS invoice_id, coalesce((t.detail -> 'informative')::boolean, false) AS informative, t.detail ->> 'merge_key' AS merge_key
		FROM invoice_totals AS t, jsonb_array_elements_text(coalesce(t.detail -> 'copies', jsonb_build_array(t.invoice_id))) AS copy
	), copies AS (
		SELECT DISTINCT f.day, c.*
		FROM archive_files AS f CROSS JOIN unnest(f.invoice_ids) AS id LEFT JOIN counting AS c ON c.invoice_id = id
		WHERE f.dataset = 'invoice_lines' AND %s
	), sums AS (
		SELECT day, encode(sha256(convert_to(string_agg(c::text, '' ORDER BY invoice_id), 'UTF8')), 'hex') AS sum FROM copies AS c GROUP BY day
	)`

// refreshCopies rewrites the lists of the copies that count, for the days on which they have changed. A later file or
// decision can replace a copy whose lines are archived.
func (a *Archiver) refreshCopies(ctx context.Context) error {
	var days []time.Time
	err := a.inTurn(ctx, func(tx pgx.Tx) error {
		if _, err := tx.Exec(ctx, `SET LOCAL enable_hashjoin = on;`+fmt.Sprintf(dayCopies, `true`)+`
			UPDATE archive_files AS f SET copies_sum = NULL FROM sums AS s WHERE f.day = s.day AND f.copies_sum <> s.sum`); err != nil {
			return err
		}
		return tx.QueryRow(ctx, `SELECT ARRAY(SELECT DISTINCT day FROM archive_files WHERE dataset = 'invoice_lines' AND copies_sum IS NULL)`).Scan(&days)
	})
	for ; err == nil && len(days) > 0; days = days[1:] {
		err = a.inTurn(ctx, func(tx pgx.Tx) error { return a.writeCopies(ctx, tx, days[0]) })
	}
	if err != nil {
		return fmt.Errorf("listing the invoice copies that count: %w", err)
	}
	return nil
}

func (a *Archiver) writeCopies(ctx context.Context, tx pgx.Tx, day time.Time) error {
	if err := a.requireOwner(ctx, tx); err != nil {
		return err
	}
	rows, _ := tx.Query(ctx, fmt.Sprintf(dayCopies, `f.day = $1`)+`, recorded AS (
			UPDATE archive_files SET copies_sum = (SELECT sum FROM sums) WHERE dataset = 'invoice_lines' AND day = $1
		)
		SELECT invoice_id, informative, coalesce(m.duplicate_rows, '{}')
		FROM copies LEFT JOIN reconcile_merges AS m USING (merge_key, invoice_id)
		WHERE invoice_id IS NOT NULL
		ORDER BY invoice_id`, day)
	copies, err := pgx.CollectRows(rows, pgx.RowToStructByPos[archive.Copy])
	if err != nil {
		return err
	}
	content, err := archive.Encode(copies)
	if err != nil {
		return err
	}
	return a.put(ctx, archive.CopiesKey(day), content)
}
