package evaluate

import (
	"context"
	"fmt"
	"slices"

	"github.com/jackc/pgx/v5"

	"waybill/carrier/invoice"
	"waybill/reconcile"
	"waybill/reconcile/internal/record"
	"waybill/reconcile/report"
)

// rejectionQuery reads the rows and files that could not be read. If no row of a file could, its
// rejections are reported once per cause.
const rejectionQuery = `
	SELECT f.file_id, f.carrier, f.name, f.id_name, f.sha256, min(r.row_no), r.fault, (array_agg(r.advice ORDER BY r.row_no))[1],
		count(*), array_agg(DISTINCT r.invoice_hash)
	FROM invoice_rejections r JOIN invoice_files f USING (file_id)
	WHERE f.carrier = ANY (@billers) AND NOT f.superseded AND f.sha256 NOT IN ` + record.Withdrawn + `
	GROUP BY f.file_id, r.fault, r.column_name, CASE WHEN f.lines > 0 THEN r.row_no END
	ORDER BY f.name COLLATE "C", f.sha256, 6`

// unstoredQuery reads findings about content that an earlier release reported without storing it.
// They stand until the file is ingested again.
var unstoredQuery = `
	SELECT ` + record.Columns + `
	FROM findings f
	WHERE carrier = @carrier AND state IN ` + activeStates + ` AND first_seen <= @as_of AND CASE
		WHEN kind = 'invoice_changed' THEN NOT EXISTS (
			SELECT FROM invoices i WHERE i.carrier = ANY (@billers) AND f.content = ANY (i.digests || i.content))
		WHEN kind IN ('row_rejected', 'id_corrupted', 'file_unreadable', 'column_missing') THEN why <> 'row_foreign' AND advice = '' AND EXISTS (
			SELECT FROM invoice_files i
			WHERE i.carrier = f.carrier AND i.options = '' AND NOT i.superseded AND i.sha256 NOT IN ` + record.Withdrawn + `
				AND ('x' || left(i.sha256, 16))::bit(64)::bigint = f.content)
	END
	ORDER BY finding_id`

// checkInputs reports what could not be read, and invoices that are incomplete or in conflict.
func (e *evaluation) checkInputs(ctx context.Context) error {
	if err := e.resolve(ctx); err != nil {
		return err
	}
	return inOrder(ctx, e.listFiles,
		e.check("rejections", rejectionQuery, e.scanRejection(e.replacements())),
		e.check("unstored", unstoredQuery, record.Scan),
		func(ctx context.Context) error { return e.find(ctx, e.resolved.Findings...) },
		e.findings.flush)
}

// listFiles adds this run's files to the report.
func (e *evaluation) listFiles(ctx context.Context) error {
	var findings []reconcile.Finding
	for _, f := range e.Files {
		listed := report.File{
			Name: f.Name, SHA256: f.SHA256, Format: f.Format, Lines: f.Lines, Rejected: f.Rejected + f.Foreign,
			Ignored: f.Ignored, Rows: f.Rows - f.Foreign, Skipped: f.Skipped, Notes: f.Notes,
		}
		if f.Withdrawn {
			listed.Notes = append(slices.Clip(listed.Notes), "withdrawn, so it does not count: see `reconcile files restore`")
		}
		id := f.IDs[e.Carrier]
		if at := slices.IndexFunc(e.copies, func(c *reconcile.Copy) bool { return id != 0 && c.FileID == id && c.Carrier != e.Carrier }); at >= 0 {
			listed.Notes = append(slices.Clip(listed.Notes), "its invoice is already stored under "+e.copies[at].Carrier+", and counts there")
		}
		if f.Refused != nil {
			listed.Refused = f.Refused.Advice
			if f.Refused.Fault == invoice.FileEmpty {
				// All empty files have one hash, but a decision about one must not hide the next.
				e.findings.undecidable = append(e.findings.undecidable, reconcile.Input{Carrier: e.Carrier, SHA256: f.SHA256}.Unread(f.Refused).ID)
			}
		}
		e.Run.Files = append(e.Run.Files, listed)
		if problem := f.Problem(); problem != nil {
			input := reconcile.Input{Carrier: e.Carrier, Name: f.Name, SHA256: f.SHA256}
			found := input.Unread(problem)
			if problem.Fault == invoice.RowForeign {
				found = input.Rejected(invoice.Rejection{Fault: problem.Fault, Advice: problem.Advice})
			}
			findings = append(findings, found)
			e.findings.undecidable = append(e.findings.undecidable, found.ID)
		}
		for _, c := range e.copies {
			if c.FileID == id && f.Known && c.File != f.Name {
				findings = append(findings, c.Resent(f.Name))
			}
		}
	}
	return e.find(ctx, findings...)
}

// replacements returns a test of whether other files supply a rejected row: its invoice adds up to
// its stated total without the file. A row of no known invoice may belong to any in the file.
func (e *evaluation) replacements() func(file, invoiceHash int64) bool {
	versions, inFile := make(map[int64][]*reconcile.Version), make(map[int64][]*reconcile.Copy)
	for _, v := range e.resolved.Versions {
		hash := invoice.NumberHash(v.InvoiceNo)
		versions[hash] = append(versions[hash], v)
	}
	for _, c := range e.copies {
		if !c.Foots() {
			inFile[c.FileID] = append(inFile[c.FileID], c)
		}
	}
	complete := func(file, hash int64) bool {
		return len(versions[hash]) > 0 && !slices.ContainsFunc(versions[hash], func(v *reconcile.Version) bool {
			return v.Unstated || !v.Foots() || slices.ContainsFunc(e.copies, func(c *reconcile.Copy) bool {
				// If the file adds up without the row, the row is not part of this invoice.
				return c.FileID == file && c.Foots() && c.Canonical() == v.Canonical()
			})
		})
	}
	return func(file, hash int64) bool {
		if hash != 0 {
			return complete(file, hash)
		}
		return len(inFile[file]) > 0 && !slices.ContainsFunc(inFile[file], func(c *reconcile.Copy) bool {
			return !complete(file, invoice.NumberHash(c.InvoiceNo))
		})
	}
}

func (e *evaluation) scanRejection(replaced func(file, invoiceHash int64) bool) pgx.RowToFunc[reconcile.Finding] {
	return func(row pgx.CollectableRow) (f reconcile.Finding, err error) {
		var file, count int64
		var name string
		var hashes []int64
		var r invoice.Rejection
		var input reconcile.Input
		err = row.Scan(&file, &input.Carrier, &name, &input.Name, &input.SHA256, &r.Source.Row, &r.Fault, &r.Advice, &count, &hashes)
		if count > 1 {
			r.Advice += fmt.Sprintf(" (%d rows)", count)
		}
		if r.Source.Row == 0 {
			f = input.Unread(&invoice.FileError{Fault: r.Fault, Advice: r.Advice})
		} else if slices.ContainsFunc(hashes, func(hash int64) bool { return !replaced(file, hash) }) {
			f = input.Rejected(r)
		}
		f.Source.File = name
		return f, err
	}
}
