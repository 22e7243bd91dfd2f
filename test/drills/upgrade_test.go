//go:build drills

package drills

import (
	"maps"
	"net/http"
	"slices"
	"strconv"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"waybill/simulator"
	"waybill/test/pgrig"
	"waybill/test/stack"
)

// ordersWithOptions returns orders with options, each with a text that must reach the
// carrier, or "".
func ordersWithOptions() map[stack.Order]string {
	return map[stack.Order]string{
		stack.ExportOrder(20): "Cotton jumper",
		stack.SimKind.Order(21).With("signature", `"adult"`).With("insured_value", `{"amount_cents": 90000, "currency": "USD"}`):       `"adult"`,
		stack.SimKind.Order(22).With("billing", `{"payer": "third_party", "account": "A77", "postal_code": "97205", "country": "US"}`): "A77",
		stack.SimKind.Order(23).With("buy_by", strconv.Quote(time.Now().Add(time.Hour).Format(time.RFC3339))):                          "",
	}
}

func requireAsOrdered(s *site, orders map[stack.Order]string) {
	s.T.Helper()
	var sent string
	for o, text := range orders {
		s.buy(o)
		for _, c := range s.a.TakeCalls() {
			sent += c.Body
		}
		require.Contains(s.T, sent, text)
	}
	s.requireDocuments()
	s.requireOnce()
}

// requireRefused places orders, and requires that an outdated worker takes up each of them without a charge.
func requireRefused(s *site, orders ...stack.Order) {
	s.T.Helper()
	before := s.ledger()
	for _, o := range orders {
		s.Post(o)
		s.AwaitWaiting(o, "worker_outdated")
	}
	require.Equal(s.T, before, s.ledger())
}

// drillAPIFirst migrates while the previous release's worker waits for a response that never comes. It then runs this build's API
// with that worker, which may buy nothing more, and then with both workers.
func drillAPIFirst(t *testing.T, s *site) {
	api, open, waiting := s.Running[0], stack.SimKind.Order(2), ordersWithOptions()
	s.buy(stack.SimKind.Order(1))
	s.OpenCall(s.a, open, simulator.HangAfterCharge)
	s.SwitchTo(stack.Current)
	api.Kill()
	s.Start("api", "serve")
	requireRefused(s, slices.Collect(maps.Keys(waiting))...)
	s.AwaitTrue(`(SELECT state <> 'pending' FROM label_intents WHERE order_id = 2)`) // The old worker has given up its call.

	s.Start("worker") // beside the old one
	s.buy(open)
	requireAsOrdered(s, waiting)

	// An order that is cancelled during its call ends without a live label.
	cancelled := stack.SimKind.Order(3)
	require.NoError(t, s.a.SetFaults(simulator.Faults{LatencyMS: 2000}))
	intent := s.Post(cancelled).Field("intent_id")
	s.AwaitTrue(`EXISTS (SELECT FROM label_intents WHERE order_id = 3 AND calls > 0)`)
	s.Send(http.MethodDelete, s.URL+"/v1/intents/"+intent, stack.Order{})
	require.NoError(t, s.a.SetFaults(simulator.Faults{}))
	s.AwaitTrue(`EXISTS (SELECT FROM labels WHERE order_id = 3 AND void_state = 'voided')`)

	// Nothing is bought at a paused account, or after its deadline.
	paused := stack.SimKind.Order(4).With("carrier", `"b"`)
	expiring := stack.SimKind.Order(5).With("carrier", `"b"`).With("buy_by", strconv.Quote(time.Now().Add(5*time.Second).Format(time.RFC3339)))
	s.operate(0, "api", "accounts", "pause", "b")
	s.AwaitTrue(`(SELECT paused_at FROM carrier_accounts WHERE carrier = 'b') < now() - interval '1 second'`) // Workers cache it.
	s.Post(paused)
	s.Post(expiring)
	s.AwaitTrue(`(SELECT buy_by FROM label_intents WHERE order_id = 5) < now()`)
	s.AwaitWaiting(paused, "paused")
	require.Empty(t, s.b.Entries())
	s.operate(0, "api", "accounts", "resume", "b")
	s.buy(paused)
	require.Equal(t, "expired", s.Finish(expiring, http.StatusUnprocessableEntity).Field("reason"))
	for id := range 6 {
		s.buy(stack.SimKind.Order(6 + id))
	}
	s.requireDocuments()
	s.requireOnce()
}

// drillWorkersFirst runs the release's API with this build's worker.
func drillWorkersFirst(t *testing.T, s *site) {
	worker := s.Running[1]
	s.buy(stack.SimKind.Order(1))
	s.SwitchTo(stack.Current)
	s.Start("worker")
	s.buy(stack.SimKind.Order(2))
	worker.Kill()
	for id := range 3 {
		s.buy(stack.SimKind.Order(3 + id))
	}
	s.AwaitTrue(`EXISTS (SELECT FROM worker_heartbeats WHERE beats >= 20)`) // It would have moved documents by now.
	s.requireDocuments()

	s.Restart(stack.Current)
	requireAsOrdered(s, ordersWithOptions())
	s.awaitUploads()
	s.requireDocuments()
}

// drillRollBack returns to the previous release with parked orders and a call in flight, although the manual rules that out.
// Orders must be accepted and wait, and each must be bought once after the next upgrade. A stop must hold throughout.
func drillRollBack(t *testing.T, s *site) {
	released := s.Tree
	s.buy(stack.SimKind.Order(1))
	s.SwitchTo(stack.Current)
	s.Restart(stack.Current)
	s.buy(stack.SimKind.Order(2))
	stopped := stack.SimKind.Order(9)
	require.Equal(t, http.StatusOK, s.Send(http.MethodPut, s.URL+"/v1/shop-order/stop?shop=&order_id=9", stack.Order{Body: `{"on": true}`}).Status)
	parked, open := ordersWithOptions(), stack.SimKind.Order(3).With("carrier", `"b"`)
	s.operate(0, "api", "accounts", "pause", "a")
	s.AwaitTrue(`(SELECT paused_at FROM carrier_accounts WHERE carrier = 'a') < now() - interval '1 second'`)
	for o := range parked {
		s.Post(o)
	}
	s.AwaitTrue(`(SELECT count(*) FROM dispatch_tickets) = ` + strconv.Itoa(len(parked)))
	s.OpenCall(s.b, open, simulator.HangAfterCharge)
	s.Stop()
	s.operate(0, "api", "accounts", "resume", "a")

	s.Restart(released)
	require.Equal(t, http.StatusInternalServerError, s.Post(stopped).Status, "the release knows no stops, and its caller must retry")
	require.Equal(t, http.StatusAccepted, s.Post(stack.SimKind.Order(4)).Status)
	requireRefused(s, append(slices.Collect(maps.Keys(parked)), open, stack.SimKind.Order(4))...)
	require.Len(t, s.ledger(), 3)

	s.Restart(stack.Current)
	require.Equal(t, "order_stopped", s.Post(stopped).Field("code"))
	s.buy(open)
	s.buy(stack.SimKind.Order(4))
	requireAsOrdered(s, parked)
	s.buy(stack.SimKind.Order(5))
	s.requireDocuments()
	s.requireOnce()
	require.Len(t, s.ledger(), 5+len(parked))
}

// drillRecoverBesideRelease lets the release's worker be the first to see a restored database.
func drillRecoverBesideRelease(t *testing.T, s *site) {
	released, lost := s.Tree, stack.SimKind.Order(2)
	s.set("WAYBILL_DOCUMENT_STORE", "")
	s.SwitchTo(stack.Current)
	s.Restart(stack.Current)
	s.buy(stack.SimKind.Order(1))
	dump, lostSince := pgrig.Dump(t, s.cluster, "postgres"), time.Now()
	s.buy(lost)

	s.moveTo(pgrig.Load(t, s.cluster, "restored", dump))
	s.operate(0, "api", "recovery", "begin", "--lost-since", lostSince.Format(time.RFC3339))
	s.Start("api", "serve")
	s.Tree = released
	s.Start("worker")
	s.AwaitTrue(`(SELECT identity FROM database_lineage) <> ''`)
	requireRefused(s, lost)
	s.Tree = stack.Current
	s.Start("worker")
	s.Finish(lost, http.StatusCreated)
	s.requireDocuments()
	s.requireOnce()
}
