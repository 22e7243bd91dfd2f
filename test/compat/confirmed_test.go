//go:build compat

package compat

import (
	"fmt"
	"net/http"
	"testing"

	"github.com/stretchr/testify/require"

	"waybill/test/testfile"
)

// testWorkerLeavesConfirmedAddresses runs the release's worker with orders that it would send without ignoreBadAddress.
func testWorkerLeavesConfirmedAddresses(t *testing.T, released string) {
	const (
		ground   = "USPS_GROUND_ADVANTAGE"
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
