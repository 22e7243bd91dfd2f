package root

import (
	"bufio"
	"bytes"
	"context"
	"encoding/json/v2"
	"flag"
	"fmt"
	"io"
	"maps"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	"github.com/stretchr/testify/require"

	"waybill/internal/command"
	"waybill/test/testdb"
)

var update = flag.Bool("update", false, "rewrite testdata/mistakes.txt")

// pastedSecret must never appear in a message.
const pastedSecret = "EZAK4f1c9be27d05a6b3"

// The account's URL is a closed port on this machine, and no mistake gets as far as calling it.
const (
	goodAccount = `carriers:
  - kind: easypost
    base_url: http://127.0.0.1:1/v2
    secret_env: EASYPOST_API_KEY
    options:
      carrier: USPS
`
	goodOrder = `{"order_id": 1, "parcel_no": 1, "service": "ground", "weight_g": 450, "ship_to": {"name": "Ada Jones", ` +
		`"street1": "12 Elm Street", "city": "Portland", "state": "OR", "postal_code": "97205", "country": "US"}}`
)

// TestMistakes compares the message for each typical mistake with testdata/mistakes.txt.
func TestMistakes(t *testing.T) {
	t.Parallel()
	dir, post := t.TempDir(), startAPI(t)
	carriers := filepath.Join(dir, carriersFile)
	env := map[string]string{"DATABASE_URL": "postgres://127.0.0.1:1/unused", "WAYBILL_CARRIERS": carriers, "EASYPOST_API_KEY": "key"}
	replace := func(text, right, wrong string) string {
		require.Contains(t, text, right)
		return strings.Replace(text, right, wrong, 1)
	}
	inYAML := func(right, wrong string) string {
		require.NoError(t, os.WriteFile(carriers, []byte(replace(goodAccount, right, wrong)), 0o600))
		return runWith(t, env, 1, "carriers", "check")
	}
	inEnv := func(name, value string, args ...string) string {
		changed := maps.Clone(env)
		changed[name] = value
		return runWith(t, changed, 2, args...)
	}
	inJSON := func(right, wrong string) string { return post(replace(goodOrder, right, wrong)) }
	unknownVariable := func(entry string) string {
		var out strings.Builder
		command.WarnOfUnknownVariables(&out, []string{entry})
		return out.String()
	}
	inNightly := func(content string) string {
		require.NoError(t, os.WriteFile(filepath.Join(dir, reconcileFile), []byte(content), 0o600))
		return runWith(t, env, 2, "reconcile", "nightly")
	}

	var got strings.Builder
	for _, m := range []struct{ mistake, message string }{
		{"A duration has no unit", inYAML("    options:", "    timeout: 65\n    options:")},
		{"A field is misspelt", inYAML("secret_env", "secret_evn")},
		{"An option is misspelt", inYAML("carrier: USPS", "carrier: USPS\n      servces: [Priority]")},
		{"A list is one value", inYAML("carrier: USPS", "services: Priority")},
		{"The kind is misspelt", inYAML("kind: easypost", "kind: easy-post")},
		{"The key is pasted into secret_env", inYAML("EASYPOST_API_KEY", pastedSecret)},
		{"The key is pasted into secret_file", inYAML("secret_env: EASYPOST_API_KEY", "secret_file: "+pastedSecret)},
		{"The key is in the file", inYAML("secret_env: EASYPOST_API_KEY", "secret: "+pastedSecret)},
		{"The secret's variable is not set", inYAML("EASYPOST_API_KEY", "EASYPOST_KEY")},
		{"A field is indented wrongly", inYAML("    secret_env", "   secret_env")},
		{"A switch is yes", inYAML("    options:", "    sandbox: yes\n    options:")},
		{"A sandbox has a production key", inYAML("base_url: http://127.0.0.1:1/v2", "base_url: https://carrier.invalid/v2\n    sandbox: true")},
		{"The sender has a zip", inYAML("carriers:", "default_ship_from:\n  zip: 02134\ncarriers:")},
		{"A source of invoices is misspelt", inNightly("out: reports\nsources:\n  - foldr: invoices\n")},
		{"A variable is misspelt", unknownVariable("WAYBILL_CONSOL=true")},
		{"The database's variable has the prefix", unknownVariable("WAYBILL_DATABASE_URL=postgres://u:" + pastedSecret + "@db/waybill")},
		{"The database is not given", inEnv("DATABASE_URL", "", "keys", "list")},
		{"A variable's duration has no unit", inEnv("WAYBILL_LEASE", "30", "worker")},
		{"A variable's switch is on", inEnv("WAYBILL_CONSOLE", "on", "api", "serve")},
		{"A variable's choice is misspelt", inEnv("WAYBILL_DB_POOLER", "transactions", "migrate")},
		{"A network has no prefix length", inEnv("WAYBILL_WEBHOOK_NETWORKS", "10.20.0.1", "worker")},
		{"A command is misspelt", run(t, 2, "migarte")},
		{"init lacks values", run(t, 1, "init", t.TempDir(), "--carrier=ups")},
		{"An order's field is misspelt", inJSON(`"service"`, `"servce"`)},
		{"An address has a zip", inJSON(`"postal_code"`, `"zip"`)},
		{"A service is misspelt", inJSON(`"ground"`, `"gruond"`)},
		{"A weight is text", inJSON(`450`, `"450 g"`)},
		{"A body has a trailing comma", inJSON(`"US"}`, `"US",}`)},
	} {
		fmt.Fprintf(&got, "# %s\n%s\n", m.mistake, strings.ReplaceAll(m.message, dir+"/", ""))
	}
	require.NotRegexp(t, pastedSecret+`|unmarshal|\bGo\b|u?int64|time\.Duration|netip|strconv|\[\]string`, got.String())
	const golden = "testdata/mistakes.txt"
	if *update {
		require.NoError(t, os.WriteFile(golden, []byte(got.String()), 0o600))
	}
	want, err := os.ReadFile(golden)
	require.NoError(t, err)
	require.Equal(t, string(want), got.String(), "run: go test ./app/cli/root -run TestMistakes -update")
}

func TestVariablesOfOthersGetNoWarning(t *testing.T) {
	t.Parallel()
	var out strings.Builder
	command.WarnOfUnknownVariables(&out, []string{
		"WAYBILL_CONSOLE=true", "WAYBILL_API_KEY=k", "WAYBILL_UPS_SECRET=s", "OTHER=1", "KUBERNETES_SERVICE_HOST=h",
		"WAYBILL_API_SERVICE_HOST=h", "WAYBILL_API_PORT=p", "WAYBILL_DB_RW_PORT_5432_TCP_ADDR=a", "WAYBILL_API_SERVICE_PORT_HTTP=80",
	})
	require.Empty(t, out.String())
}

// startAPI serves the API until the test ends. The function that it returns sends an order, and describes the refusal.
func startAPI(t *testing.T) func(body string) string {
	t.Helper()
	env := map[string]string{
		"DATABASE_URL": testdb.URL(t), "WAYBILL_CARRIERS": "../../../carriers.yaml", "WAYBILL_API_ADDR": "127.0.0.1:0", "WAYBILL_API_ADMIN_ADDR": "127.0.0.1:0",
	}
	printed := strings.Fields(runWith(t, env, 0, "keys", "create", "--caller=shop", "--scopes=labels:write"))
	ctx, stop := context.WithCancel(t.Context())
	log, logWriter := io.Pipe()
	var running sync.WaitGroup
	running.Go(func() {
		Run(ctx, []string{"api", "serve"}, func(name string) string { return env[name] }, io.Discard, logWriter)
		_ = logWriter.Close()
	})
	t.Cleanup(func() {
		stop()
		running.Wait()
	})
	var listening struct {
		Addr string `json:"api_addr"`
	}
	for lines := bufio.NewScanner(log); listening.Addr == "" && lines.Scan(); {
		require.NoError(t, json.Unmarshal(lines.Bytes(), &listening), lines.Text())
	}
	running.Go(func() { _, _ = io.Copy(io.Discard, log) })

	return func(body string) string {
		req, err := http.NewRequestWithContext(t.Context(), http.MethodPost, "http://"+listening.Addr+"/v1/labels", bytes.NewReader([]byte(body)))
		require.NoError(t, err)
		req.Close = true
		req.Header = http.Header{"Authorization": {"Bearer " + printed[len(printed)-1]}, "Content-Type": {"application/json"}, "Idempotency-Key": {"label:1:1:v1"}}
		res, err := http.DefaultClient.Do(req)
		require.NoError(t, err)
		defer func() { _ = res.Body.Close() }()
		var refusal struct {
			Code   string `json:"code"`
			Detail string `json:"detail"`
			Errors []struct {
				Pointer string `json:"pointer"`
				Detail  string `json:"detail"`
			} `json:"errors"`
		}
		require.NoError(t, json.UnmarshalRead(res.Body, &refusal))
		message := fmt.Sprintf("%d %s: %s\n", res.StatusCode, refusal.Code, refusal.Detail)
		for _, e := range refusal.Errors {
			message += "  " + e.Pointer + ": " + e.Detail + "\n"
		}
		return message
	}
}
