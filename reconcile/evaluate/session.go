// Package evaluate computes findings from stored invoice lines, labels, rules, people's decisions
// and an as-of day. It never reads a file.
//
// An evaluation resolves which copies of each invoice count (invoices.go), selects the tracking
// numbers to examine (scope.go), matches the plain ones in SQL (numbers.go), passes the rest to the
// rules of package reconcile (match.go), checks Waybill's own records, and saves the result (save.go).
package evaluate

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"

	"waybill/reconcile/store"
)

// Mode says what a session keeps.
type Mode int

// The modes.
const (
	// Keep stores files and findings.
	Keep Mode = iota
	// DryRun sees one snapshot of the stored data, and rolls everything back on Close. It does not wait for other runs.
	DryRun
	// Isolated neither sees nor changes stored reconciliation data.
	Isolated
)

// Session is a database connection for any number of ingestions followed by one evaluation.
type Session struct {
	*store.Store
	conn *pgx.Conn
	mode Mode
	// db is conn, or the transaction of a dry run.
	db store.DB
}

// Open connects. The session must be closed.
func Open(ctx context.Context, config *pgx.ConnConfig, mode Mode) (*Session, error) {
	conn, err := pgx.ConnectConfig(ctx, config)
	if err != nil {
		return nil, fmt.Errorf("connecting to the database: %w", err)
	}
	s := &Session{conn: conn, mode: mode, db: conn}
	if err := refuseSharedSession(ctx, conn); err != nil {
		s.Close(ctx)
		return nil, err
	}
	// The defaults suit many small connections: a million lines would be sorted on disk.
	_, err = conn.Exec(ctx, `
		SELECT set_config(name, bytes, false)
		FROM (VALUES ('work_mem', '128MB'), ('temp_buffers', '64MB')) AS room (name, bytes)
		WHERE pg_size_bytes(current_setting(name)) < pg_size_bytes(bytes);
		SET jit = off; SET cursor_tuple_fraction = 1`)
	switch {
	case err != nil:
	case mode == DryRun:
		if s.db, err = conn.BeginTx(ctx, pgx.TxOptions{IsoLevel: pgx.RepeatableRead}); err == nil {
			_, err = s.db.Exec(ctx, privateMerges)
		}
	case mode == Isolated:
		_, err = conn.Exec(ctx, shadowTables)
	}
	if err != nil {
		s.Close(ctx)
		return nil, fmt.Errorf("preparing the connection: %w", err)
	}
	s.Store = store.New(s.db)
	return s, nil
}

// privateMerges gives a dry run its own copy of the cache, which is the only table that an evaluation writes before it saves.
const privateMerges = `
	CREATE TEMPORARY TABLE reconcile_merges AS TABLE reconcile_merges;
	CREATE INDEX ON pg_temp.reconcile_merges (merge_key);
	SELECT set_config('search_path', 'pg_temp, ' || current_setting('search_path'), false)`

// shadowTables hides the tables that reconciliation writes behind empty temporary ones. Unlike CREATE TABLE
// LIKE, it needs no rights on them.
const shadowTables = `
	SELECT set_config('search_path', 'pg_temp, ' || current_setting('search_path'), false);
	DO $$
	DECLARE name text;
	BEGIN
		FOREACH name IN ARRAY '{invoice_files, invoices, invoice_lines, invoice_rejections, invoice_contents, findings,
			reconcile_runs, reconcile_merges, invoice_withdrawals, invoice_payments, audit_log}'::text[]
		LOOP
			EXECUTE format('CREATE TEMPORARY TABLE %I (%s)', name, (
				SELECT string_agg(concat_ws(' ', quote_ident(attname), format_type(atttypid, atttypmod),
					'DEFAULT ' || pg_get_expr(adbin, adrelid),
					CASE WHEN attidentity <> '' THEN 'GENERATED ALWAYS AS IDENTITY PRIMARY KEY' END), ', ' ORDER BY attnum)
				FROM pg_attribute LEFT JOIN pg_attrdef ON adrelid = attrelid AND adnum = attnum
				WHERE attrelid = name::regclass AND attnum > 0 AND NOT attisdropped));
		END LOOP;
	END $$`

// Close releases the connection with its locks and temporary tables.
func (s *Session) Close(ctx context.Context) {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), 5*time.Second)
	defer cancel()
	_ = s.conn.Close(ctx)
}

// snapshot begins a transaction that sees one moment. Otherwise a purchase between two queries
// would look like an inconsistency.
func (s *Session) snapshot(ctx context.Context) (pgx.Tx, error) {
	if s.mode == DryRun {
		return s.db.Begin(ctx)
	}
	return s.conn.BeginTx(ctx, pgx.TxOptions{IsoLevel: pgx.RepeatableRead})
}

// ErrBusy is returned if the carrier is already being evaluated.
var ErrBusy = errors.New("another run for this carrier is in progress: wait for it to finish")

// lock excludes other stored evaluations of the carrier until Close. It waits briefly, because the server
// may not have noticed yet that a killed run is gone.
func (s *Session) lock(ctx context.Context, name string) error {
	if s.mode != Keep {
		return nil
	}
	_, err := s.db.Exec(ctx, `SET lock_timeout = '10s'`)
	if err == nil {
		_, err = s.db.Exec(ctx, `SELECT pg_advisory_lock(hashtextextended('waybill reconcile ' || $1, 0))`, name)
	}
	if pg, ok := errors.AsType[*pgconn.PgError](err); ok && pg.Code == "55P03" {
		return ErrBusy
	}
	if err == nil {
		_, err = s.db.Exec(ctx, `RESET lock_timeout`)
	}
	return err
}
