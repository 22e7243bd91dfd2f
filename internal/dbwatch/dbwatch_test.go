package dbwatch

import (
	"context"
	"strings"
	"testing"
	"time"

	"github.com/jackc/pgx/v5/pgconn"
	"github.com/jackc/pgx/v5/pgxpool"
	"github.com/prometheus/client_golang/prometheus"
	"github.com/stretchr/testify/require"

	"waybill/internal/pgcluster"
	"waybill/migrations"
	"waybill/test"
	"waybill/test/pgrig"
	"waybill/test/testdb"
)

func TestMain(m *testing.M) { test.Main(m) }

// scrape returns the values by name, without its prefix, and label.
func scrape(t *testing.T, c *Collector) map[string]float64 {
	t.Helper()
	registry := prometheus.NewPedanticRegistry()
	registry.MustRegister(c)
	families, err := registry.Gather()
	require.NoError(t, err)
	values := map[string]float64{}
	for _, family := range families {
		for _, m := range family.GetMetric() {
			name := strings.TrimPrefix(family.GetName(), "waybill_db_")
			for _, label := range m.GetLabel() {
				name += " " + label.GetValue()
			}
			values[name] = m.GetGauge().GetValue() + m.GetCounter().GetValue()
		}
	}
	return values
}

func TestSettingsAreThoseOfTheProcess(t *testing.T) {
	t.Parallel()
	url := testdb.URL(t)
	owner := testdb.Pool(t, url)
	got := scrape(t, New(owner, time.Now))
	require.Subset(t, got, map[string]float64{"unsafe_setting synchronous_commit": 0, "clock_steps_total": 0})
	require.Contains(t, got, "unsafe_setting fsync")
	require.Contains(t, got, "unsafe_setting full_page_writes")

	testdb.Exec(t, owner, `ALTER DATABASE "`+owner.Config().ConnConfig.Database+`" SET synchronous_commit = off`)
	require.Subset(t, scrape(t, New(testdb.Pool(t, url), time.Now)), map[string]float64{"unsafe_setting synchronous_commit": 1})
}

func TestRestrictedRoleSeesOtherSessions(t *testing.T) {
	t.Parallel()
	url := pgrig.Primary(t).URL("postgres")
	owner := testdb.Pool(t, url)
	role := testdb.Role(t, owner)
	require.NoError(t, migrations.Migrate(t.Context(), url))
	require.NoError(t, migrations.Grant(t.Context(), owner, migrations.Roles{API: role}))
	c := New(testdb.Pool(t, testdb.As(url, role)), time.Now)
	require.Subset(t, scrape(t, c), map[string]float64{"asynchronous_standby": 0})

	open, err := owner.Begin(t.Context())
	require.NoError(t, err)
	defer func() { require.NoError(t, open.Rollback(t.Context())) }()
	testdb.Exec(t, open, `SELECT pg_current_xact_id()`)
	for range 50 {
		testdb.Exec(t, owner, `SELECT pg_current_xact_id()`)
	}
	standby, err := pgconn.Connect(t.Context(), url+"&replication=true")
	require.NoError(t, err)
	defer func() { require.NoError(t, standby.Close(context.WithoutCancel(t.Context()))) }()

	got := scrape(t, c)
	require.Greater(t, got["oldest_transaction_age"], 50.0)
	require.Subset(t, got, map[string]float64{"asynchronous_standby": 1, "unsafe_setting fsync": 1})

	testdb.Exec(t, owner, `INSERT INTO database_lineage (synchronous_storage) VALUES (true)`)
	require.Subset(t, scrape(t, c), map[string]float64{"asynchronous_standby": 0, "unsafe_setting fsync": 0, "unsafe_setting full_page_writes": 0})
}

// migrated returns a pool and a URL of a new database's owner, who is no superuser.
func migrated(t *testing.T, cluster *pgcluster.Cluster) (*pgxpool.Pool, string) {
	t.Helper()
	url := pgrig.OwnedDatabase(t, cluster)
	require.NoError(t, migrations.Migrate(t.Context(), url))
	return testdb.Pool(t, url), url
}

// hold runs sql in a transaction that stays open until release is called.
func hold(t *testing.T, url, sql string) (release func()) {
	t.Helper()
	conn, err := pgconn.Connect(t.Context(), url+"&application_name=report")
	require.NoError(t, err)
	require.NoError(t, conn.Exec(t.Context(), `BEGIN ISOLATION LEVEL REPEATABLE READ; `+sql).Close())
	return func() { require.NoError(t, conn.Close(t.Context())) }
}

// requireHolder runs transactions until holder is reported with an old snapshot.
func requireHolder(t *testing.T, pool *pgxpool.Pool, holder string) {
	t.Helper()
	require.Eventually(t, func() bool {
		_, _ = pool.Exec(t.Context(), `SELECT pg_current_xact_id()`)
		got, err := ReadUpkeep(t.Context(), pool)
		return err == nil && got.SnapshotAge > 20 && strings.Contains(got.SnapshotHolder, holder)
	}, time.Minute, 5*time.Millisecond, holder)
}

func TestOpenTransactionsAreNamed(t *testing.T) {
	t.Parallel()
	cluster := pgrig.Start(t, pgcluster.Config{Settings: map[string]string{"max_prepared_transactions": "1"}})
	pool, url := migrated(t, cluster)

	release := hold(t, url, `SELECT 1`)
	requireHolder(t, pool, "(application 'report', user "+pgrig.Owner+", transaction open for 00:")
	release()

	release = hold(t, cluster.URL("postgres"), `SELECT pg_current_xact_id()`) // It writes to another database.
	requireHolder(t, pool, "(application 'report', user postgres")
	release()

	hold(t, url, `PREPARE TRANSACTION 'forgotten'`)()
	requireHolder(t, pool, "prepared transaction 'forgotten'")
}

func TestStandbyFeedbackIsNamed(t *testing.T) {
	t.Parallel()
	cluster := pgrig.Primary(t)
	pool, _ := migrated(t, cluster)
	standby := pgrig.Standby(t, cluster)
	pgrig.Set(t, standby, "wal_receiver_status_interval", "1s")
	pgrig.Set(t, standby, "hot_standby_feedback", "on")
	defer hold(t, standby.URL(pgrig.Owner), `SELECT 1`)()
	requireHolder(t, pool, "a standby, through session")

	pgrig.Exec(t, cluster, `SELECT pg_create_physical_replication_slot('reports')`)
	pgrig.Set(t, standby, "primary_slot_name", "reports")
	requireHolder(t, pool, "replication slot 'reports'")
	require.Greater(t, scrape(t, New(pool, time.Now))["oldest_transaction_age"], 20.0)
}

func TestStepIsCountedAndSurvivesAnOutage(t *testing.T) {
	t.Parallel()
	pool := testdb.Pool(t, testdb.URL(t))
	var shift time.Duration
	c := New(pool, func() time.Time { return time.Now().Add(shift) })
	scrape(t, c)
	shift = time.Hour
	scrape(t, c)
	scrape(t, c)
	pool.Close()
	require.Equal(t, map[string]float64{"clock_steps_total": 1}, scrape(t, c))
}

func TestClockWatch(t *testing.T) {
	t.Parallel()
	const s = time.Second
	for name, tt := range map[string]struct {
		sent, server, received time.Duration
		steps                  int64
	}{
		"steady":          {15 * s, 15 * s, 15 * s, 0},
		"fast slew":       {60 * s, 65 * s, 60 * s, 0},
		"slow response":   {15 * s, 15 * s, 45 * s, 0},
		"slow request":    {15 * s, 45 * s, 45 * s, 0},
		"scrapes overlap": {-s, -s, s, 0},
		"forwards":        {15 * s, 20 * s, 15 * s, 1},
		"backwards":       {15 * s, 10 * s, 15 * s, 1},
	} {
		var w clockWatch
		own, server := time.Unix(1000, 0), time.Unix(9000, 0) // A constant offset is no step.
		w.observe(reading{own, server, own})
		w.observe(reading{own.Add(tt.sent), server.Add(tt.server), own.Add(tt.received)})
		require.Equal(t, tt.steps, w.steps.Load(), name)
	}
}
