package archive

import (
	"cmp"
	"context"

	"github.com/jackc/pgx/v5"
)

// queryWithoutJIT runs a query with just-in-time compilation off. Postgres overestimates a view's rows, and would
// spend seconds compiling a statement that takes milliseconds.
func queryWithoutJIT(ctx context.Context, db DB, sql string, args []any) (pgx.Rows, error) {
	batch := &pgx.Batch{}
	batch.Queue(`SELECT set_config('jit', 'off', true)`)
	batch.Queue(sql, args...)
	results := db.SendBatch(ctx, batch)
	_, _ = results.Exec() // Query repeats its error.
	rows, err := results.Query()
	wrapped := &batchRows{Rows: rows, results: results}
	if err != nil {
		wrapped.Close()
	}
	return wrapped, err
}

// batchRows are the rows of a batch's last query. They end the batch, which frees its connection.
type batchRows struct {
	pgx.Rows
	results pgx.BatchResults
	closed  bool
	err     error
}

func (r *batchRows) Next() bool {
	if !r.closed && r.Rows.Next() {
		return true
	}
	r.Close()
	return false
}

func (r *batchRows) Close() {
	if !r.closed {
		r.closed = true
		r.Rows.Close()
		r.err = r.results.Close()
	}
}

func (r *batchRows) Err() error { return cmp.Or(r.Rows.Err(), r.err) }

// firstRow is a [pgx.Row] of rows.
type firstRow struct{ rows pgx.Rows }

func (r firstRow) Scan(targets ...any) error {
	_, err := pgx.CollectOneRow(r.rows, func(row pgx.CollectableRow) (struct{}, error) { return struct{}{}, row.Scan(targets...) })
	return err
}
