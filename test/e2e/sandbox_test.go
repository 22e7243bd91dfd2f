package e2e

import (
	"fmt"
	"maps"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/tidwall/gjson"

	"waybill/app/cli/root"
	"waybill/carrier/carrierkind"
	"waybill/simulator"
	"waybill/test/accounts"
	"waybill/test/testdb"
)

// startSandboxes returns the URL of the simulator's sandboxes. To save the test from waiting for a rate limit, their
// clock gains a second with each request, and a minute after each 429.
func startSandboxes(t *testing.T) (sim *simulator.Server, url string, limited *atomic.Bool) {
	t.Helper()
	var gained atomic.Int64
	limited = new(atomic.Bool)
	sim, err := simulator.Open(simulator.Config{
		LedgerPath: filepath.Join(t.TempDir(), "ledger"), Now: func() time.Time { return time.Now().Add(time.Duration(gained.Load())) },
	})
	require.NoError(t, err)
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		gained.Add(int64(time.Second))
		response := httptest.NewRecorder()
		sim.ServeHTTP(response, r)
		if response.Code == http.StatusTooManyRequests {
			limited.Store(true)
			gained.Add(int64(time.Minute))
			response.Header().Set("Retry-After", "1")
		}
		maps.Copy(w.Header(), response.Header())
		w.WriteHeader(response.Code)
		_, _ = w.Write(response.Body.Bytes())
	}))
	t.Cleanup(func() {
		server.Close()
		require.NoError(t, sim.Close())
	})
	return sim, server.URL + "/sandbox/", limited
}

func TestEverySandboxSellsTestLabels(t *testing.T) {
	t.Parallel()
	for kind, tt := range map[string]struct{ version, flags, report string }{
		"easypost":   {"/v2", "", `quote +note .*InsuranceFee.*default_insurance_amount.*lookup +ok.*void +ok`},
		"easyship":   {"/2023-01", "--account=A --option=services.ground=c3e97b11-2842-44f1-84d1-afaa6b3f0a7c", `lookup +ok.*key +ok.*void +ok`},
		"fedex":      {"", "--account=040561073 --option=client_id=c", `quote +note .*503.*recovery +skipped`},
		"shipengine": {"/v1", "--account=A --option=carrier_id=se-123890", `quote +ok.*lookup +ok.*void +ok`},
		"ups":        {"", "--account=A12345 --option=client_id=c", `1ZXXXXXXXXXXXXXXXX.*recovery +skipped.*void +note .*190102`},
		"usps": {
			"", "--account=1 --option=client_id=c --option=crid=012 --option=mid=012345 --option=manifest_mid=012345",
			`quote +note .*was paid.*recovery +skipped.*void +note`,
		},
	} {
		t.Run(kind, func(t *testing.T) {
			t.Parallel()
			sim, url, limited := startSandboxes(t)
			defaults, _ := carrierkind.Named(kind)
			dir := t.TempDir()
			env := map[string]string{"DATABASE_URL": testdb.URL(t), defaults.Secret.Name: "key-insured"}
			waybill := func(command string) string {
				var out strings.Builder
				status := root.Run(t.Context(), strings.Fields(command), func(name string) string { return env[name] }, &out, &out)
				require.Zero(t, status, out.String())
				return out.String()
			}
			waybill(fmt.Sprintf(`init %s --sandbox --carrier=%s --base-url=%s %s --sender-company=Acme --sender-street=Dockside
				--sender-city=Boston --sender-state=MA --sender-postal-code=02134 --sender-phone=6175550100 --sender-email=dock@example.org`,
				dir, kind, url+kind+tt.version, tt.flags))
			env["WAYBILL_CARRIERS"] = filepath.Join(dir, "carriers.yaml")
			report := waybill("carriers verify " + kind)
			require.Regexp(t, "(?s)"+tt.report+".*only production can show", report)
			require.Regexp(t, `(?s)purchase +ok .*test label.*document +ok`, report)
			require.NotContains(t, report, "use class")
			waybill("carriers check")

			if kind == "easyship" { // Its default limit would pace the orders by the real clock.
				config, err := os.ReadFile(env["WAYBILL_CARRIERS"])
				require.NoError(t, err)
				config = regexp.MustCompile(`( +)sandbox: true\n`).ReplaceAll(config, []byte("${0}${1}requests_per_minute: 6000\n"))
				require.NoError(t, os.WriteFile(env["WAYBILL_CARRIERS"], config, 0o600))
			}
			s := newStack(t, nil, settings{
				database: env["DATABASE_URL"], carriers: env["WAYBILL_CARRIERS"], env: []string{defaults.Secret.Name + "=key"},
			})
			api, before := s.startAPI(), len(sim.Entries())
			orders := make([]order, 10)
			for i := range orders {
				orders[i] = order{key: fmt.Sprint("label:", i), body: fmt.Sprintf(`{"order_id": %d, "parcel_no": 1, "service": %q,
					"weight_g": 900, "dimensions_mm": {"length": 300, "width": 200, "height": 120}, %s}`, i+1, accounts.Ground[kind], toPortland)}
				a, err := s.submit(t.Context(), orders[i], "Prefer", "respond-async")
				require.NoError(t, err)
				require.Equal(t, http.StatusAccepted, a.status, "%s", a.body)
			}
			s.startWorker()
			for i := range orders {
				s.awaitCount(i+1, fmt.Sprintf(`SELECT least(count(*), %d) FROM labels WHERE document_state = 'stored'`, i+1))
			}
			for _, o := range orders {
				a, err := s.submit(t.Context(), o)
				require.NoError(t, err)
				require.True(t, gjson.GetBytes(a.body, "test").Bool(), "%s", a.body)
				a, err = s.do(t.Context(), http.MethodGet, api.URL+"/v1/labels/"+gjson.GetBytes(a.body, "label_id").Str+"/document", "")
				require.NoError(t, err)
				require.Regexp(t, "^%PDF-", string(a.body))
			}
			require.Len(t, sim.Entries(), before+len(orders))
			require.Zero(t, s.count(`SELECT count(*) FROM carrier_calls WHERE outcome <> 'not_bought'`), "no order was ever in doubt")
			if kind == "easyship" {
				require.True(t, limited.Load())
			}
		})
	}
}
