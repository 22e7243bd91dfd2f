package archiver

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"

	"waybill/storage/archive"
)

// Status describes a database's archive.
type Status struct {
	// Location is empty if archiving has never run. PassedAt is the end of the last complete run, or nil.
	Location string
	PassedAt *time.Time

	Datasets []DatasetStatus
}

// DatasetStatus sums the files of a dataset.
type DatasetStatus struct {
	Dataset                         archive.Dataset
	Files, Unpublished, Rows, Bytes int64
	First, Last                     time.Time
}

// ReadStatus reads the status from the database alone.
func ReadStatus(ctx context.Context, db *pgxpool.Pool) (s Status, err error) {
	err = db.QueryRow(ctx, `SELECT location, nullif(passed_at, 'epoch') FROM archive_state`).Scan(&s.Location, &s.PassedAt)
	if errors.Is(err, pgx.ErrNoRows) {
		return s, nil
	}
	if err != nil {
		return s, fmt.Errorf("reading the archive's state: %w", err)
	}
	rows, _ := db.Query(ctx, `
		SELECT dataset, count(*), count(*) FILTER (WHERE NOT published), sum(rows), sum(bytes), min(day), max(day)
		FROM archive_files GROUP BY 1 ORDER BY 1 DESC`)
	s.Datasets, err = pgx.CollectRows(rows, pgx.RowToStructByPos[DatasetStatus])
	return s, err
}

// Backlog returns about how many orders and invoice lines in Postgres are old enough.
func (a *Archiver) Backlog(ctx context.Context) (rows int64, err error) {
	cutoff, err := a.cutoff(ctx)
	if err == nil {
		err = a.db.QueryRow(ctx, `
			SELECT (SELECT count(*) FROM label_intents WHERE created_at < $1)
				+ (SELECT count(*) FROM invoices AS v JOIN invoice_lines USING (invoice_id) WHERE `+settledInvoice+`)`, cutoff).Scan(&rows)
	}
	return rows, explain(err)
}

// Held counts the old orders that stay in Postgres for one reason.
type Held struct {
	Reason string
	Orders int64
}

// Holds says why old orders stay in Postgres. It reads all of them, so call it after a run.
func (a *Archiver) Holds(ctx context.Context) (holds []Held, err error) {
	cutoff, err := a.cutoff(ctx)
	if err != nil {
		return nil, err
	}
	err = a.survey(ctx, func(tx pgx.Tx) error {
		rows, _ := tx.Query(ctx, `
		SELECT reason, count(*) FROM (SELECT `+orderHold+` FROM label_intents AS i WHERE i.created_at < $1 OFFSET 0) AS held (reason)
		WHERE reason IS NOT NULL GROUP BY 1 ORDER BY 2 DESC, 1`, cutoff)
		holds, err = pgx.CollectRows(rows, pgx.RowToStructByPos[Held])
		return err
	})
	return holds, err
}
