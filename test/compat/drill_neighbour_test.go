//go:build compat

package compat

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"os/exec"
	"path/filepath"
	"regexp"
	"testing"

	"github.com/jackc/pgx/v5/pgconn"
	"github.com/riverqueue/river/riverdriver/riverpgxv5"
	"github.com/riverqueue/river/rivermigrate"
	"github.com/stretchr/testify/require"

	"waybill/internal/pgcluster"
	"waybill/test/pgrig"
	"waybill/test/rig"
	"waybill/test/testdb"
	"waybill/test/testfile"
)

// TestDrillsNeighbour runs Waybill beside change data capture, backups and another program's tables.
func TestDrillsNeighbour(t *testing.T) {
	t.Parallel()
	drill := func(name string, run func(*testing.T, *neighbourhood)) {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			cluster := pgrig.Start(t, pgcluster.Config{Settings: map[string]string{"wal_level": "logical", "max_wal_senders": "5"}})
			run(t, &neighbourhood{cluster: cluster, databaseURL: pgrig.OwnedDatabase(t, cluster), sim: startSimulator(t, simKind)})
		})
	}
	drill("Publication", drillPublication)
	drill("UpgradesUnderPublication", drillUpgradesUnderPublication)
	drill("MigrateDuringBackup", drillMigrateDuringBackup)
	drill("SnapshotAndInvalidIndex", drillSnapshotAndInvalidIndex)
	drill("AnotherProgramsRiver", drillAnotherProgramsRiver)
}

// neighbourhood is a cluster with a database whose owner is no superuser.
type neighbourhood struct {
	*stack

	cluster     *pgcluster.Cluster
	databaseURL string
	sim         *carrierSim
}

// install migrates with a build, and starts its API and worker.
func (n *neighbourhood) install(t *testing.T, tree string) {
	t.Helper()
	n.stack = newStackOn(t, n.databaseURL, tree, n.sim.carriersFile)
	n.restart(tree)
}

// doctor returns the report, which always has a failure because the cluster runs without fsync.
func (n *neighbourhood) doctor() string { return n.run(1, "waybill", "doctor") }

// beginBackup starts a pg_dump that stalls, because nothing reads its output until finish is called.
func (n *neighbourhood) beginBackup() (finish func()) {
	n.t.Helper()
	testdb.Exec(n.t, n.db, `CREATE TABLE ballast AS SELECT generate_series(1, 200000)`)
	dump := exec.CommandContext(n.t.Context(), n.cluster.Program("pg_dump"), "--dbname="+n.databaseURL)
	out, err := dump.StdoutPipe()
	require.NoError(n.t, err)
	require.NoError(n.t, dump.Start())
	n.t.Cleanup(func() { _ = dump.Wait() })
	_, err = out.Read(make([]byte, 1)) // It writes only after it has locked every table.
	require.NoError(n.t, err)
	return func() {
		_, err := io.Copy(io.Discard, out)
		require.NoError(n.t, err)
		require.NoError(n.t, dump.Wait())
	}
}

func (n *neighbourhood) awaitMetric(pattern string) {
	n.t.Helper()
	metric := regexp.MustCompile(`(?m)^` + pattern + `$`)
	n.await(pattern, func() bool { return metric.MatchString(n.get(n.running[1].AdminURL + "/metrics").body) })
}

const publishAll = `CREATE PUBLICATION cdc FOR ALL TABLES`

// drillPublication installs Waybill under a publication of all tables, and reconciles while a subscriber is connected.
func drillPublication(t *testing.T, n *neighbourhood) {
	admin := n.cluster.URL(pgrig.Owner)
	testdb.Exec(t, testdb.Pool(t, admin), publishAll)
	n.install(t, current)
	subscriber, err := pgconn.Connect(t.Context(), admin+"&replication=database")
	require.NoError(t, err)
	defer func() { _ = subscriber.Close(context.WithoutCancel(t.Context())) }()
	n.awaitTrue(`EXISTS (SELECT FROM pg_stat_replication)`)

	invoice := invoiceFor(t, "2015-03-09", n.finish(simKind.order(1), http.StatusCreated))
	testdb.Exec(t, n.db, `UPDATE labels SET bought_at = '2015-03-02T12:00:00Z'`)
	config := testfile.Temp(t, "nightly.yaml", fmt.Sprintf("out: %s\nsources:\n- folder: %s\n", t.TempDir(), filepath.Dir(invoice)))
	for range 2 { // The second night replaces the results of the first.
		n.run(1, "reconcile", "nightly", "--as-of=2015-03-31", "--full", "--config="+config)
	}
	require.NotEmpty(t, n.query(`SELECT finding_id FROM findings WHERE kind = 'over_billed'`))
	require.Contains(t, n.doctor(), "ok    replication\n")
}

func drillUpgradesUnderPublication(t *testing.T, n *neighbourhood) {
	for i, released := range releaseTrees(t) {
		name := fmt.Sprint("release", i)
		pgrig.Exec(t, n.cluster, `CREATE DATABASE `+name)
		s := newStackOn(t, n.cluster.URL(name), released, n.sim.carriersFile)
		testdb.Exec(t, s.db, publishAll)
		s.switchTo(current)
		testdb.Exec(t, s.db, `DELETE FROM invoice_credits`)
	}
}

// drillMigrateDuringBackup upgrades the previous release, which keeps buying while the migration waits for pg_dump.
func drillMigrateDuringBackup(t *testing.T, n *neighbourhood) {
	n.install(t, previousTree(t))
	finishBackup := n.beginBackup()
	migration := n.launcher(current).Start(t, "api", "migrate")
	_, err := migration.AwaitLine(t.Context(), "application 'pg_dump', user "+pgrig.Owner+", transaction open for")
	require.NoError(t, err)
	for id := range 3 {
		n.finish(simKind.order(1+id), http.StatusCreated)
	}
	require.NotContains(t, rig.Log(t, migration), "up to date")

	finishBackup()
	require.NoError(t, migration.AwaitExit())
	n.restart(current)
	n.finish(simKind.order(4), http.StatusCreated)
}

// drillSnapshotAndInvalidIndex interrupts River's rebuild of an index during a backup, and follows doctor's advice.
func drillSnapshotAndInvalidIndex(t *testing.T, n *neighbourhood) {
	n.install(t, current)
	finishBackup := n.beginBackup()
	testdb.Exec(t, n.db, `DO $$ BEGIN FOR i IN 1..6000 LOOP PERFORM pg_current_xact_id(); COMMIT; END LOOP; END $$`)
	n.awaitMetric(`waybill_db_oldest_transaction_age ([6-9]\d{3}|\d{5,})`)

	rebuilt := make(chan error, 1)
	go func() {
		_, err := n.db.Exec(t.Context(), `REINDEX INDEX CONCURRENTLY river_job_prioritized_fetching_index`)
		rebuilt <- err
	}()
	n.awaitTrue(`EXISTS (SELECT FROM pg_stat_progress_create_index WHERE phase = 'waiting for old snapshots')`)
	n.finish(simKind.order(1), http.StatusCreated)
	report := n.doctor()
	require.Regexp(t, `warn  snapshots: session \d+ \(application 'pg_dump'`, report)
	require.Contains(t, report, "ok    indexes\n", "a running build is no fault")

	testdb.Exec(t, n.db, `SELECT pg_cancel_backend(pid) FROM pg_stat_progress_create_index`)
	require.Error(t, <-rebuilt)
	_, err := n.db.Exec(t.Context(), `CREATE UNIQUE INDEX CONCURRENTLY ballast_once ON ballast ((generate_series / 200000))`)
	require.Error(t, err)
	finishBackup()
	testdb.Exec(t, n.db, `DELETE FROM ballast`)
	n.awaitMetric(`waybill_db_invalid_indexes 2`)
	remedies := regexp.MustCompile(`(DROP|REINDEX) INDEX CONCURRENTLY .*;`).FindAllString(n.doctor(), -1)
	require.Equal(t, []string{
		"REINDEX INDEX CONCURRENTLY ballast_once;", "DROP INDEX CONCURRENTLY river_job_prioritized_fetching_index_ccnew;",
	}, remedies)
	for _, remedy := range remedies {
		testdb.Exec(t, n.db, remedy)
	}
	n.awaitMetric(`waybill_db_invalid_indexes 0`)
	require.Contains(t, n.doctor(), "ok    snapshots\nok    indexes\n")
}

// drillAnotherProgramsRiver follows the advice of a refused migration, and leaves the other program's job alone.
func drillAnotherProgramsRiver(t *testing.T, n *neighbourhood) {
	other := testdb.Pool(t, n.databaseURL)
	migrator, err := rivermigrate.New(riverpgxv5.New(other), nil)
	require.NoError(t, err)
	_, err = migrator.Migrate(t.Context(), rivermigrate.DirectionUp, nil)
	require.NoError(t, err)
	testdb.Exec(t, other, `INSERT INTO river_job (kind, args, state, attempt, attempted_at) VALUES ('email', '{}', 'running', 1, now() - interval '1 hour')`)
	state := func() []string {
		return testdb.Column[string](t, other, `
			SELECT relname::text FROM pg_class WHERE relnamespace = 'public'::regnamespace
			UNION ALL SELECT j::text FROM public.river_job AS j
			UNION ALL SELECT name FROM public.river_queue UNION ALL SELECT leader_id FROM public.river_leader ORDER BY 1`)
	}
	before := state()

	launcher := rig.Launcher{Bin: filepath.Join(current, "bin"), Env: []string{"DATABASE_URL=" + n.databaseURL}}
	_, err = launcher.Run(t.Context(), "waybill", "migrate")
	require.ErrorContains(t, err, `schema "public" has another program's River tables`)
	require.ErrorContains(t, err, "CREATE SCHEMA waybill AUTHORIZATION waybill")
	require.Equal(t, before, state())

	testdb.Exec(t, other, `CREATE SCHEMA waybill AUTHORIZATION waybill`)
	n.install(t, current)
	n.finish(simKind.order(1), http.StatusCreated)
	n.awaitTrue(`EXISTS (SELECT FROM waybill.river_leader)`)
	require.Equal(t, before, state())
}
