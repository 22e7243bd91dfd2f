package e2e

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/tidwall/gjson"

	"waybill/simulator"
)

// unreliableConnector puts the simulator behind a connector that a test can take down, or make declare something else.
type unreliableConnector struct {
	down     atomic.Bool
	declares atomic.Pointer[string]
}

func (u *unreliableConnector) around(simulator http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch text := u.declares.Load(); {
		case u.down.Load():
			w.Header().Set("Content-Type", "application/json")
			w.Header().Set("Retry-After", "1")
			w.WriteHeader(http.StatusServiceUnavailable)
			fmt.Fprint(w, `{"outcome": "not_bought", "code": "starting"}`)
		case text != nil && r.URL.Path == "/declaration":
			w.Header().Set("Content-Type", "application/json")
			fmt.Fprint(w, *text)
		default:
			simulator.ServeHTTP(w, r)
		}
	})
}

func connectorOrder(n int, fields string) order {
	o := orderOf(n)
	o.body = strings.Replace(o.body, `"carrier": "sim",`, `"carrier": "own",`+fields, 1)
	return o
}

func (s *stack) postOnce(o order, header ...string) answer {
	s.t.Helper()
	a, err := s.post(s.t.Context(), s.api(), o, header...)
	require.NoError(s.t, err)
	return a
}

// offerOf returns an account's entry in GET /v1/carriers.
func (s *stack) offerOf(name string) string {
	s.t.Helper()
	a, err := s.do(s.t.Context(), http.MethodGet, s.api().URL+"/v1/carriers", "")
	require.NoError(s.t, err)
	require.Equal(s.t, http.StatusOK, a.status)
	return gjson.GetBytes(a.body, fmt.Sprintf(`carriers.#(name==%q)`, name)).Raw
}

func TestConnectorThatIsDownStopsNothingElse(t *testing.T) {
	t.Parallel()
	var u unreliableConnector
	u.down.Store(true)
	own, other := startCarrier(t, simulator.Faults{}, hooks{around: u.around}), startCarrier(t, simulator.Faults{}, hooks{})
	hanging := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) { <-r.Context().Done() }))
	t.Cleanup(hanging.Close)
	s := newStack(t, other, settings{carriers: writeEntries(t, "sim",
		fmt.Sprintf("{kind: sim, base_url: %q}", other.url),
		fmt.Sprintf("{name: own, kind: http, base_url: %q, account: OWN-1}", own.url),
		fmt.Sprintf("{name: hanging, kind: http, base_url: %q, account: OWN-2}", hanging.URL))})
	api, worker := s.startAPI(), s.startWorker()

	require.Equal(t, "201", s.postOnce(orderOf(1), "Prefer", "wait=30").said())
	early := s.postOnce(connectorOrder(2, ""))
	require.Equal(t, "503 unavailable", early.said(), "an order cannot be validated before the first declaration")
	require.NotEmpty(t, early.header.Get("Retry-After"))

	fallback := orderOf(6)
	fallback.body = strings.Replace(fallback.body, "{", `{"failover": {"alternatives": [{"carrier": "own", "service": "ground"}]},`, 1)
	require.Equal(t, "503 unavailable", s.postOnce(fallback).said())
	require.NotContains(t, s.offerOf("own"), "ground")

	u.down.Store(false)
	accepted, err := s.submit(t.Context(), connectorOrder(2, ""), "Prefer", "wait=30")
	require.NoError(t, err)
	require.Equal(t, "201", accepted.said())
	require.Equal(t, "400 invalid_request", s.postOnce(connectorOrder(3, `"label_size": "a4",`)).said())

	require.Regexp(t, `"services":\["express","ground","overnight"\].*"max_pieces":40,"manifests":true,"tracking":true`, s.offerOf("own"))
	require.Contains(t, s.offerOf("hanging"), `"max_pieces":1,"manifests":false,"tracking":false`)

	// New processes learn the declaration from the database.
	u.down.Store(true)
	api.Kill()
	worker.Kill()
	s.startAPI()
	s.startWorker()
	require.Equal(t, "202", s.postOnce(connectorOrder(4, `"signature": "adult",`)).said())
	require.Equal(t, "400 invalid_request", s.postOnce(connectorOrder(5, `"label_size": "a4",`)).said())
	u.down.Store(false)
	s.awaitCount(3, `SELECT count(*) FROM label_intents WHERE state = 'purchased'`)
	require.Len(t, own.charges(), 2)
}

func TestConnectorChangesItsDeclarationDuringACall(t *testing.T) {
	t.Parallel()
	const (
		blind    = `{"protocol_version": 1, "services": ["ground"], "label_formats": ["pdf"], "operations": ["void"]}`
		narrower = `{"protocol_version": 1, "services": ["express"], "label_formats": ["zpl"], "class": "keyed", "key_window_seconds": 0}`
	)
	var u unreliableConnector
	lost := simulator.Faults{Rules: []simulator.Rule{{Fault: simulator.ResetAfterCharge, Count: 1}}}
	own := startCarrier(t, lost, hooks{around: u.around, charged: func(simulator.Entry) { u.declares.Store(new(blind)) }})
	s := newStack(t, own, settings{carriers: writeEntries(t, "own",
		fmt.Sprintf("{name: own, kind: http, base_url: %q, account: OWN-1, class: keyed}", own.url))})
	s.startAPI()
	s.startWorker()
	require.Equal(t, "202", s.postOnce(connectorOrder(1, "")).said())

	// The key is not trusted while the connector no longer promises to honour it.
	s.awaitCount(1, `SELECT count(*) FROM carrier_accounts WHERE fault_code = 'connector_mismatch'`)
	require.Zero(t, s.count(`SELECT count(*) FROM label_intents WHERE finished_at IS NOT NULL`))

	// The repeat returns the label, although its service is no longer offered.
	u.declares.Store(new(narrower))
	s.awaitCount(1, `SELECT count(*) FROM label_intents WHERE state = 'purchased'`)
	require.Len(t, own.charges(), 1)
	for _, charges := range own.charges() {
		require.Len(t, charges, 1)
	}
	require.Equal(t, "201", s.postOnce(connectorOrder(1, "")).said())
}

func TestAConnectorLeavesItsSandbox(t *testing.T) {
	t.Parallel()
	const declaration = `{"protocol_version": 1, "services": ["ground"], "label_formats": ["pdf"], "operations": ["void"], "sandbox": %t}`
	var u unreliableConnector
	u.declares.Store(new(fmt.Sprintf(declaration, true)))
	own := startCarrier(t, simulator.Faults{}, hooks{around: u.around})
	s := newStack(t, own, settings{carriers: writeEntries(t, "own", fmt.Sprintf("{name: own, kind: http, base_url: %q, account: OWN-1}", own.url))})
	api, worker := s.startAPI(), s.startWorker()
	first := s.postOnce(connectorOrder(1, ""), "Prefer", "wait=30")
	require.True(t, gjson.GetBytes(first.body, "test").Bool(), "%s", first.body)

	u.declares.Store(new(fmt.Sprintf(declaration, false)))
	require.Equal(t, "202", s.postOnce(connectorOrder(2, "")).said())
	s.awaitCount(1, `SELECT count(*) FROM carrier_accounts WHERE fault_code = 'connector_mismatch'`)
	s.awaitCount(1, `SELECT least(count(*), 1) FROM carrier_calls WHERE carrier_message LIKE '%restart Waybill%change the connector back%'`)

	api.terminate()
	worker.terminate()
	s.startAPI()
	s.startWorker()
	require.Equal(t, "201", s.postOnce(connectorOrder(3, ""), "Prefer", "wait=30").said())
	require.Equal(t, "409 parcel_already_labelled", s.postOnce(connectorOrder(1, "")).said())
	require.Equal(t, 1, s.count(`SELECT count(*) FROM labels WHERE carrier = 'own-2' AND NOT test_mode`))
	require.Equal(t, 1, s.count(`SELECT count(*) FROM label_intents WHERE carrier = 'own' AND finished_at IS NULL`))
	require.Len(t, own.charges(), 2)
}
