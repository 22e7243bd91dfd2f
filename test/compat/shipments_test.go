//go:build compat

package compat

import (
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"waybill/simulator"
	"waybill/test/stack"
	"waybill/test/testfile"
)

// allKindsYAML returns a configuration with an account of every kind at the simulator, and a second one at UPS.
func allKindsYAML(s *stack.CarrierSim) string {
	text := testfile.Read(s.T, s.CarriersFile)
	for _, k := range append([]stack.Kind{stack.USPSKind, stack.UPSKind, {Name: "ups-2", Path: "/ups", Service: "03", Class: simulator.Blind, Entry: `account: B12345, options: {client_id: us}`}}, stack.Kinds[1:]...) {
		text += fmt.Sprintf("  - {name: %s, kind: %s, class: %s, base_url: %q, currency: USD, secret_env: CARRIER_SECRET, %s}\n",
			k.Name, strings.TrimSuffix(k.Name, "-2"), k.Class, s.URL+k.Path, k.Entry)
	}
	return text
}

func orderAt(id int, account, service string) stack.Order {
	return stack.Kind{Service: service}.Order(id).With("carrier", `"`+account+`"`)
}

// testPendingPayerStaysWithItsCarrier upgrades with orders that would send a payer's UPS number to FedEx.
func testPendingPayerStaysWithItsCarrier(t *testing.T, released string) {
	sim := stack.StartSimulator(t, stack.SimKind)
	s := newInstallation(t, released, testfile.Temp(t, "carriers.yaml", allKindsYAML(sim)))
	billed := func(id int, strategy, account, service string) stack.Order {
		return orderAt(id, "ups", "03").Or(strategy, account, service).
			With("billing", `{"payer": "third_party", "account": "R5T678", "postal_code": "10001", "country": "US"}`)
	}
	toFedEx := func(id int, strategy string) stack.Order { return billed(id, strategy, "fedex", "FEDEX_GROUND") }
	bought, inOrder, cheapest, ranked := toFedEx(1, "in_order"), toFedEx(2, "in_order"), toFedEx(3, "cheapest"), toFedEx(4, "cheapest")
	sameCarrier := billed(5, "in_order", "ups-2", "03")
	s.Start("api", "serve")
	worker := s.Start("worker")
	saved := s.Finish(bought, http.StatusCreated)
	worker.Kill()
	s.Run(0, "api", "accounts", "pause", "ups", "--actor=ann", "--why=test")
	for _, o := range []stack.Order{inOrder, cheapest, ranked, sameCarrier} {
		require.Equal(t, http.StatusAccepted, s.Post(o).Status)
	}
	s.Query(`UPDATE label_intents SET choices = (choices::jsonb || '{"unranked": false, "ranked": true}')::json WHERE order_id = 4 RETURNING ''`)

	s.upgrade()
	require.Equal(t, saved, s.Post(bought))
	require.Equal(t, http.StatusAccepted, s.Post(toFedEx(6, "in_order")).Status)
	require.Equal(t, "ups-2", s.Finish(sameCarrier, http.StatusCreated).Field("carrier"))
	require.Equal(t, "shipengine", s.Finish(billed(7, "in_order", "shipengine", "ups_ground"), http.StatusCreated).Field("carrier"))
	s.AwaitTrue(`(SELECT count(*) FROM label_intents WHERE choices::text LIKE '%dropped%') = 3`)
	s.Run(0, "api", "accounts", "resume", "ups", "--actor=ann", "--why=test")
	for _, o := range []stack.Order{inOrder, cheapest, toFedEx(6, "in_order")} {
		require.Equal(t, "ups", s.Finish(o, http.StatusCreated).Field("carrier"))
	}
	require.Equal(t, "other_carrier", s.Finish(ranked, http.StatusUnprocessableEntity).Field("carrier_code"))
	for _, c := range sim.TakeCalls() {
		require.NotContains(t, c.Path, "fedex")
	}
}

// testLostOrderWithASkippedAlternative repeats an order whose label was bought at FedEx before the upgrade, and
// then lost in a restore. The API now skips FedEx for that order, but no worker may buy a second label.
func testLostOrderWithASkippedAlternative(t *testing.T, released string) {
	sim, lostSince := stack.StartSimulator(t, stack.SimKind), time.Now().Format(time.RFC3339)
	carriers := testfile.Temp(t, "carriers.yaml", allKindsYAML(sim))
	lost := newInstallation(t, released, carriers)
	lost.Start("api", "serve")
	lost.Start("worker")
	lost.Finish(orderAt(1, "fedex", "FEDEX_GROUND"), http.StatusCreated)
	lost.Stop()

	s := newUpgraded(t, released, carriers)
	s.ShortenLease()
	s.Run(0, "api", "recovery", "begin", "--actor=ann", "--why=restore", "--lost-since", lostSince)
	s.Start("api", "serve")
	repeat := stack.SimKind.Order(1).Or("in_order", "fedex", "FEDEX_GROUND").
		With("billing", `{"payer": "third_party", "account": "R5T678", "postal_code": "10001", "country": "US"}`)
	require.Equal(t, http.StatusAccepted, s.Post(repeat).Status)
	s.Start("worker")
	s.AwaitTrue(`(SELECT settled_by = 'person' FROM label_intents) IS TRUE`)
	require.Len(t, sim.Charged(), 1)
}

// testRegulatedGoods upgrades with each declaration on one order that is bought and one that is pending. Both builds must
// send the declaration, and an open call must keep its bytes.
func testRegulatedGoods(t *testing.T, released string) {
	sim, h := stack.StartSimulator(t, stack.SimKind), newHistory()
	s := newInstallation(t, released, testfile.Temp(t, "carriers.yaml", allKindsYAML(sim)))
	s.ShortenLease()
	s.Start("api", "serve")
	worker := s.Start("worker")
	declared := func(id int) map[string]stack.Order {
		return map[string]stack.Order{
			"HAZMAT":           orderAt(id, "usps", "USPS_GROUND_ADVANTAGE").With("dangerous_goods", `"lithium_ion_in_equipment"`),
			"DryIceWeight":     orderAt(id+1, "ups", "01").With("dry_ice", `{"value": 0.5, "unit": "lb"}`),
			"LICENSEE":         orderAt(id+2, "fedex", "FEDEX_GROUND").With("alcohol", `"licensee"`),
			"LIMITED_QUANTITY": orderAt(id+3, "easypost", "GroundAdvantage").With("dangerous_goods", `"limited_quantity"`),
		}
	}
	buy := func(orders map[string]stack.Order) (calls []stack.Call) {
		for text, o := range orders {
			h.replays[o] = s.Finish(o, http.StatusCreated)
			calls = append(calls, sim.TakeCalls()...)
			require.Contains(t, fmt.Sprint(calls), text)
		}
		return calls
	}
	buy(declared(10))
	open := stack.SimKind.Order(1).With("dangerous_goods", `"limited_quantity"`)
	sent := s.OpenCall(sim, open, simulator.HangAfterCharge)
	worker.Kill()
	for _, o := range declared(20) {
		h.read(s, "/v1/intents/"+s.Post(o).Field("intent_id")+"/order")
	}

	s.upgrade()
	h.requireUnchanged(s)
	s.Finish(open, http.StatusCreated)
	require.Contains(t, buy(declared(20)), sent)
	require.Len(t, sim.Charged(), 9)
}

// testGoodsThatAreRefusedToday upgrades with orders that only the release accepts. Bought orders must replay, and pending
// ones must be bought. An open call must keep its bytes.
func testGoodsThatAreRefusedToday(t *testing.T, released string) {
	sim, h := stack.StartSimulator(t, stack.SimKind), newHistory()
	s := newInstallation(t, released, testfile.Temp(t, "carriers.yaml", allKindsYAML(sim)))
	s.ShortenLease()
	s.Start("api", "serve")
	worker := s.Start("worker")
	ineligible := func(id int) []stack.Order {
		return []stack.Order{
			orderAt(id, "ups", "03").With("dangerous_goods", `"lithium_ground_only"`),
			orderAt(id+1, "ups", "03").With("dangerous_goods", `"limited_quantity"`).With("weight_g", "45000").With("max_cost_cents", "90000"),
			orderAt(id+2, "fedex", "FEDEX_GROUND").With("alcohol", `"licensee"`).With("signature", `"none"`),
			orderAt(id+3, "usps", "PRIORITY_MAIL").With("dangerous_goods", `"lithium_ion_with_equipment"`).With("packaging", `"FLAT_RATE_ENVELOPE"`),
		}
	}
	for _, o := range ineligible(10) {
		h.replays[o] = s.Finish(o, http.StatusCreated)
	}
	// The simulator allows for rounding, so it sells a parcel that is one gram over the limit.
	open := stack.SimKind.Order(1).With("dangerous_goods", `"limited_quantity"`).With("weight_g", "30001").With("max_cost_cents", "90000")
	sent := s.OpenCall(sim, open, simulator.HangAfterCharge)
	worker.Kill()
	for _, o := range ineligible(20) {
		require.Equal(t, http.StatusAccepted, s.Post(o).Status)
	}

	s.upgrade()
	h.requireUnchanged(s)
	for _, o := range append(ineligible(20), open) {
		s.Finish(o, http.StatusCreated)
	}
	calls := sim.TakeCalls()
	require.Contains(t, calls, sent)
	require.Contains(t, fmt.Sprint(calls), "NO_SIGNATURE_REQUIRED")
	for _, o := range ineligible(30) {
		require.Equal(t, http.StatusBadRequest, s.Post(o).Status)
	}
	require.Len(t, sim.Charged(), 9)
}

// testSkippedFirstChoice upgrades with a bought and a pending order whose own account cannot take the shipment.
func testSkippedFirstChoice(t *testing.T, released string) {
	toBox := func(id int) stack.Order {
		return orderAt(id, "ups", "03").With("ship_to.street1", `"PO Box 142"`).Or("in_order", "usps", uspsGround)
	}
	bought, pending, h := toBox(1), toBox(2), newHistory()
	s, sim := acceptAtAllKinds(t, released, bought)
	worker := s.Start("worker")
	h.replays[bought] = s.Finish(bought, http.StatusCreated)
	worker.Kill()
	h.read(s, intentPath(h.replays[bought]), intentPath(s.Post(pending))+"/order")

	s.upgrade()
	require.Equal(t, "usps", s.Finish(pending, http.StatusCreated).Field("carrier"))
	h.requireUnchanged(s)
	s.requireBoughtOnce(sim)
	for _, c := range sim.TakeCalls() {
		require.NotContains(t, c.Path, "/ups/")
	}
}
