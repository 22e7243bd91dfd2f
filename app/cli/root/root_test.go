package root

import (
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"waybill/test"
	"waybill/test/testdb"
)

func TestMain(m *testing.M) { test.Main(m) }

func noEnv(string) string { return "" }

func run(t *testing.T, wantStatus int, args ...string) string {
	t.Helper()
	return runWith(t, nil, wantStatus, args...)
}

func runWith(t *testing.T, env map[string]string, wantStatus int, args ...string) string {
	t.Helper()
	var out strings.Builder
	status := Run(t.Context(), args, func(name string) string { return env[name] }, &out, &out)
	require.Equal(t, wantStatus, status, out.String())
	return out.String()
}

func TestSubcommandsKeepTheirHelpAndStatus(t *testing.T) {
	t.Parallel()
	for name := range programs {
		require.Contains(t, run(t, 0), "\n  "+name)
		require.Contains(t, run(t, 0, name, "--help"), "Usage: waybill "+name)
		require.Contains(t, run(t, 2, name, "--nope"), "See waybill "+name)
	}
}

func TestEachCommandHasOneName(t *testing.T) {
	t.Parallel()
	for current, nested := range map[string]string{
		"migrate": "api migrate", "keys create": "api keys create", "accounts pause": "api accounts pause",
		"webhooks list": "api webhooks list", "sessions end": "api sessions end", "recovery begin": "api recovery begin",
		"intents settle": "api settle", "intents erase": "api erase", "carriers verify": "worker carriers verify",
		"archive run": "worker archive run", "documents move": "worker documents move",
	} {
		require.Contains(t, run(t, 0, strings.Fields("help "+current)...), "Usage: waybill "+current)
		require.Contains(t, run(t, 2, strings.Fields(nested)...), "unexpected argument "+strings.Fields(nested)[1])
	}
	require.Equal(t, run(t, 0, "--version"), run(t, 0, "version"))
	require.Equal(t, run(t, 0, "--help"), run(t, 0, "help"))
}

func TestCompletion(t *testing.T) {
	t.Parallel()
	for typed, want := range map[string]string{
		"": "doctor", "api": "serve", "keys": "revoke", "keys create": "--caller", "worker": "--lease",
		"api serve --log-level": "debug", "reconcile": "findings",
	} {
		require.Contains(t, strings.Fields(run(t, 0, strings.Fields("__complete "+typed)...)), want, typed)
	}
	require.Empty(t, run(t, 0, "__complete", "doctor", "--carriers"))
}

func TestDoctorReportsEveryProblem(t *testing.T) {
	t.Parallel()
	require.Regexp(t, `(?s)DATABASE_URL is not set.*WAYBILL_CARRIERS is not set`, run(t, 1, "doctor"))
	require.NotContains(t, run(t, 1, "doctor", "--database-url=postgres://u:hunter2@127.0.0.1:x/"), "hunter2")

	denying := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(http.StatusUnauthorized) }))
	t.Cleanup(denying.Close)
	carriers := filepath.Join(t.TempDir(), "carriers.yaml")
	require.NoError(t, os.WriteFile(carriers, []byte(
		`carriers: [{name: sim, kind: sim, account: A, currency: USD, class: keyed, base_url: "`+denying.URL+`"}]`), 0o600))
	url := testdb.Empty(t)
	pool := testdb.Pool(t, url)
	testdb.Exec(t, pool, `ALTER DATABASE "`+pool.Config().ConnConfig.Database+`" SET synchronous_commit = off`)
	require.Regexp(t, `(?s)ok    database.*FAIL  synchronous_commit.*FAIL  schema.*waybill migrate.*ok    configuration.*FAIL  carrier sim.*401`,
		run(t, 1, "doctor", "--database-url", url, "--carriers", carriers))
}

func TestMigrateNamesItsDatabaseAndAMissingPrivilege(t *testing.T) {
	t.Parallel()
	url := testdb.Empty(t)
	pool := testdb.Pool(t, url)
	_, err := pool.Exec(t.Context(), `REVOKE CREATE ON SCHEMA public FROM PUBLIC`) // The default since PostgreSQL 15.
	require.NoError(t, err)
	url = testdb.As(url, testdb.Role(t, pool))

	_, remedy, found := strings.Cut(run(t, 1, "migrate", "--database-url", url), ": GRANT ")
	require.True(t, found)
	testdb.Exec(t, pool, "GRANT "+remedy)
	require.Regexp(t, `^Using database "`+pool.Config().ConnConfig.Database+`" on \S+, port \d+\.\nThe database is up to date\.\n$`,
		run(t, 0, "migrate", "--database-url", url))
	require.NotContains(t, run(t, 1, "migrate", "--database-url=postgres://u:hunter2@/shop?host="+t.TempDir()), "hunter2")
}

func TestDoctorSaysWhoseSettingsItChecked(t *testing.T) {
	t.Parallel()
	path := filepath.Join(t.TempDir(), carriersFile)
	require.NoError(t, os.WriteFile(path, []byte(strings.ReplaceAll(packagedFiles()[carriersFile], "http://127.0.0.1:8090", startSimulator(t, ""))), 0o600))
	env := map[string]string{"WAYBILL_CARRIERS": path, "WAYBILL_API_ADDR": "0.0.0.0:8080"}
	out := runWith(t, env, 1, "doctor") // It has no database.
	require.Contains(t, out, "warn  console: WAYBILL_CONSOLE is not true in this command's environment")
	require.Regexp(t, "warn  TLS: .*this command's environment.*WAYBILL_API_ADDR.*WAYBILL_TLS_CERT_FILE", out)

	env["WAYBILL_CONSOLE"], env["WAYBILL_API_ADDR"] = "true", ""
	out = runWith(t, env, 1, "doctor")
	require.Contains(t, out, "ok    console\nok    TLS\n")
	require.Contains(t, out, "note  settings and secrets are read from this command's environment", "a check that passes has the same limit")
}
