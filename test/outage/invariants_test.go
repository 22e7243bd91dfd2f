package outage

import (
	"maps"
	"slices"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/stretchr/testify/require"

	"waybill/outbox/machine"
	"waybill/test/testdb"
)

const aboutAMinute = 75 * time.Second

// outcome is how an order ended. [world.checkLedgers] shows that the carriers agree.
type outcome struct {
	Order          int
	State          machine.State
	Carrier        string
	Created, Ended time.Time
}

func (o outcome) took() time.Duration { return o.Ended.Sub(o.Created) }

func (w *world) isDown() bool {
	return testdb.Value[bool](w.t, w.db, `SELECT EXISTS (SELECT FROM dispatch_accounts WHERE down)`)
}

func (w *world) hasFault() bool {
	return testdb.Value[bool](w.t, w.db, `SELECT EXISTS (SELECT FROM carrier_accounts WHERE fault IS NOT NULL)`)
}

func (h *history) check(t *testing.T) {
	w := h.w
	rows, _ := w.db.Query(t.Context(), `
		SELECT idem_key::integer - 1, state, carrier, created_at, coalesce(finished_at, now()) FROM label_intents ORDER BY 1 OFFSET $1`, h.sold)
	all, err := pgx.CollectRows(rows, pgx.RowToStructByPos[outcome])
	require.NoError(t, err)
	var affected, others []outcome
	var slowest time.Duration
	for _, o := range all {
		if h.affected[o.Order] {
			affected = append(affected, o)
		} else {
			others, slowest = append(others, o), max(slowest, o.took())
		}
	}
	t.Logf("alternative=%t silence=%s rejected=%d failed=%d reviews=%d slowest_other=%s finished=%s", h.alternative, h.silence,
		w.count(machine.Rejected), w.count(machine.Failed), len(w.reviews), slowest, w.now().Sub(h.repaired))
	w.checkLedgers()
	require.NotEmpty(t, w.gateway.subset.Load().purchases, "the gateway has recognised no order")
	require.Zero(t, w.waiting, "orders that still wait an hour after the repair")
	h.checkOthers(t, others)
	h.checkAffected(t, affected)
	h.checkCost(t)
}

// checkOthers checks the orders that the carrier would sell at any time.
func (h *history) checkOthers(t *testing.T, others []outcome) {
	limit := aboutAMinute
	if h.failure == purchasesHang { // Nothing is known until the first calls time out, and the first trial may hang too.
		limit += 2 * h.w.gateway.timeout
	}
	if h.scope == oneOrder {
		limit = promptly
		require.False(t, h.wasDown, "one order has stopped the account")
		require.False(t, h.w.hasFault(), "a fault has outlasted its order")
	}
	var switched int
	for _, o := range others {
		require.Equal(t, machine.Purchased, o.State, "order %d", o.Order)
		require.LessOrEqual(t, o.took(), limit, "order %d, %s into the failure", o.Order, o.Created.Sub(h.began))
		if o.Carrier == spare.name && (h.scope == oneOrder || o.Created.Sub(others[0].Created) > limit) {
			switched++
		}
	}
	if h.scope == oneOrder {
		require.Zero(t, switched, "orders that switched carrier")
	}
	require.LessOrEqual(t, switched, max(2, len(others)/10), "orders that switched carrier after the first minute")
}

func (h *history) checkAffected(t *testing.T, affected []outcome) {
	unclear := h.failure == unexplained && h.scope != allOrders || h.failure == shipperRefused
	sells := h.scope != randomShare && h.silence+h.gap <= 40*time.Second
	resume := 15*time.Minute + aboutAMinute
	if h.account == atSim || h.account == keyedConnector { // Their trials cost nothing but time.
		resume = aboutAMinute + h.w.gateway.timeout
	}
	for _, o := range affected {
		switch {
		case unclear && sells && o.Carrier != spare.name && h.repaired.Sub(o.Created) > aboutAMinute:
			require.Equal(t, machine.Rejected, o.State, "order %d", o.Order)
			require.LessOrEqual(t, o.took(), aboutAMinute, "the rejection of order %d", o.Order)
		case o.State == machine.Rejected && (!unclear || h.scope == randomShare):
			require.GreaterOrEqual(t, o.took(), 10*time.Minute, "the rejection of order %d", o.Order)
		}
		if h.scope == oneOrder && h.failure == internalError && sells {
			require.LessOrEqual(t, o.took(), 13*time.Minute, "an order that only ever fails")
		}
		if chargeable := slices.Contains([]failure{purchasesFail, purchasesSlowly, purchasesHang}, h.failure); chargeable && !slices.Contains(keyedAccounts, h.account) {
			require.LessOrEqual(t, h.w.gateway.subset.Load().purchases[o.Order], 3, "the calls of order %d", o.Order)
		}
		if o.State == machine.Purchased {
			require.LessOrEqual(t, o.Ended.Sub(h.repaired), resume, "the wait of order %d after the repair", o.Order)
		}
	}
}

// checkCost checks that serving the other orders has not used up the affected ones.
func (h *history) checkCost(t *testing.T) {
	if !h.isBlind() {
		unexpected := maps.Clone(h.w.reviews)
		if h.scope == randomShare || h.scope == oneOrder { // An unreadable response may hide a charge, so it allows only one more call.
			for _, key := range testdb.Column[string](t, h.w.db, `SELECT idem_key FROM label_intents WHERE unreadable AND calls >= 2`) {
				delete(unexpected, key)
			}
		}
		require.Empty(t, unexpected, "reviews")
	}
	if h.scope == randomShare || h.scope == oneOrder {
		return // Such orders are like those that sell, so only a call can show that they fail.
	}
	require.LessOrEqual(t, len(h.w.reviews), 25, "reviews: five that trip the breaker, and 20 trials")
	allowed := int(h.length / (15 * time.Minute))
	if h.ahead < 3 && h.hasKind() {
		allowed += 2 // Two orders do not show that their kind fails.
	}
	require.LessOrEqual(t, h.w.count(machine.Failed), allowed, "failed orders")
}
