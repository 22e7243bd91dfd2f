package worker

import (
	"encoding/json/v2"
	"fmt"
	"maps"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"waybill/simulator"
	"waybill/test/accounts"
)

// startConnector serves the simulator as the account "acme" of kind http, with some fields of its declaration replaced.
func startConnector(t *testing.T, mode simulator.Mode, declared map[string]any) (set *accounts.Set, configure func(settings string)) {
	t.Helper()
	sim, err := simulator.Open(simulator.Config{LedgerPath: filepath.Join(t.TempDir(), "ledger.jsonl"), Now: time.Now})
	require.NoError(t, err)
	require.NoError(t, sim.SetFaults(simulator.Faults{Mode: mode}))
	original, declaration := httptest.NewRecorder(), map[string]any{}
	sim.ServeHTTP(original, httptest.NewRequestWithContext(t.Context(), http.MethodGet, "/declaration", http.NoBody))
	require.NoError(t, json.Unmarshal(original.Body.Bytes(), &declaration))
	maps.Copy(declaration, declared)
	body, err := json.Marshal(declaration)
	require.NoError(t, err)
	mux := http.NewServeMux()
	mux.Handle("/", sim)
	mux.HandleFunc("/declaration", func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Type", "application/json")
		_, _ = w.Write(body)
	})
	server := httptest.NewServer(mux)
	t.Cleanup(func() {
		server.Close()
		require.NoError(t, sim.Close())
	})
	set = &accounts.Set{Sim: sim, Path: filepath.Join(t.TempDir(), "carriers.yaml")}
	configure = func(settings string) {
		require.NoError(t, os.WriteFile(set.Path, fmt.Appendf(nil, `
default_ship_from: {name: Dispatch, street1: 1 Dock Road, city: Reno, state: NV, postal_code: 89501, country: US}
carriers:
  - name: acme
    kind: http
    base_url: %s
    account: SIM-1
    %s
`, server.URL, strings.ReplaceAll(settings, "\n", "\n    ")), 0o600))
	}
	configure("")
	return set, configure
}

func runCarriers(t *testing.T, set *accounts.Set, args ...string) (status int, output string) {
	t.Helper()
	var out strings.Builder
	args = append(append([]string{"carriers"}, args...), "--carriers", set.Path)
	return Run(t.Context(), args, func(string) string { return "" }, &out, &out), out.String()
}

func verifyAcme(t *testing.T, set *accounts.Set, args ...string) (status int, output string) {
	t.Helper()
	return runCarriers(t, set, append([]string{"verify", "acme", "--lookup-wait", "0s"}, args...)...)
}

func TestVerifyPrintsAConnectorsClass(t *testing.T) {
	t.Parallel()
	for mode, ledger := range map[simulator.Mode]string{
		simulator.Keyed: "charge charge void void", simulator.Lookup: "charge charge void void", simulator.Blind: "charge void",
	} {
		set, configure := startConnector(t, mode, map[string]any{"key_window_seconds": 86400})
		status, output := verifyAcme(t, set, "--production")
		require.Zero(t, status, output)
		require.Equal(t, ledger, ledgerOf(set))
		require.Regexp(t, "^declared +ok +class "+string(mode), output)
		require.Regexp(t, "a second void of .* succeeded too(?s).*retries +note +this command cannot see", output)

		_, settings, _ := strings.Cut(output, "in carriers.yaml:\n")
		settings = regexp.MustCompile(`(?m)^ +`).ReplaceAllString(settings, "")
		require.Regexp(t, "^class: "+string(mode)+"\n", settings)
		configure(settings)
		status, output = verifyAcme(t, set, "--production")
		require.Zero(t, status, "the printed settings are accepted: %s", output)
	}
}

func TestVerifyAdaptsToTheDeclaration(t *testing.T) {
	t.Parallel()
	set, configure := startConnector(t, simulator.Blind, map[string]any{
		"operations": []string{"viod"}, "label_formats": []string{"zpl"}, "services": []string{"express", "ground"}, "sandbox": true, "klass": "keyed",
		"limits": map[string]any{"needs_dimensions": true, "needs_phone": true, "max_weight_g": 100, "max_side_mm": 120},
	})
	configure("sandbox: true\nfallback_phone: 775 555 0100")
	status, output := verifyAcme(t, set)
	require.Zero(t, status, output)
	for _, want := range []string{
		"declared +note .*operations: viod, klass", "quote +skipped", "document +ok +zpl of .* sent with the purchase",
		"void +note +the connector declares no void; void " + set.Sim.Entries()[0].TrackingNo, "refusal +skipped +without a key or a lookup",
	} {
		require.Regexp(t, want, output)
	}
	require.Equal(t, "charge", ledgerOf(set))
}

func TestVerifyBuysTheUsersOrderFromAConnector(t *testing.T) {
	t.Parallel()
	set, _ := startConnector(t, simulator.Keyed, nil)
	path := filepath.Join(t.TempDir(), "order.json")
	order := strings.Replace(ownOrder, `"service": "02", "weight_g": 1450`, `"service": "express", "pieces": [{"weight_g": 1450}, {"weight_g": 900}]`, 1)
	require.NoError(t, os.WriteFile(path, []byte(order), 0o600))
	status, output := verifyAcme(t, set, "--production", "--order", path)
	require.Zero(t, status, output)
	require.Equal(t, "charge charge void void", ledgerOf(set))
	require.Len(t, set.Sim.Entries()[0].TrackingNos(), 2)
}

func TestVerifyStopsBeforeBuyingFromAConnector(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct {
		declared             map[string]any
		settings, args, want string
	}{
		{nil, "", "", "add --production to buy up to two real labels"},
		{nil, "sandbox: true", "", "does not declare that it is a sandbox"},
		{nil, "", "--production --save " + t.TempDir(), "not available for kind http"},
		{nil, "", "--production --service pigeon", "/service must be one of"},
		{map[string]any{"operations": []string{}}, "", "--production", "add --keep-labels"},
		{map[string]any{"protocol_version": 2}, "", "--production", "protocol_version must be 1"},
		{map[string]any{"limits": map[string]any{"needs_phone": true}}, "", "--production", "set fallback_phone"},
	} {
		set, configure := startConnector(t, simulator.Keyed, tt.declared)
		configure(tt.settings)
		status, output := verifyAcme(t, set, strings.Fields(tt.args)...)
		require.Equal(t, 1, status, output)
		require.Contains(t, output, tt.want)
		require.Empty(t, set.Sim.Entries())
	}
}

func TestVerifyKeepsLabelsIfAllowed(t *testing.T) {
	t.Parallel()
	set, _ := startConnector(t, simulator.Blind, map[string]any{"operations": []string{}})
	status, output := verifyAcme(t, set, "--production", "--keep-labels")
	require.Zero(t, status, output)
	require.Equal(t, "charge", ledgerOf(set))
}

func TestAClassThatIsNotDeclaredFails(t *testing.T) {
	t.Parallel()
	set, configure := startConnector(t, simulator.Lookup, map[string]any{"prepayed": true})
	status, output := runCarriers(t, set, "check")
	require.Zero(t, status, output)
	require.Contains(t, output, "ok, but Waybill ignores these parts of the declaration: prepayed")

	configure("class: keyed")
	const mismatch = "carriers.yaml says class keyed, but the connector declares class lookup"
	status, output = runCarriers(t, set, "check")
	require.Equal(t, 1, status)
	require.Contains(t, output, mismatch)

	status, output = verifyAcme(t, set, "--production")
	require.Equal(t, 1, status)
	require.Regexp(t, "config +FAILED +"+mismatch+".*\nclass +ok +the evidence supports class lookup", output)
}
