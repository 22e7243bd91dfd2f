package readiness_test

import (
	"context"
	"strings"
	"testing"
	"time"
	"uuid"

	"github.com/jackc/pgx/v5/pgxpool"
	"github.com/stretchr/testify/require"
	"go.uber.org/zap/zaptest"

	"waybill/app/readiness"
	"waybill/internal/pgcluster"
	"waybill/internal/service"
	"waybill/migrations"
	"waybill/test/pgrig"
	"waybill/test/testdb"
)

// rig is a cluster with the schema, and with roles named api and worker that have their programs' privileges.
type rig struct {
	t       *testing.T
	cluster *pgcluster.Cluster
	admin   *pgxpool.Pool
}

func setup(t *testing.T) rig {
	t.Helper()
	cluster := pgrig.Primary(t)
	require.NoError(t, migrations.Migrate(t.Context(), cluster.URL("postgres")))
	pgrig.Exec(t, cluster, `CREATE ROLE api LOGIN`, `CREATE ROLE worker LOGIN`)
	r := rig{t, cluster, testdb.Pool(t, cluster.URL("postgres"))}
	require.NoError(t, migrations.Grant(t.Context(), r.admin, migrations.Roles{API: "api", Worker: "worker"}))
	return r
}

func (r rig) probe(role string, needs readiness.Needs) (*readiness.Probe, *pgxpool.Pool) {
	ctx, id := r.t.Context(), uuid.New()
	pool, err := service.Database{DatabaseURL: r.cluster.URL("postgres") + "&pool_max_conns=1&user=" + role}.Open(ctx)
	require.NoError(r.t, err)
	r.t.Cleanup(pool.Close)
	_, err = pool.Exec(ctx, `
		INSERT INTO processes (process_id, program, version, host, accounts, defaults, document_store) VALUES ($1, $2, '', '', '{}', '', '')`, id, role)
	require.NoError(r.t, err)
	probe, err := readiness.New(ctx, readiness.Config{DB: pool, Process: id, Needs: needs, Logger: zaptest.NewLogger(r.t)})
	require.NoError(r.t, err)
	r.t.Cleanup(probe.Close)
	return probe, pool
}

func (r rig) await(what string, done func() bool) {
	require.Eventually(r.t, done, time.Minute, 20*time.Millisecond, what)
}

func TestEachMissingPrivilegeIsNamed(t *testing.T) {
	t.Parallel()
	r := setup(t)
	for role, needs := range map[string]readiness.Needs{"api": readiness.API, "worker": readiness.Worker} {
		probe, _ := r.probe(role, needs)
		require.NoError(t, probe.Check(t.Context()))
		for name, privileges := range needs {
			for privilege := range strings.FieldsSeq(privileges) {
				pgrig.Exec(t, r.cluster, `REVOKE `+privilege+` ON `+name+` FROM `+role)
				require.ErrorContains(t, probe.Check(t.Context()), "lacks "+privilege+" on "+name+":")
				pgrig.Exec(t, r.cluster, `GRANT `+privilege+` ON `+name+` TO `+role)
			}
		}
		require.NoError(t, probe.Check(t.Context()))
	}
}

func TestServerThatRefusesWrites(t *testing.T) {
	t.Parallel()
	r := setup(t)
	probe, _ := r.probe("api", readiness.API)
	require.NoError(t, probe.Check(t.Context()))

	pgrig.Set(t, r.cluster, "default_transaction_read_only", "on")
	for range 3 { // The first failures discard the connections that were open.
		require.ErrorContains(t, probe.Check(t.Context()), "read-only")
	}
	pgrig.Set(t, r.cluster, "default_transaction_read_only", "off")
	r.await("ready again", func() bool { return probe.Check(t.Context()) == nil })

	pgrig.Exec(t, r.cluster,
		`CREATE FUNCTION full_disk() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN RAISE disk_full; END $$`,
		`CREATE TRIGGER full_disk BEFORE UPDATE ON processes FOR EACH ROW EXECUTE FUNCTION full_disk()`)
	require.ErrorContains(t, probe.Check(t.Context()), "53100")
}

func TestAbsentSynchronousStandby(t *testing.T) {
	t.Parallel()
	r := setup(t)
	probe, _ := r.probe("api", readiness.API)
	check := func() error {
		ctx, cancel := context.WithTimeout(t.Context(), 50*time.Millisecond)
		defer cancel()
		return probe.Check(ctx)
	}
	waiting := func() (pids []int) {
		require.NoError(t, r.admin.QueryRow(t.Context(),
			`SELECT ARRAY(SELECT pid FROM pg_stat_activity WHERE wait_event = 'SyncRep' AND usename = 'api')`).Scan(&pids))
		return pids
	}
	pgrig.Set(t, r.cluster, "synchronous_standby_names", "absent")
	r.await("a commit waits", func() bool { return check() != nil && len(waiting()) > 0 })
	first := waiting()[0]
	r.await("the next trial replaces the first", func() bool {
		require.ErrorContains(t, check(), "trial commit")
		pids := waiting()
		return len(pids) == 1 && pids[0] != first
	})
	pgrig.Set(t, r.cluster, "synchronous_standby_names", "")
	r.await("ready again", func() bool { return check() == nil })
}

func TestBusyPoolIsReady(t *testing.T) {
	t.Parallel()
	probe, pool := setup(t).probe("api", readiness.API)
	only, err := pool.Acquire(t.Context())
	require.NoError(t, err)
	defer only.Release()
	require.NoError(t, probe.Check(t.Context()))
}

func TestServerWithoutAFreeSlotIsReady(t *testing.T) {
	t.Parallel()
	r := setup(t)
	probe, _ := r.probe("api", readiness.API)
	pgrig.Exec(t, r.cluster, `ALTER ROLE api CONNECTION LIMIT 1`)
	require.NoError(t, probe.Check(t.Context()))
}
