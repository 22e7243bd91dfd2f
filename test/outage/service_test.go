package outage

import (
	"fmt"
	"math/rand/v2"
	"testing"
	"time"
	"uuid"

	"github.com/stretchr/testify/require"

	"waybill/outbox/accept"
	"waybill/outbox/machine"
	"waybill/outbox/query"
	"waybill/test/testdb"
)

// refusesService reads the gauge that pages.
func (w *world) refusesService() bool {
	families, err := w.metrics.Gather()
	require.NoError(w.t, err)
	for _, family := range families {
		for _, m := range family.GetMetric() {
			if family.GetName() == "waybill_service_refused" && m.GetGauge().GetValue() > 0 {
				return true
			}
		}
	}
	return false
}

// waitOf returns why an order waits. The first order has the number 1.
func (w *world) waitOf(order int) query.Waiting {
	id := testdb.Value[uuid.UUID](w.t, w.db, `SELECT intent_id FROM label_intents WHERE order_id = $1`, order)
	intent, err := w.box.Intent(w.t.Context(), w.orders[order-1].CallerID, id)
	require.NoError(w.t, err)
	return intent.Waiting
}

func withoutSerials(t *testing.T, s scope) *history {
	t.Helper()
	w := newWorld(t, atUSPS)
	h := &history{scenario: scenario{account: atUSPS, scope: s}, w: w, rng: rand.New(rand.NewPCG(0, 0))}
	w.gateway.subset.Store(newSubset(func(order int) failure { return map[bool]failure{true: noSerials}[h.affected[order]] }))
	return h
}

func byGround(h *history) func(*accept.Submission) {
	return func(s *accept.Submission) { s.Shipment.Service = shipment(h.account, good).Service }
}

func TestOrdersOfARefusedServiceWaitWhileOthersSell(t *testing.T) {
	t.Parallel()
	for _, refused := range []int{1, 2, 25} {
		t.Run(fmt.Sprint(refused), func(t *testing.T) {
			t.Parallel()
			h := withoutSerials(t, oneService)
			w := h.w
			h.order(refused, true)
			const rounds = 8
			for round := range rounds {
				h.wait(12 * time.Second)
				h.order(1, false)
				w.run(2*time.Second, latency, nil)
				require.Equal(t, []int{round + 1, refused}, []int{w.count(machine.Purchased), w.count(machine.Pending)})
				require.True(t, w.refusesService())
				require.Equal(t, "service_refused", w.waitOf(1).Reason)
				require.Equal(t, "service_refused", w.waitOf(refused).Reason)
			}
			calls := testdb.Value[int](t, w.db, `SELECT count(*) FROM carrier_calls WHERE carrier_code = '160426'`)
			require.Less(t, calls, refused+rounds*3, "only trials follow the first refusals")
			cause := testdb.Value[string](t, w.db, `SELECT memory #>> '{health,cause}' FROM dispatch_accounts WHERE carrier = 'usps'`)
			require.Equal(t, "the carrier refuses the account for orders with service "+express["usps"]+" (error 160426)", cause)

			h.change(func() { clear(h.affected) })
			w.run(aboutAMinute, time.Second, w.finished)
			h.wait(time.Second)
			require.Equal(t, len(w.orders), w.count(machine.Purchased))
			require.False(t, w.refusesService())
			w.checkLedgers()
		})
	}
}

func TestOrdersOfARefusedServiceTakeTheirAlternative(t *testing.T) {
	t.Parallel()
	h := withoutSerials(t, allOrders)
	w := h.w
	w.alternative = true
	for range 4 {
		h.order(5, true)
		w.run(4*time.Second, latency, nil)
		require.Len(t, w.spare.Entries(), len(w.orders))
		require.True(t, w.refusesService())
		h.wait(10 * time.Second)
	}
	w.run(6*time.Minute, 20*time.Second, nil)
	require.False(t, w.refusesService(), "no order is affected any more")
}

func TestRefusedReturnsDelayNoOutboundOrder(t *testing.T) {
	t.Parallel()
	h := withoutSerials(t, oneDestination)
	h.order(4, true, byGround(h), func(s *accept.Submission) { s.Shipment.Return = true })
	for round := range 4 {
		h.wait(7 * time.Second)
		h.order(1, false, byGround(h))
		h.w.run(2*time.Second, latency, nil)
		require.Equal(t, []int{round + 1, 4}, []int{h.w.count(machine.Purchased), h.w.count(machine.Pending)})
		require.True(t, h.w.refusesService())
	}
}
