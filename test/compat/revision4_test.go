//go:build compat

package compat

import (
	"net/http"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"waybill/test/stack"
	"waybill/test/testfile"
)

func toLongCompany(o stack.Order) stack.Order {
	return o.Without("ship_to.name").With("ship_to.company", `"Lakeshore State University Chemistry - Dr. Ines Valcourt"`)
}

// acceptAtAllKinds lets a release accept orders at an installation with every kind of account. It starts no worker.
func acceptAtAllKinds(t *testing.T, released string, orders ...stack.Order) (*installation, *stack.CarrierSim) {
	t.Helper()
	sim := stack.StartSimulator(t, stack.SimKind)
	s := newInstallation(t, released, testfile.Temp(t, "carriers.yaml", allKindsYAML(sim)))
	s.Start("api", "serve")
	for _, o := range orders {
		got := s.Post(o)
		require.Equal(t, http.StatusAccepted, got.Status, got.Body)
	}
	return s, sim
}

// keyedPurchases returns the distinct request bodies that have a text, at the kinds of account that may get a key again: USPS,
// Easyship and connectors.
func keyedPurchases(sim *stack.CarrierSim, text string) (bodies []string) {
	unkeyed := regexp.MustCompile(`^/(ups|fedex|easypost|shipengine)/`)
	for _, c := range sim.TakeCalls() {
		if !unkeyed.MatchString(c.Path) && strings.Contains(c.Body, text) && !slices.Contains(bodies, c.Body) {
			bodies = append(bodies, c.Body)
		}
	}
	return bodies
}

// requireBoughtOnce requires that the carrier has charged each purchased order once, under the order's reference, and nothing else.
func (s *installation) requireBoughtOnce(sim *stack.CarrierSim) {
	s.T.Helper()
	require.ElementsMatch(s.T, s.Query(`SELECT reference FROM label_intents WHERE state = 'purchased'`), sim.Charged())
}

// testOrdersKeepTheirRevision lets the release accept the same orders in two databases. Their requests changed in revision 4. The
// release's worker buys those of the first database. This build's worker must buy those of the second once, with the same bytes
// wherever a key may be repeated.
func testOrdersKeepTheirRevision(t *testing.T, released string) {
	orders := []stack.Order{
		orderAt(1, "usps", uspsGround),
		orderAt(2, "fedex", "FEDEX_GROUND"),
		orderAt(3, "ups", "03").Or("in_order", "usps", uspsGround),
		toLongCompany(orderAt(4, "ups", "03")),
		toLongCompany(orderAt(5, "fedex", "FEDEX_GROUND")),
		toLongCompany(orderAt(6, "easyship", "ground")),
		toLongCompany(orderAt(7, "sim", "ground")),
	}
	send := func(startWorker func(*installation)) []string {
		s, sim := acceptAtAllKinds(t, released, orders...)
		startWorker(s)
		for _, o := range orders {
			s.Finish(o, http.StatusCreated)
		}
		s.Stop()
		s.requireBoughtOnce(sim)
		return keyedPurchases(sim, "12 Elm Street")
	}
	sent := send(func(s *installation) { s.Start("worker") })
	require.GreaterOrEqual(t, len(sent), 3)
	require.ElementsMatch(t, sent, send((*installation).upgrade))
}

// testLostOrderWithALongCompany repeats an order that the release has bought at an account with only a key, and that a restore has
// then lost. The carrier returns the label only for the same bytes. Release 0.7.0 shortened the company that is now divided, so
// its order needs manual review. Neither may be bought again.
func testLostOrderWithALongCompany(t *testing.T, released string) {
	sim, lostSince, o := stack.StartSimulator(t, stack.SimKind), time.Now().Format(time.RFC3339), toLongCompany(stack.SimKind.Order(1))
	lost := newInstallation(t, released, sim.CarriersFile)
	lost.Start("api", "serve")
	lost.Start("worker")
	label := lost.Finish(o, http.StatusCreated)
	lost.Stop()
	sent := keyedPurchases(sim, "12 Elm Street")

	s := newUpgraded(t, released, sim.CarriersFile)
	s.ShortenLease()
	s.Run(0, "api", "recovery", "begin", "--actor=ann", "--why=restore", "--lost-since", lostSince)
	s.Start("api", "serve")
	s.Start("worker")
	if includes(t, released, "4a24100c") {
		require.Equal(t, label.Field("tracking_no"), s.Finish(o, http.StatusCreated).Field("tracking_no"))
		require.Equal(t, sent, keyedPurchases(sim, "12 Elm Street"))
	} else {
		require.Equal(t, "purchase_in_doubt", s.Finish(o, http.StatusConflict).Field("code"))
	}
	require.Len(t, sim.Charged(), 1)
}
