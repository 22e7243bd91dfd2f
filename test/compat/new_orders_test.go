//go:build compat

package compat

import (
	"fmt"
	"net/http"
	"testing"

	"github.com/stretchr/testify/require"

	"waybill/test/testfile"
)

// testWorkerLeavesNewOrders runs the release's worker with orders that it would send without ignoreBadAddress, or with
// a street line that FedEx cuts.
func testWorkerLeavesNewOrders(t *testing.T, released string) {
	const (
		ground = "USPS_GROUND_ADVANTAGE"
		campus = `{"name": "Ada Jones", "street1": "1200 Northwest Commonwealth Avenue", "city": "Newtown", "state": "CT", "postal_code": "06470",
			"street2": "Research Triangle Technology Park, Building Seven, Suite 4100", "country": "US", "phone": "+12035550100"}`
		newHouse = `{"name": "Ada Jones", "street1": "1 Undeliverable Street", "city": "Newtown", "state": "CT", "postal_code": "06470", "country": "US",
			"phone": "+12035550100"}`
	)
	sim := startSimulator(t, simKind)
	s := newStack(t, current, testfile.Temp(t, "carriers.yaml", sim.allKindsYAML()))
	s.shortenLease()
	s.start("api", "serve")
	confirmed := func(o order) order { return o.with("ship_to", newHouse).with("ship_to_confirmed", "true") }
	orders := []order{
		confirmed(orderAt(1, "usps", ground)),
		confirmed(orderAt(2, "ups", "03")).or("in_order", "usps", ground), // UPS refuses this address.
		confirmed(orderAt(3, "ups", "03")).or("cheapest", "usps", ground),
		orderAt(5, "fedex", "FEDEX_GROUND").with("ship_to", campus),
		orderAt(6, "ups", "03").with("ship_to", campus).or("in_order", "fedex", "FEDEX_GROUND"),
	}
	ordinary := orderAt(4, "usps", ground).with("ship_to_confirmed", "false")
	for _, o := range append(orders, ordinary) {
		got := s.post(o)
		require.Equal(t, http.StatusAccepted, got.status, got.body)
	}

	old := *s
	old.tree = released
	worker := old.start("worker")
	s.finish(ordinary, http.StatusCreated)
	for _, o := range orders {
		s.awaitWaiting(o, "worker_outdated")
	}
	require.NotContains(t, fmt.Sprint(sim.takeCalls()), "Newtown")
	worker.Kill()

	s.start("worker")
	for _, o := range orders {
		s.finish(o, http.StatusCreated)
	}
}
