package store

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"

	"github.com/jackc/pgx/v5"

	"waybill/carrier"
	"waybill/internal/operations/audit"
	"waybill/reconcile"
	"waybill/reconcile/ingest"
	"waybill/reconcile/internal/record"
	"waybill/reconcile/invoice"
)

// File is the outcome of ingesting one file.
type File struct {
	ingest.Reading
	// IDs has the id of the stored reading for each carrier. It is empty if nothing was stored.
	IDs map[string]int64
	// Known is true if the same bytes had already been read with the same options.
	Known bool
	// Withdrawn is true if a person has withdrawn these bytes. They are stored, but do not count.
	Withdrawn bool
	// EarlierCarriers lists the carriers that had an earlier reading of these bytes, which may include [Unassigned].
	EarlierCarriers []string
}

// Problem returns a fault that is not stored, and that the caller must therefore report, or nil.
func (f File) Problem() *invoice.FileError {
	switch {
	case len(f.IDs) == 0 && f.Refused != nil:
		return f.Refused
	case f.Foreign > 0:
		return &invoice.FileError{Fault: invoice.RowForeign, Advice: fmt.Sprintf(
			"%d of its rows belong to another account. Name that account, or give the file to `reconcile nightly` in a source without `carrier`", f.Foreign)}
	}
	return nil
}

// Failed returns the outcome for an input that could not be opened.
func Failed(name string, err error) File {
	return File{Reading: ingest.Reading{Name: carrier.Sanitise(name), Refused: ingest.Fault(err)}}
}

// Ingestion is a request to store an input.
type Ingestion struct {
	Name    string
	Content io.Reader
	Options ingest.Options
	// Received is the day on which the input arrived.
	Received invoice.Date
	// OnLine, if set, is called for each line stored.
	OnLine func()
}

// Ingest stores each file of an input in one transaction. It is idempotent. Reading the same bytes
// with other options supersedes the earlier reading, unless the new one fails on more rows. Each new
// reading is recorded in the audit log; see outbox.WithActor. A file with remembered headings is read with their
// column map; see [Store.Recall].
func (s *Store) Ingest(ctx context.Context, in Ingestion) ([]File, error) {
	mapping, err := s.LastMapping(ctx)
	if err != nil {
		return nil, err
	}
	if in.Options.Recall == nil && mapping > 0 {
		in.Options.Recall = s.Recall(in.Options.Carrier)
	}
	var files []File
	err = ingest.Unpack(ctx, in.Name, in.Content, func(f *ingest.File) (err error) {
		w := writer{Ingestion: in, file: f, result: File{IDs: make(map[string]int64)}}
		if w.Options, err = in.Options.For(ctx, f); err != nil {
			return err
		}
		if w.Options, err = s.WithFilings(ctx, w.Options, f.SHA256); err != nil {
			return err
		}
		err = pgx.BeginFunc(ctx, s.db, func(tx pgx.Tx) error { return w.write(ctx, tx) })
		if errors.Is(err, errDiscard) {
			w.result.IDs, w.result.Lines, err = nil, 0, nil
		}
		if err == nil {
			err = s.db.QueryRow(ctx, `SELECT $1 IN `+record.Withdrawn, f.SHA256).Scan(&w.result.Withdrawn)
		}
		files = append(files, w.result)
		return err
	})
	if fault, ok := errors.AsType[*invoice.FileError](err); ok {
		return append(files, Failed(in.Name, fault)), nil
	}
	if err != nil {
		return nil, fmt.Errorf("ingesting %q: %w", in.Name, err)
	}
	return files, nil
}

// errDiscard rolls back a reading that is not worth storing.
var errDiscard = errors.New("reading discarded")

// writer stores one reading of one file.
type writer struct {
	Ingestion
	file   *ingest.File
	tx     pgx.Tx
	lines  copier
	copies ingest.Copies
	result File

	// earlier are the ids of the readings that this one supersedes; earlierLines is their size.
	earlier      []int64
	earlierLines int64
}

func (w *writer) write(ctx context.Context, tx pgx.Tx) (err error) {
	w.tx, w.lines = tx, copier{conn: tx.Conn()}
	if err := w.supersede(ctx); err != nil || w.result.Known {
		return err
	}
	r := &w.result
	r.Reading, err = w.file.Read(ctx, w.Options, func(sheet int, l invoice.Line) error { return w.add(ctx, sheet, l) })
	if err := cmp.Or(err, w.lines.flush(ctx)); err != nil {
		return err
	}
	fault := r.Refused
	if fault == nil && r.Rejected > 0 {
		fault = invoice.Unreadable("%s", r.Rejections[0].Advice)
	}
	switch {
	case fault != nil && r.Lines < w.earlierLines:
		r.Refused = invoice.Unreadable("%s (the earlier reading of this file still counts)", fault.Advice)
		return errDiscard
	case fault != nil && len(r.IDs) == 0:
		_, err = w.fileID(ctx, cmp.Or(w.Options.Carrier, Unassigned))
	}
	if err != nil {
		return err
	}
	if err := w.finish(ctx); err != nil || len(r.IDs) == 0 {
		return err
	}
	return audit.Record(ctx, tx, audit.Import, r.Name, r.auditDetail())
}

// auditDetail identifies the content, because a name can be reused for another file.
func (f File) auditDetail() string {
	detail := audit.Count(f.Lines, "line") + " for " + strings.Join(slices.Sorted(maps.Keys(f.IDs)), ", ")
	if f.Rejected > 0 {
		detail += "; " + audit.Count(f.Rejected, "row") + " rejected"
	}
	if f.Refused != nil {
		detail += "; not read to its end"
	}
	return fmt.Sprintf("%s; SHA-256 %.12s", detail, f.SHA256)
}

// readsAlike is true of a stored reading "f" of reader version 3 or 4 that version 5, with the options $3, would only repeat. A reading
// also stays if its account number has separators, because the ids of its findings depend on that spelling.
const readsAlike = `regexp_replace(options, '^v[34] ', 'v5 ') = $3 AND rejected = 0 AND CASE
	WHEN format IN ('usps-eps', 'easypost-payments') THEN starts_with(options, 'v4 ')
	WHEN format IN ('ups', 'fedex', 'fedex-intl') THEN EXISTS (SELECT FROM invoices i WHERE i.file_id = f.file_id AND i.account ~ '[.,]')
	ELSE format <> ''
END`

// supersede retires earlier readings of the file, unless they used the same options.
func (w *writer) supersede(ctx context.Context) error {
	if _, err := w.tx.Exec(ctx, `SELECT pg_advisory_xact_lock(hashtextextended('waybill ingest ' || $1, 0))`, w.file.SHA256); err != nil {
		return err
	}
	var known File
	err := w.tx.QueryRow(ctx, `
		SELECT coalesce(bool_and(options = $3 OR `+readsAlike+`), false), coalesce(jsonb_agg(reading) -> 0, '{}'), jsonb_object_agg(carrier, file_id),
			array_agg(file_id), coalesce(sum(lines), 0)::bigint
		FROM invoice_files f
		WHERE sha256 = $1 AND NOT superseded AND ($2 = '' OR carrier IN ($2, $4))`,
		w.file.SHA256, w.Options.Carrier, w.Options.String(), Unassigned,
	).Scan(&known.Known, &known.Reading, &known.IDs, &w.earlier, &w.earlierLines)
	if err != nil || known.Known {
		known.Name = w.file.Name
		w.result = known
		return err
	}
	w.result.EarlierCarriers = slices.Collect(maps.Keys(known.IDs))
	// An invoice that was stored whole from several files outlives a new reading of one of them.
	_, err = w.tx.Exec(ctx, `
		WITH files AS (UPDATE invoice_files SET superseded = true WHERE file_id = ANY ($1))
		UPDATE invoices SET superseded = true WHERE file_id = ANY ($1) AND cardinality(digests) = 1`, w.earlier)
	return err
}

func (w *writer) add(ctx context.Context, sheet int, l invoice.Line) error {
	c, err := w.copies.Add(sheet, l)
	if err == nil && c.ID == 0 {
		err = w.insertCopy(ctx, c)
	}
	if err != nil {
		return err
	}
	if w.OnLine != nil {
		w.OnLine()
	}
	return w.lines.add(ctx, c.FileID, c.ID, l)
}

// fileID returns the id of the carrier's reading, and creates it on first use.
func (w *writer) fileID(ctx context.Context, name string) (id int64, err error) {
	if id = w.result.IDs[name]; id == 0 {
		err = w.tx.QueryRow(ctx, `
			INSERT INTO invoice_files (carrier, sha256, name, format, lines, rejected, options, first_as_of, id_name)
			SELECT $1, $2, $3, '', 0, 0, $4, least(min(first_as_of), $5), coalesce(max(id_name) FILTER (WHERE carrier = $1), '')
			FROM invoice_files WHERE file_id = ANY ($6)
			RETURNING file_id`, name, w.file.SHA256, w.file.Name, w.Options.String(), record.Day(w.Received), w.earlier).Scan(&id)
		w.result.IDs[name] = id
	}
	return id, err
}

func (w *writer) insertCopy(ctx context.Context, c *reconcile.Copy) (err error) {
	if err := w.lines.wait(); err != nil {
		return err
	}
	if c.FileID, err = w.fileID(ctx, c.Carrier); err != nil {
		return err
	}
	return w.tx.QueryRow(ctx, `
		INSERT INTO invoices (file_id, carrier, account, invoice_no, currency, invoice_date, stated_cents, origin,
			first_as_of, lines, cents, foots, digests)
		SELECT file_id, carrier, $2, $3, $4, $5, CASE WHEN NOT $6 THEN $7::bigint END, $8, first_as_of, 0, 0, false, '{}'
		FROM invoice_files WHERE file_id = $1
		RETURNING invoice_id`, c.FileID, c.Account, c.InvoiceNo, c.Currency, record.Day(c.Date), c.Unstated, c.StatedCents, c.Origin).Scan(&c.ID)
}

// finish stores the totals and the rejected rows. A copy inherits the identity of the one it
// supersedes, so that decisions about it still apply.
func (w *writer) finish(ctx context.Context) error {
	var batch pgx.Batch
	for _, c := range w.copies.All {
		batch.Queue(`
			UPDATE invoices i
			SET lines = $2, cents = $3, informative_lines = $4, informative_cents = $5, contradicts = $6, foots = $7,
				invoice_date = $8, due_date = $12, fingerprint = $9, digests = ARRAY[$10::bigint],
				(content, preferred) = (
					SELECT CASE count(*) WHEN 1 THEN min(o.content) ELSE $10 END, coalesce(bool_or(o.preferred), false)
					FROM invoices o
					WHERE o.file_id = ANY ($11) AND o.superseded AND (o.carrier, o.invoice_no, o.currency) = (i.carrier, i.invoice_no, i.currency)
						AND reconcile_key(o.account) = reconcile_key(i.account)
				)
			WHERE invoice_id = $1`, c.ID, c.Lines.Count, c.Lines.Cents, c.Informative.Count, c.Informative.Cents, c.Contradicts,
			c.Foots(), record.Day(c.Date), c.Fingerprint, c.Digests[0], w.earlier, record.Day(c.Due))
	}
	reading, ids := w.result.Reading, slices.Collect(maps.Values(w.result.IDs))
	if f := reading.Refused; f != nil {
		reading.Rejections = append(slices.Clip(reading.Rejections), invoice.Rejection{Fault: f.Fault, Advice: f.Advice})
	}
	for _, r := range reading.Rejections {
		batch.Queue(`INSERT INTO invoice_rejections SELECT unnest($1::bigint[]), $2, $3, $4, $5, $6`,
			ids, r.Source.Row, r.Fault, r.Column, r.Advice, r.Invoice)
	}
	reading.Rejections = nil
	batch.Queue(`
		UPDATE invoice_files f
		SET format = $2, rejected = $3, reading = $4,
			lines = (SELECT coalesce(sum(lines + informative_lines), 0) FROM invoices i WHERE i.file_id = f.file_id)
		WHERE file_id = ANY ($1)`, ids, reading.Format, reading.Rejected, reading)
	return w.tx.SendBatch(ctx, &batch).Close()
}
