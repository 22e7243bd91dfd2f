package outage

import (
	"fmt"
	"math/rand/v2"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"waybill/outbox/accept"
	"waybill/outbox/machine"
	"waybill/outbox/query"
	"waybill/test/testdb"
)

func inBatch(s *accept.Submission)  { s.CallerID, s.Priority = "shop", "" }
func atBench(s *accept.Submission)  { s.CallerID, s.Priority = "bench", query.PriorityHigh }
func isUrgent(s *accept.Submission) { s.CallerID, s.Priority = "shop", query.PriorityHigh }

// toOneTown makes orders alike, apart from their caller.
func (h *history) toOneTown(s *accept.Submission) {
	ship := shipment(h.account, good)
	ship.ShipTo.Name = s.Shipment.ShipTo.Name
	s.Shipment = ship
}

// packers counts the orders with a high priority that meet a condition.
func (w *world) packers(condition string, args ...any) int {
	return testdb.Value[int](w.t, w.db, `SELECT count(*) FROM label_intents WHERE priority = 1 AND (`+condition+`)`, args...)
}

// Packers order throughout a complete outage, while a batch waits. If quotes work, only a purchase can show that the outage
// also applies to a different order, so the packers' orders are then like those of the batch.
func TestTrialsSparePackers(t *testing.T) {
	t.Parallel()
	for seed := *firstSeed; seed < *firstSeed+*seedCount/3; seed++ {
		rng := rand.New(rand.NewPCG(seed, 0))
		// When all its routes fail, the connector leaves no order in doubt, so its trials cost nothing.
		s := scenario{account: pick(rng, atUPS, atFedEx), failure: allRoutes, sold: rng.IntN(2), ahead: 30}
		s.length = pick(rng, 96*time.Second, 10*time.Minute)
		if seed%2 == 1 {
			s.account, s.failure, s.length = pick(rng, blindAccounts...), purchasesFail, 96*time.Second
		}
		t.Run(fmt.Sprint(seed, "_", s), func(t *testing.T) {
			t.Parallel()
			h := newHistory(t, s, rng)
			w := h.w
			batch, packer := []func(*accept.Submission){inBatch, h.toOneTown}, []func(*accept.Submission){atBench}
			if s.failure == purchasesFail {
				packer = []func(*accept.Submission){isUrgent, h.toOneTown}
			}
			h.order(s.sold, false, batch...)
			w.run(time.Minute, time.Second, w.finished)
			w.gateway.fail(s.failure)
			h.order(s.ahead, true, batch...)
			const packers = 8
			for range packers {
				h.wait(s.length / packers)
				h.order(1, true, packer...)
			}
			w.gateway.fail("")
			repaired := w.now()
			w.run(6*time.Minute, 2*time.Second, w.finished)

			require.True(t, h.wasDown)
			require.Equal(t, packers, w.packers(`state = 'purchased' AND calls = 1`))
			if s.length < 2*time.Minute {
				require.LessOrEqual(t, len(w.reviews), 10, "reviews: five that trip the breaker, and five trials")
			}
			require.Zero(t, w.packers(`finished_at > (
				SELECT finished_at FROM label_intents WHERE priority > 1 AND finished_at > $1 ORDER BY 1 OFFSET 1 LIMIT 1)`, repaired),
				"packers' orders that were sold after a batch order other than the trial")
			w.checkLedgers()
		})
	}
}

// A trial is due, because no order waits. A packer's order then arrives just before a batch.
func TestAnArrivingPackerLeavesTheTrialToABatch(t *testing.T) {
	t.Parallel()
	h := newHistory(t, scenario{account: atUPS}, rand.New(rand.NewPCG(0, 0)))
	h.w.gateway.fail(allRoutes)
	h.order(5, true, inBatch)
	h.wait(time.Minute)
	for _, sender := range []func(*accept.Submission){atBench, inBatch} {
		h.order(1, true, sender)
		h.w.startJobs()
	}
	h.wait(5 * time.Second)
	require.Equal(t, []string{"shop"}, testdb.Column[string](t, h.w.db, `SELECT caller_id FROM label_intents WHERE idem_key::integer > 5 AND calls > 0`))
}

func TestAnAccountWithOnlyPackersRecovers(t *testing.T) {
	t.Parallel()
	for _, s := range []scenario{{account: atUPS, failure: allRoutes}, {account: atFedEx, failure: purchasesFail}, {account: atSim, failure: allRoutes}} {
		t.Run(s.String(), func(t *testing.T) {
			t.Parallel()
			h := newHistory(t, s, rand.New(rand.NewPCG(0, 0)))
			h.w.gateway.fail(s.failure)
			for range 8 {
				h.order(3, true, atBench)
				h.wait(12 * time.Second)
			}
			h.w.gateway.fail("")
			h.w.run(2*time.Minute, time.Second, h.w.finished)
			require.True(t, h.wasDown)
			require.False(t, h.w.isDown())
			require.LessOrEqual(t, len(h.w.reviews), 10)
			require.Equal(t, len(h.w.orders)-len(h.w.reviews), h.w.count(machine.Purchased))
		})
	}
}

// The batch never stops failing, and only packers have orders that sell. With allRoutes, the batch's quotes fail too.
func TestABadBatchDoesNotStarvePackers(t *testing.T) {
	t.Parallel()
	for _, s := range []scenario{
		{account: atUPS, scope: oneService, failure: purchasesFail, silence: time.Second},
		{account: atUPS, scope: oneService, failure: allRoutes, silence: 0},
		{account: atFedEx, scope: oneDestination, failure: purchasesFail, silence: 8 * time.Minute},
		{account: blindConnector, scope: oneDestination, failure: allRoutes, silence: 8 * time.Minute},
		{account: atUPS, scope: allOrders, failure: purchasesFail, silence: time.Second},
		{account: blindConnector, scope: allOrders, failure: allRoutes, silence: time.Second},
	} {
		t.Run(s.String(), func(t *testing.T) {
			t.Parallel()
			h := newHistory(t, s, rand.New(rand.NewPCG(0, 0)))
			w, limit, alike := h.w, aboutAMinute, func(*accept.Submission) {}
			if !s.hasKind() { // The dispatcher sees no difference between the orders, so each packer waits for a trial.
				limit, alike = 5*time.Minute, h.toOneTown
			}
			const bad, packers = 60, 4
			w.gateway.subset.Store(newSubset(func(order int) failure { return map[bool]failure{true: s.failure}[order < bad] }))
			h.order(bad, true, inBatch, alike)
			w.step()
			h.wait(s.silence)
			for i := range packers {
				h.order(1, false, isUrgent, alike)
				sold := func() bool { return len(w.gateway.sim.Entries()) > i }
				w.run(limit, 3*time.Second, sold)
				require.True(t, sold(), "packer %d", i)
				h.wait(20 * time.Second)
			}
			require.Equal(t, !s.hasKind(), w.isDown())
		})
	}
}
