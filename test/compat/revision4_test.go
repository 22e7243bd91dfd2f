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

	"waybill/test/testfile"
)

func (o order) toLongCompany() order {
	return o.without("ship_to.name").with("ship_to.company", `"Lakeshore State University Chemistry - Dr. Ines Valcourt"`)
}

// revision4Orders returns orders that need revision 4 at one of their choices.
func revision4Orders() []order {
	return []order{
		orderAt(1, "usps", uspsGround),
		orderAt(2, "fedex", "FEDEX_GROUND"),
		orderAt(3, "ups", "03").or("in_order", "usps", uspsGround),
	}
}

// purchases returns the distinct request bodies that have the recipient's street.
func purchases(sim *carrierSim) (bodies []string) {
	for _, c := range sim.takeCalls() {
		if strings.Contains(c.body, "12 Elm Street") && !slices.Contains(bodies, c.body) {
			bodies = append(bodies, c.body)
		}
	}
	return bodies
}

// testOrdersKeepRevision3 lets the release accept the same orders in two databases. Its own worker sends those of the
// first, and this build's worker must send the same bytes for those of the second.
func testOrdersKeepRevision3(t *testing.T, released string) {
	orders := append(revision4Orders(), orderAt(4, "ups", "03").toLongCompany(), orderAt(5, "fedex", "FEDEX_GROUND").toLongCompany())
	send := func(startWorker func(*stack)) []string {
		sim := startSimulator(t, simKind)
		s := newStack(t, released, testfile.Temp(t, "carriers.yaml", sim.allKindsYAML()))
		s.start("api", "serve")
		for _, o := range orders {
			require.Equal(t, http.StatusAccepted, s.post(o).status)
		}
		startWorker(s)
		for _, o := range orders {
			s.finish(o, http.StatusCreated)
		}
		s.stop()
		return purchases(sim)
	}
	sent := send(func(s *stack) { s.start("worker") })
	require.Len(t, sent, len(orders))
	require.ElementsMatch(t, sent, send((*stack).upgrade))
}

// testWorkerLeavesRevision4 runs the release's worker with orders that this build has accepted. It must send a divided
// company as this build does, and must not send an order that needs revision 4.
func testWorkerLeavesRevision4(t *testing.T, released string) {
	sim := startSimulator(t, simKind)
	s := newStack(t, current, testfile.Temp(t, "carriers.yaml", sim.allKindsYAML()))
	s.start("api", "serve")
	s.tree = released
	s.start("worker")
	for _, o := range revision4Orders() {
		require.Equal(t, http.StatusAccepted, s.post(o).status)
		s.awaitWaiting(o, "worker_outdated")
	}
	require.Empty(t, purchases(sim))
	s.finish(orderAt(4, "ups", "03").toLongCompany(), http.StatusCreated)
	require.Contains(t, fmt.Sprint(purchases(sim)), `"AttentionName":"Chemistry - Dr. Ines Valcourt"`)

	s.tree = current
	s.start("worker")
	for _, o := range revision4Orders() {
		s.finish(o, http.StatusCreated)
	}
	require.Len(t, sim.charged(), 4)
}

// testLostOrderKeepsItsCompany repeats an order that the release has bought at an account with only a key, and that a
// restore has then lost. The repeat must have the same bytes, or the carrier would not return the label.
func testLostOrderKeepsItsCompany(t *testing.T, released string) {
	sim, lostSince, o := startSimulator(t, simKind), time.Now().Format(time.RFC3339), simKind.order(1).toLongCompany()
	lost := newStack(t, released, sim.carriersFile)
	lost.start("api", "serve")
	lost.start("worker")
	label := lost.finish(o, http.StatusCreated)
	lost.stop()
	sent := purchases(sim)

	s := newStack(t, current, sim.carriersFile)
	s.shortenLease()
	s.run(0, "api", "recovery", "begin", "--actor=ann", "--why=restore", "--lost-since", lostSince)
	s.start("api", "serve")
	s.start("worker")
	require.Equal(t, label.field("tracking_no"), s.finish(o, http.StatusCreated).field("tracking_no"))
	require.Equal(t, sent, purchases(sim))
	require.Len(t, sim.charged(), 1)
}
