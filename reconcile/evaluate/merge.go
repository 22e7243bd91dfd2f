package evaluate

import (
	"context"
	"crypto/sha256"
	"fmt"

	"github.com/jackc/pgx/v5"

	"waybill/reconcile"
)

// Several copies of one invoice may share rows, which must count once. A feed's row is identified by its transaction id, and
// the largest amount wins, so that a completed payment replaces a pending one. An invoice's row is identified by its content.
// Equal rows within one copy are numbered, and all count. The result is cached in reconcile_merges.

const mergeTables = `
	CREATE TEMPORARY TABLE merge_rows (
		invoice_id bigint, row_no integer, lines bigint, cents bigint, tracking_no text, informative_lines bigint, informative_cents bigint,
		identity text COLLATE "C", PRIMARY KEY (invoice_id, row_no)
	);
	CREATE INDEX ON merge_rows (identity);
	CREATE TEMPORARY TABLE merge_parts (LIKE reconcile_merges)`

// identifyRows stores the rows of a page of lines. A row may be read twice if it is archived meanwhile.
const identifyRows = `
	INSERT INTO merge_rows
	SELECT invoice_id, row_no, count(*), sum(cents), max(tracking_no),
		count(*) FILTER (WHERE informative), coalesce(sum(cents) FILTER (WHERE informative), 0),
		CASE WHEN @feed THEN min(reconcile_key(line_no))
		ELSE sum(hashtextextended(concat_ws(' ', reconcile_key(tracking_no), reconcile_key(line_no), cents), 0))::text END
	FROM page GROUP BY invoice_id, row_no
	ON CONFLICT DO NOTHING`

// rankRows decides which rows of a page count. A page has all rows of each of its identities.
const rankRows = `
	INSERT INTO merge_parts
	WITH parcel_rows AS (
		-- A transaction for several parcels has a row for each.
		SELECT *, CASE WHEN min(nullif(tracking_no, '')) OVER same <> max(tracking_no) OVER same THEN reconcile_key(tracking_no) END AS parcel
		FROM page WINDOW same AS (PARTITION BY identity)
	), ranked AS (
		SELECT *, (row_number() OVER same = 1)::integer AS counts, cents NOT IN (0, lag(cents, 1, cents) OVER same) AS conflict
		FROM (SELECT *, row_number() OVER (PARTITION BY identity, parcel, invoice_id ORDER BY abs(cents) DESC, row_no) AS nth FROM parcel_rows) AS r
		WINDOW same AS (
			PARTITION BY identity, parcel, nth
			ORDER BY abs(cents) DESC, cents DESC, lines DESC, tracking_no DESC,
				CASE WHEN @feed THEN invoice_id ELSE array_position(@copies::bigint[], invoice_id) END
		)
	)
	SELECT @merge_key, invoice_id, array_agg(row_no) FILTER (WHERE counts = 0), sum(counts * (lines - informative_lines)),
		sum(counts * (cents - informative_cents)), sum(counts * informative_lines), sum(counts * informative_cents),
		count(*) FILTER (WHERE conflict)
	FROM ranked GROUP BY invoice_id`

const cacheMerge = `
	INSERT INTO reconcile_merges
	SELECT merge_key, invoice_id, nullif(ARRAY(SELECT unnest(duplicate_rows) FROM merge_parts d WHERE d.invoice_id = p.invoice_id), '{}'),
		sum(lines), sum(cents), sum(informative_lines), sum(informative_cents), sum(conflicts)
	FROM merge_parts p GROUP BY merge_key, invoice_id`

// merge returns the totals of the rows of some copies that count.
func (e *evaluation) merge(ctx context.Context, parts []*reconcile.Copy) (u reconcile.Union, err error) {
	key, ids := mergeKey(parts)
	var cached bool
	read := func(ctx context.Context) error {
		return e.conn.QueryRow(ctx, `
			SELECT count(*) > 0, coalesce(sum(lines), 0), coalesce(sum(cents), 0), coalesce(sum(informative_lines), 0),
				coalesce(sum(informative_cents), 0), coalesce(sum(conflicts), 0)
			FROM reconcile_merges WHERE merge_key = $1`, key,
		).Scan(&cached, &u.Lines.Count, &u.Lines.Cents, &u.Informative.Count, &u.Informative.Cents, &u.Conflicts)
	}
	if err = read(ctx); err == nil && !cached {
		args := pgx.NamedArgs{"merge_key": key, "copies": ids, "feed": parts[0].Origin != ""}
		err = inOrder(ctx, e.startMerge,
			e.overLines(ids, pages{columns: `*`, writes: []string{identifyRows}, args: args}), e.analyze("merge_rows (identity)"),
			e.inPages(pages{columns: `*`, from: `merge_rows`, where: `true`, order: []column{{"identity", "text"}}, writes: []string{rankRows}, args: args}),
			e.statements("caching a merge", cacheMerge), read)
	}
	if err != nil {
		return u, fmt.Errorf("merging the copies of invoice %s: %w", parts[0].InvoiceNo, err)
	}
	return u, nil
}

func (e *evaluation) startMerge(ctx context.Context) error {
	statement := `TRUNCATE merge_rows, merge_parts`
	if !e.conn.tables["merge_rows"] {
		e.conn.tables["merge_rows"], statement = true, mergeTables
	}
	return e.exec(ctx, "starting a merge", statement)
}

// mergeKey names a list of copies. Copies never change, so a cached merge stays valid.
func mergeKey(parts []*reconcile.Copy) (key string, ids []int64) {
	for _, p := range parts {
		ids = append(ids, p.ID)
	}
	return fmt.Sprintf("%.12x", sha256.Sum256(fmt.Append(nil, ids))), ids
}

// stageDuplicates lists the rows in scope that another copy already supplies. Each copy's list is unpacked only once.
func (e *evaluation) stageDuplicates(ctx context.Context) error {
	const merged = `EXISTS (SELECT FROM staged_bills WHERE merge_key <> '')`
	return inOrder(ctx, e.statements("reading repeated rows", `
		WITH due AS (
			INSERT INTO unpacked_copies
			SELECT invoice_id, merge_key FROM staged_bills
			WHERE merge_key <> '' AND invoice_id IN (SELECT invoice_id FROM scope_lines) AND `+merged+`
			ON CONFLICT DO NOTHING RETURNING *
		)
		INSERT INTO duplicate_rows
		SELECT invoice_id, unnest(ARRAY(SELECT unnest(duplicate_rows) FROM reconcile_merges m WHERE (m.merge_key, m.invoice_id) = (due.merge_key, due.invoice_id)))
		FROM due ON CONFLICT DO NOTHING`),
		e.fill("staged_duplicates", `
			SELECT d.* FROM (SELECT invoice_id, row_no FROM scope_lines WHERE EXISTS (TABLE duplicate_rows)) AS s,
				LATERAL (SELECT * FROM duplicate_rows d WHERE (d.invoice_id, d.row_no) = (s.invoice_id, s.row_no) OFFSET 0) AS d`))
}
