//go:build compat

package compat

import (
	"net/http"
	"regexp"
	"strconv"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"waybill/simulator"
	"waybill/test/pgrig"
)

// ordersWithOptions returns orders that the first release does not understand, each with a text that must reach the
// carrier, or "".
func ordersWithOptions() map[order]string {
	return map[order]string{
		exportOrder(20): "Cotton jumper",
		simKind.order(21).with("signature", `"adult"`).with("insured_value", `{"amount_cents": 90000, "currency": "USD"}`):       `"adult"`,
		simKind.order(22).with("billing", `{"payer": "third_party", "account": "A77", "postal_code": "97205", "country": "US"}`): "A77",
		simKind.order(23).with("buy_by", strconv.Quote(time.Now().Add(time.Hour).Format(time.RFC3339))):                          "",
	}
}

func requireAsOrdered(s *site, orders map[order]string) {
	s.t.Helper()
	var sent string
	for o, text := range orders {
		s.buy(o)
		for _, c := range s.a.takeCalls() {
			sent += c.body
		}
		require.Contains(s.t, sent, text)
	}
	s.requireDocuments()
	s.requireOnce()
}

// drillAPIFirst runs this build's API with the previous release's worker, and then with both workers.
func drillAPIFirst(t *testing.T, s *site) {
	api := s.running[0]
	s.buy(simKind.order(1))
	s.switchTo(current)
	api.Kill()
	s.start("api", "serve")
	requireAsOrdered(s, ordersWithOptions())

	// An order that is cancelled during its call ends without a live label.
	cancelled := simKind.order(3)
	require.NoError(t, s.a.SetFaults(simulator.Faults{LatencyMS: 2000}))
	intent := s.post(cancelled).field("intent_id")
	s.awaitTrue(`EXISTS (SELECT FROM label_intents WHERE order_id = 3 AND calls > 0)`)
	s.send(http.MethodDelete, s.url+"/v1/intents/"+intent, order{})
	require.NoError(t, s.a.SetFaults(simulator.Faults{}))
	s.awaitTrue(`EXISTS (SELECT FROM labels WHERE order_id = 3 AND void_state = 'voided')`)

	// Nothing is bought at a paused account, or after its deadline.
	paused := simKind.order(4).with("carrier", `"b"`)
	expiring := simKind.order(5).with("carrier", `"b"`).with("buy_by", strconv.Quote(time.Now().Add(5*time.Second).Format(time.RFC3339)))
	s.operate(0, "api", "accounts", "pause", "b")
	s.awaitTrue(`(SELECT paused_at FROM carrier_accounts WHERE carrier = 'b') < now() - interval '1 second'`) // Workers cache it.
	s.post(paused)
	s.post(expiring)
	s.awaitTrue(`(SELECT buy_by FROM label_intents WHERE order_id = 5) < now()`)
	s.awaitWaiting(paused, "paused")
	require.Empty(t, s.b.Entries())
	s.operate(0, "api", "accounts", "resume", "b")
	s.buy(paused)

	s.start("worker") // beside the old one
	require.Equal(t, "expired", s.finish(expiring, http.StatusUnprocessableEntity).field("reason"))
	for id := range 6 {
		s.buy(simKind.order(6 + id))
	}
	s.requireDocuments()
	s.requireOnce()
}

// drillWorkersFirst runs the release's API with this build's worker.
func drillWorkersFirst(t *testing.T, s *site) {
	worker := s.running[1]
	s.buy(simKind.order(1))
	s.switchTo(current)
	s.start("worker")
	s.buy(simKind.order(2))
	worker.Kill()
	for id := range 3 {
		s.buy(simKind.order(3 + id))
	}
	s.awaitTrue(`EXISTS (SELECT FROM worker_heartbeats WHERE beats >= 20)`) // It would have moved documents by now.
	s.requireDocuments()

	s.restart(current)
	requireAsOrdered(s, ordersWithOptions())
	s.awaitUploads()
	s.requireDocuments()
}

// drillRollBack returns to the previous release with parked orders and a call in flight, and upgrades again.
func drillRollBack(t *testing.T, s *site) {
	released := s.tree
	s.buy(simKind.order(1))
	s.upgrade()
	s.buy(simKind.order(2))
	parked, open := ordersWithOptions(), simKind.order(3).with("carrier", `"b"`)
	s.operate(0, "api", "accounts", "pause", "a")
	s.awaitTrue(`(SELECT paused_at FROM carrier_accounts WHERE carrier = 'a') < now() - interval '1 second'`)
	for o := range parked {
		s.post(o)
	}
	s.awaitTrue(`(SELECT count(*) FROM dispatch_tickets) = ` + strconv.Itoa(len(parked)))
	openCall(s.stack, s.b, open, simulator.HangAfterCharge)
	s.stop()
	s.operate(0, "api", "accounts", "resume", "a")

	s.restart(released)
	s.buy(open)
	s.buy(simKind.order(4))
	requireAsOrdered(s, parked)

	s.restart(current)
	s.buy(simKind.order(5))
	s.requireDocuments()
	s.requireOnce()
	require.Len(t, s.ledger(), 5+len(parked))
}

// drillDirectUpgrade migrates while a worker older than the previous release has two calls in flight. That worker
// completes them, but buys nothing more. The other orders wait until a current worker buys each of them once.
func drillDirectUpgrade(t *testing.T, s *site) {
	s.set("WAYBILL_LEASE", "120s") // The calls last as long as the migration.
	s.set("WAYBILL_CARRIER_TIMEOUT", "90s")
	released := s.tree
	s.restart(released)
	oldAPI, oldWorker := s.running[0], s.running[1]
	s.buy(simKind.order(1))
	inFlight, cancelled := simKind.order(2), simKind.order(3)
	s.a.hold.Lock()
	resumeCalls := sync.OnceFunc(s.a.hold.Unlock)
	defer resumeCalls()
	s.post(inFlight)
	intent := s.post(cancelled).field("intent_id")
	s.awaitTrue(`(SELECT count(*) FROM label_intents WHERE open_calls > 0) = 2`)

	s.switchTo(current)
	require.Equal(t, http.StatusAccepted, s.post(simKind.order(4)).status, "the old API still accepts orders")
	oldAPI.Kill()
	s.start("api", "serve")
	require.Equal(t, http.StatusAccepted, s.send(http.MethodDelete, s.url+"/v1/intents/"+intent, order{}).status)
	resumeCalls()
	s.buy(inFlight)
	s.awaitTrue(`EXISTS (SELECT FROM labels WHERE order_id = 3 AND void_state = 'voided')`)

	ledger := s.ledger()
	require.Len(t, ledger, 4, "three charges and a void")
	waiting := ordersWithOptions()
	for o := range waiting {
		require.Equal(t, http.StatusAccepted, s.post(o).status)
	}
	waiting[simKind.order(4)] = ""
	for o := range waiting {
		s.awaitWaiting(o, "worker_outdated")
	}
	failure := "FAIL  processes: all workers are outdated"
	if !includes(t, released, "e30978c4") { // Its workers do not record themselves.
		failure = "FAIL  waiting orders: orders are waiting, but no worker is connected"
	}
	require.Contains(t, s.run(1, "waybill", "doctor"), failure)
	pendingAge := regexp.MustCompile(`(?m)^waybill_oldest_pending_seconds [1-9]`)
	s.await("the metric of the alert LabelsWaiting rises", func() bool { return pendingAge.MatchString(s.get(oldWorker.AdminURL + "/metrics").body) })
	require.Equal(t, ledger, s.ledger())

	s.start("worker") // The old one is still running.
	requireAsOrdered(s, waiting)
}

// drillRecoverBesideRelease lets the release's worker be the first to see a restored database.
func drillRecoverBesideRelease(t *testing.T, s *site) {
	released, lost := s.tree, simKind.order(2)
	s.set("WAYBILL_DOCUMENT_STORE", "")
	s.upgrade()
	s.buy(simKind.order(1))
	dump, lostSince := pgrig.Dump(t, s.cluster, "postgres"), time.Now()
	s.buy(lost)

	s.moveTo(pgrig.Load(t, s.cluster, "restored", dump))
	s.operate(0, "api", "recovery", "begin", "--lost-since", lostSince.Format(time.RFC3339))
	s.start("api", "serve")
	s.tree = released
	s.start("worker")
	if includes(t, released, "65a87fb") {
		s.awaitTrue(`(SELECT identity FROM database_lineage) <> ''`)
	}
	s.post(lost)
	if isPrevious(t, released) {
		s.finish(lost, http.StatusCreated)
	} else {
		s.awaitWaiting(lost, "worker_outdated")
	}
	s.tree = current
	s.start("worker")
	s.requireDocuments()
	s.requireOnce()
}
