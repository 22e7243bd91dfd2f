//go:build drills

package drills

import (
	"cmp"
	"context"
	"fmt"
	"net/http"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"waybill/internal/pgcluster"
	"waybill/test/pgrig"
	"waybill/test/rig"
	"waybill/test/seaweed"
	"waybill/test/stack"
	"waybill/test/testdb"
	"waybill/test/testfile"
)

// resumeWithin is how soon orders must be bought again after an event that lost nothing.
const resumeWithin = 30 * time.Second

// awaitPromptly requires that a condition holds within resumeWithin. It counts only the time in which this process runs,
// because the carriers and the database's endpoint are part of it: while a busy machine stalls it, nothing can resume.
func awaitPromptly(s *stack.Stack, what string, holds func() bool) {
	s.T.Helper()
	const tick = 250 * time.Millisecond
	ctx, expire := context.WithCancel(s.T.Context())
	defer expire()
	go func() {
		defer expire()
		ticks := time.Tick(tick) // It drops the ticks that pass during a stall.
		for range resumeWithin / tick {
			select {
			case <-ticks:
			case <-ctx.Done():
				return
			}
		}
	}()
	err := rig.Wait{Interval: 100 * time.Millisecond}.Until(ctx, what, func() (bool, error) { return holds(), nil })
	require.NoError(s.T, cmp.Or(err, ctx.Err()), "not within %s: %s", resumeWithin, what)
}

// TestDrillsConnections rehearses what lies between Waybill and a managed Postgres: failovers, proxies, poolers and
// rotating passwords. The database's owner is never a superuser. Run it with "make drills".
func TestDrillsConnections(t *testing.T) {
	t.Parallel()
	s3 := seaweed.Start(t)
	drill := func(name string, run func(*testing.T)) {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			run(t)
		})
	}
	drill("OldWriterRestartsAsAReader", func(t *testing.T) { drillFailover(t, restartAsReader, false) })
	drill("OldWriterTurnsReadOnly", func(t *testing.T) { drillFailover(t, turnReadOnly, false) })
	drill("OldWriterBehindPgBouncer", func(t *testing.T) { drillFailover(t, turnReadOnly, true) })
	drill("OldWriterFreezes", func(t *testing.T) { drillFailover(t, freeze, false) })
	drill("StandbyIsAbsent", drillAbsentStandby)
	drill("PasswordRotates", drillPasswordRotation)
	drill("ReportsFromAReplica", drillReplica)
	drill("Neon", func(t *testing.T) {
		cluster := pgrig.StartSecured(t)
		url := cluster.NeonProxy(t, pgrig.OwnedDatabase(t, cluster.Cluster))
		install(t, cluster.Cluster, url).useEverything(s3)
	})
	for name, pooler := range map[string]struct{ declared, mode, size string }{
		"PgBouncerSession":               {"none", "session", "80"},
		"PgBouncerTransaction":           {"transaction", "transaction", "4"},
		"PgBouncerTransactionUndeclared": {"none", "transaction", "4"},
	} {
		drill(name, func(t *testing.T) {
			cluster := pgrig.Start(t, pgcluster.Config{})
			url := pgrig.PgBouncerWith(t, pgrig.OwnedDatabase(t, cluster),
				"pool_mode = "+pooler.mode, "default_pool_size = "+pooler.size, "server_round_robin = 1")
			install(t, cluster, url, "WAYBILL_DB_POOLER="+pooler.declared).useEverything(s3)
		})
	}
}

// hosted is an installation whose programs reach the database by a URL of their own. The test connects directly.
type hosted struct {
	*stack.Stack

	sim *stack.CarrierSim
}

func install(t *testing.T, cluster *pgcluster.Cluster, url string, env ...string) hosted {
	t.Helper()
	sim := stack.StartSimulator(t, stack.SimKind)
	empty := hosted{&stack.Stack{T: t, Tree: stack.Current, Env: []string{"DATABASE_URL=" + url}}, sim}
	empty.waybill(0, "init "+t.TempDir()+" --carrier=sim --base-url="+sim.URL+
		" --sender-company=Acme --sender-street=Dock --sender-city=Reno --sender-state=NV --sender-postal-code=89501")
	h := hosted{stack.New(t, cluster.URL(pgrig.Owner), stack.Current, sim.CarriersFile, append(env, "DATABASE_URL="+url, "WAYBILL_CONSOLE=true")...), sim}
	h.ShortenLease()
	h.Restart(stack.Current)
	return h
}

// awaitReadiness waits until the API and the worker both give a status for /readyz.
func (h hosted) awaitReadiness(status int) {
	h.T.Helper()
	for _, running := range h.Running {
		awaitPromptly(h.Stack, fmt.Sprint("/readyz gives ", status), func() bool { return h.Get(running.AdminURL+"/readyz").Status == status })
	}
}

// requireResumes repeats an order until it is bought, and checks that every order so far was charged once.
func (h hosted) requireResumes(id int) {
	h.T.Helper()
	began := time.Now()
	awaitPromptly(h.Stack, "purchases resume", func() bool { return h.Post(stack.SimKind.Order(id)).Status == http.StatusCreated })
	h.T.Logf("bought after %s", time.Since(began).Round(100*time.Millisecond))
	h.awaitReadiness(http.StatusOK)
	require.Len(h.T, h.sim.Entries(), id)
}

// demotion takes the writes away from the cluster that an endpoint leads to.
type demotion func(*testing.T, *pgcluster.Cluster, *pgrig.Endpoint)

func restartAsReader(t *testing.T, old *pgcluster.Cluster, _ *pgrig.Endpoint) {
	pgrig.Exec(t, old, `DO $$ BEGIN EXECUTE format('COPY (SELECT) TO %L', current_setting('data_directory') || '/standby.signal'); END $$`)
	require.NoError(t, old.Restart(t.Context(), pgcluster.Fast))
}

func turnReadOnly(t *testing.T, old *pgcluster.Cluster, _ *pgrig.Endpoint) {
	pgrig.Set(t, old, "default_transaction_read_only", "on")
}

func freeze(_ *testing.T, _ *pgcluster.Cluster, name *pgrig.Endpoint) { name.Freeze() }

// drillFailover promotes a synchronous standby while the database's one name still leads to the old writer.
func drillFailover(t *testing.T, demote demotion, pooled bool) {
	old := pgrig.Primary(t)
	name := pgrig.NewEndpoint(t, old)
	url := name.URL(t, pgrig.OwnedDatabase(t, old))
	standby := pgrig.Standby(t, old)
	pgrig.Set(t, old, "synchronous_standby_names", pgrig.StandbyName)
	if pooled {
		url = pgrig.PgBouncer(t, url)
	}
	h := install(t, old, url)
	h.requireResumes(1)

	demote(t, old, name)
	pgrig.Promote(t, standby)
	h.awaitReadiness(http.StatusServiceUnavailable)
	require.Equal(t, http.StatusServiceUnavailable, h.Post(stack.SimKind.Order(2)).Status)
	for _, running := range h.Running {
		require.Equal(t, http.StatusServiceUnavailable, h.Get(running.AdminURL+"/readyz").Status)
	}

	name.MoveTo(standby)
	h.requireResumes(2)
	h.DB = testdb.Pool(t, standby.URL(pgrig.Owner))
	require.Len(t, h.Query(`SELECT '' FROM labels`), 2)
}

func drillAbsentStandby(t *testing.T) {
	cluster := pgrig.Primary(t)
	h := install(t, cluster, pgrig.OwnedDatabase(t, cluster))
	h.requireResumes(1)
	pgrig.Set(t, cluster, "synchronous_standby_names", pgrig.StandbyName)
	h.awaitReadiness(http.StatusServiceUnavailable)
	pgrig.Standby(t, cluster)
	h.requireResumes(2)
}

// drillPasswordRotation replaces the file as Kubernetes does, and ends every connection that used the old password.
func drillPasswordRotation(t *testing.T) {
	const next = "db:5432/?Action=connect&X-Amz-Signature=second"
	cluster, file := pgrig.StartSecured(t).Cluster, testfile.Temp(t, "password", pgrig.OwnerPassword+"\n")
	h := install(t, cluster, strings.Replace(pgrig.OwnedDatabase(t, cluster), ":"+pgrig.OwnerPassword, "", 1)+"&password_file="+file)
	h.requireResumes(1)

	require.NoError(t, os.Rename(testfile.Temp(t, "password", next), file))
	pgrig.Exec(t, cluster, `ALTER ROLE `+pgrig.Owner+` PASSWORD '`+next+`'`,
		`SELECT pg_terminate_backend(pid, 10000) FROM pg_stat_activity WHERE usename = '`+pgrig.Owner+`'`)
	h.requireResumes(2)
	h.AwaitTrue(`EXISTS (SELECT FROM pg_stat_activity WHERE query = 'LISTEN waybill_ended')`)
	h.waybill(0, "migrate")
	h.keepBooks(h.Post(stack.SimKind.Order(2)))
	h.useFinanceRoutes()
}

// drillReplica checks that the commands which worked on a replica in the previous release still do.
func drillReplica(t *testing.T) {
	primary := pgrig.Primary(t)
	url := pgrig.OwnedDatabase(t, primary)
	h := install(t, primary, url)
	h.keepBooks(h.Finish(stack.SimKind.Order(1), http.StatusCreated))
	h.createEndpoint()
	h.Stop()
	h.Archive(stack.Current, t.TempDir())
	h.Env = append(h.Env, "DATABASE_URL="+pgrig.NewEndpoint(t, pgrig.Standby(t, primary)).URL(t, url))

	for _, h.Tree = range []string{stack.PreviousTree(t), stack.Current} {
		h.printReports()
		for _, command := range []string{"doctor", "migrate", "keys create --caller=shop --scopes=labels:read", "reconcile close 2015-04 --preview"} {
			out, err := h.Command(h.Tree, "waybill", strings.Fields(command)...).CombinedOutput()
			require.Error(t, err, command)
			require.Contains(t, string(out), "read-only", command)
		}
	}
}

// useEverything runs every program, and every command that opens the database.
func (h hosted) useEverything(s3 *seaweed.Server) {
	label := h.Finish(stack.SimKind.Order(1), http.StatusCreated)
	h.awaitReadiness(http.StatusOK)
	h.keepBooks(label)
	h.useFinanceRoutes()
	h.administer()
	h.moveDocuments(s3)
	h.Finish(stack.SimKind.Order(2), http.StatusCreated)
	for line := range strings.Lines(h.waybill(1, "doctor")) {
		if strings.HasPrefix(line, "FAIL") {
			require.Regexp(h.T, "fsync|full_page_writes", line, "only the test cluster's own settings may fail")
		}
	}
	h.recover()
	folder := h.T.TempDir()
	h.Archive(stack.Current, folder)
	h.waybill(0, "archive take-over --archive="+folder+audited)
	h.waybill(0, "archive erase-messages --archive="+folder+audited)
	h.printReports()
	require.Len(h.T, h.sim.Entries(), 2)
	require.Empty(h.T, slices.Concat(
		h.Query(`SELECT relname::text FROM pg_class WHERE relpersistence = 't'`),
		h.Query(`SELECT objid::text FROM pg_locks JOIN pg_stat_activity USING (pid) WHERE locktype = 'advisory' AND state = 'idle'`),
	), "temporary tables and locks that stayed behind")
}
