package connector

import (
	"crypto/rand"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"waybill/carrier"
	"waybill/carrier/catalog"
	"waybill/internal/daemon"
	"waybill/simulator"
	"waybill/test"
	"waybill/test/rig"
)

const (
	example = "../../examples/connector"
	secret  = "the-connector-secret"
	apiKey  = "TEST_the-carrier-key"
)

func TestMain(m *testing.M) { test.Main(m) }

// chain is the example connector between Waybill's adapter and a simulator.
type chain struct {
	sim     *simulator.Server
	process *daemon.Program
	addr    string
	account carrier.Carrier

	// intercept, if set, sees each request to the carrier first. It returns true if it has responded.
	intercept atomic.Pointer[func(http.ResponseWriter, *http.Request) bool]
}

func start(t *testing.T) *chain {
	t.Helper()
	dir := t.TempDir()
	r := &chain{addr: rig.FreeAddr(t)}
	python, err := daemon.Ensure(t.Context(), t.Output(), "python3", "python3")
	require.NoError(t, err)
	r.sim, err = simulator.Open(simulator.Config{LedgerPath: filepath.Join(dir, "ledger"), Secret: apiKey, Now: time.Now})
	require.NoError(t, err)
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, req *http.Request) {
		if intercept := r.intercept.Load(); intercept == nil || !(*intercept)(w, req) {
			r.sim.ServeHTTP(w, req)
		}
	}))
	t.Cleanup(func() {
		server.Close()
		require.NoError(t, r.sim.Close())
	})

	r.process = rig.Launcher{Env: []string{
		"CONNECTOR_ADDR=" + r.addr, "CONNECTOR_SECRET=" + secret,
		"SHIPENGINE_URL=" + server.URL + "/shipengine/v1", "SHIPENGINE_API_KEY=" + apiKey, "SHIPENGINE_CARRIER_ID=se-1",
	}}.Start(t, python, filepath.Join(example, "connector.py"))
	_, err = r.process.AwaitLine(t.Context(), "listening on")
	require.NoError(t, err)
	t.Cleanup(func() {
		r.process.Stop(os.Kill)
		require.NotRegexp(t, "Ada|Jones|Elm|Portland|Traceback|"+secret+"|"+apiKey, rig.Log(t, r.process))
	})

	settings := filepath.Join(dir, "carriers.yaml")
	require.NoError(t, os.WriteFile(settings, fmt.Appendf(nil, `carriers: [{name: acme, kind: http, base_url: "http://%s",
  account: ACME-1, secret_env: SECRET, sandbox: true, class: lookup, lookup_processing: 130s}]`, r.addr), 0o600))
	accounts, err := catalog.Load(settings, func(string) string { return secret })
	require.NoError(t, err)
	r.account, _ = accounts.Carrier("acme")
	return r
}

// before makes intercept see every request that reaches the carrier from now on.
func (r *chain) before(intercept func(http.ResponseWriter, *http.Request) bool) {
	r.intercept.Store(&intercept)
}

// failNext injects a fault into the next purchase.
func (r *chain) failNext(t *testing.T, fault simulator.Fault) {
	t.Helper()
	require.NoError(t, r.sim.SetFaults(simulator.Faults{Rules: []simulator.Rule{{Fault: fault, Count: 1}}}))
}

// charges counts the carrier's charges for a purchase.
func (r *chain) charges(p carrier.Purchase) (n int) {
	for _, e := range r.sim.Entries() {
		if e.Kind == simulator.Charge && e.Reference == p.Reference {
			n++
		}
	}
	return n
}

func (r *chain) find(t *testing.T, p carrier.Purchase) ([]carrier.Label, error) {
	t.Helper()
	return r.account.Find(t.Context(), carrier.Query{Reference: p.Reference})
}

func newPurchase() carrier.Purchase {
	reference := rand.Text()
	return carrier.Purchase{CarrierKey: "carrier:" + reference, Reference: reference, Shipment: carrier.Shipment{
		Service: "usps_ground_advantage", WeightG: 1200, Format: carrier.PDF,
		ShipFrom: carrier.Address{Name: "Dispatch", Street1: "5 Mill Lane", City: "Boston", State: "MA", PostalCode: "02134", Country: "US"},
		ShipTo:   carrier.Address{Name: "Ada Jones", Street1: "12 Elm Street", City: "Portland", State: "OR", PostalCode: "97205", Country: "US"},
	}}
}
