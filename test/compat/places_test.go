//go:build compat

package compat

import (
	"fmt"
	"net/http"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"waybill/test/testfile"
)

func addressIn(country, postalCode string) string {
	return fmt.Sprintf(`{"name": "Zoë Peña", "street1": "5 High Street", "city": "Newtown", "country": %q, "postal_code": %q, "phone": "+442079460000"}`,
		country, postalCode)
}

func (o order) exportedTo(country, postalCode string) order {
	return o.with("ship_to", addressIn(country, postalCode)).with("label_format", `"zpl"`).with("customs", `{"contents": "gift", "currency": "USD",
		"export_filing": {"exemption": "30.37(a)"},
		"items": [{"description": "Wool hat", "quantity": 1, "unit_value_cents": 900, "net_weight_g": 50, "hs_code": "650500", "origin": "US"}]}`)
}

// placeOrders returns the orders whose requests changed in revision 2.
func placeOrders() []order {
	return []order{
		orderAt(1, "ups", "65").exportedTo("MX", "72000"),
		orderAt(2, "ups", "65").exportedTo("ES", "51001"),
		orderAt(3, "easypost", "Priority").exportedTo("MX", "72000"),
		orderAt(4, "usps", "PRIORITY_MAIL_INTERNATIONAL").exportedTo("CW", ""),
	}
}

// testPlacesKeepTheirBytes lets the release accept the same orders in two databases. Its own worker sends those of the
// first, and this build's worker must send the same bytes for those of the second.
func testPlacesKeepTheirBytes(t *testing.T, released string) {
	toJersey := orderAt(5, "ups", "11").with("ship_from", addressIn("GB", "LS1 1AA")).
		with("ship_to", strings.Replace(addressIn("GB", "JE2 3NN"), "High", "Undeliverable", 1))
	orders := append(placeOrders(), toJersey, orderAt(6, "shipengine", "ups_ground").exportedTo("MX", "72000"))
	send := func(startWorker func(*stack)) (bodies []string) {
		sim := startSimulator(t, simKind)
		s := newStack(t, released, testfile.Temp(t, "carriers.yaml", sim.allKindsYAML()))
		s.start("api", "serve")
		for _, o := range orders {
			got := s.post(o)
			require.Equal(t, http.StatusAccepted, got.status, got.body)
		}
		startWorker(s)
		s.await("every order is sent", func() bool {
			for _, c := range sim.takeCalls() {
				if strings.Contains(c.body, "Peña") && !slices.Contains(bodies, c.body) {
					bodies = append(bodies, c.body)
				}
			}
			return len(bodies) >= len(orders)
		})
		s.finish(orders[3], http.StatusCreated)
		s.finish(toJersey, http.StatusUnprocessableEntity) // The carrier's refusal is replayed, although a new order would get 400.
		s.stop()
		return bodies
	}
	require.ElementsMatch(t, send(func(s *stack) { s.start("worker") }), send((*stack).upgrade))
}

// testWorkerLeavesNewPlaces runs the release's worker with orders that this build has accepted. That worker is outdated, and
// must send none of them.
func testWorkerLeavesNewPlaces(t *testing.T, released string) {
	sim := startSimulator(t, simKind)
	s := newStack(t, current, testfile.Temp(t, "carriers.yaml", sim.allKindsYAML()))
	s.shortenLease()
	s.start("api", "serve")
	orders := append(placeOrders(), orderAt(5, "usps", "PRIORITY_MAIL_INTERNATIONAL").exportedTo("FR", "69001"))
	for _, o := range orders {
		require.Equal(t, http.StatusAccepted, s.post(o).status)
	}

	s.restart(released)
	for _, o := range orders {
		s.awaitWaiting(o, "worker_outdated")
	}
	require.NotContains(t, fmt.Sprint(sim.takeCalls()), "Newtown")

	s.upgrade()
	for _, o := range orders {
		s.finish(o, http.StatusCreated)
	}
}
