//go:build compat

package compat

import (
	"net/http"
	"strconv"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"waybill/carrier/sim/simserver"
	"waybill/test/pgrig"
)

// laterOrders returns orders that the release does not fully understand, each with a text that must reach
// the carrier, or "".
func laterOrders(t *testing.T, released string) map[order]string {
	orders := map[order]string{exportOrder(20): "Cotton jumper"}
	if !includes(t, released, "65a87fb") {
		orders[simKind.order(21).with("signature", `"adult"`).with("insured_value", `{"amount_cents": 90000, "currency": "USD"}`)] = `"adult"`
		orders[simKind.order(22).with("billing", `{"payer": "third_party", "account": "A77", "postal_code": "97205", "country": "US"}`)] = "A77"
		orders[simKind.order(23).with("buy_by", strconv.Quote(time.Now().Add(time.Hour).Format(time.RFC3339)))] = ""
	}
	return orders
}

// requireRefused places orders that must wait for a newer worker, while a plain one is bought.
func requireRefused(s *site, orders map[order]string, plain order) {
	s.t.Helper()
	charges := len(s.ledger())
	for o := range orders {
		require.Equal(s.t, http.StatusAccepted, s.post(o).status)
		s.awaitWaiting(o, "worker_outdated")
	}
	s.buy(plain)
	require.Len(s.t, s.ledger(), charges+1)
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

// drillAPIFirst runs this build's API with the release's worker.
func drillAPIFirst(t *testing.T, s *site) {
	released, api := s.tree, s.running[0]
	s.buy(simKind.order(1))
	s.switchTo(current)
	api.kill()
	s.start("api", "serve")
	later := laterOrders(t, released)
	requireRefused(s, later, simKind.order(2))

	// An order that is cancelled during its call ends without a live label.
	cancelled := simKind.order(3)
	require.NoError(t, s.a.SetFaults(simserver.Faults{LatencyMS: 2000}))
	intent := s.post(cancelled).field("intent_id")
	s.awaitTrue(`EXISTS (SELECT FROM label_intents WHERE order_id = 3 AND calls > 0)`)
	s.send(http.MethodDelete, s.url+"/v1/intents/"+intent, order{})
	require.NoError(t, s.a.SetFaults(simserver.Faults{}))
	s.awaitTrue(`EXISTS (SELECT FROM labels WHERE order_id = 3 AND void_state = 'voided')`)

	// Nothing is bought at a paused account, or after its deadline.
	paused := simKind.order(4).with("carrier", `"b"`)
	expiring := simKind.order(5).with("carrier", `"b"`).with("buy_by", strconv.Quote(time.Now().Add(5*time.Second).Format(time.RFC3339)))
	s.query(`INSERT INTO carrier_accounts (carrier) VALUES ('b') ON CONFLICT DO NOTHING RETURNING ''`) // Schema 17 workers register none.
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
	requireAsOrdered(s, later)
}

// drillWorkersFirst runs the release's API with this build's worker.
func drillWorkersFirst(t *testing.T, s *site) {
	released, worker := s.tree, s.running[1]
	s.buy(simKind.order(1))
	s.switchTo(current)
	s.start("worker")
	s.buy(simKind.order(2))
	worker.kill()
	for id := range 3 {
		s.buy(simKind.order(3 + id))
	}
	s.awaitTrue(`EXISTS (SELECT FROM worker_heartbeats WHERE beats >= 20)`) // It would have moved documents by now.
	s.requireDocuments()

	s.restart(current)
	requireAsOrdered(s, laterOrders(t, released))
	s.awaitUploads()
	s.requireDocuments()
}

// drillRollBack returns to the release with newer and parked orders unfinished, and upgrades again.
func drillRollBack(t *testing.T, s *site) {
	released := s.tree
	if !includes(t, released, "65a87fb") {
		s.set("WAYBILL_DOCUMENT_STORE", "") // The release has no object storage.
	}
	s.buy(simKind.order(1))
	s.upgrade()
	s.buy(simKind.order(2))
	later, parked := laterOrders(t, released), simKind.order(3)
	s.operate(0, "api", "accounts", "pause", "a")
	s.awaitTrue(`(SELECT paused_at FROM carrier_accounts WHERE carrier = 'a') < now() - interval '1 second'`)
	s.post(parked)
	for o := range later {
		s.post(o)
	}
	s.awaitTrue(`(SELECT count(*) FROM dispatch_tickets) = ` + strconv.Itoa(1+len(later)))
	s.stop()
	s.operate(0, "api", "accounts", "resume", "a")

	s.restart(released)
	s.buy(parked)
	s.buy(simKind.order(4))
	s.awaitTrue(`(SELECT count(*) FROM idempotency_keys WHERE lease_token = 'ffffffff-ffff-ffff-ffff-ffffffffffff') = ` + strconv.Itoa(len(later)))
	require.Len(t, s.ledger(), 4)
	s.requireDocuments()

	s.restart(current)
	requireAsOrdered(s, later)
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
	s.awaitWaiting(lost, "worker_outdated")
	s.tree = current
	s.start("worker")
	s.requireDocuments()
	s.requireOnce()
}
