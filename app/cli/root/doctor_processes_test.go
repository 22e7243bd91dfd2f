package root

import (
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/stretchr/testify/require"
	"go.uber.org/zap/zaptest"

	"waybill/carrier/catalog"
	"waybill/internal/command"
	"waybill/order/fleet"
	"waybill/test/testdb"
	"waybill/test/testfile"
)

func TestDoctorComparesProcesses(t *testing.T) {
	t.Parallel()
	carrier := httptest.NewServer(http.NotFoundHandler())
	t.Cleanup(carrier.Close)
	url, path := testdb.URL(t), filepath.Join(t.TempDir(), "carriers.yaml")
	pool := testdb.Pool(t, url)
	write := func(names ...string) {
		text := "default_carrier: " + names[0] + "\ncarriers:\n"
		for _, name := range names {
			text += "- {name: " + name + `, kind: sim, account: A, currency: USD, class: keyed, base_url: "` + carrier.URL + "\"}\n"
		}
		require.NoError(t, os.WriteFile(path, []byte(text), 0o600))
	}
	doctor := func() string { return run(t, 1, "doctor", "--database-url", url, "--carriers", path) } // The carrier's check fails.
	write("a")
	carriers, err := catalog.Load(path, noEnv)
	require.NoError(t, err)
	member, err := fleet.Join(t.Context(), fleet.Config{
		DB: pool, Program: fleet.Worker, Carriers: carriers, Registry: prometheus.NewRegistry(), Logger: zaptest.NewLogger(t),
	})
	require.NoError(t, err)
	defer member.Leave(t.Context())
	require.Regexp(t, `ok    processes\n +worker \d+\.\d+\.\d+ on .*\nok    carriers.yaml\n`, doctor())

	write("b")
	require.Regexp(t, `(?s)warn  carriers.yaml: this file renames account a to b.*account a differs: named b with settings \w+ \(this file\)`, doctor())
	write("b", "c")
	require.Contains(t, doctor(), "FAIL  carriers.yaml: account b: the rename is ambiguous")

	testdb.Exec(t, pool, `
		INSERT INTO processes (process_id, program, version, host, accounts, defaults, document_store) VALUES (gen_random_uuid(), 'worker', '', 'old', '{"a": {}}', '', '');
		INSERT INTO unserved_accounts (carrier, removed) VALUES ('idle', true)`)
	out := doctor()
	require.Regexp(t, `warn  processes: version differs: [\d.]+ \(worker on .*\); an earlier release \(worker\)`, out)
	require.NotContains(t, out, "idle", "a removed account without work needs no attention")
	require.NotContains(t, out, "all workers are outdated")

	member.Leave(t.Context())
	testdb.Exec(t, pool, `
		INSERT INTO idempotency_keys (caller_id, idem_key, request_hash) VALUES ('shop', 'waiting', sha256(''));
		INSERT INTO processes (process_id, program, version, host, accounts, defaults, document_store) VALUES (gen_random_uuid(), 'api', '', '', '{}', '', '');
		UPDATE processes SET release = '0.8.0', version = '0.8.0', seen_at = now() + interval '1 hour'`)
	out = doctor()
	require.Contains(t, out, "FAIL  processes: all workers are outdated, so no order is bought")
	require.Contains(t, out, "ok    API running")
	require.NotRegexp(t, "no worker is connected|worker running|version differs", out)

	testdb.Exec(t, pool, `DELETE FROM processes WHERE program = 'worker'`)
	out = doctor()
	require.Contains(t, out, "warn  worker running: no worker is connected")
	require.NotContains(t, out, "outdated")
}

func TestDoctorTellsBuildsApart(t *testing.T) {
	t.Parallel()
	own, other := command.Build(), command.Version+"+1a2b3c4d"
	for builds, want := range map[[2]string]string{
		{own, own}:     "ok    processes",
		{own, other}:   "warn  processes: version differs",
		{other, other}: "warn  processes: they run " + other + ", but this program is " + own,
	} {
		var out strings.Builder
		reportProcesses(&report{out: &out}, fleet.Snapshot{Processes: []fleet.Process{{Version: builds[0]}, {Version: builds[1]}}})
		require.Contains(t, out.String(), want)
	}
}

func TestDoctorWarnsOfAProductionAccountWithoutASpendLimit(t *testing.T) {
	t.Parallel()
	const entry = "kind: easypost, currency: USD, secret_env: "
	carriers, err := catalog.Load(testfile.Temp(t, "carriers.yaml", `{default_carrier: open, carriers: [
  {name: open, account: A, `+entry+`EZAK1}, {name: limited, account: B, `+entry+`EZAK2, daily_spend_limit_cents: 1},
  {name: test, account: C, `+entry+`EZTK3, sandbox: true}]}`), func(name string) string { return name })
	require.NoError(t, err)
	var out strings.Builder
	checkSpendLimits(&report{out: &out}, carriers)
	require.Regexp(t, `^warn  spend limit of open: .*\n.*\n$`, out.String())
}

func TestDoctorWarnsOfADefaultAccountThatSellsTestLabels(t *testing.T) {
	t.Parallel()
	for file, want := range map[string]bool{
		`{default_carrier: sim, carriers: [{kind: sim}, {kind: easypost, secret_env: EZAK1}]}`:      true,
		`{default_carrier: easypost, carriers: [{kind: sim}, {kind: easypost, secret_env: EZAK1}]}`: false,
		`{default_carrier: sim, carriers: [{kind: sim, base_url: "http://carriersim:8090"}]}`:       false,
	} {
		carriers, err := catalog.Load(testfile.Temp(t, "carriers.yaml", file), func(name string) string { return name })
		require.NoError(t, err)
		var out strings.Builder
		checkDefaultAccount(&report{out: &out}, carriers)
		require.Equal(t, want, strings.HasPrefix(out.String(), "warn  default account"), file)
	}
}
