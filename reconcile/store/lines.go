package store

import (
	"cmp"
	"context"
	"errors"
	"strconv"

	"github.com/jackc/pgx/v5"

	"waybill/carrier/invoice"
	"waybill/reconcile"
	"waybill/reconcile/internal/record"
	"waybill/storage/archive"
)

// InvoiceContent describes what an invoice consists of.
type InvoiceContent struct {
	// Buckets are those that have lines, in the order of reports. An invoice that only an earlier release
	// has evaluated has none.
	Buckets []BucketTotal
	// Files are the files that its lines come from.
	Files []StoredFile
	// Repeated sums the listed feed transactions that count on another day instead.
	Repeated reconcile.Sum
	// Causes explain the difference between its total and the quoted prices, largest first.
	Causes []reconcile.CauseTotal
}

// BucketTotal is the lines of an invoice in one bucket.
type BucketTotal struct {
	Bucket string
	reconcile.Sum
}

// Line is a stored invoice line. Kind is the reader's; the charges in the rules may override it.
type Line struct {
	File             string
	Row              int
	LineNo           string
	Kind             invoice.Kind
	TrackingNo, Text string
	ShipDate         invoice.Date
	Cents            int64
}

func (s *Store) detail(ctx context.Context, i Invoice) (d record.InvoiceDetail, err error) {
	id, _ := strconv.ParseInt(i.id, 10, 64) // A withdrawn invoice has no row.
	err = s.db.QueryRow(ctx, `SELECT coalesce(detail, jsonb_build_object('copies', ARRAY[invoice_id])) FROM invoice_totals WHERE invoice_id = $1`, id).Scan(&d)
	if errors.Is(err, pgx.ErrNoRows) {
		err = nil
	}
	return d, err
}

// InvoiceContent returns the bucket totals and source files of an invoice from [Store.Invoice] or a list.
func (s *Store) InvoiceContent(ctx context.Context, i Invoice) (InvoiceContent, error) {
	d, err := s.detail(ctx, i)
	if err != nil {
		return InvoiceContent{}, err
	}
	content := InvoiceContent{Repeated: d.Repeated}
	if content.Causes, err = s.withWithheld(ctx, i, d.Causes); err != nil {
		return content, err
	}
	for b := range reconcile.Buckets {
		if sum, ok := d.Buckets[b.String()]; ok {
			content.Buckets = append(content.Buckets, BucketTotal{b.String(), sum})
		}
	}
	content.Files, err = s.storedFiles(ctx, `
		f.sha256 IN (SELECT sha256 FROM invoices JOIN invoice_files USING (file_id) WHERE invoice_id = ANY ($1))`, nil, d.Copies)
	return content, err
}

// InvoiceLines returns one page of an invoice's lines, in the order of its files.
func (s *Store) InvoiceLines(ctx context.Context, i Invoice, p Paging) (Page[Line], error) {
	after, err := p.after("lines")
	if err != nil {
		return Page[Line]{}, err
	}
	var items []Line
	err = s.eachLine(ctx, i, lineQuery{offset: max(after.key, 0), limit: new(p.limit() + 1)}, func(l Line) error {
		items = append(items, l)
		return nil
	})
	return pageOf(items, p, func(Line) cursor { return cursor{"lines", max(after.key, 0) + int64(p.limit()), "-"} }), err
}

// EachInvoiceLine streams all lines of an invoice.
func (s *Store) EachInvoiceLine(ctx context.Context, i Invoice, each func(Line) error) error {
	return s.eachLine(ctx, i, lineQuery{}, each)
}

// lineQuery selects a range of an invoice's lines.
type lineQuery struct {
	offset int64
	limit  *int
	// column is an optional expression about each line s, which is scanned into target. Its args begin at $6.
	column string
	target any
	args   []any
}

func (s *Store) eachLine(ctx context.Context, i Invoice, q lineQuery, each func(Line) error) error {
	d, err := s.detail(ctx, i)
	if err != nil {
		return err
	}
	return archive.WithLines(ctx, s.db, func(tx pgx.Tx, lines string) error {
		return readLines(ctx, tx, lines, d, q, each)
	}, `f.invoice_ids && $1::bigint[]`, d.Copies)
}

func readLines(ctx context.Context, tx pgx.Tx, lines string, d record.InvoiceDetail, q lineQuery, each func(Line) error) error {
	rows, _ := tx.Query(ctx, `
		SELECT (SELECT name FROM invoice_files f WHERE f.file_id = s.file_id), row_no, line_no, kind,
			coalesce(nullif(tracking_no, ''), nullif(master_no, ''), carrier_label_id), charge_text, ship_date, cents, `+cmp.Or(q.column, "NULL")+`
		FROM (
			SELECT * FROM `+lines+` s
			WHERE invoice_id = ANY ($1) AND ($2 OR NOT informative)
				AND (invoice_id, row_no) NOT IN (SELECT invoice_id, unnest(duplicate_rows) FROM reconcile_merges WHERE merge_key = $3)
			ORDER BY file_id, row_no, length(line_no), line_no, cents, kind, charge_text
			OFFSET $4 LIMIT $5
		) AS s
		ORDER BY file_id, row_no, length(line_no), line_no, cents, kind, charge_text`, append([]any{d.Copies, d.Informative, d.MergeKey, q.offset, q.limit}, q.args...)...)
	var l Line
	_, err := pgx.ForEachRow(rows, []any{&l.File, &l.Row, &l.LineNo, &l.Kind, &l.TrackingNo, &l.Text, record.Date(&l.ShipDate), &l.Cents, q.target},
		func() error { return each(l) })
	return err
}
