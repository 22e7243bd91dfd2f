package store_test

import (
	"context"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"
	"github.com/stretchr/testify/require"

	"waybill/internal/dbconn"
	"waybill/migrations/grants"
	"waybill/reconcile/evaluate"
	"waybill/reconcile/internal/unfinished"
	"waybill/reconcile/store"
	"waybill/test/pgrig"
	"waybill/test/testdb"
)

// manyLines fill more than three batches. At the line midway, at least one batch has been committed.
const manyLines, midway = 12_000, 10_000

// largeFile has two carriers with two invoices each. The later invoices start in a later batch.
func largeFile() string {
	var b strings.Builder
	b.WriteString("invoice_no,account,carrier,invoice_date,currency,line_no,kind,tracking_no,description,amount,invoice_total\n")
	for n := range manyLines {
		fmt.Fprintf(&b, "I%d,42,c%d,2015-03-16,USD,%d,freight,T%[3]d,%s,1.01,3030.00\n", 2*n/manyLines, n%2, n, strings.Repeat("x", 120))
	}
	return b.String()
}

// importer reads files with the privileges of the reconcile role.
type importer struct {
	t    *testing.T
	pool *pgxpool.Pool
	url  string
}

func newImporter(t *testing.T) importer {
	t.Helper()
	url := testdb.URL(t)
	pool := testdb.Pool(t, url)
	return importer{t, pool, testdb.As(url, testdb.Role(t, pool, grants.Reconcile...))}
}

func (i importer) config() *pgx.ConnConfig {
	config, err := pgx.ParseConfig(i.url)
	require.NoError(i.t, err)
	return config
}

func (i importer) connect() *pgx.Conn {
	conn, _, err := dbconn.Connect(i.t.Context(), i.config())
	require.NoError(i.t, err)
	i.t.Cleanup(func() { dbconn.Close(i.t.Context(), conn) })
	return conn
}

// pausing returns an ingestion that calls pause at the line midway.
func pausing(content io.Reader, pause func()) store.Ingestion {
	var lines int
	return store.Ingestion{Name: "large.csv", Content: content, Received: 20_000, OnLine: func() {
		if lines++; lines == midway {
			pause()
		}
	}}
}

func (i importer) read(db store.DB, pause func()) ([]store.File, error) {
	return store.New(db).Ingest(i.t.Context(), pausing(strings.NewReader(largeFile()), pause))
}

// interrupt leaves the rows of an unfinished reading.
func (i importer) interrupt() {
	ctx, cancel := context.WithCancel(i.t.Context())
	defer cancel()
	conn := i.connect()
	_, err := store.New(conn).Ingest(ctx, pausing(strings.NewReader(largeFile()), cancel))
	require.ErrorIs(i.t, err, context.Canceled)
	require.NotZero(i.t, i.count("invoice_lines"))
	// The server may not have noticed yet that the connection is closed.
	testdb.Exec(i.t, i.pool, `
		SELECT pg_terminate_backend(pid, 60000) FROM pg_stat_activity WHERE pid = $1 AND datname = current_database()`, conn.PgConn().PID())
}

func (i importer) count(from string) int {
	return testdb.Value[int](i.t, i.pool, `SELECT count(*) FROM `+from)
}

// requireHidden checks each condition by which a query selects files and invoices.
func (i importer) requireHidden() {
	i.t.Helper()
	require.Zero(i.t, i.count("invoice_files WHERE NOT superseded OR reading IS NOT NULL")+i.count("audit_log")+i.count("invoice_rejections"))
	require.Zero(i.t, i.count("invoices WHERE NOT superseded OR carrier <> '' OR invoice_date < '9000-01-01'"))
}

func (i importer) requireStoredOnce() {
	i.t.Helper()
	require.Equal(i.t, []int{2, 4, manyLines, 1}, []int{i.count("invoice_files"), i.count("invoices"), i.count("invoice_lines"), i.count("audit_log")})
	require.Equal(i.t, []string{"c0 I0 3000 303000", "c1 I0 3000 303000", "c0 I1 3000 303000", "c1 I1 3000 303000"}, testdb.Column[string](i.t, i.pool, `
		SELECT concat_ws(' ', carrier, invoice_no, count(*), sum(l.cents))
		FROM invoice_lines l JOIN invoices i USING (invoice_id, file_id) JOIN invoice_files f USING (file_id, carrier)
		WHERE NOT i.superseded AND NOT f.superseded AND foots AND f.lines = 6000 AND carrier = 'c' || line_no::int % 2
		GROUP BY invoice_id, carrier, invoice_no ORDER BY invoice_id`))
}

func TestALargeFileIsCommittedInPartsAndCountsAtTheEnd(t *testing.T) {
	t.Parallel()
	for name, connect := range map[string]func(*importer) store.DB{
		"Connection": func(i *importer) store.DB { return i.connect() },
		"Pool":       func(i *importer) store.DB { return testdb.Pool(i.t, i.url) },
		"PgBouncer": func(i *importer) store.DB {
			i.url = pgrig.PgBouncerWith(i.t, i.pool.Config().ConnString(), "server_round_robin = 1", "default_pool_size = 4", "min_pool_size = 4")
			return i.connect()
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			i := newImporter(t)
			_, err := i.read(connect(&i), func() {
				require.NoError(t, unfinished.RemoveAll(t.Context(), i.connect()))
				require.NotZero(t, i.count("invoice_lines"), "earlier batches are committed, and not taken for abandoned")
				i.requireHidden()
			})
			require.NoError(t, err)
			i.requireStoredOnce()
			require.Zero(t, i.count("pg_locks JOIN pg_database d ON d.oid = database WHERE locktype = 'advisory' AND datname = current_database()"))
		})
	}
}

func TestAnInterruptedReadingIsRemovedOrReplaced(t *testing.T) {
	t.Parallel()
	i := newImporter(t)
	i.interrupt()
	i.requireHidden()
	require.NoError(t, unfinished.RemoveAll(t.Context(), i.connect()))
	require.Zero(t, i.count("invoice_files")+i.count("invoices")+i.count("invoice_lines"))

	i.interrupt()
	_, err := i.read(i.connect(), func() {})
	require.NoError(t, err)
	require.NoError(t, unfinished.RemoveAll(t.Context(), i.connect()))
	i.requireStoredOnce()
}

func TestTwoReadingsOfOneFileStoreItOnce(t *testing.T) {
	t.Parallel()
	i := newImporter(t)
	conn, started, done := i.connect(), make(chan struct{}), make(chan error, 1)
	var second []store.File
	first, err := i.read(i.connect(), func() {
		go func() {
			in := store.Ingestion{Name: "again.csv", Content: strings.NewReader(largeFile())}
			signal := started
			in.OnLine = func() {
				if signal != nil {
					close(signal)
					signal = nil
				}
			}
			var err error
			second, err = store.New(conn).Ingest(t.Context(), in)
			done <- err
		}()
		<-started
	})
	require.NoError(t, err)
	require.NoError(t, <-done)
	require.Equal(t, []bool{false, true}, []bool{first[0].Known, second[0].Known})
	require.Equal(t, first[0].IDs, second[0].IDs)
	i.requireStoredOnce()
}

// A reading loses its lock if a pooler closes the connection that holds it.
func TestAReadingWithoutItsLockNeverCountsInPartOrTwice(t *testing.T) {
	t.Parallel()
	for name, stored := range map[string]bool{"Removed": false, "StoredInOneTransaction": true} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			i := newImporter(t)
			files, err := i.read(i.connect(), func() {
				if !stored {
					testdb.Exec(t, i.pool, `UPDATE invoice_files SET lines = -1`) // A removal starts with this.
					return
				}
				require.NoError(t, pgx.BeginFunc(t.Context(), i.pool, func(tx pgx.Tx) error {
					_, err := i.read(tx, func() {})
					return err
				}))
			})
			if stored {
				require.NoError(t, err)
				require.True(t, files[0].Known)
				i.requireStoredOnce()
				return
			}
			require.ErrorContains(t, err, "run again")
			require.Zero(t, i.count("invoice_files")+i.count("invoices")+i.count("invoice_lines"))
		})
	}
}

func TestTheEarlierReadingCountsUntilTheNewOneIsComplete(t *testing.T) {
	t.Parallel()
	i := newImporter(t)
	_, err := i.read(i.connect(), func() {})
	require.NoError(t, err)
	testdb.Exec(t, i.pool, `UPDATE invoice_files SET options = 'v1', first_as_of = '2015-01-01'; UPDATE invoices SET content = invoice_id`)
	current := func() []string {
		return testdb.Column[string](t, i.pool, `SELECT concat_ws(' ', carrier, invoice_no, content) FROM invoices WHERE NOT superseded ORDER BY 1`)
	}
	before := current()
	_, err = i.read(i.connect(), func() { require.Equal(t, before, current()) })
	require.NoError(t, err)
	require.Equal(t, before, current(), "the new copies inherit the identities")
	require.Equal(t, []int{4, 4}, []int{i.count("invoices WHERE superseded"), i.count("invoices WHERE first_as_of = '2015-01-01'")})
}

func TestASessionThatKeepsNothingReadsALargeFile(t *testing.T) {
	t.Parallel()
	i := newImporter(t)
	for _, mode := range []evaluate.Mode{evaluate.DryRun, evaluate.Isolated} {
		session, err := evaluate.Open(t.Context(), i.config(), mode)
		require.NoError(t, err)
		_, err = session.Ingest(t.Context(), pausing(strings.NewReader(largeFile()), func() {}))
		require.NoError(t, err)
		file, err := session.File(t.Context(), "large.csv")
		session.Close(t.Context())
		require.NoError(t, err)
		require.EqualValues(t, manyLines, file.Lines)
		require.Zero(t, i.count("invoice_files")+i.count("invoice_lines"))
	}
}

func TestAFileThatChangesWhileItIsReadDoesNotCount(t *testing.T) {
	t.Parallel()
	content := largeFile()
	for name, offset := range map[string]int{"Overwritten": len(content) - 10, "Extended": len(content)} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			i, path := newImporter(t), filepath.Join(t.TempDir(), "large.csv")
			require.NoError(t, os.WriteFile(path, []byte(content), 0o600))
			file, err := os.OpenFile(path, os.O_RDWR, 0)
			require.NoError(t, err)
			defer func() { _ = file.Close() }()
			info, err := file.Stat()
			require.NoError(t, err)
			in := pausing(file, func() {
				_, err := file.WriteAt([]byte("9"), int64(offset))
				require.NoError(t, err)
				require.NoError(t, os.Chtimes(path, info.ModTime(), info.ModTime()))
			})
			in.AnySize = true
			files, err := store.New(i.connect()).Ingest(t.Context(), in)
			require.NoError(t, err)
			require.Len(t, files, 1)
			require.Contains(t, files[0].Problem().Advice, "changed while it was being read")
			require.Zero(t, i.count("invoice_files")+i.count("invoices")+i.count("invoice_lines"))
		})
	}
}

func TestAFullDatabaseDiskIsNamedAndLeavesNoLines(t *testing.T) {
	t.Parallel()
	i := newImporter(t)
	testdb.Exec(t, i.pool, fmt.Sprintf(`
		CREATE FUNCTION fill() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN RAISE disk_full; END $$;
		CREATE TRIGGER fill BEFORE INSERT ON invoice_lines FOR EACH ROW WHEN (new.row_no = %d) EXECUTE FUNCTION fill()`, midway))
	_, err := i.read(i.connect(), func() {})
	require.ErrorContains(t, err, "the database's disk is full")
	require.Zero(t, i.count("invoice_files")+i.count("invoices")+i.count("invoice_lines"))
}
