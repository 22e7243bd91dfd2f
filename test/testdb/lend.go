package testdb

import (
	"context"
	"errors"
	"fmt"
	"os"
	"sync"
	"testing"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"
	"github.com/jackc/pgx/v5/pgxpool"
	"github.com/stretchr/testify/require"
)

// worthKeeping is how many rows a test may leave behind for its database to be lent again: what they leave of
// themselves in tables and indexes would make others' tests slower than a new database does.
const worthKeeping = 2000

// Lending is a package's tests, whose databases go from one test to the next: New lends them. To make one, to connect
// to it, and to plan each statement anew takes more time than most tests. It is for packages with hundreds of them:
//
//	func TestMain(m *testing.M) { test.Main(testdb.Lending{M: m}) }
//
// A database comes back empty and as it was migrated, or it is dropped: a test may change its tables, fail, or leave
// sessions behind, and the next one does not notice.
type Lending struct{ M interface{ Run() int } }

// Run runs the tests, and drops all that was lent.
func (l Lending) Run() int {
	lending = true
	defer func() { lending = false }()
	code := l.M.Run()
	for db := shelf.take(); db != nil; db = shelf.take() {
		if err := db.discard(context.Background()); err != nil { //nolint:forbidigo // The tests are over, and so are their contexts.
			fmt.Fprintln(os.Stderr, "testdb:", err)
			code = max(code, 1)
		}
	}
	return code
}

var (
	// lending tells New to lend. No test runs when it changes.
	lending bool

	shelf databases
)

// databases wait for the next test. The last to come is the first to go, because it is warm.
type databases struct {
	mu   sync.Mutex
	free []*lent
}

func (d *databases) put(db *lent) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.free = append(d.free, db)
}

// take returns nil if there is none.
func (d *databases) take() *lent {
	d.mu.Lock()
	defer d.mu.Unlock()
	if len(d.free) == 0 {
		return nil
	}
	last := len(d.free) - 1
	db := d.free[last]
	d.free = d.free[:last]
	return db
}

// lent is a database with a pool on it.
type lent struct {
	server *testServer
	name   string
	pool   *pgxpool.Pool

	// cleaner has the session that empties the tables. It runs as a replica, so that no trigger or foreign key refuses
	// a deletion. It is separate, because a change of session_replication_role discards all of a session's plans.
	cleaner *pgxpool.Pool

	// tables are those that the migrations leave empty.
	tables []string

	// catalogue is what its tables, rules and settings looked like.
	catalogue string
}

// lend lends a pool on an empty, migrated database.
func lend(t testing.TB) *pgxpool.Pool {
	t.Helper()
	db := shelf.take()
	if db == nil {
		var err error
		db, err = newLent(t.Context(), serverURL(t))
		require.NoError(t, err)
	}
	t.Cleanup(func() {
		ctx, cancel := context.WithTimeout(context.WithoutCancel(t.Context()), cleanupTimeout)
		defer cancel()
		if returned(ctx, db.pool) != nil || t.Failed() || db.restore(ctx) != nil {
			if err := db.discard(ctx); err != nil {
				t.Errorf("%v", err)
			}
			return
		}
		shelf.put(db)
	})
	return db.pool
}

func newLent(ctx context.Context, url string) (*lent, error) {
	s := serverAt(url)
	template, err := s.migrated(ctx)
	if err != nil {
		return nil, err
	}
	name := newName()
	if err := s.copy(ctx, template, name); err != nil {
		return nil, err
	}
	databaseURL, err := replaceDatabase(url, name)
	if err != nil {
		return nil, err
	}
	// It outlives the test that it is made for.
	pool, err := newPool(context.WithoutCancel(ctx), databaseURL)
	if err != nil {
		return nil, err
	}
	cleaner, err := newCleaner(context.WithoutCancel(ctx), pool.Config())
	if err != nil {
		pool.Close()
		return nil, errors.Join(err, s.drop(ctx, name))
	}
	db := &lent{server: s, name: name, pool: pool, cleaner: cleaner}
	if err := db.describe(ctx); err != nil {
		return nil, errors.Join(err, db.discard(ctx))
	}
	return db, nil
}

func newCleaner(ctx context.Context, config *pgxpool.Config) (*pgxpool.Pool, error) {
	config.MaxConns = 1
	config.ConnConfig.RuntimeParams["session_replication_role"] = "replica"
	config.ShouldPing = func(context.Context, pgxpool.ShouldPingParams) bool { return true } // A test may terminate every session.
	return pgxpool.NewWithConfig(ctx, config)
}

// describe notes what a new database looks like, so that it can be made so again.
func (db *lent) describe(ctx context.Context) error {
	rows, _ := db.cleaner.Query(ctx, `
		SELECT oid::regclass::text FROM pg_class
		WHERE relkind = 'r' AND relnamespace = 'public'::regnamespace AND pg_relation_size(oid) = 0`)
	tables, err := pgx.CollectRows(rows, pgx.RowTo[string])
	if err != nil {
		return fmt.Errorf("listing the tables: %w", err)
	}
	db.tables = tables
	db.catalogue, err = db.look(ctx)
	return err
}

// look describes the database's catalogue: no change of a table, a rule or a setting leaves it as it was.
func (db *lent) look(ctx context.Context) (string, error) {
	var catalogue string
	err := db.cleaner.QueryRow(ctx, `
		WITH ours AS MATERIALIZED (SELECT oid, xmin FROM pg_class WHERE relnamespace = 'public'::regnamespace)
		SELECT concat_ws(' ',
			(SELECT row(count(*), max(xmin::text::bigint)) FROM ours),
			(SELECT row(count(*), max(a.xmin::text::bigint)) FROM pg_attribute AS a JOIN ours ON ours.oid = a.attrelid),
			(SELECT row(count(*), max(c.xmin::text::bigint)) FROM pg_constraint AS c JOIN ours ON ours.oid = c.conrelid),
			(SELECT row(count(*), max(t.xmin::text::bigint)) FROM pg_trigger AS t JOIN ours ON ours.oid = t.tgrelid),
			(SELECT row(count(*), max(xmin::text::bigint)) FROM pg_proc WHERE pronamespace = 'public'::regnamespace),
			(SELECT array_agg(s.setconfig) FROM pg_db_role_setting AS s JOIN pg_database AS d ON d.oid = s.setdatabase
				WHERE d.datname = current_database()))`).Scan(&catalogue)
	if err != nil {
		return "", fmt.Errorf("looking at the catalogue: %w", err)
	}
	return catalogue, nil
}

// errChanged is a database that the next test would take for another.
var errChanged = errors.New("the test has changed its database")

// restore makes the database what it was, and its sessions too. An error says that this is not worth it.
func (db *lent) restore(ctx context.Context) error {
	ours := []uint32{} // A nil slice would be NULL, which matches no session.
	for _, conn := range db.pool.AcquireAllIdle(ctx) {
		ours = append(ours, conn.Conn().PgConn().PID())
		// DISCARD ALL, but for the plans; a session that was ended fails here, and leaves the pool.
		_, _ = conn.Exec(ctx, `RESET ALL; SET jit = off; UNLISTEN *; SELECT pg_advisory_unlock_all()`, pgx.QueryExecModeSimpleProtocol)
		conn.Release()
	}
	// Sessions that were cut off, or left, may still hold locks.
	_, err := db.cleaner.Exec(ctx, `
		SELECT pg_terminate_backend(pid, 10000) FROM pg_stat_activity
		WHERE datname = current_database() AND backend_type = 'client backend' AND pid <> ALL ($1) AND pid <> pg_backend_pid()`, ours)
	if err != nil {
		return err
	}
	if err := db.pool.Ping(ctx); err != nil { // The test may have closed the pool.
		return err
	}
	if catalogue, err := db.look(ctx); err != nil || catalogue != db.catalogue {
		return errors.Join(errChanged, err)
	}
	return db.empty(ctx)
}

// empty deletes the rows that a test has left.
func (db *lent) empty(ctx context.Context) error {
	var left int64
	var batch pgx.Batch
	for _, table := range db.tables {
		batch.Queue(`DELETE FROM ` + table).Exec(func(deleted pgconn.CommandTag) error {
			left += deleted.RowsAffected()
			return nil
		})
	}
	batch.Queue(nameInstallation)
	if err := db.cleaner.SendBatch(ctx, &batch).Close(); err != nil {
		return err
	}
	if left > worthKeeping {
		return errChanged
	}
	return nil
}

// discard drops the database.
func (db *lent) discard(ctx context.Context) error {
	db.cleaner.Close()
	return errors.Join(closePool(ctx, db.pool), db.server.drop(context.WithoutCancel(ctx), db.name))
}
