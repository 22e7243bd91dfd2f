// Package evaluate computes findings from stored invoice lines, labels, rules, people's decisions
// and an as-of day. It never reads a file.
//
// An evaluation resolves which copies of each invoice count (invoices.go, merge.go), lists the tracking numbers to examine (seeds.go), and
// completes them to groups (scope.go). It matches the plain ones in SQL (numbers.go), and sums the labels that only wait for their
// invoice (waiting.go). It passes the rest to the rules of package reconcile (match.go), judges each invoice's small differences
// together (causes.go), checks Waybill's own records (records.go), and saves the result (save.go). It also reads the accounts that
// share its invoices (partners.go).
//
// An incremental evaluation examines the invoices that changed (changed.go), and carries the other results over from
// a checkpoint. These include the amounts of the books (carry.go). A close builds on the latest checkpoint, and examines what
// has happened since the month began, what is still open, and the credits that people have allocated. An evaluation is full if the
// stored results do not add up, or if a closing month's orders are already archived.
//
// An incremental evaluation that is saved uses many short transactions (connection.go), because an old snapshot slows every purchase.
// The first one fixes the invoices and allocations that count, and the watermark from which the next evaluation looks for changes.
// Each group's lines, labels and findings are read in one snapshot, and each intent's records in one, so a purchase or a void
// during the run causes no false finding. The results are written unpublished (results.go), and take effect together with the
// findings. A full evaluation and a dry run take the same steps in one snapshot. See mode.go for all kinds of evaluation.
package evaluate

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/jackc/pgx/v5"

	"waybill/internal/dbconn"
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

// Session is a database connection for any number of ingestions followed by one evaluation. Behind a pooler
// in transaction mode, it keeps no setting, lock or temporary table outside a transaction.
type Session struct {
	*store.Store
	conn  *pgx.Conn
	locks *dbconn.Locks
	mode  Mode
	// shared is true behind a pooler in transaction mode.
	shared bool
	// db is conn in mode Keep, and otherwise the one transaction that holds all the session's work.
	db store.DB
}

// tune changes a transaction's settings. The defaults suit many small connections: a million lines would be
// sorted on disk.
const tune = `
	SELECT set_config('work_mem', '128MB', true) WHERE pg_size_bytes(current_setting('work_mem')) < pg_size_bytes('128MB');
	SET LOCAL cursor_tuple_fraction = 1;
	SET LOCAL default_statistics_target = 10`

// tuneSession is for a server session that no other client uses. It also covers ingestion. Postgres allows
// a change of temp_buffers only before a session's first temporary table.
const tuneSession = `
	SELECT set_config(name, bytes, false)
	FROM (VALUES ('work_mem', '128MB'), ('temp_buffers', '64MB')) AS room (name, bytes)
	WHERE pg_size_bytes(current_setting(name)) < pg_size_bytes(bytes)`

// beginSnapshot begins a transaction that sees one moment. Otherwise a purchase between two queries would look
// like an inconsistency. A pooled session may still have the temporary tables of a run that failed.
const beginSnapshot = `BEGIN ISOLATION LEVEL REPEATABLE READ; DISCARD TEMP;` + tune

// Open connects. The session must be closed.
func Open(ctx context.Context, config *pgx.ConnConfig, mode Mode) (*Session, error) {
	conn, shared, err := dbconn.Connect(ctx, config)
	if err != nil {
		return nil, fmt.Errorf("connecting to the database: %w", err)
	}
	s := &Session{conn: conn, locks: dbconn.NewLocks(conn, shared), mode: mode, shared: shared, db: conn}
	if !shared {
		_, err = conn.Exec(ctx, tuneSession)
	}
	switch {
	case err != nil:
	case mode == DryRun:
		s.db, err = conn.BeginTx(ctx, pgx.TxOptions{BeginQuery: beginSnapshot + `;` + privateMerges})
	case mode == Isolated:
		s.db, err = conn.BeginTx(ctx, pgx.TxOptions{BeginQuery: beginSnapshot + `;` + shadowTables})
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
	SELECT set_config('search_path', 'pg_temp, ' || current_setting('search_path'), true)`

// shadowTables hides the tables that reconciliation writes behind empty temporary ones. Unlike CREATE TABLE
// LIKE, it needs no rights on them.
const shadowTables = `
	SELECT set_config('search_path', 'pg_temp, ' || current_setting('search_path'), true);
	DO $$
	DECLARE name text;
	BEGIN
		FOREACH name IN ARRAY '{invoice_files, invoices, invoice_lines, invoice_rejections, invoice_contents, findings,
			reconcile_runs, reconcile_merges, invoice_withdrawals, invoice_payments, audit_log, allocations, disputed_charges}'::text[]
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
	dbconn.Close(ctx, s.conn)
	s.locks.Close(ctx)
}

// ErrBusy is returned if the carrier is already being evaluated.
var ErrBusy = errors.New("another run for this carrier is in progress: wait for it to finish")

// lock excludes other stored evaluations of the carrier until Close. It waits briefly, because the server
// may not have noticed yet that a killed run is gone.
func (s *Session) lock(ctx context.Context, name string) error {
	if s.mode != Keep {
		return nil
	}
	var key int64
	if err := s.db.QueryRow(ctx, `SELECT hashtextextended('waybill reconcile ' || $1, 0)`, name).Scan(&key); err != nil {
		return err
	}
	err := s.locks.Take(ctx, key, 10*time.Second)
	if errors.Is(err, dbconn.ErrLocked) {
		return ErrBusy
	}
	return err
}
