package worker

import (
	"bytes"
	"context"
	"io"
	"net/http"
	"regexp"
	"sync"
	"testing"
	"time"

	"github.com/jackc/pgx/v5/pgxpool"
	"github.com/prometheus/client_golang/prometheus"
	"github.com/stretchr/testify/require"
	"go.uber.org/zap/zaptest"

	"waybill/internal/command"
	"waybill/outbox"
	"waybill/outbox/machine"
	"waybill/simulator"
	"waybill/test"
	"waybill/test/testdb"
	"waybill/test/testsim"
)

func TestMain(m *testing.M) { test.Main(m) }

func TestSettingsAreRefusedBeforeAnythingIsOpened(t *testing.T) {
	t.Parallel()
	valid := map[string]string{
		"DATABASE_URL":     "postgres://nobody@127.0.0.1:1/none",
		"WAYBILL_CARRIERS": "/nowhere/carriers.yaml",
	}
	tests := map[string]struct{ name, value, says string }{
		"timeout as long as the lease": {"WAYBILL_CARRIER_TIMEOUT", "30s", "less than the lease"},
		"no lease":                     {"WAYBILL_LEASE", "1ms", "WAYBILL_LEASE"},
		"keys gone at once":            {"WAYBILL_KEY_TTL", "1s", "WAYBILL_KEY_TTL"},
		"no workers":                   {"WAYBILL_MAX_WORKERS", "0", "WAYBILL_MAX_WORKERS"},
		"an address without port":      {"WAYBILL_ADMIN_ADDR", "localhost", "HOST:PORT"},
		"an unknown level":             {"WAYBILL_LOG_LEVEL", "loud", "loud"},
		"no database":                  {"DATABASE_URL", "", "missing flags: --database-url"},
		"a broken database url":        {"DATABASE_URL", "postgres://u:secret@%zz", "DATABASE_URL"},
		"an unknown pooler":            {"WAYBILL_DB_POOLER", "session", "transaction"},
	}
	for name, tt := range tests {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			getenv := func(name string) string {
				if name == tt.name {
					return tt.value
				}
				return valid[name]
			}
			var stderr bytes.Buffer
			require.Equal(t, 2, run(t.Context(), getenv, io.Discard, &stderr))
			require.Contains(t, stderr.String(), tt.says)
			require.NotContains(t, stderr.String(), "secret")
		})
	}
}

// syncBuffer is a log that may be read while it is written.
type syncBuffer struct {
	mu  sync.Mutex
	buf bytes.Buffer
}

func (b *syncBuffer) Write(p []byte) (int, error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.buf.Write(p)
}

func (b *syncBuffer) String() string {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.buf.String()
}

// TestRun starts the whole command, lets it buy, looks at it as an operator would, and stops it.
func TestRun(t *testing.T) {
	t.Parallel()
	sim, simURL := testsim.Start(t, simulator.Config{Faults: simulator.Faults{Mode: simulator.Keyed}, Now: time.Now})
	carriers := testsim.CarriersFile(t, map[string]string{"sim": simURL}, "")
	url := testdb.URL(t)
	settings := map[string]string{
		"DATABASE_URL": url, "WAYBILL_CARRIERS": carriers, "WAYBILL_ADMIN_ADDR": "127.0.0.1:0",
	}

	db := testdb.Pool(t, url)
	box := openOutbox(t, db)
	accepted := acceptOrder(t, box, 1, "sim")

	log, stop := start(t, settings)
	require.Eventually(t, func() bool {
		intent, err := box.Intent(t.Context(), "fulfilment", accepted.IntentID)
		return err == nil && intent.State == machine.Purchased
	}, 20*time.Second, 5*time.Millisecond, "log: %s", log)
	require.Len(t, sim.Entries(), 1)

	admin := regexp.MustCompile(`"admin_addr":"([^"]+)"`).FindStringSubmatch(log.String())
	require.NotNil(t, admin)
	for path, want := range map[string]string{
		"/healthz": "alive",
		"/readyz":  `{"status":"ready","breakers":{"sim":"closed"}}`,
		"/metrics": `waybill_carrier_call_seconds_count{carrier="sim",outcome="bought"} 1`,
	} {
		require.Contains(t, get(t, "http://"+admin[1]+path), want)
	}
	require.NotContains(t, log.String(), "Springfield")
	require.NotContains(t, log.String(), "label:1:1:v1")

	stop()
}

func get(t *testing.T, url string) string {
	t.Helper()
	req, err := http.NewRequestWithContext(t.Context(), http.MethodGet, url, nil)
	require.NoError(t, err)
	client := http.Client{Transport: &http.Transport{DisableKeepAlives: true}}
	resp, err := client.Do(req)
	require.NoError(t, err)
	defer resp.Body.Close()
	body, err := io.ReadAll(resp.Body)
	require.NoError(t, err)
	return string(body)
}

// run runs a worker with settings parsed from getenv.
func run(ctx context.Context, getenv func(string) string, stdout, stderr io.Writer) int {
	return runWithClock(ctx, time.Now, getenv, stdout, stderr)
}

func runWithClock(ctx context.Context, now func() time.Time, getenv func(string) string, stdout, stderr io.Writer) int {
	p := &command.Process{Ctx: ctx, Getenv: getenv, Stdout: stdout, Stderr: stderr, Now: now}
	return command.Run(p, "worker", "", &Settings{}, nil)
}

// start runs a worker in the background. The function stop ends it and requires exit code 0.
func start(t *testing.T, env map[string]string) (log *syncBuffer, stop func()) {
	ctx, cancel := context.WithCancel(t.Context())
	log = new(syncBuffer)
	exit := make(chan int, 1)
	go func() { exit <- run(ctx, func(name string) string { return env[name] }, io.Discard, log) }()
	return log, func() {
		t.Helper()
		cancel()
		require.Equal(t, 0, <-exit, "log: %s", log)
	}
}

func openOutbox(t *testing.T, db *pgxpool.Pool) *outbox.Outbox {
	t.Helper()
	box, err := outbox.New(context.WithoutCancel(t.Context()), db, outbox.Config{
		Logger: zaptest.NewLogger(t), Metrics: outbox.NewMetrics(prometheus.NewRegistry()), Now: time.Now,
	})
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, box.Close(context.WithoutCancel(t.Context()))) })
	return box
}
