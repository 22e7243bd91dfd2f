package store

import (
	"bytes"
	"cmp"
	"compress/gzip"
	"context"
	"errors"
	"fmt"
	"io"
	"time"

	"github.com/jackc/pgx/v5"

	"waybill/carrier"
	"waybill/carrier/invoice"
	"waybill/reconcile/internal/record"
)

// Run is one reconciliation of one carrier.
type Run struct {
	ID         int64
	Carrier    string
	AsOf       invoice.Date
	FinishedAt time.Time
	// ExitStatus is 0 (clean), 1 (findings), 3 (input problem) or 4 (failed, see Error).
	ExitStatus int
	Files      int
	ToReview   int64
	Error      string
	// HasReport is true if [Store.RunReport] has the run's report.
	HasReport bool
}

// LogRun appends to the run history. The database sets ID and FinishedAt. The HTML report and the files that it links to,
// by name, may be nil. LogRun deletes the files of the carrier's runs that are no longer among the latest [RunsWithFiles].
func (s *Store) LogRun(ctx context.Context, r Run, page []byte, files map[string][]byte) error {
	archive, err := packFiles(files)
	if err != nil {
		return fmt.Errorf("compressing the report's files: %w", err)
	}
	var packed bytes.Buffer
	if len(page) > 0 {
		w := gzip.NewWriter(&packed)
		if _, err := w.Write(page); cmp.Or(err, w.Close()) != nil {
			return errors.New("compressing the report failed")
		}
	}
	_, err = s.db.Exec(ctx, `
		WITH expired AS (
			UPDATE reconcile_log SET report_files = NULL
			WHERE run_id IN (SELECT run_id FROM reconcile_log WHERE carrier = $1 AND report_files IS NOT NULL ORDER BY run_id DESC OFFSET $9)
				AND $8::bytea IS NOT NULL
		)
		INSERT INTO reconcile_log (carrier, as_of, exit_status, files, to_review, error, report, report_files)
		VALUES ($1, $2, $3, $4, $5, $6, $7, $8)`,
		r.Carrier, record.Day(r.AsOf), r.ExitStatus, r.Files, r.ToReview, carrier.Sanitise(r.Error), packed.Bytes(), archive, RunsWithFiles-1)
	return err
}

// RunReport returns the HTML report of a run, as it was written at the time.
func (s *Store) RunReport(ctx context.Context, id int64) ([]byte, error) {
	var packed []byte
	err := s.db.QueryRow(ctx, `SELECT report FROM reconcile_log WHERE run_id = $1 AND report IS NOT NULL`, id).Scan(&packed)
	if errors.Is(err, pgx.ErrNoRows) {
		return nil, NotFound("report")
	}
	if err != nil {
		return nil, err
	}
	r, err := gzip.NewReader(bytes.NewReader(packed))
	if err != nil {
		return nil, err
	}
	return io.ReadAll(r)
}

// Runs returns one page of the run history, newest first. An empty name matches all carriers.
func (s *Store) Runs(ctx context.Context, carrierName string, p Paging) (Page[Run], error) {
	after, err := p.after("runs")
	if err := cmp.Or(err, checkText(carrierName)); err != nil {
		return Page[Run]{}, err
	}
	rows, _ := s.db.Query(ctx, `
		SELECT run_id AS id, carrier, as_of - date '1970-01-01' AS as_of, finished_at, exit_status, files, to_review, error,
			report IS NOT NULL AS has_report
		FROM reconcile_log
		WHERE $1 IN ('', carrier) AND ($2::bigint = 0 OR run_id < $2)
		ORDER BY run_id DESC
		LIMIT $3`, carrierName, after.key, p.limit()+1)
	items, err := pgx.CollectRows(rows, pgx.RowToStructByName[Run])
	return pageOf(items, p, func(r Run) cursor { return cursor{"runs", r.ID, "-"} }), err
}

// Exposure sums the findings of one carrier and currency that need review.
type Exposure struct {
	Carrier string
	// Currency is empty for findings that are not about money.
	Currency string
	Findings int64
	// Cents is the amount billed above what was expected, with its tax.
	Cents int64
	// Deadline is the earliest dispute deadline, or 0.
	Deadline invoice.Date
}

// Exposures returns what needs review, by carrier and currency.
func (s *Store) Exposures(ctx context.Context) ([]Exposure, error) {
	rows, _ := s.queryByIndex(ctx, `
		SELECT carrier, currency, count(*),
			coalesce(sum(difference_cents + tax_cents) FILTER (WHERE difference_cents >= 0 AND kind <> 'invoice_not_footing'), 0)::bigint,
			coalesce(min(dispute_by) - date '1970-01-01', 0)
		FROM findings
		WHERE state IN ('new', 'open') AND severity <> 'info'
		GROUP BY 1, 2
		ORDER BY 1, 2`)
	return pgx.CollectRows(rows, pgx.RowToStructByPos[Exposure])
}
