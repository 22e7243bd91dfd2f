//go:build compat

package compat

import (
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/require"

	"waybill/simulator"
	"waybill/test/testfile"
)

// testRiskedCalls upgrades after the release has shipped an order anyway, while the label of its first call is still
// missing. This build must find and void that label, and keep the one that was delivered.
func testRiskedCalls(t *testing.T, released string) {
	risky := upsKind
	risky.entry += ", ship_anyway: {daily_limit_cents: 20000, after: 10s}"
	sim, h, o := startSimulator(t, risky), newHistory(), risky.order(1)
	sim.failNext(t, simulator.ResetAfterCharge)
	s := newStack(t, released, sim.carriersFile)
	s.restart(released)
	h.replays[o] = s.finish(o, http.StatusCreated)
	h.read(s, h.replays[o].location+"/document", h.replays[o].location)
	s.stop()
	require.Len(t, sim.charged(), 2)
	// Backdating the call keeps the report's column TODAY from changing at midnight.
	cents := s.query(`UPDATE risked_calls SET risked_at = risked_at - interval '1 day', next_at = now() RETURNING cents::text`)
	require.Len(t, cents, 1)
	risks := func() string { return s.run(0, "api", "accounts", "risks") }
	before := risks()
	require.Regexp(t, `ups +1 +`+cents[0]+` +0 +0 +0 `, before)

	s.switchTo(current)
	require.Equal(t, before, risks())
	require.NoError(t, sim.SetFaults(simulator.Faults{Mode: simulator.Lookup})) // Searches find labels from now on.
	s.restart(current)
	s.awaitTrue(`EXISTS (SELECT FROM risked_calls JOIN labels USING (tracking_no) WHERE void_state = 'voided')`)
	require.Regexp(t, `ups +1 +`+cents[0]+` +0 +1 +1 `, risks(), "one label was found and voided")
	h.requireUnchanged(s)
	require.Len(t, sim.charged(), 2)
}

// testConnectorDeclaration upgrades while a connector does not serve its declaration. This build must then validate
// and accept orders with the declaration that the release stored.
func testConnectorDeclaration(t *testing.T, released string) {
	sim := startSimulator(t, kind{"http", "", "ground", simulator.Keyed, "account: SIM-1"})
	var withheld atomic.Bool
	connector := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if withheld.Load() && r.URL.Path == "/declaration" {
			w.WriteHeader(http.StatusServiceUnavailable)
			return
		}
		sim.ServeHTTP(w, r)
	}))
	t.Cleanup(connector.Close)
	s := newStack(t, released, testfile.Temp(t, "carriers.yaml", strings.ReplaceAll(testfile.Read(t, sim.carriersFile), sim.url, connector.URL)))
	s.restart(released)
	s.await("the API has the declaration", func() bool {
		return strings.Contains(s.get(s.url+"/v1/carriers").body, `"overnight"`)
	})
	s.awaitTrue(`EXISTS (SELECT FROM connector_declarations)`)
	h := newHistory()
	h.replays[simKind.order(1)] = s.finish(simKind.order(1), http.StatusCreated)
	h.read(s, "/v1/carriers")

	withheld.Store(true)
	s.upgrade()
	h.requireUnchanged(s)
	require.Equal(t, http.StatusBadRequest, s.post(simKind.order(2).with("label_size", `"a4"`)).status, "that size is not declared")
	signed := simKind.order(3).with("signature", `"adult"`)
	require.Equal(t, http.StatusAccepted, s.post(signed).status)

	withheld.Store(false) // A worker requests the declaration before each purchase.
	s.finish(signed, http.StatusCreated)
	require.Len(t, sim.charged(), 2)
}
