package fleet

import (
	"fmt"
	"strings"
	"testing"

	"github.com/jackc/pgx/v5/pgxpool"
	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/testutil"
	"github.com/stretchr/testify/require"
	"go.uber.org/zap/zaptest"

	"waybill/carrier/catalog"
	"waybill/test"
	"waybill/test/testdb"
	"waybill/test/testfile"
)

func TestMain(m *testing.M) { test.Main(testdb.Lending{M: m}) }

func join(t *testing.T, db *pgxpool.Pool, program, settings, store string) *Member {
	t.Helper()
	path := testfile.Temp(t, "carriers.yaml", `carriers: [{`+settings+
		`, kind: sim, base_url: "http://127.0.0.1:1", account: X, currency: USD, class: keyed, secret_env: SECRET}]`)
	carriers, err := catalog.Load(path, func(string) string { return "secret of " + program })
	require.NoError(t, err)
	m, err := Join(t.Context(), Config{
		DB: db, Program: program, Carriers: carriers, DocumentStore: store, Registry: prometheus.NewRegistry(), Logger: zaptest.NewLogger(t),
	})
	require.NoError(t, err)
	t.Cleanup(func() { m.Leave(t.Context()) })
	return m
}

func disagreements(t *testing.T, db *pgxpool.Pool) (all []string) {
	t.Helper()
	s, err := Read(t.Context(), db)
	require.NoError(t, err)
	for _, d := range s.Disagreements() {
		all = append(all, d.Setting+": "+d.Detail)
	}
	return all
}

func TestDisagreements(t *testing.T) {
	t.Parallel()
	const store = "http://127.0.0.1:1/bucket"
	for name, tt := range map[string]struct {
		settings, store string
		subject         Subject
		want            string
	}{
		"Settings": {"name: a, requests_per_minute: 5", store, Carriers, `^account a: settings \w{8} \(.*; settings \w{8} \(`},
		"Name":     {"name: b", store, Carriers, `^account a: named b with settings \w{8} \(api on `},
		"Account":  {"name: b, id: b", store, Carriers, `^account a: not configured \(api on `},
		"Store":    {"name: a", "", DocumentStore, `^document store: Postgres \(api on .*; http://127.0.0.1:1/bucket \(worker on `},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			db := testdb.New(t)
			worker := join(t, db, Worker, "name: a", store+"?region=r")
			join(t, db, API, "name: a", store).Leave(t.Context())
			api := join(t, db, API, tt.settings, tt.store)
			require.Regexp(t, tt.want, disagreements(t, db)[0])
			require.NoError(t, worker.beat(t.Context()))
			require.Positive(t, testutil.ToFloat64(worker.disagreements.WithLabelValues(string(tt.subject))))

			api.Leave(t.Context())
			join(t, db, API, "name: a", store)
			require.Empty(t, disagreements(t, db), "secrets and the store's parameters may differ")
			require.NoError(t, worker.beat(t.Context()))
			require.Zero(t, testutil.ToFloat64(worker.disagreements.WithLabelValues(string(tt.subject))))
		})
	}
}

func TestVersions(t *testing.T) {
	t.Parallel()
	db := testdb.New(t)
	exec := func(sql string) {
		testdb.Exec(t, db, sql)
	}
	join(t, db, API, "name: a", "")
	exec(`
		INSERT INTO processes (process_id, program, version, host, accounts, defaults, document_store, webhook_networks, release)
		SELECT gen_random_uuid(), 'worker', 'v9', 'h' || n, accounts, defaults, '', '{}', release FROM processes, generate_series(1, 5) AS n`)
	require.Regexp(t, `^version: .*v9 \(worker on h1, worker on h2, worker on h3, 2 more\)`, disagreements(t, db)[0])
	exec(`UPDATE processes SET seen_at = now() - interval '1 minute' WHERE version = 'v9'`)
	require.Empty(t, disagreements(t, db), "a killed process expires")

	exec(`INSERT INTO river_queue (name, updated_at) VALUES ('labels-a', now())`)
	require.Empty(t, disagreements(t, db), "every worker reports its queues")
	exec(`INSERT INTO processes (process_id, program, version, host, accounts, defaults, document_store) VALUES (gen_random_uuid(), 'worker', '', 'old', '{"a": {}}', '', '')`)
	require.Regexp(t, `^version: [\d.]+ \(api on .*\); an earlier release \(worker\)`, disagreements(t, db)[0])
	exec(`UPDATE processes SET seen_at = now() - interval '1 minute' WHERE host = 'old'`)
	require.Empty(t, disagreements(t, db))
}

func TestHeartbeatLimitIsTheSameInSQL(t *testing.T) {
	t.Parallel()
	limit := fmt.Sprintf("seen_at > now() - interval '%.0f seconds'", (4 * beatEvery).Seconds())
	require.Equal(t, 2, strings.Count(testfile.Schema(t), limit), "live_processes and earlier_release_accounts")
}

func TestAWorkerOfSchema49IsOutdated(t *testing.T) {
	t.Parallel()
	db := testdb.New(t)
	testdb.Exec(t, db, `
		INSERT INTO processes (process_id, program, version, host, accounts, defaults, document_store, seen_at) VALUES
			(gen_random_uuid(), 'worker', '', '', '{"a": {}, "b": {}}', '', '', now()),
			(gen_random_uuid(), 'worker', '', '', '{"a": {}}', '', '', now()),
			(gen_random_uuid(), 'worker', '', '', '{"stopped": {}}', '', '', now() - interval '1 minute')`)
	running, err := Read(t.Context(), db)
	require.NoError(t, err)
	require.Empty(t, running.Processes)
	require.NotNil(t, running.EarlierAt)
	require.Equal(t, []string{"a", "b"}, running.EarlierAccounts)
}

func TestAWorkerOfSchema64To103IsOutdated(t *testing.T) {
	t.Parallel()
	db := testdb.New(t)
	testdb.Exec(t, db, `
		INSERT INTO processes (process_id, program, version, release, host, accounts, defaults, document_store, webhook_networks, started_at)
		SELECT gen_random_uuid(), 'worker', version, release, '', jsonb_build_object(account, '{}'::jsonb), '', '', '{}', started_at
		FROM (VALUES
			('old image', 'unknown', NULL, now()),
			('old package', 'e7ae5a9f', NULL, now()),
			('old renamed', 'build-7', NULL, '2020-01-01'),
			('old numbered', '0.5.0', NULL, now()),
			('old release', '0.6.0', '0.6.0', now()),
			('old release renamed', 'eb30429c', '0.6.0', now()),
			('old second release', '0.7.0', '0.7.0', now()),
			('previous', '0.8.0', '0.8.0', now()),
			('previous renamed', '4a24100c', '0.8.0', now()),
			('current renamed', 'unknown', '0.9.0', '2020-01-01')
		) AS workers (account, version, release, started_at)`)
	running, err := Read(t.Context(), db)
	require.NoError(t, err)
	require.Len(t, running.Processes, 1)
	require.Equal(t, []string{
		"old image", "old numbered", "old package", "old release", "old release renamed", "old renamed", "old second release", "previous", "previous renamed",
	}, running.EarlierAccounts)
}

func TestOnlyWorkersReportWebhookNetworks(t *testing.T) {
	t.Parallel()
	db := testdb.New(t)
	join(t, db, API, "name: a", "")
	join(t, db, Worker, "name: a", "")
	reported := testdb.Value[[]string](t, db, `
		SELECT array_agg(concat_ws(' ', program, webhook_networks) ORDER BY program) FROM live_processes`)
	require.Equal(t, []string{"api", "worker {}"}, reported)
}
