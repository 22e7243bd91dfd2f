//go:build compat

package compat

import (
	"fmt"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/tidwall/gjson"

	"waybill/simulator"
	"waybill/test/testfile"
)

func testTextOrderIDs(t *testing.T, released string) {
	sim, h := startSimulator(t, simKind), newHistory()
	s := newStack(t, released, sim.carriersFile)
	inShop := func(n int, shop string) order {
		return simKind.order(n).with("order_id", `"WH/OUT/0012"`).with("shop", shop)
	}
	bought, pending := inShop(1, `"eu"`), inShop(2, `"us"`)
	s.start("api", "serve")
	worker := s.start("worker")
	h.replays[bought] = s.finish(bought, http.StatusCreated)
	const search = "/v1/labels?shop=eu&order_id=WH/OUT/0012"
	h.read(s, search)
	require.Contains(t, h.reads[search].body, h.replays[bought].field("label_id"))
	worker.Kill()
	require.Equal(t, http.StatusAccepted, s.post(pending).status)

	s.upgrade()
	require.Equal(t, "WH/OUT/0012", s.finish(pending, http.StatusCreated).field("order_id"))
	h.requireUnchanged(s)
	require.Equal(t, "parcel_already_labelled", s.post(inShop(3, `"eu"`).with("weight_g", "1")).field("code"))
	s.finish(inShop(4, `"eu"`).with("label_version", "2"), http.StatusCreated)
	require.Len(t, sim.charged(), 3)
}

// testFailoverChoices upgrades with one order bought at its second choice, one with an open call there,
// and one that has not started.
func testFailoverChoices(t *testing.T, released string) {
	first, second, h := startSimulator(t, simKind), startSimulator(t, simKind), newHistory()
	require.NoError(t, first.SetFaults(simulator.Faults{Rules: []simulator.Rule{{Fault: simulator.Refuse, Count: 100}}}))
	s := newStack(t, released, testfile.Temp(t, "carriers.yaml", testfile.Read(t, first.carriersFile)+fmt.Sprintf(
		"  - {name: backup, kind: sim, class: keyed, base_url: %q, currency: USD, account: SIM-2}\n", second.url)))
	withBackup := func(n int) order {
		return simKind.order(n).with("failover", `{"alternatives": [{"carrier": "backup", "service": "express"}]}`)
	}
	bought, open, pending := withBackup(1), withBackup(2), withBackup(3)
	s.shortenLease()
	s.start("api", "serve")
	worker := s.start("worker")
	h.replays[bought] = s.finish(bought, http.StatusCreated)
	sent := openCall(s, second, open, simulator.HangAfterCharge)
	worker.Kill()
	require.Equal(t, http.StatusAccepted, s.post(pending).status)
	first.takeCalls()

	s.upgrade()
	h.requireUnchanged(s)
	for _, o := range []order{bought, open, pending} {
		label := s.finish(o, http.StatusCreated)
		require.Equal(t, "backup express", label.field("carrier")+" "+label.field("service"))
	}
	require.Contains(t, second.takeCalls(), sent, "the same path, key and bytes")
	require.Len(t, first.takeCalls(), 1, "only the pending order tries its first choice")
	require.Len(t, second.charged(), 3)
}

// testCancellations upgrades with one finished cancellation, and one that waits for a charged call.
func testCancellations(t *testing.T, released string) {
	sim, h := startSimulator(t, simKind), newHistory()
	s := newStack(t, released, sim.carriersFile)
	s.shortenLease()
	cancel := func(o order) int {
		return s.send(http.MethodDelete, s.url+"/v1/intents/"+s.post(o).field("intent_id"), order{}).status
	}
	open, unsent := simKind.order(1), simKind.order(2)
	s.start("api", "serve")
	worker := s.start("worker")
	openCall(s, sim, open, simulator.HangAfterCharge)
	worker.Kill()
	require.Equal(t, http.StatusAccepted, cancel(open))
	require.Equal(t, http.StatusOK, cancel(unsent))
	h.replays[unsent] = s.finish(unsent, http.StatusUnprocessableEntity)

	s.upgrade()
	for _, o := range []order{open, unsent} {
		require.Equal(t, "cancelled", s.finish(o, http.StatusUnprocessableEntity).field("reason"))
	}
	s.await("the label is voided", func() bool {
		return slices.ContainsFunc(sim.Entries(), func(e simulator.Entry) bool { return e.Kind == "void" })
	})
	h.requireUnchanged(s)
	require.Len(t, sim.charged(), 1)
}

func testPausedAccount(t *testing.T, released string) {
	sim, h := startSimulator(t, simKind), newHistory()
	s := newStack(t, released, sim.carriersFile)
	s.useKey("labels:write,labels:read,operator")
	// hold places an order and waits until a worker has put it off.
	const parked = `SELECT '' FROM dispatch_tickets WHERE work_id::text = $1`
	deferred := parked
	if !includes(t, released, "e30978c4") {
		deferred = `SELECT '' FROM river_job WHERE args ->> 'intent_id' = $1 AND attempted_at IS NOT NULL AND state <> 'running'`
	}
	hold := func(o order) {
		id := s.post(o).field("intent_id")
		s.await("a worker defers the order", func() bool { return len(s.query(deferred, id)) > 0 })
		require.Equal(t, "paused", s.post(o).field("reason"))
	}
	s.restart(released)
	paused := s.send(http.MethodPut, s.url+"/v1/accounts/sim/pause", order{body: `{"on": true, "actor": "ada", "why": "audit"}`})
	require.Equal(t, http.StatusOK, paused.status, paused.body)
	s.restart(released) // The new worker has no cached account state.
	hold(simKind.order(1))
	h.read(s, "/v1/accounts")

	s.upgrade()
	deferred = parked
	hold(simKind.order(1))
	hold(simKind.order(2))
	h.requireUnchanged(s)
	require.Empty(t, sim.takeCalls())

	s.run(0, "api", "accounts", "resume", "sim", "--actor=ada", "--why=audit done")
	s.finish(simKind.order(1), http.StatusCreated)
	s.finish(simKind.order(2), http.StatusCreated)
	require.Len(t, sim.charged(), 2)
}

// testParkedOrders upgrades with orders of every priority that wait for a spend limit. A parked order has no job,
// so only its ticket can bring it back.
func testParkedOrders(t *testing.T, released string) {
	limited := simKind
	limited.entry += ", daily_spend_limit_cents: 1000"
	sim := startSimulator(t, limited)
	s := newStack(t, released, sim.carriersFile)
	s.restart(released)
	// Two labels use up the limit, so none of the following orders can be bought.
	s.finish(simKind.order(1), http.StatusCreated)
	s.finish(simKind.order(2), http.StatusCreated)
	var orders []order
	for n, priority := range []string{"high", "normal", "low", "high", "normal", "low"} {
		orders = append(orders, simKind.order(3+n).with("priority", strconv.Quote(priority)))
		s.post(orders[n])
	}
	s.awaitWaiting(orders[5], "spend_limit")
	s.awaitTrue(`(SELECT count(*) FROM dispatch_tickets) = 6`)
	charged := sim.charged()
	require.Len(t, charged, 2)

	s.upgrade()
	cancelled := simKind.order(9)
	intent := s.post(cancelled).field("intent_id")
	s.awaitWaiting(cancelled, "spend_limit")
	s.awaitWaiting(orders[5], "spend_limit")
	require.Equal(t, charged, sim.charged(), "the release's purchases count towards the limit")
	require.Equal(t, http.StatusOK, s.send(http.MethodDelete, s.url+"/v1/intents/"+intent, order{}).status)

	raised := strings.Replace(testfile.Read(t, sim.carriersFile), "limit_cents: 1000", "limit_cents: 100000", 1)
	s.env = append(s.env, "WAYBILL_CARRIERS="+testfile.Temp(t, "carriers.yaml", raised))
	s.restart(current)
	for _, o := range orders {
		s.finish(o, http.StatusCreated)
	}
	require.ElementsMatch(t, s.query(`SELECT reference FROM label_intents WHERE order_id < 9`), sim.charged())
}

// inPieces returns an order for a shipment of three parcels.
func inPieces(id int) order {
	o := simKind.order(id).with("pieces", `[{"weight_g": 4200}, {"weight_g": 1800}, {"weight": {"value": 2, "unit": "lb"}}]`)
	return o.without("weight_g").without("dimensions_mm")
}

// testPieces upgrades with one multi-piece label bought, and another charged but not yet stored.
func testPieces(t *testing.T, released string) {
	sim, h := startSimulator(t, simKind), newHistory()
	s := newStack(t, released, sim.carriersFile)
	s.shortenLease()
	buy := func(o order) {
		h.replays[o] = s.finish(o, http.StatusCreated)
		documents := map[string]bool{}
		for _, path := range gjson.Get(h.replays[o].body, "pieces.#.document").Array() {
			h.read(s, path.Str)
			documents[h.reads[path.Str].body] = true
		}
		require.Len(t, documents, 3, "each piece has its own document")
	}
	s.start("api", "serve")
	worker := s.start("worker")
	buy(inPieces(1))
	sent := openCall(s, sim, inPieces(2), simulator.HangAfterCharge)
	worker.Kill()
	charged := sim.charged()

	s.upgrade()
	h.requireUnchanged(s)
	secondPiece := order{"second-piece", simKind.order(1).with("parcel_no", "2").body}
	require.Equal(t, http.StatusConflict, s.post(secondPiece).status)
	buy(inPieces(2))
	require.Contains(t, sim.takeCalls(), sent, "the same path, key and bytes")
	require.Equal(t, charged, sim.charged())
	s.void(h.replays[inPieces(1)].location)
}

// testMetadata upgrades with metadata on a bought order and on one that is still waiting.
func testMetadata(t *testing.T, released string) {
	const metadata = `{"wave": "7", "Packer": "Zoë <\"B\"> & co"}`
	s, h := newStack(t, released, startSimulator(t, simKind).carriersFile), newHistory()
	s.start("api", "serve")
	worker := s.start("worker")
	bought, waiting := simKind.order(1).with("metadata", metadata), simKind.order(2).with("metadata", metadata)
	h.replays[bought] = s.finish(bought, http.StatusCreated)
	worker.Kill()
	h.read(s, h.replays[bought].location, "/v1/intents?idempotency_key="+bought.key, "/v1/intents/"+s.post(waiting).field("intent_id")+"/order")

	s.upgrade()
	h.requireUnchanged(s)
	for _, o := range []order{bought, waiting} {
		label := s.get(s.url + s.finish(o, http.StatusCreated).location)
		require.JSONEq(t, metadata, gjson.Get(label.body, "metadata").Raw, o.key)
	}
}
