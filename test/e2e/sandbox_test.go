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
	"waybill/test/rig"
	"waybill/test/testdb"
	"waybill/test/testfile"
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

func TestLeavingTheSandbox(t *testing.T) {
	t.Parallel()
	sim, url, _ := startSandboxes(t)
	sandbox := fmt.Sprintf(`kind: easypost, secret_env: KEY, sandbox: true, base_url: "%seasypost/v2"`, url)
	production := strings.NewReplacer("sandbox: true, ", "", "/sandbox/", "/").Replace(sandbox)
	path := writeEntries(t, "easypost", "{"+sandbox+"}")
	s := newStack(t, nil, settings{carriers: path, env: []string{"KEY=key"}})
	api, worker := s.startAPI(), s.startWorker()
	restart := func(entries ...string) {
		api.terminate()
		worker.terminate()
		require.NoError(t, os.WriteFile(path, []byte(testfile.Read(t, writeEntries(t, "easypost", entries...))), 0o600))
		api, worker = s.startAPI(), s.startWorker()
	}
	orderAt := func(account string, n, version int) order {
		return order{key: fmt.Sprint("label:", n, ":", version), body: fmt.Sprintf(`{"order_id": %d, "parcel_no": 1, "label_version": %d, "carrier": %q,
			"service": "GroundAdvantage", "weight_g": 900, "dimensions_mm": {"length": 300, "width": 200, "height": 120}, %s}`, n, version, account, toPortland)}
	}
	buy := func(o order) answer {
		a, err := s.submit(t.Context(), o, "Prefer", "wait=30")
		require.NoError(t, err)
		return a
	}
	send := func(method, path string) gjson.Result {
		a, err := s.do(t.Context(), method, api.URL+path, "")
		require.NoError(t, err)
		return gjson.ParseBytes(a.body)
	}
	obstacles := func(a answer) string {
		require.Equal(t, http.StatusCreated, a.status, "%s", a.body)
		return send(http.MethodGet, "/v1/labels/"+gjson.GetBytes(a.body, "label_id").Str).Get("do_not_ship").Raw
	}

	first := buy(orderAt("easypost", 1, 1))
	require.Empty(t, obstacles(first))
	s.awaitCount(1, `SELECT count(*) FROM labels WHERE document_state = 'stored'`)
	s.operate("accounts", "pause", "easypost", "--actor=ada", "--why=test")
	cancelled, kept := s.postOnce(orderAt("easypost", 2, 1)), s.postOnce(orderAt("easypost", 3, 1))
	s.awaitCount(2, `SELECT count(*) FROM dispatch_tickets`)

	restart("{" + production + "}")
	s.exec(`UPDATE carrier_accounts SET paused_by = NULL, pause_reason = '', paused_at = NULL`)
	require.Equal(t, `["test"]`, obstacles(first))
	heavier := orderAt("easypost", 1, 1)
	heavier.body = strings.Replace(heavier.body, "900", "901", 1)
	for _, o := range []order{orderAt("easypost", 1, 1), heavier} {
		refused := s.postOnce(o)
		require.Equal(t, "409 parcel_already_labelled", refused.said())
		require.Equal(t, "test_label", gjson.GetBytes(refused.body, "reason").Str)
	}
	require.Empty(t, obstacles(buy(orderAt("easypost", 1, 2))))

	s.exec(`
		INSERT INTO unserved_accounts VALUES ('easypost', now() - interval '1 minute', now() + interval '1 minute')
		ON CONFLICT (carrier) DO UPDATE SET since = excluded.since, checked_at = excluded.checked_at`)
	rig.Drain(t, "the test order waits for its removed account", func() int {
		if send(http.MethodGet, "/v1/intents/"+cancelled.intentID()).Get("waiting.reason").Str == "account_removed" {
			return 0
		}
		return 1
	})
	require.Equal(t, "rejected", send(http.MethodDelete, "/v1/intents/"+cancelled.intentID()).Get("state").Str)
	require.Empty(t, obstacles(buy(orderAt("easypost", 2, 2))))

	restart("{"+production+"}", "{name: trial, "+sandbox+"}")
	s.awaitCount(1, `SELECT count(*) FROM labels WHERE test_mode AND intent_id = '`+kept.intentID()+`'`)
	for range 2 {
		require.Equal(t, `["test"]`, obstacles(buy(orderAt("trial", 4, 1))), "a sandbox that an order names still sells and replays")
	}
	require.Equal(t, 2, s.count(`SELECT count(*) FROM labels WHERE NOT test_mode`))
	require.Len(t, sim.Entries(), 5)
}
