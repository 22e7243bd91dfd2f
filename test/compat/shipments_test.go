//go:build compat

package compat

import (
	"fmt"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"waybill/simulator"
	"waybill/test/testfile"
)

// allKindsYAML returns a configuration with an account of every kind at the simulator, and a second one at UPS.
func (s *carrierSim) allKindsYAML() string {
	text := testfile.Read(s.t, s.carriersFile)
	for _, k := range append([]kind{uspsKind, upsKind, {"ups-2", "/ups", "03", simulator.Blind, `account: B12345, options: {client_id: us}`}}, kinds[1:]...) {
		text += fmt.Sprintf("  - {name: %s, kind: %s, class: %s, base_url: %q, currency: USD, secret_env: CARRIER_SECRET, %s}\n",
			k.name, strings.TrimSuffix(k.name, "-2"), k.class, s.url+k.path, k.entry)
	}
	return text
}

func orderAt(id int, account, service string) order {
	return kind{service: service}.order(id).with("carrier", `"`+account+`"`)
}

func (o order) or(strategy, account, service string) order {
	return o.with("failover", fmt.Sprintf(`{"strategy": %q, "alternatives": [{"carrier": %q, "service": %q}]}`, strategy, account, service))
}

// testWorkerLeavesNewShipments runs the release's worker alone, with orders that it would send wrongly.
func testWorkerLeavesNewShipments(t *testing.T, released string) {
	sim := startSimulator(t, simKind)
	oldFile := testfile.Temp(t, "carriers.yaml", sim.allKindsYAML())
	newFile := testfile.Temp(t, "carriers.yaml", strings.Replace(sim.allKindsYAML(), "pickup_type:", `ground_economy_hub: "5531", pickup_type:`, 1))
	s := newStack(t, current, newFile)
	s.shortenLease()
	startWorker := func(tree, file string) (kill func()) {
		other := *s
		other.tree, other.env = tree, append(slices.Clone(s.env), "WAYBILL_CARRIERS="+file)
		worker := other.start("worker")
		return func() { worker.Kill() }
	}
	s.start("api", "serve")

	// These two have an open call, which the release must neither repeat nor replace.
	open, expired := simKind.order(1).with("alcohol", `"licensee"`), simKind.order(2).with("alcohol", `"licensee"`)
	kill := startWorker(current, newFile)
	openCall(s, sim, open, simulator.HangAfterCharge)
	openCall(s, sim, expired, simulator.HangAfterCharge)
	kill()
	s.query(`UPDATE label_intents SET first_called_at = now() - interval '1 year' WHERE order_id = 2 RETURNING ''`)

	const battery = `"lithium_ion_in_equipment"`
	orders := []order{
		open,
		orderAt(3, "usps", "USPS_GROUND_ADVANTAGE").with("dangerous_goods", battery),
		simKind.order(4).with("dangerous_goods", battery).or("cheapest", "sim", "express"),
		orderAt(5, "ups", "01").with("dry_ice", `{"value": 0.5, "unit": "lb"}`),
		simKind.order(6).with("return_address", `{"name": "Returns", "street1": "9 Quay Lane", "city": "Newark", "state": "NJ", "postal_code": "07102", "country": "US"}`),
		orderAt(7, "fedex", "SMART_POST"),
		orderAt(8, "fedex", "FEDEX_2_DAY").with("packaging", `"FEDEX_PAK_ONE_RATE"`),
		orderAt(9, "ups", "92").with("weight_g", "170"),
		orderAt(10, "usps", "USPS_GROUND_ADVANTAGE").with("packaging", `"CUBIC_PARCELS"`),
		orderAt(11, "easypost", "MediaMail"),
		orderAt(12, "ups", "03").with("references", `["PO-4471", "INV-9920"]`),
		simKind.order(13).or("in_order", "fedex", "SMART_POST"),
		simKind.order(14).with("weight_g", "170").or("cheapest", "ups", "92"),
	}
	// offer waits until the release's worker has left the orders, and returns the requests that it has sent meanwhile.
	offer := func(orders ...order) []call {
		sim.takeCalls()
		for _, o := range orders {
			got := s.post(o)
			require.Contains(t, []int{http.StatusAccepted, http.StatusConflict}, got.status, got.body)
		}
		kill = startWorker(released, oldFile)
		for _, o := range orders {
			s.awaitWaiting(o, "worker_outdated")
		}
		return sim.takeCalls()
	}
	require.Empty(t, offer(append(orders, expired)...))
	kill()

	kill = startWorker(current, newFile)
	for _, o := range orders {
		s.finish(o, http.StatusCreated)
	}
	kill()

	// In a recovery, a worker would assume a lost call and repeat it.
	s.run(0, "api", "recovery", "begin", "--actor=ann", "--why=restore", "--lost-since", time.Now().Format(time.RFC3339))
	charged := sim.charged()
	for _, c := range offer(simKind.order(15).with("dangerous_goods", battery)) {
		// The recovery also checks the labels that were bought above, which may or may not have begun.
		require.Regexp(t, `^/(ups|usps|fedex)/`, c.path, "the order's own account got a request")
	}
	require.Equal(t, charged, sim.charged())
}

// testPendingPayerStaysWithItsCarrier upgrades with orders that would send a payer's UPS number to FedEx.
func testPendingPayerStaysWithItsCarrier(t *testing.T, released string) {
	sim := startSimulator(t, simKind)
	s := newStack(t, released, testfile.Temp(t, "carriers.yaml", sim.allKindsYAML()))
	billed := func(id int, strategy, account, service string) order {
		return orderAt(id, "ups", "03").or(strategy, account, service).
			with("billing", `{"payer": "third_party", "account": "R5T678", "postal_code": "10001", "country": "US"}`)
	}
	toFedEx := func(id int, strategy string) order { return billed(id, strategy, "fedex", "FEDEX_GROUND") }
	bought, inOrder, cheapest, ranked := toFedEx(1, "in_order"), toFedEx(2, "in_order"), toFedEx(3, "cheapest"), toFedEx(4, "cheapest")
	sameCarrier := billed(5, "in_order", "ups-2", "03")
	s.start("api", "serve")
	worker := s.start("worker")
	saved := s.finish(bought, http.StatusCreated)
	worker.Kill()
	s.run(0, "api", "accounts", "pause", "ups", "--actor=ann", "--why=test")
	for _, o := range []order{inOrder, cheapest, ranked, sameCarrier} {
		require.Equal(t, http.StatusAccepted, s.post(o).status)
	}
	s.query(`UPDATE label_intents SET choices = (choices::jsonb || '{"unranked": false, "ranked": true}')::json WHERE order_id = 4 RETURNING ''`)

	s.upgrade()
	require.Equal(t, saved, s.post(bought))
	require.Equal(t, http.StatusAccepted, s.post(toFedEx(6, "in_order")).status)
	require.Equal(t, "ups-2", s.finish(sameCarrier, http.StatusCreated).field("carrier"))
	require.Equal(t, "shipengine", s.finish(billed(7, "in_order", "shipengine", "ups_ground"), http.StatusCreated).field("carrier"))
	s.awaitTrue(`(SELECT count(*) FROM label_intents WHERE choices::text LIKE '%dropped%') = 3`)
	s.run(0, "api", "accounts", "resume", "ups", "--actor=ann", "--why=test")
	for _, o := range []order{inOrder, cheapest, toFedEx(6, "in_order")} {
		require.Equal(t, "ups", s.finish(o, http.StatusCreated).field("carrier"))
	}
	require.Equal(t, "other_carrier", s.finish(ranked, http.StatusUnprocessableEntity).field("carrier_code"))
	for _, c := range sim.takeCalls() {
		require.NotContains(t, c.path, "fedex")
	}
}

// testWorkerUsesNoSkippedAlternative runs the release's worker with this build's API. The worker buys the orders that
// need no new revision, and never at a choice that the API has skipped.
func testWorkerUsesNoSkippedAlternative(t *testing.T, released string) {
	sim := startSimulator(t, simKind)
	s := newStack(t, current, testfile.Temp(t, "carriers.yaml", sim.allKindsYAML()))
	s.start("api", "serve")
	s.tree = released
	s.start("worker")
	for i, k := range append([]kind{upsKind}, kinds...) {
		s.finish(orderAt(100+i, k.name, k.service).with("label_format", `"zpl"`).or("in_order", "ups", "02"), http.StatusCreated)
	}
	s.stop()
	sim.takeCalls()
	s.run(0, "api", "accounts", "pause", "ups", "--actor=ann", "--why=test")
	s.start("worker")
	s.tree = current
	s.start("api", "serve")
	for i, strategy := range []string{"in_order", "cheapest"} {
		o := orderAt(1+i, "ups", "03").or(strategy, "fedex", "FEDEX_GROUND").with("failover.alternatives.-1", `{"carrier": "ups-2", "service": "03"}`).
			with("billing", `{"payer": "third_party", "account": "R5T678", "postal_code": "10001", "country": "US"}`)
		require.Equal(t, "ups-2", s.finish(o, http.StatusCreated).field("carrier"))
	}
	firstIsUnfit := orderAt(3, "fedex", "FEDEX_GROUND").or("cheapest", "ups-2", "02").with("saturday_delivery", "true")
	require.Equal(t, "ups-2", s.finish(firstIsUnfit, http.StatusCreated).field("carrier"))
	for _, c := range sim.takeCalls() {
		require.NotContains(t, c.path, "fedex")
	}
}

// testLostOrderWithASkippedAlternative repeats an order whose label was bought at FedEx before the upgrade, and
// then lost in a restore. The API now skips FedEx for that order, but no worker may buy a second label.
func testLostOrderWithASkippedAlternative(t *testing.T, released string) {
	sim, lostSince := startSimulator(t, simKind), time.Now().Format(time.RFC3339)
	carriers := testfile.Temp(t, "carriers.yaml", sim.allKindsYAML())
	lost := newStack(t, released, carriers)
	lost.start("api", "serve")
	lost.start("worker")
	lost.finish(orderAt(1, "fedex", "FEDEX_GROUND"), http.StatusCreated)
	lost.stop()

	s := newStack(t, current, carriers)
	s.shortenLease()
	s.run(0, "api", "recovery", "begin", "--actor=ann", "--why=restore", "--lost-since", lostSince)
	s.start("api", "serve")
	repeat := simKind.order(1).or("in_order", "fedex", "FEDEX_GROUND").
		with("billing", `{"payer": "third_party", "account": "R5T678", "postal_code": "10001", "country": "US"}`)
	require.Equal(t, http.StatusAccepted, s.post(repeat).status)
	s.tree = released
	worker := s.start("worker")
	if !isPrevious(t, released) {
		s.awaitWaiting(repeat, "worker_outdated")
		worker.Kill()
		s.tree = current
		s.start("worker")
	}
	s.awaitTrue(`(SELECT settled_by = 'person' FROM label_intents) IS TRUE`)
	require.Len(t, sim.charged(), 1)
}

// testRegulatedGoods upgrades with each declaration on one order that is bought and one that is pending. Both builds must
// send the declaration, and an open call must keep its bytes.
func testRegulatedGoods(t *testing.T, released string) {
	sim, h := startSimulator(t, simKind), newHistory()
	s := newStack(t, released, testfile.Temp(t, "carriers.yaml", sim.allKindsYAML()))
	s.shortenLease()
	s.start("api", "serve")
	worker := s.start("worker")
	declared := func(id int) map[string]order {
		return map[string]order{
			"HAZMAT":           orderAt(id, "usps", "USPS_GROUND_ADVANTAGE").with("dangerous_goods", `"lithium_ion_in_equipment"`),
			"DryIceWeight":     orderAt(id+1, "ups", "01").with("dry_ice", `{"value": 0.5, "unit": "lb"}`),
			"LICENSEE":         orderAt(id+2, "fedex", "FEDEX_GROUND").with("alcohol", `"licensee"`),
			"LIMITED_QUANTITY": orderAt(id+3, "easypost", "GroundAdvantage").with("dangerous_goods", `"limited_quantity"`),
		}
	}
	buy := func(orders map[string]order) (calls []call) {
		for text, o := range orders {
			h.replays[o] = s.finish(o, http.StatusCreated)
			calls = append(calls, sim.takeCalls()...)
			require.Contains(t, fmt.Sprint(calls), text)
		}
		return calls
	}
	buy(declared(10))
	open := simKind.order(1).with("dangerous_goods", `"limited_quantity"`)
	sent := openCall(s, sim, open, simulator.HangAfterCharge)
	worker.Kill()
	for _, o := range declared(20) {
		h.read(s, "/v1/intents/"+s.post(o).field("intent_id")+"/order")
	}

	s.upgrade()
	h.requireUnchanged(s)
	s.finish(open, http.StatusCreated)
	require.Contains(t, buy(declared(20)), sent)
	require.Len(t, sim.charged(), 9)
}

// testGoodsThatAreRefusedToday upgrades with orders that only the release accepts. Bought orders must replay, and pending
// ones must be bought. An open call must keep its bytes.
func testGoodsThatAreRefusedToday(t *testing.T, released string) {
	sim, h := startSimulator(t, simKind), newHistory()
	s := newStack(t, released, testfile.Temp(t, "carriers.yaml", sim.allKindsYAML()))
	s.shortenLease()
	s.start("api", "serve")
	worker := s.start("worker")
	ineligible := func(id int) []order {
		return []order{
			orderAt(id, "ups", "03").with("dangerous_goods", `"lithium_ground_only"`),
			orderAt(id+1, "ups", "03").with("dangerous_goods", `"limited_quantity"`).with("weight_g", "45000").with("max_cost_cents", "90000"),
			orderAt(id+2, "fedex", "FEDEX_GROUND").with("alcohol", `"licensee"`).with("signature", `"none"`),
			orderAt(id+3, "usps", "PRIORITY_MAIL").with("dangerous_goods", `"lithium_ion_with_equipment"`).with("packaging", `"FLAT_RATE_ENVELOPE"`),
		}
	}
	for _, o := range ineligible(10) {
		h.replays[o] = s.finish(o, http.StatusCreated)
	}
	// The simulator allows for rounding, so it sells a parcel that is one gram over the limit.
	open := simKind.order(1).with("dangerous_goods", `"limited_quantity"`).with("weight_g", "30001").with("max_cost_cents", "90000")
	sent := openCall(s, sim, open, simulator.HangAfterCharge)
	worker.Kill()
	for _, o := range ineligible(20) {
		require.Equal(t, http.StatusAccepted, s.post(o).status)
	}

	s.upgrade()
	h.requireUnchanged(s)
	for _, o := range append(ineligible(20), open) {
		s.finish(o, http.StatusCreated)
	}
	calls := sim.takeCalls()
	require.Contains(t, calls, sent)
	require.Contains(t, fmt.Sprint(calls), "NO_SIGNATURE_REQUIRED")
	for _, o := range ineligible(30) {
		require.Equal(t, http.StatusBadRequest, s.post(o).status)
	}
	require.Len(t, sim.charged(), 9)
}
