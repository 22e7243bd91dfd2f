package cost

import (
	"flag"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/jackc/pgx/v5/pgxpool"
	"github.com/stretchr/testify/require"

	"waybill/internal/daemon"
	"waybill/internal/pgcluster"
	"waybill/test/pgrig"
	"waybill/test/rig"
	"waybill/test/testdb"
)

var pooled = flag.Bool("pooler", false, "connect through PgBouncer in transaction mode")

const anyPort = "127.0.0.1:0"

// installation has the sample's data, which includes something for nearly every page.
type installation struct {
	t        *testing.T
	db       *pgxpool.Pool
	log      planLog
	programs rig.Launcher
	carriers string // the path of carriers.yaml

	api         *daemon.Program
	key, cookie string

	// orders is the size of the history.
	orders int
}

func build(t *testing.T) (bin string) {
	t.Helper()
	bin = t.TempDir()
	out, err := exec.CommandContext(t.Context(), "go", "build", "-buildvcs=false", "-ldflags", "-s -w", "-o", bin, "waybill/cmd/waybill").CombinedOutput()
	require.NoError(t, err, "%s", out)
	return bin
}

func install(t *testing.T, bin string) *installation {
	t.Helper()
	cluster, dir, carrier := pgrig.Start(t, pgcluster.Config{Settings: serverSettings}), t.TempDir(), rig.FreeAddr(t)
	database := cluster.URL("postgres")
	in := &installation{t: t, db: testdb.Pool(t, database)}
	if *pooled {
		database = pgrig.PgBouncer(t, database)
	}
	in.programs = rig.Launcher{Bin: bin, Env: []string{
		"DATABASE_URL=" + database, "CARRIERSIM_ADDR=" + carrier,
		"WAYBILL_API_ADDR=" + anyPort, "WAYBILL_API_ADMIN_ADDR=" + anyPort, "WAYBILL_WORKER_ADMIN_ADDR=" + anyPort,
	}}
	sample := in.programs.Start(t, "waybill", "run", "--sample", "--dir", dir)
	_, err := sample.AwaitLine(t.Context(), "Waybill is running")
	require.NoError(t, err)
	require.NoError(t, sample.Terminate())

	// These settings turn on the optional tasks. They find nothing to do, because the history is younger than the limits.
	carriers := filepath.Join(dir, "sample", "carriers.generated.yaml")
	tracked := strings.Replace(readFile(t, carriers), "kind: usps,", "kind: usps, tracking: {daily_requests: 1000, delivery: true},", 1)
	require.NoError(t, os.WriteFile(carriers, []byte(tracked), 0o600))
	in.carriers = carriers
	in.programs.Env = append(in.programs.Env, "WAYBILL_CARRIERS="+carriers, "FEDEX_SECRET=simulated", "SAMPLE_SECRET=simulated",
		"CARRIERSIM_LEDGER="+filepath.Join(dir, "sample", "ledger.jsonl"), "WAYBILL_WEBHOOK_NETWORKS=127.0.0.1/32",
		"WAYBILL_CONSOLE=true", "WAYBILL_CONSOLE_KEY_SIGN_IN=true", "WAYBILL_LOG_LEVEL=debug",
		"WAYBILL_KEEP_DOCUMENTS_DAYS=500", "WAYBILL_KEEP_PERSONAL_DATA_DAYS=500", "WAYBILL_ARCHIVE_AFTER_DAYS=500", "WAYBILL_ARCHIVE="+t.TempDir())
	in.start("carriersim")
	key, err := in.programs.Run(t.Context(), "waybill", "keys", "create", "--caller", "fulfilment",
		"--scopes", rig.CallerScopes+",operator,finance:read,finance:write,admin")
	require.NoError(t, err)
	in.key = strings.TrimSpace(key)

	in.log.file, err = os.Open(filepath.Join(cluster.Dir(), "log"))
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, in.log.file.Close()) })
	in.startAPI()
	in.awaitIndex()
	in.exec(`VACUUM ANALYZE`)
	return in
}

func readFile(t *testing.T, path string) string {
	t.Helper()
	text, err := os.ReadFile(path)
	require.NoError(t, err)
	return string(text)
}

func (in *installation) exec(sql string) {
	in.t.Helper()
	testdb.Exec(in.t, in.db, sql)
}

func (in *installation) start(args ...string) *daemon.Program {
	p := in.programs.Start(in.t, "waybill", args...)
	require.NoError(in.t, p.AwaitService(in.t.Context()))
	return p
}

// startAPI also signs in to the console.
func (in *installation) startAPI() {
	in.api = in.start("api", "serve")
	if in.cookie == "" {
		r := in.send(http.MethodPost, in.api.URL+"/console/sign-in", url.Values{"key": {in.key}}.Encode(), "Content-Type", "application/x-www-form-urlencoded")
		in.cookie, _, _ = strings.Cut(r.header.Get("Set-Cookie"), ";")
		require.NotEmpty(in.t, in.cookie)
	}
}

var taskEvent = regexp.MustCompile(`"msg":"housekeeping (is scheduled|has run)","task":"([^"]+)"`)

// runTasks starts a worker, and returns it when each of its periodic tasks has succeeded.
func (in *installation) runTasks() *daemon.Program {
	worker := in.start("worker")
	rig.Drain(in.t, "periodic tasks", func() int {
		tasks := map[string]map[string]bool{"is scheduled": {}, "has run": {}}
		for _, m := range taskEvent.FindAllStringSubmatch(rig.Log(in.t, worker), -1) {
			tasks[m[1]][m[2]] = true
		}
		require.Greater(in.t, len(tasks["is scheduled"]), 20)
		return len(tasks["is scheduled"]) - len(tasks["has run"])
	})
	for _, p := range []*daemon.Program{worker, in.api} {
		require.Equal(in.t, http.StatusOK, in.send(http.MethodGet, p.AdminURL+"/metrics", "").status)
	}
	return worker
}

type response struct {
	status int
	header http.Header
	body   string
}

// send follows no redirect. headers has pairs of a name and a value.
func (in *installation) send(method, address, body string, headers ...string) response {
	req, err := http.NewRequestWithContext(in.t.Context(), method, address, strings.NewReader(body))
	require.NoError(in.t, err)
	req.Header = http.Header{"Authorization": {"Bearer " + in.key}, "Cookie": {in.cookie}}
	for i := 0; i < len(headers); i += 2 {
		req.Header.Set(headers[i], headers[i+1])
	}
	resp, err := http.DefaultTransport.RoundTrip(req)
	require.NoError(in.t, err)
	defer resp.Body.Close()
	text, err := io.ReadAll(resp.Body)
	require.NoError(in.t, err)
	return response{resp.StatusCode, resp.Header, string(text)}
}

func (in *installation) get(path string) response {
	return in.send(http.MethodGet, in.api.URL+path, "")
}

func (in *installation) order(id int, carrier string) response {
	order := fmt.Sprintf(`{"order_id": %d, "parcel_no": 1, "carrier": %q, "service": "ground", "weight_g": 500, "label_format": "zpl", "ship_to":
		{"name": "Customer", "street1": "2 Low St", "city": "Reno", "state": "NV", "postal_code": "89501", "country": "US"}}`, id, carrier)
	return in.send(http.MethodPost, in.api.URL+"/v1/labels", order, "Content-Type", "application/json", "Idempotency-Key", fmt.Sprint("wave:", id))
}
