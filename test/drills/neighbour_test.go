//go:build drills

package drills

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
	"waybill/test/stack"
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
			run(t, &neighbourhood{cluster: cluster, databaseURL: pgrig.OwnedDatabase(t, cluster), sim: stack.StartSimulator(t, stack.SimKind)})
		})
	}
	drill("Publication", drillPublication)
	drill("MigrateDuringBackup", drillMigrateDuringBackup)
	drill("SnapshotAndInvalidIndex", drillSnapshotAndInvalidIndex)
	drill("AnotherProgramsRiver", drillAnotherProgramsRiver)
}

// neighbourhood is a cluster with a database whose owner is no superuser.
type neighbourhood struct {
	*stack.Stack

	cluster     *pgcluster.Cluster
	databaseURL string
	sim         *stack.CarrierSim
}

// install migrates with a build, and starts its API and worker.
func (n *neighbourhood) install(t *testing.T, tree string) {
	t.Helper()
	n.Stack = stack.New(t, n.databaseURL, tree, n.sim.CarriersFile)
	n.Restart(tree)
}

// doctor returns the report, which always has a failure because the cluster runs without fsync.
func (n *neighbourhood) doctor() string { return n.Run(1, "waybill", "doctor") }

// beginBackup starts a pg_dump that stalls, because nothing reads its output until finish is called.
func (n *neighbourhood) beginBackup() (finish func()) {
	n.T.Helper()
	testdb.Exec(n.T, n.DB, `CREATE TABLE ballast AS SELECT generate_series(1, 200000)`)
	dump := exec.CommandContext(n.T.Context(), n.cluster.Program("pg_dump"), "--dbname="+n.databaseURL)
	out, err := dump.StdoutPipe()
	require.NoError(n.T, err)
	require.NoError(n.T, dump.Start())
	n.T.Cleanup(func() { _ = dump.Wait() })
	_, err = out.Read(make([]byte, 1)) // It writes only after it has locked every table.
	require.NoError(n.T, err)
	return func() {
		_, err := io.Copy(io.Discard, out)
		require.NoError(n.T, err)
		require.NoError(n.T, dump.Wait())
	}
}

func (n *neighbourhood) awaitMetric(pattern string) {
	n.T.Helper()
	metric := regexp.MustCompile(`(?m)^` + pattern + `$`)
	n.Await(pattern, func() bool { return metric.MatchString(n.Get(n.Running[1].AdminURL + "/metrics").Body) })
}

// drillPublication installs Waybill under a publication of all tables, and reconciles while a subscriber is connected.
func drillPublication(t *testing.T, n *neighbourhood) {
	admin := n.cluster.URL(pgrig.Owner)
	testdb.Exec(t, testdb.Pool(t, admin), `CREATE PUBLICATION cdc FOR ALL TABLES`)
	n.install(t, stack.Current)
	subscriber, err := pgconn.Connect(t.Context(), admin+"&replication=database")
	require.NoError(t, err)
	defer func() { _ = subscriber.Close(context.WithoutCancel(t.Context())) }()
	n.AwaitTrue(`EXISTS (SELECT FROM pg_stat_replication)`)

	invoice := stack.InvoiceFor(t, "2015-03-09", n.Finish(stack.SimKind.Order(1), http.StatusCreated))
	testdb.Exec(t, n.DB, `UPDATE labels SET bought_at = '2015-03-02T12:00:00Z'`)
	config := testfile.Temp(t, "nightly.yaml", fmt.Sprintf("out: %s\nsources:\n- folder: %s\n", t.TempDir(), filepath.Dir(invoice)))
	for range 2 { // The second night replaces the results of the first.
		n.Run(1, "reconcile", "nightly", "--as-of=2015-03-31", "--full", "--config="+config)
	}
	require.NotEmpty(t, n.Query(`SELECT finding_id FROM findings WHERE kind = 'over_billed'`))
	require.Contains(t, n.doctor(), "ok    replication\n")
}

// drillMigrateDuringBackup upgrades the previous release, which keeps buying while the migration waits for pg_dump.
func drillMigrateDuringBackup(t *testing.T, n *neighbourhood) {
	n.install(t, stack.PreviousTree(t))
	finishBackup := n.beginBackup()
	migration := n.Launcher(stack.Current).Start(t, "api", "migrate")
	_, err := migration.AwaitLine(t.Context(), "application 'pg_dump', user "+pgrig.Owner+", transaction open for")
	require.NoError(t, err)
	for id := range 3 {
		n.Finish(stack.SimKind.Order(1+id), http.StatusCreated)
	}
	require.NotContains(t, rig.Log(t, migration), "up to date")

	finishBackup()
	require.NoError(t, migration.AwaitExit())
	n.Restart(stack.Current)
	n.Finish(stack.SimKind.Order(4), http.StatusCreated)
}

// drillSnapshotAndInvalidIndex interrupts River's rebuild of an index during a backup, and follows doctor's advice.
func drillSnapshotAndInvalidIndex(t *testing.T, n *neighbourhood) {
	n.install(t, stack.Current)
	finishBackup := n.beginBackup()
	testdb.Exec(t, n.DB, `DO $$ BEGIN FOR i IN 1..6000 LOOP PERFORM pg_current_xact_id(); COMMIT; END LOOP; END $$`)
	n.awaitMetric(`waybill_db_oldest_transaction_age ([6-9]\d{3}|\d{5,})`)

	rebuilt := make(chan error, 1)
	go func() {
		_, err := n.DB.Exec(t.Context(), `REINDEX INDEX CONCURRENTLY river_job_prioritized_fetching_index`)
		rebuilt <- err
	}()
	n.AwaitTrue(`EXISTS (SELECT FROM pg_stat_progress_create_index WHERE phase = 'waiting for old snapshots')`)
	n.Finish(stack.SimKind.Order(1), http.StatusCreated)
	report := n.doctor()
	require.Regexp(t, `warn  snapshots: session \d+ \(application 'pg_dump'`, report)
	require.Contains(t, report, "ok    indexes\n", "a running build is no fault")

	testdb.Exec(t, n.DB, `SELECT pg_cancel_backend(pid) FROM pg_stat_progress_create_index`)
	require.Error(t, <-rebuilt)
	_, err := n.DB.Exec(t.Context(), `CREATE UNIQUE INDEX CONCURRENTLY ballast_once ON ballast ((generate_series / 200000))`)
	require.Error(t, err)
	finishBackup()
	testdb.Exec(t, n.DB, `DELETE FROM ballast`)
	n.awaitMetric(`waybill_db_invalid_indexes 2`)
	remedies := regexp.MustCompile(`(DROP|REINDEX) INDEX CONCURRENTLY .*;`).FindAllString(n.doctor(), -1)
	require.Equal(t, []string{
		"REINDEX INDEX CONCURRENTLY ballast_once;", "DROP INDEX CONCURRENTLY river_job_prioritized_fetching_index_ccnew;",
	}, remedies)
	for _, remedy := range remedies {
		testdb.Exec(t, n.DB, remedy)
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

	launcher := rig.Launcher{Bin: filepath.Join(stack.Current, "bin"), Env: []string{"DATABASE_URL=" + n.databaseURL}}
	_, err = launcher.Run(t.Context(), "waybill", "migrate")
	require.ErrorContains(t, err, `schema "public" has another program's River tables`)
	require.ErrorContains(t, err, "CREATE SCHEMA waybill AUTHORIZATION waybill")
	require.Equal(t, before, state())

	testdb.Exec(t, other, `CREATE SCHEMA waybill AUTHORIZATION waybill`)
	n.install(t, stack.Current)
	n.Finish(stack.SimKind.Order(1), http.StatusCreated)
	n.AwaitTrue(`EXISTS (SELECT FROM waybill.river_leader)`)
	require.Equal(t, before, state())
}
