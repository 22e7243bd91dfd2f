package outage

import (
	"fmt"
	"math/rand/v2"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"waybill/outbox/accept"
	"waybill/outbox/machine"
	"waybill/test/testdb"
)

// A service and a destination fail. The destination recovers when all its orders have been tried, while new orders
// keep providing cheaper trials for the service.
func TestARecoveredKindDoesNotWaitForAnother(t *testing.T) {
	t.Parallel()
	for seed := *firstSeed; seed < *firstSeed+*seedCount/5; seed++ {
		rng := rand.New(rand.NewPCG(seed, 0))
		a := pick(rng, [][]account{{atSim, keyedConnector}, lookupAccounts, lookupAccounts}[seed%3]...)
		length := time.Duration(pick(rng, 3, 6, 12)) * time.Minute
		t.Run(fmt.Sprint(seed, "_", a.name, "_", length), func(t *testing.T) {
			t.Parallel()
			const tried = 4
			w := newWorld(t, a)
			h := &history{scenario: scenario{account: a, scope: oneService}, w: w, rng: rng, repaired: w.now().Add(length)}
			w.gateway.subset.Store(newSubset(func(order int) failure {
				return map[bool]failure{true: purchasesFail}[h.affected[order] || order < tried && w.now().Before(h.repaired)]
			}))
			h.order(tried, false, func(s *accept.Submission) { s.Shipment.ShipTo.State, s.Shipment.ShipTo.PostalCode = "CO", "80202" })
			h.wait(2 * time.Second)
			h.order(3, false)
			h.wait(10 * time.Second)
			h.order(4, true)
			sold := func() int {
				return testdb.Value[int](t, w.db, `SELECT count(*) FROM label_intents WHERE state = 'purchased' AND idem_key::integer <= $1`, tried)
			}
			for sold() < tried && w.now().Sub(h.repaired) < 15*time.Minute+aboutAMinute {
				h.order(2, true)
				h.order(1, false)
				h.wait(30 * time.Second)
			}
			require.True(t, w.now().After(h.repaired), "the destination has not failed")
			require.Equal(t, tried, sold())
			require.Zero(t, w.count(machine.Failed))
		})
	}
}

// A worker of 0.5.0 stores the account without its kinds, and sees a set-aside ticket only when that ticket wakes.
func TestSetAsideOrdersSurviveAnOlderWorker(t *testing.T) {
	t.Parallel()
	w := newWorld(t, atSim)
	h := &history{scenario: scenario{account: atSim, scope: oneService}, w: w, rng: rand.New(rand.NewPCG(0, 0))}
	w.gateway.subset.Store(newSubset(func(order int) failure { return map[bool]failure{true: purchasesFail}[h.affected[order]] }))
	for _, failing := range []bool{true, false, true} {
		h.order(20, failing)
		h.wait(20 * time.Second)
	}
	require.True(t, testdb.Value[bool](t, w.db, `
		SELECT count(*) > 20 AND bool_and((wake_at <= now() + '15 minutes') IS TRUE) FROM dispatch_tickets WHERE need > 8`))

	h.change(func() { clear(h.affected) })
	testdb.Exec(t, w.db, `UPDATE dispatch_accounts SET memory = memory - 'aside' - 'failed'`)
	w.run(aboutAMinute, time.Second, w.finished)
	require.Equal(t, len(w.orders), w.count(machine.Purchased))
	w.checkLedgers()
}
