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
	"waybill/test/stack"
	"waybill/test/testdb"
	"waybill/test/testfile"
)

// testRiskedCalls upgrades after the release has shipped an order anyway, while the label of its first call is still
// missing. This build must find and void that label, and keep the one that was delivered.
func testRiskedCalls(t *testing.T, released string) {
	risky := stack.UPSKind
	risky.Entry += ", ship_anyway: {daily_limit_cents: 20000, after: 10s}"
	sim, h, o := stack.StartSimulator(t, risky), newHistory(), risky.Order(1)
	sim.FailNext(t, simulator.ResetAfterCharge)
	s := newInstallation(t, released, sim.CarriersFile)
	s.Restart(released)
	h.replays[o] = s.Finish(o, http.StatusCreated)
	h.read(s, h.replays[o].Location+"/document", h.replays[o].Location)
	s.Stop()
	require.Len(t, sim.Charged(), 2)
	// Backdating the call keeps the report's column TODAY from changing at midnight.
	cents := s.Query(`UPDATE risked_calls SET risked_at = risked_at - interval '1 day', next_at = now() RETURNING cents::text`)
	require.Len(t, cents, 1)
	risks := func() string { return s.Run(0, "api", "accounts", "risks") }
	before := risks()
	require.Regexp(t, `ups +1 +`+cents[0]+` +0 +0 +0 `, before)

	s.migrate()
	require.Equal(t, before, risks())
	require.NoError(t, sim.SetFaults(simulator.Faults{Mode: simulator.Lookup})) // Searches find labels from now on.
	s.Restart(stack.Current)
	s.AwaitTrue(`EXISTS (SELECT FROM risked_calls JOIN labels USING (tracking_no) WHERE void_state = 'voided')`)
	require.Regexp(t, `ups +1 +`+cents[0]+` +0 +1 +1 `, risks(), "one label was found and voided")
	h.requireUnchanged(s)
	require.Len(t, sim.Charged(), 2)
}

// testConnectorDeclaration upgrades while a connector does not serve its declaration. This build must then validate
// and accept orders with the declaration that the release stored.
func testConnectorDeclaration(t *testing.T, released string) {
	sim := stack.StartSimulator(t, stack.Kind{Name: "http", Service: "ground", Class: simulator.Keyed, Entry: "account: SIM-1"})
	var withheld atomic.Bool
	connector := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if withheld.Load() && r.URL.Path == "/declaration" {
			w.WriteHeader(http.StatusServiceUnavailable)
			return
		}
		sim.ServeHTTP(w, r)
	}))
	t.Cleanup(connector.Close)
	s := newInstallation(t, released, testfile.Temp(t, "carriers.yaml", strings.ReplaceAll(testfile.Read(t, sim.CarriersFile), sim.URL, connector.URL)))
	s.Restart(released)
	s.Await("the API has the declaration", func() bool {
		return strings.Contains(s.Get(s.URL+"/v1/carriers").Body, `"overnight"`)
	})
	s.AwaitTrue(`EXISTS (SELECT FROM connector_declarations)`)
	h := newHistory()
	h.replays[stack.SimKind.Order(1)] = s.Finish(stack.SimKind.Order(1), http.StatusCreated)
	h.read(s, "/v1/carriers")

	withheld.Store(true)
	s.upgrade()
	h.requireUnchanged(s)
	require.Equal(t, http.StatusBadRequest, s.Post(stack.SimKind.Order(2).With("label_size", `"a4"`)).Status, "that size is not declared")
	signed := stack.SimKind.Order(3).With("signature", `"adult"`)
	require.Equal(t, http.StatusAccepted, s.Post(signed).Status)

	withheld.Store(false) // A worker requests the declaration before each purchase.
	s.Finish(signed, http.StatusCreated)
	require.Len(t, sim.Charged(), 2)
}

// testUnstoredLabel upgrades after the release has bought a label at a blind account, failed to store it, and been killed. This
// build must not buy it again, and must serve its document once an operator has settled the order.
func testUnstoredLabel(t *testing.T, released string) {
	sim, o := stack.StartSimulator(t, stack.UPSKind), stack.UPSKind.Order(1)
	s := newInstallation(t, released, sim.CarriersFile)
	s.ShortenLease()
	testdb.Exec(t, s.DB, `
		CREATE FUNCTION refuse() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN RAISE insufficient_privilege; END $$;
		CREATE TRIGGER refuse BEFORE INSERT ON labels FOR EACH ROW EXECUTE FUNCTION refuse()`)
	s.Restart(released)
	intent := s.Post(o).Field("intent_id")
	s.AwaitTrue(`EXISTS (SELECT FROM kept_documents)`)
	s.Stop()
	testdb.Exec(t, s.DB, `DROP FUNCTION refuse CASCADE`)

	s.upgrade()
	require.Equal(t, "purchase_in_doubt", s.Finish(o, http.StatusConflict).Field("code"))
	number := sim.Entries()[0].TrackingNo
	require.Equal(t, []string{number}, s.Query(`SELECT tracking_no FROM carrier_calls WHERE outcome = 'bought'`))
	s.Run(0, "waybill", "intents", "settle", intent, "--verdict=bought", "--account=A12345", "--service=03", "--cost-unknown", "--currency=USD",
		"--tracking-no", number, "--carrier-label-id", number, "--actor=ops", "--why=timeline")
	document := s.URL + s.Finish(o, http.StatusCreated).Location + "/document"
	s.Await("a worker has attached the kept document", func() bool { return s.Get(document).Field("code") != "document_pending" })
	require.Equal(t, http.StatusOK, s.Get(document).Status)
	s.requireBoughtOnce(sim)
}
