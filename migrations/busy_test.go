package migrations_test

import (
	"context"
	"fmt"
	"testing"
	"testing/fstest"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/stretchr/testify/require"

	"waybill/internal/pgcluster"
	"waybill/migrations"
	"waybill/test/pgrig"
	"waybill/test/testdb"
)

// TestMigrateBesidePrograms: a file that alters two tables meets a transaction that takes them the other way round.
// Postgres ends the migration; it is tried again.
func TestMigrateBesidePrograms(t *testing.T) {
	t.Parallel()
	databaseURL := testdb.Empty(t)
	pool := testdb.Pool(t, databaseURL)
	require.NoError(t, migrations.MigrateFiles(t.Context(), databaseURL, files()))
	testdb.Exec(t, pool, `CREATE TABLE labels ()`)
	both := files()
	both["0003_both.sql"] = &fstest.MapFile{Data: []byte(`
		ALTER TABLE parcels ADD COLUMN seen boolean;
		SELECT pg_advisory_xact_lock(1); -- the test holds it here
		ALTER TABLE labels ADD COLUMN seen boolean;`)}
	waits := func(what string) {
		t.Helper()
		require.Eventually(t, func() bool {
			return count(t, pool, `SELECT count(*) FROM pg_locks
				WHERE NOT granted AND database = (SELECT oid FROM pg_database WHERE datname = current_database())
					AND `+what) == 1
		}, 30*time.Second, 5*time.Millisecond, what)
	}
	connect := func() *pgx.Conn {
		t.Helper()
		conn, err := pgx.Connect(t.Context(), databaseURL)
		require.NoError(t, err)
		t.Cleanup(func() { _ = conn.Close(context.WithoutCancel(t.Context())) })
		return conn
	}
	holder, program := connect(), connect()
	testdb.Exec(t, holder, `SELECT pg_advisory_lock(1)`)
	tx, err := program.Begin(t.Context())
	require.NoError(t, err)
	// It looks for deadlocks when the migration has long found it.
	testdb.Exec(t, tx, `SET LOCAL deadlock_timeout = '1h'; LOCK TABLE labels IN ROW EXCLUSIVE MODE`)

	migrated := make(chan error, 1)
	go func() { migrated <- migrations.MigrateWithin(t.Context(), databaseURL, both, time.Hour, time.Hour) }()
	waits(`locktype = 'advisory' AND objid = 1`)
	ended := make(chan error, 1)
	go func() {
		_, err := tx.Exec(t.Context(), `LOCK TABLE parcels IN ROW EXCLUSIVE MODE`)
		if err == nil {
			err = tx.Commit(t.Context())
		}
		ended <- err
	}()
	waits(`locktype = 'relation'`)
	testdb.Exec(t, holder, `SELECT pg_advisory_unlock(1)`)
	require.NoError(t, <-ended)
	require.NoError(t, <-migrated)
	require.Equal(t, 3, count(t, pool, `SELECT max(version) FROM schema_migrations`))
}

const (
	alterParcels = `ALTER TABLE parcels ADD COLUMN seen boolean;`
	briefly      = 200 * time.Millisecond
)

func filesWith(third string) fstest.MapFS {
	set := files()
	set["0003_change.sql"] = &fstest.MapFile{Data: []byte(third)}
	return set
}

// beginBackup runs sql in a transaction that keeps its snapshot and its locks, as pg_dump does.
func beginBackup(t *testing.T, databaseURL, sql string) *pgx.Conn {
	t.Helper()
	conn, err := pgx.Connect(t.Context(), databaseURL+"&application_name=backup")
	require.NoError(t, err)
	t.Cleanup(func() { _ = conn.Close(context.WithoutCancel(t.Context())) })
	testdb.Exec(t, conn, `BEGIN ISOLATION LEVEL REPEATABLE READ; `+sql)
	return conn
}

func TestGivingUpNamesTheBlocker(t *testing.T) {
	t.Parallel()
	for name, tt := range map[string]struct{ setup, table, file string }{
		"File":  {`SELECT`, "parcels", alterParcels},
		"Index": {`SELECT`, "parcels", "-- waybill:concurrent\nCREATE INDEX CONCURRENTLY IF NOT EXISTS weight ON parcels (weight_g);"},
		"River": {`DELETE FROM river_migration WHERE version = 8`, "river_migration", alterParcels},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			databaseURL, set := testdb.Empty(t), filesWith(tt.file)
			pool := testdb.Pool(t, databaseURL)
			require.NoError(t, migrations.MigrateFiles(t.Context(), databaseURL, files()))
			testdb.Exec(t, pool, tt.setup)
			backup := beginBackup(t, databaseURL, `LOCK `+tt.table+` IN SHARE ROW EXCLUSIVE MODE; SELECT 'Ada Jones'`)

			err := migrations.MigrateWithin(t.Context(), databaseURL, set, briefly, briefly)
			require.ErrorContains(t, err, fmt.Sprintf("session %d (application 'backup', user postgres, transaction open for 00:", backup.PgConn().PID()))
			require.NotContains(t, err.Error(), "Ada Jones")
			require.Equal(t, 2, count(t, pool, `SELECT max(version) FROM schema_migrations`))

			testdb.Exec(t, backup, `COMMIT`)
			require.NoError(t, migrations.MigrateFiles(t.Context(), databaseURL, set))
			require.NoError(t, migrations.CheckFiles(t.Context(), pool, set))
		})
	}
}

func TestBlockedMigrationStallsOrdersOnce(t *testing.T) {
	t.Parallel()
	databaseURL := testdb.Empty(t)
	pool := testdb.Pool(t, databaseURL)
	require.NoError(t, migrations.MigrateFiles(t.Context(), databaseURL, files()))
	testdb.Exec(t, pool, `CREATE SEQUENCE attempts`)
	beginBackup(t, databaseURL, `SELECT FROM parcels`)
	err := migrations.MigrateWithin(t.Context(), databaseURL, filesWith(`SELECT nextval('attempts');`+alterParcels), briefly, 3*time.Second)
	require.ErrorContains(t, err, "gave up after 3s")
	require.Equal(t, 1, count(t, pool, `SELECT last_value FROM attempts`))
}

func TestBlockerIsNamedThroughPooler(t *testing.T) {
	t.Parallel()
	cluster := pgrig.Start(t, pgcluster.Config{Settings: map[string]string{"max_prepared_transactions": "1"}})
	direct := pgrig.OwnedDatabase(t, cluster)
	pooled := pgrig.PgBouncerWith(t, direct, "default_pool_size = 3")
	require.NoError(t, migrations.MigrateFiles(t.Context(), pooled, files()))
	beginBackup(t, direct, `SELECT FROM parcels; PREPARE TRANSACTION 'forgotten'`)
	beginBackup(t, cluster.URL(pgrig.Owner), `SELECT FROM parcels`)
	err := migrations.MigrateWithin(t.Context(), pooled, filesWith(alterParcels), briefly, briefly)
	require.ErrorContains(t, err, "(application 'backup', user postgres, age visible only with pg_read_all_stats), a prepared transaction")
}

func TestMigrationInterruptsAutovacuum(t *testing.T) {
	t.Parallel()
	cluster := pgrig.Start(t, pgcluster.Config{Settings: map[string]string{"autovacuum": "on", "autovacuum_naptime": "1"}})
	databaseURL := pgrig.OwnedDatabase(t, cluster)
	require.NoError(t, migrations.MigrateFiles(t.Context(), databaseURL, files()))
	pool := testdb.Pool(t, databaseURL)
	testdb.Exec(t, pool, `
		ALTER TABLE parcels SET (fillfactor = 10, autovacuum_vacuum_cost_delay = 100, autovacuum_vacuum_cost_limit = 1);
		INSERT INTO parcels SELECT generate_series(1, 100000)`)
	require.Eventually(t, func() bool {
		return count(t, pool, `SELECT count(*) FROM pg_locks WHERE relation = 'parcels'::regclass AND mode = 'ShareUpdateExclusiveLock'`) == 1
	}, time.Minute, 20*time.Millisecond)
	require.NoError(t, migrations.MigrateWithin(t.Context(), databaseURL, filesWith(alterParcels), briefly, time.Minute))
}
