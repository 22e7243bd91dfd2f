package store

import (
	"cmp"
	"context"
	"maps"
	"slices"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgtype"

	"waybill/carrier/invoice"
	"waybill/reconcile"
	"waybill/reconcile/ingest"
	"waybill/reconcile/internal/record"
	"waybill/storage/audit"
)

// readsAlike is true of a stored reading "f" of reader versions 3 to 5 that the present reader, with the options $3, would only repeat.
// A reading also stays if its account number has separators, because the ids of its findings depend on that spelling.
const readsAlike = `regexp_replace(options, '^v[345] ', '') = regexp_replace($3, '^v6 |,"Currency":"[A-Z]+"', '', 'g') AND rejected = 0 AND CASE
	WHEN format IN ('usps-eps', 'easypost-payments') THEN NOT starts_with(options, 'v3 ')
	WHEN format IN ('ups', 'fedex', 'fedex-intl') THEN NOT starts_with(options, 'v5 ')
		AND EXISTS (SELECT FROM invoices i WHERE i.file_id = f.file_id AND i.account ~ '[.,]')
	ELSE format NOT IN ('', 'dhl-express', 'shipengine-adjustments')
END`

// earlierReadings are the readings that a new one supersedes.
type earlierReadings struct {
	ids      []int64
	carriers []string
	lines    int64
	// file describes them as a result.
	file File
}

// decodedAll reports whether the readings decoded and read every row.
func (e earlierReadings) decodedAll() bool {
	return e.lines > 0 && e.file.Rejected == 0 && e.file.Refused == nil && !e.file.Undecoded
}

// findEarlier locks the file's content for the transaction, and returns its current readings. If they used the same
// options, it makes them the result and returns errDiscard.
func (w *writer) findEarlier(ctx context.Context, tx pgx.Tx) (e earlierReadings, err error) {
	if _, err := tx.Exec(ctx, `SELECT pg_advisory_xact_lock(hashtextextended('waybill ingest ' || $1, 0))`, w.file.SHA256); err != nil {
		return e, err
	}
	var known File
	err = tx.QueryRow(ctx, `
		SELECT coalesce(bool_and(options = $3 OR `+readsAlike+`), false), coalesce(jsonb_agg(reading) -> 0, '{}'), jsonb_object_agg(carrier, file_id),
			array_agg(file_id), coalesce(sum(lines), 0)::bigint
		FROM invoice_files f
		WHERE sha256 = $1 AND NOT superseded AND ($2 = '' OR carrier IN ($2, $4))`,
		w.file.SHA256, w.Options.Carrier, w.Options.String(), Unassigned,
	).Scan(&known.Known, &known.Reading, &known.IDs, &e.ids, &e.lines)
	known.Name = w.file.Name
	if err == nil && known.Known {
		w.result = known
		return e, errDiscard
	}
	e.file, e.carriers = known, slices.Collect(maps.Keys(known.IDs))
	return e, err
}

// publish stores the last batch, and makes the reading count in place of the earlier ones.
func (w *writer) publish(ctx context.Context, tx pgx.Tx, reading ingest.Reading, last *batch) error {
	earlier, err := w.findEarlier(ctx, tx)
	if err != nil {
		return err
	}
	// The earlier reading knew the encoding, because a person named it or because an earlier release assumed it.
	if reading.Undecoded && earlier.decodedAll() {
		w.result = earlier.file
		w.result.Known, w.result.NeedsEncoding = true, true
		w.result.Notes = append(w.result.Notes, "the file keeps its earlier reading, because its text cannot be decoded now: name its encoding to read it again")
		return errDiscard
	}
	w.result = File{Reading: reading, IDs: w.ids, EarlierCarriers: earlier.carriers}
	r, fault := &w.result, reading.Refused
	if fault == nil && r.Rejected > 0 {
		fault = invoice.Unreadable("%s", r.Rejections[0].Advice)
	}
	if fault != nil && r.Lines < earlier.lines {
		r.IDs, r.Lines, r.Refused = nil, 0, invoice.Unreadable("%s (the earlier reading of this file still counts)", fault.Advice)
		return errDiscard
	}
	if err = w.save(ctx, tx, last); err == nil && fault != nil && len(w.ids) == 0 {
		_, err = w.fileID(ctx, tx, cmp.Or(w.Options.Carrier, Unassigned))
	}
	if err != nil {
		return err
	}
	if err := w.replace(ctx, tx, earlier.ids); err != nil || len(w.ids) == 0 {
		return err
	}
	return audit.Record(ctx, tx, audit.Import, r.Name, r.auditDetail())
}

// replace supersedes the earlier readings, and completes the rows of the new one.
func (w *writer) replace(ctx context.Context, tx pgx.Tx, earlier []int64) error {
	var batch pgx.Batch
	// An invoice that was stored whole from several files outlives a new reading of one of them.
	batch.Queue(`
		WITH files AS (UPDATE invoice_files SET superseded = true WHERE file_id = ANY ($1))
		UPDATE invoices SET superseded = true WHERE file_id = ANY ($1) AND cardinality(digests) = 1`, earlier)
	reading, ids := w.result.Reading, slices.Collect(maps.Values(w.ids))
	if f := reading.Refused; f != nil {
		reading.Rejections = append(slices.Clip(reading.Rejections), invoice.Rejection{Fault: f.Fault, Advice: f.Advice})
	}
	for _, r := range reading.Rejections {
		batch.Queue(`INSERT INTO invoice_rejections SELECT unnest($1::bigint[]), $2, $3, $4, $5, $6`,
			ids, r.Source.Row, r.Fault, r.Column, r.Advice, r.Invoice)
	}
	reading.Rejections = nil
	lines := make(map[int64]int64)
	for _, c := range w.copies.All {
		lines[c.FileID] += c.Lines.Count + c.Informative.Count
	}
	for _, id := range ids {
		batch.Queue(`
			UPDATE invoice_files f
			SET superseded = false, format = $2, rejected = $3, reading = $4, lines = $5, (first_as_of, id_name) = (
				SELECT least(min(o.first_as_of), f.first_as_of), coalesce(max(o.id_name) FILTER (WHERE o.carrier = f.carrier), '')
				FROM invoice_files o WHERE o.file_id = ANY ($6)
			)
			WHERE file_id = $1`, id, reading.Format, reading.Rejected, reading, lines[id], earlier)
	}
	batch.Queue(completeCopies, append(copyColumns(w.copies.All), earlier)...)
	return tx.SendBatch(ctx, &batch).Close()
}

// completeCopies turns placeholders into invoices. A copy inherits the identity of the one that it supersedes, so that
// decisions about it still apply.
const completeCopies = `
	UPDATE invoices i
	SET superseded = false, carrier = c.carrier, account = c.account, invoice_no = c.invoice_no, currency = c.currency,
		origin = c.origin, invoice_date = c.invoice_date, due_date = c.due_date, stated_cents = c.stated_cents,
		lines = c.lines, cents = c.cents, informative_lines = c.informative_lines, informative_cents = c.informative_cents,
		contradicts = c.contradicts, foots = c.foots, fingerprint = c.fingerprint, digests = ARRAY[c.digest],
		summary = c.summary, parcel_digest = c.parcel_digest,
		content = coalesce(o.content, c.digest), preferred = o.preferred IS TRUE,
		first_as_of = (SELECT first_as_of FROM invoice_files f WHERE f.file_id = i.file_id)
	FROM unnest(
		$1::bigint[], $2::text[], $3::text[], $4::text[], $5::text[], $6::text[], $7::date[], $8::date[], $9::bigint[],
		$10::bigint[], $11::bigint[], $12::bigint[], $13::bigint[], $14::boolean[], $15::boolean[], $16::bigint[], $17::bigint[],
		$18::boolean[], $19::bigint[]
	) AS c (
		invoice_id, carrier, account, invoice_no, currency, origin, invoice_date, due_date, stated_cents,
		lines, cents, informative_lines, informative_cents, contradicts, foots, fingerprint, digest, summary, parcel_digest
	)
	-- Postgres never runs a full join as a nested loop, which would be quadratic.
	FULL JOIN (
		SELECT carrier, reconcile_key(account) AS account, invoice_no, currency,
			CASE count(*) WHEN 1 THEN min(content) END AS content, bool_or(preferred) AS preferred
		FROM invoices WHERE file_id = ANY ($20) AND superseded GROUP BY 1, 2, 3, 4
	) AS o ON (o.carrier, o.account, o.invoice_no, o.currency) = (c.carrier, reconcile_key(c.account), c.invoice_no, c.currency)
	WHERE i.invoice_id = coalesce(c.invoice_id, 0)`

// copyColumns returns the arrays of [completeCopies].
func copyColumns(copies []*reconcile.Copy) []any {
	type row = *reconcile.Copy
	return []any{
		columnOf(copies, func(c row) int64 { return c.ID }),
		columnOf(copies, func(c row) string { return c.Carrier }),
		columnOf(copies, func(c row) string { return c.Account }),
		columnOf(copies, func(c row) string { return c.InvoiceNo }),
		columnOf(copies, func(c row) string { return c.Currency }),
		columnOf(copies, func(c row) string { return string(c.Origin) }),
		columnOf(copies, func(c row) pgtype.Date { return record.Day(c.Date) }),
		columnOf(copies, func(c row) pgtype.Date { return record.Day(c.Due) }),
		columnOf(copies, func(c row) pgtype.Int8 { return pgtype.Int8{Int64: c.StatedCents, Valid: !c.Unstated} }),
		columnOf(copies, func(c row) int64 { return c.Lines.Count }),
		columnOf(copies, func(c row) int64 { return c.Lines.Cents }),
		columnOf(copies, func(c row) int64 { return c.Informative.Count }),
		columnOf(copies, func(c row) int64 { return c.Informative.Cents }),
		columnOf(copies, func(c row) bool { return c.Contradicts }),
		columnOf(copies, func(c row) bool { return c.Foots() }),
		columnOf(copies, func(c row) int64 { return c.Fingerprint }),
		columnOf(copies, func(c row) int64 { return c.Digests[0] }),
		columnOf(copies, func(c row) bool { return c.Summary }),
		columnOf(copies, row.DigestParcels),
	}
}

func columnOf[T any](copies []*reconcile.Copy, value func(*reconcile.Copy) T) []T {
	column := make([]T, len(copies))
	for i, c := range copies {
		column[i] = value(c)
	}
	return column
}
