//go:build compat

package compat

import (
	"net/http"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"waybill/simulator"
	"waybill/test/stack"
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

func toConfirmedAddress(o stack.Order) stack.Order {
	return o.With("ship_to", newHouse).With("ship_to_confirmed", "true")
}

// addressOrders returns orders that need ignoreBadAddress at USPS or a third street line at FedEx, with a text of each request.
func addressOrders(id int) map[stack.Order]string {
	const unchecked, thirdLine = `"ignoreBadAddress":true`, "Suite 4100"
	return map[stack.Order]string{
		toConfirmedAddress(orderAt(id, "usps", uspsGround)):                                        unchecked,
		toConfirmedAddress(orderAt(id+1, "ups", "03")).Or("in_order", "usps", uspsGround):          unchecked, // UPS refuses this address.
		toConfirmedAddress(orderAt(id+2, "ups", "03")).Or("cheapest", "usps", uspsGround):          unchecked,
		orderAt(id+3, "fedex", "FEDEX_GROUND").With("ship_to", campus):                             thirdLine,
		orderAt(id+4, "fedex", "FEDEX_GROUND").With("ship_to", campus).Or("in_order", "ups", "03"): thirdLine,
	}
}

// testConfirmedAddresses upgrades with bought and pending orders that have a confirmed address or a third street line. Both builds
// must send those to the carrier, and an open call at USPS must keep its bytes.
func testConfirmedAddresses(t *testing.T, released string) {
	sim, h := stack.StartSimulator(t, stack.SimKind), newHistory()
	// The open call is repeated only after the account's quiet period.
	carriers := strings.Replace(allKindsYAML(sim), stack.USPSKind.Entry, stack.USPSKind.Entry+", lookup_processing: 1s, lookup_lag: 1s", 1)
	s := newInstallation(t, released, testfile.Temp(t, "carriers.yaml", carriers))
	s.ShortenLease()
	s.Start("api", "serve")
	worker := s.Start("worker")
	buy := func(orders map[stack.Order]string) (calls []stack.Call) {
		texts := map[string]int{}
		for o, text := range orders {
			h.replays[o] = s.Finish(o, http.StatusCreated)
			texts[text]++
		}
		calls = sim.TakeCalls()
		for text, count := range texts {
			with := slices.DeleteFunc(slices.Clone(calls), func(c stack.Call) bool { return !strings.Contains(c.Body, text) })
			require.GreaterOrEqual(t, len(with), count, text)
		}
		return calls
	}
	accept := func(orders map[stack.Order]string) {
		for o := range orders {
			got := s.Post(o)
			require.Equal(t, http.StatusAccepted, got.Status, got.Body)
			if !strings.Contains(o.Body, "failover") { // The stored order changes when it moves to an alternative.
				h.read(s, intentPath(got)+"/order")
			}
		}
	}
	buy(addressOrders(10))
	open := toConfirmedAddress(orderAt(1, "usps", uspsGround))
	sent := s.OpenCall(sim, open, simulator.HangBeforeCharge)
	worker.Kill()
	accept(addressOrders(20))

	s.upgrade()
	h.requireUnchanged(s)
	s.Finish(open, http.StatusCreated)
	require.Contains(t, buy(addressOrders(20)), sent)
	require.Len(t, sim.Charged(), 11)
}
