package root

import (
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"go.uber.org/goleak"

	"waybill/carrier/catalog"
	"waybill/test/testdb"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

func noEnv(string) string { return "" }

func run(t *testing.T, wantStatus int, args ...string) string {
	t.Helper()
	var out strings.Builder
	status := Run(t.Context(), args, noEnv, &out, &out)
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

func TestCompletion(t *testing.T) {
	t.Parallel()
	for typed, want := range map[string]string{
		"": "doctor", "api": "keys", "api keys create": "--caller", "worker": "--lease",
		"api serve --log-level": "debug", "reconcile": "findings",
	} {
		require.Contains(t, strings.Fields(run(t, 0, strings.Fields("__complete "+typed)...)), want, typed)
	}
	require.Empty(t, run(t, 0, "__complete", "doctor", "--carriers"))
}

func TestInit(t *testing.T) {
	t.Parallel()
	dir := filepath.Join(t.TempDir(), `my "$dir"`)
	run(t, 0, "init", dir)
	path, err := exec.CommandContext(t.Context(), "sh", "-c", `. "$0/waybill.env"; printf %s "$WAYBILL_CARRIERS"`, dir).Output()
	require.NoError(t, err)
	_, err = catalog.Load(string(path), noEnv)
	require.NoError(t, err)

	require.NoError(t, os.WriteFile(string(path), []byte("mine"), 0o600))
	require.NotContains(t, run(t, 0, "init", dir), "created")
	kept, err := os.ReadFile(string(path))
	require.NoError(t, err)
	require.Equal(t, "mine", string(kept))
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
	_, err := pool.Exec(t.Context(), `ALTER DATABASE "`+pool.Config().ConnConfig.Database+`" SET synchronous_commit = off`)
	require.NoError(t, err)
	require.Regexp(t, `(?s)ok    database.*FAIL  synchronous_commit.*FAIL  schema.*waybill api migrate.*ok    configuration.*FAIL  carrier sim.*401`,
		run(t, 1, "doctor", "--database-url", url, "--carriers", carriers))
}
