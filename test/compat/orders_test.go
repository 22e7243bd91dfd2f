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
	"waybill/test/stack"
	"waybill/test/testfile"
)

func testTextOrderIDs(t *testing.T, released string) {
	sim, h := stack.StartSimulator(t, stack.SimKind), newHistory()
	s := newInstallation(t, released, sim.CarriersFile)
	inShop := func(n int, shop string) stack.Order {
		return stack.SimKind.Order(n).With("order_id", `"WH/OUT/0012"`).With("shop", shop)
	}
	bought, pending := inShop(1, `"eu"`), inShop(2, `"us"`)
	s.Start("api", "serve")
	worker := s.Start("worker")
	h.replays[bought] = s.Finish(bought, http.StatusCreated)
	const search = "/v1/labels?shop=eu&order_id=WH/OUT/0012"
	h.read(s, search)
	require.Contains(t, h.reads[search].Body, h.replays[bought].Field("label_id"))
	worker.Kill()
	require.Equal(t, http.StatusAccepted, s.Post(pending).Status)

	s.upgrade()
	require.Equal(t, "WH/OUT/0012", s.Finish(pending, http.StatusCreated).Field("order_id"))
	h.requireUnchanged(s)
	require.Equal(t, "parcel_already_labelled", s.Post(inShop(3, `"eu"`).With("weight_g", "1")).Field("code"))
	s.Finish(inShop(4, `"eu"`).With("label_version", "2"), http.StatusCreated)
	require.Len(t, sim.Charged(), 3)
}

// testFailoverChoices upgrades with one order bought at its second choice, one with an open call there,
// and one that has not started.
func testFailoverChoices(t *testing.T, released string) {
	first, second, h := stack.StartSimulator(t, stack.SimKind), stack.StartSimulator(t, stack.SimKind), newHistory()
	require.NoError(t, first.SetFaults(simulator.Faults{Rules: []simulator.Rule{{Fault: simulator.Refuse, Count: 100}}}))
	s := newInstallation(t, released, testfile.Temp(t, "carriers.yaml", testfile.Read(t, first.CarriersFile)+fmt.Sprintf(
		"  - {name: backup, kind: sim, class: keyed, base_url: %q, currency: USD, account: SIM-2}\n", second.URL)))
	withBackup := func(n int) stack.Order {
		return stack.SimKind.Order(n).With("failover", `{"alternatives": [{"carrier": "backup", "service": "express"}]}`)
	}
	bought, open, pending := withBackup(1), withBackup(2), withBackup(3)
	s.ShortenLease()
	s.Start("api", "serve")
	worker := s.Start("worker")
	h.replays[bought] = s.Finish(bought, http.StatusCreated)
	sent := s.OpenCall(second, open, simulator.HangAfterCharge)
	worker.Kill()
	require.Equal(t, http.StatusAccepted, s.Post(pending).Status)
	first.TakeCalls()

	s.upgrade()
	h.requireUnchanged(s)
	for _, o := range []stack.Order{bought, open, pending} {
		label := s.Finish(o, http.StatusCreated)
		require.Equal(t, "backup express", label.Field("carrier")+" "+label.Field("service"))
	}
	require.Contains(t, second.TakeCalls(), sent, "the same path, key and bytes")
	require.Len(t, first.TakeCalls(), 1, "only the pending order tries its first choice")
	require.Len(t, second.Charged(), 3)
}

// testCancellations upgrades with one finished cancellation, and one that waits for a charged call.
func testCancellations(t *testing.T, released string) {
	sim, h := stack.StartSimulator(t, stack.SimKind), newHistory()
	s := newInstallation(t, released, sim.CarriersFile)
	s.ShortenLease()
	cancel := func(o stack.Order) int {
		return s.Send(http.MethodDelete, s.URL+"/v1/intents/"+s.Post(o).Field("intent_id"), stack.Order{}).Status
	}
	open, unsent := stack.SimKind.Order(1), stack.SimKind.Order(2)
	s.Start("api", "serve")
	worker := s.Start("worker")
	s.OpenCall(sim, open, simulator.HangAfterCharge)
	worker.Kill()
	require.Equal(t, http.StatusAccepted, cancel(open))
	require.Equal(t, http.StatusOK, cancel(unsent))
	h.replays[unsent] = s.Finish(unsent, http.StatusUnprocessableEntity)

	s.upgrade()
	for _, o := range []stack.Order{open, unsent} {
		require.Equal(t, "cancelled", s.Finish(o, http.StatusUnprocessableEntity).Field("reason"))
	}
	s.Await("the label is voided", func() bool {
		return slices.ContainsFunc(sim.Entries(), func(e simulator.Entry) bool { return e.Kind == "void" })
	})
	h.requireUnchanged(s)
	require.Len(t, sim.Charged(), 1)
}

func testPausedAccount(t *testing.T, released string) {
	sim, h := stack.StartSimulator(t, stack.SimKind), newHistory()
	s := newInstallation(t, released, sim.CarriersFile)
	s.UseKey("labels:write,labels:read,operator")
	// hold places an order and waits until a worker has put it off.
	const parked = `SELECT '' FROM dispatch_tickets WHERE work_id::text = $1`
	deferred := parked
	if !includes(t, released, "e30978c4") {
		deferred = `SELECT '' FROM river_job WHERE args ->> 'intent_id' = $1 AND attempted_at IS NOT NULL AND state <> 'running'`
	}
	hold := func(o stack.Order) {
		id := s.Post(o).Field("intent_id")
		s.Await("a worker defers the order", func() bool { return len(s.Query(deferred, id)) > 0 })
		require.Equal(t, "paused", s.Post(o).Field("reason"))
	}
	s.Restart(released)
	paused := s.Send(http.MethodPut, s.URL+"/v1/accounts/sim/pause", stack.Order{Body: `{"on": true, "actor": "ada", "why": "audit"}`})
	require.Equal(t, http.StatusOK, paused.Status, paused.Body)
	s.Restart(released) // The new worker has no cached account state.
	hold(stack.SimKind.Order(1))
	h.read(s, "/v1/accounts")

	s.upgrade()
	deferred = parked
	hold(stack.SimKind.Order(1))
	hold(stack.SimKind.Order(2))
	h.requireUnchanged(s)
	require.Empty(t, sim.TakeCalls())

	s.Run(0, "api", "accounts", "resume", "sim", "--actor=ada", "--why=audit done")
	s.Finish(stack.SimKind.Order(1), http.StatusCreated)
	s.Finish(stack.SimKind.Order(2), http.StatusCreated)
	require.Len(t, sim.Charged(), 2)
}

// testParkedOrders upgrades with orders of every priority that wait for a spend limit. A parked order has no job,
// so only its ticket can bring it back.
func testParkedOrders(t *testing.T, released string) {
	limited := stack.SimKind
	limited.Entry += ", daily_spend_limit_cents: 1000"
	sim := stack.StartSimulator(t, limited)
	s := newInstallation(t, released, sim.CarriersFile)
	s.Restart(released)
	// Two labels use up the limit, so none of the following orders can be bought.
	s.Finish(stack.SimKind.Order(1), http.StatusCreated)
	s.Finish(stack.SimKind.Order(2), http.StatusCreated)
	var orders []stack.Order
	for n, priority := range []string{"high", "normal", "low", "high", "normal", "low"} {
		orders = append(orders, stack.SimKind.Order(3+n).With("priority", strconv.Quote(priority)))
		s.Post(orders[n])
	}
	s.AwaitWaiting(orders[5], "spend_limit")
	s.AwaitTrue(`(SELECT count(*) FROM dispatch_tickets) = 6`)
	charged := sim.Charged()
	require.Len(t, charged, 2)

	s.upgrade()
	cancelled := stack.SimKind.Order(9)
	intent := s.Post(cancelled).Field("intent_id")
	s.AwaitWaiting(cancelled, "spend_limit")
	s.AwaitWaiting(orders[5], "spend_limit")
	require.Equal(t, charged, sim.Charged(), "the release's purchases count towards the limit")
	require.Equal(t, http.StatusOK, s.Send(http.MethodDelete, s.URL+"/v1/intents/"+intent, stack.Order{}).Status)

	raised := strings.Replace(testfile.Read(t, sim.CarriersFile), "limit_cents: 1000", "limit_cents: 100000", 1)
	s.Env = append(s.Env, "WAYBILL_CARRIERS="+testfile.Temp(t, "carriers.yaml", raised))
	s.Restart(stack.Current)
	for _, o := range orders {
		s.Finish(o, http.StatusCreated)
	}
	require.ElementsMatch(t, s.Query(`SELECT reference FROM label_intents WHERE order_id < 9`), sim.Charged())
}

// inPieces returns an order for a shipment of three parcels.
func inPieces(id int) stack.Order {
	o := stack.SimKind.Order(id).With("pieces", `[{"weight_g": 4200}, {"weight_g": 1800}, {"weight": {"value": 2, "unit": "lb"}}]`)
	return o.Without("weight_g").Without("dimensions_mm")
}

// testPieces upgrades with one multi-piece label bought, and another charged but not yet stored.
func testPieces(t *testing.T, released string) {
	sim, h := stack.StartSimulator(t, stack.SimKind), newHistory()
	s := newInstallation(t, released, sim.CarriersFile)
	s.ShortenLease()
	buy := func(o stack.Order) {
		h.replays[o] = s.Finish(o, http.StatusCreated)
		documents := map[string]bool{}
		for _, path := range gjson.Get(h.replays[o].Body, "pieces.#.document").Array() {
			h.read(s, path.Str)
			documents[h.reads[path.Str].Body] = true
		}
		require.Len(t, documents, 3, "each piece has its own document")
	}
	s.Start("api", "serve")
	worker := s.Start("worker")
	buy(inPieces(1))
	sent := s.OpenCall(sim, inPieces(2), simulator.HangAfterCharge)
	worker.Kill()
	charged := sim.Charged()

	s.upgrade()
	h.requireUnchanged(s)
	secondPiece := stack.Order{Key: "second-piece", Body: stack.SimKind.Order(1).With("parcel_no", "2").Body}
	require.Equal(t, http.StatusConflict, s.Post(secondPiece).Status)
	buy(inPieces(2))
	require.Contains(t, sim.TakeCalls(), sent, "the same path, key and bytes")
	require.Equal(t, charged, sim.Charged())
	s.Void(h.replays[inPieces(1)].Location)
}

// testMetadata upgrades with metadata on a bought order and on one that is still waiting.
func testMetadata(t *testing.T, released string) {
	const metadata = `{"wave": "7", "Packer": "Zoë <\"B\"> & co"}`
	s, h := newInstallation(t, released, stack.StartSimulator(t, stack.SimKind).CarriersFile), newHistory()
	s.Start("api", "serve")
	worker := s.Start("worker")
	bought, waiting := stack.SimKind.Order(1).With("metadata", metadata), stack.SimKind.Order(2).With("metadata", metadata)
	h.replays[bought] = s.Finish(bought, http.StatusCreated)
	worker.Kill()
	h.read(s, h.replays[bought].Location, "/v1/intents?idempotency_key="+bought.Key, "/v1/intents/"+s.Post(waiting).Field("intent_id")+"/order")

	s.upgrade()
	h.requireUnchanged(s)
	for _, o := range []stack.Order{bought, waiting} {
		label := s.Get(s.URL + s.Finish(o, http.StatusCreated).Location)
		require.JSONEq(t, metadata, gjson.Get(label.Body, "metadata").Raw, o.Key)
	}
}
