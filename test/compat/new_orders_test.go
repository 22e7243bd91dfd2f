//go:build compat

package compat

import (
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"waybill/simulator"
	"waybill/test/testfile"
)

const (
	uspsGround = "USPS_GROUND_ADVANTAGE"

	// campus needs a third street line at FedEx.
	campus = `{"name": "Ada Jones", "street1": "1200 Northwest Commonwealth Avenue", "city": "Newtown", "state": "CT", "postal_code": "06470",
		"street2": "Research Triangle Technology Park, Building Seven, Suite 4100", "country": "US", "phone": "+12035550100"}`

	// newHouse is an address that no simulated carrier knows.
	newHouse = `{"name": "Ada Jones", "street1": "1 Undeliverable Street", "city": "Newtown", "state": "CT", "postal_code": "06470", "country": "US",
		"phone": "+12035550100"}`
)

func (o order) toConfirmedAddress() order {
	return o.with("ship_to", newHouse).with("ship_to_confirmed", "true")
}

// addressOrders returns orders that need ignoreBadAddress at USPS or a third street line at FedEx, with a text of each request.
func addressOrders(id int) map[order]string {
	const unchecked, thirdLine = `"ignoreBadAddress":true`, "Suite 4100"
	return map[order]string{
		orderAt(id, "usps", uspsGround).toConfirmedAddress():                                       unchecked,
		orderAt(id+1, "ups", "03").toConfirmedAddress().or("in_order", "usps", uspsGround):         unchecked, // UPS refuses this address.
		orderAt(id+2, "ups", "03").toConfirmedAddress().or("cheapest", "usps", uspsGround):         unchecked,
		orderAt(id+3, "fedex", "FEDEX_GROUND").with("ship_to", campus):                             thirdLine,
		orderAt(id+4, "fedex", "FEDEX_GROUND").with("ship_to", campus).or("in_order", "ups", "03"): thirdLine,
	}
}

// testWorkerLeavesNewOrders runs the release's worker with orders that it would send without ignoreBadAddress, or with
// a street line that FedEx cuts. That worker is outdated, and must send none of them.
func testWorkerLeavesNewOrders(t *testing.T, released string) {
	sim := startSimulator(t, simKind)
	s := newStack(t, current, testfile.Temp(t, "carriers.yaml", sim.allKindsYAML()))
	s.shortenLease()
	s.start("api", "serve")
	orders := append(slices.Collect(maps.Keys(addressOrders(10))),
		orderAt(1, "ups", "03").with("ship_to", campus).or("in_order", "fedex", "FEDEX_GROUND"),
		orderAt(2, "usps", uspsGround).with("ship_to_confirmed", "false"))
	for _, o := range orders {
		got := s.post(o)
		require.Equal(t, http.StatusAccepted, got.status, got.body)
	}

	old := *s
	old.tree = released
	worker := old.start("worker")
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

// testConfirmedAddresses upgrades with bought and pending orders that have a confirmed address or a third street line. Both builds
// must send those to the carrier, and an open call must keep its bytes. After a rollback, one worker of this build
// must finish what its API has accepted.
func testConfirmedAddresses(t *testing.T, released string) {
	sim, h := startSimulator(t, simKind), newHistory()
	// The open call is repeated only after the account's quiet period.
	carriers := strings.Replace(sim.allKindsYAML(), uspsKind.entry, uspsKind.entry+", lookup_processing: 1s, lookup_lag: 1s", 1)
	s := newStack(t, released, testfile.Temp(t, "carriers.yaml", carriers))
	s.shortenLease()
	s.start("api", "serve")
	worker := s.start("worker")
	buy := func(orders map[order]string) (calls []call) {
		texts := map[string]int{}
		for o, text := range orders {
			h.replays[o] = s.finish(o, http.StatusCreated)
			texts[text]++
		}
		calls = sim.takeCalls()
		for text, count := range texts {
			with := slices.DeleteFunc(slices.Clone(calls), func(c call) bool { return !strings.Contains(c.body, text) })
			require.GreaterOrEqual(t, len(with), count, text)
		}
		return calls
	}
	accept := func(orders map[order]string) {
		for o := range orders {
			got := s.post(o)
			require.Equal(t, http.StatusAccepted, got.status, got.body)
			if !strings.Contains(o.body, "failover") { // The stored order changes when it moves to an alternative.
				h.read(s, intentPath(got)+"/order")
			}
		}
	}
	buy(addressOrders(10))
	open := orderAt(1, "usps", uspsGround).toConfirmedAddress()
	sent := openCall(s, sim, open, simulator.HangBeforeCharge)
	worker.Kill()
	accept(addressOrders(20))

	s.upgrade()
	h.requireUnchanged(s)
	s.finish(open, http.StatusCreated)
	require.Contains(t, buy(addressOrders(20)), sent)
	require.Len(t, sim.charged(), 11)

	if isPrevious(t, released) {
		s.stop()
		s.start("api", "serve")
		accept(addressOrders(30))
		s.restart(released)
		h.requireUnchanged(s)
		s.tree = current
		s.start("worker")
		buy(addressOrders(30))
		require.Len(t, sim.charged(), 16)
	}
}
