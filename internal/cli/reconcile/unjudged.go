package reconcile

import (
	"context"
	"errors"
	"fmt"
	"strconv"

	"github.com/jackc/pgx/v5"

	"waybill/carrier"
	"waybill/reconcile"
)

// unjudgedKinds are the kinds of findings about what was read and is not judged.
const unjudgedKinds = `('row_rejected', 'id_corrupted', 'file_unreadable', 'column_missing', 'invoice_changed')`

// unjudgedQuery reads the findings about what was read on an earlier day and is not judged: a file, or a row, that could
// not be taken, and an invoice's other content. That its file is gone judges nothing. It ends
//
//   - where a person decides; one who accepts a content wants it judged, and it waits until it is, or another is that was
//     accepted later,
//   - where the content is judged, or the file is here again: this run finds itself what is wrong with it,
//   - where another file mends it: one that brings all invoices which the file held, if these lacked something; else,
//     and where nothing of it could be read, one of its name that can be, unless every night's file is called so.
//     Another carrier's rows are where they belong once the file is gone, and a file that was missing was never read.
const unjudgedQuery = `
	WITH unread AS MATERIALIZED (
		SELECT f.finding_id, i.file_id, CASE WHEN f.kind IN ('row_rejected', 'id_corrupted') THEN i.name ELSE f.line_no END AS name
		FROM findings f
		LEFT JOIN invoice_files i ON i.carrier = f.carrier AND ('x' || left(i.sha256, 16))::bit(64)::bigint = f.content
		WHERE ` + isWaiting + `
			AND f.kind IN ('row_rejected', 'id_corrupted', 'file_unreadable', 'column_missing')
			AND f.why NOT IN ('row_foreign', 'file_missing')
			-- All empty files are one content, and one that could not be opened has none.
			AND (i.sha256 <> ALL ($3) OR f.why = 'file_empty' OR f.content IS NULL)
	), held AS MATERIALIZED (
		SELECT
			l.file_id,
			bool_and(EXISTS (
				SELECT
				FROM staged_bills b
				WHERE b.bill_no >= 0 AND b.account = i.account AND b.invoice_no = i.invoice_no AND b.currency = i.currency
			)) AS here,
			-- A row that none of them lacks is another invoice's, which their coming again does not bring.
			bool_or(i.stated_cents IS NULL OR NOT i.foots) AS lacking
		FROM (SELECT DISTINCT l.file_id, l.invoice_id FROM invoice_lines l WHERE l.file_id IN (SELECT file_id FROM unread)) l
		JOIN invoices i USING (invoice_id)
		GROUP BY l.file_id
	), unjudged AS (
		SELECT u.finding_id, u.name
		FROM unread u
		LEFT JOIN held h USING (file_id)
		WHERE NOT coalesce(h.here, true) OR NOT coalesce(h.lacking, false) AND (u.name <> ALL ($4) OR EXISTS (
			SELECT
			FROM invoice_files o
			WHERE o.carrier = $1 AND o.name = u.name AND o.file_id IS DISTINCT FROM u.file_id AND o.lines > 0 AND o.rejected = 0
				AND o.sha256 <> ALL ($3)
		))
		UNION ALL
		SELECT f.finding_id, f.line_no
		FROM findings f
		LEFT JOIN invoice_contents c ON c.carrier = f.carrier AND c.account = f.account AND c.invoice_no = f.invoice_no
			AND c.currency = f.currency AND c.digest = f.content
		WHERE ` + isUnseen + `
			AND f.kind = 'invoice_changed'
			AND f.content <> ALL ($5)
			AND (f.state IN ('new', 'open') OR f.state <> 'cleared' AND c.accepted AND NOT EXISTS (
				SELECT
				FROM invoice_contents o
				WHERE o.carrier = c.carrier AND o.account = c.account AND o.invoice_no = c.invoice_no AND o.currency = c.currency
					AND o.accepted AND o.decided_at > c.decided_at AND o.digest = ANY ($5)
			))
	)
	SELECT ` + storedFinding + `, u.name
	FROM unjudged u
	JOIN findings f USING (finding_id)
	ORDER BY f.finding_id`

// unjudgedArgs are the arguments of unjudgedQuery: what this run has read, and what it judges.
func (r *reconciliation) unjudgedArgs() []any {
	names, contents := []string{}, []string{}
	for _, f := range r.files {
		contents = append(contents, f.sha256)
		if f.refused == nil && f.lines > 0 {
			names = append(names, f.name)
		}
	}
	judged := []int64{}
	for _, i := range r.ledger.Invoices() {
		judged = append(judged, i.Digests...)
	}
	return []any{r.settings.carrier, dayOf(r.state.asOf), contents, names, judged}
}

// unjudged tells whether anything that was read, by this run or an earlier one, waits to be judged.
func (r *reconciliation) unjudged(ctx context.Context) (there bool, err error) {
	if err := r.state.flush(); err != nil {
		return false, err
	}
	err = r.conn.QueryRow(ctx, `
		SELECT EXISTS (SELECT FROM staged_findings WHERE kind IN `+unjudgedKinds+` AND state IN ('new', 'open'))
			OR EXISTS (`+unjudgedQuery+`)`, r.unjudgedArgs()...).Scan(&there)
	if err != nil {
		return false, fmt.Errorf("looking for what is not judged: %w", err)
	}
	return there, nil
}

// keepUnread keeps the findings of a run that could read none of its files, and ends without a report.
func (r *reconciliation) keepUnread(ctx context.Context) error {
	if r.state == nil || r.state.preview {
		return nil
	}
	if err := r.state.flush(); err != nil {
		return err
	}
	err := pgx.BeginFunc(ctx, r.conn, func(tx pgx.Tx) error {
		return errors.Join(r.keepFiles(ctx, tx), r.keepUnjudged(ctx, tx))
	})
	if err != nil {
		return fmt.Errorf("keeping what could not be read: %w", err)
	}
	return nil
}

// keepUnjudged keeps those findings that nobody could make again once the files are gone. What a file says that an
// earlier run has read was judged, or reported, then: an old report that is made again finds nothing new.
func (r *reconciliation) keepUnjudged(ctx context.Context, tx pgx.Tx) error {
	known := []string{}
	for _, f := range r.files {
		if _, read := r.state.seen[seenFile{f.name, f.sha256}]; read {
			known = append(known, f.name)
		}
	}
	_, err := tx.Exec(ctx, `
		INSERT INTO findings
		SELECT DISTINCT ON (finding_id) *
		FROM staged_findings
		WHERE kind IN `+unjudgedKinds+`
			AND NOT (kind = 'invoice_changed' AND line_no = ANY ($1))
		ORDER BY finding_id
		ON CONFLICT (finding_id) DO NOTHING`, known)
	return err
}

func scanUnjudged(row pgx.CollectableRow) (reconcile.Finding, error) {
	var file string
	f, err := scanFindingAnd(row, &file)
	if err != nil {
		return f, err
	}
	f.Source.File = file
	f.Advice = "The file is gone and this was never read: bring the file mended, or acknowledge the finding."
	switch f.Kind {
	case reconcile.InvoiceChanged:
		f.Difference = carrier.Money{} // What is owed is not said by which content is valid.
		f.Advice = "The file is gone and this content was never judged: if it is valid, accept it and bring the file again; if not, acknowledge the finding."
	case reconcile.RowRejected, reconcile.IDCorrupted:
		f.Source.Row, err = strconv.Atoi(f.LineNo)
		f.LineNo = ""
	default:
	}
	return f, err
}
