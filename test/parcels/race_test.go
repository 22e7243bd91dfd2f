package parcels

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"sync"
	"sync/atomic"
	"testing"
	"time"
	"uuid"

	"github.com/stretchr/testify/require"
	"golang.org/x/sync/errgroup"

	"waybill/carrier"
	"waybill/outbox/accept"
	"waybill/outbox/jobs"
	"waybill/outbox/machine"
	"waybill/outbox/purchase"
	"waybill/test/rig"
	"waybill/test/testdb"
)

// losing is an account that loses the response to every third sale. It is safe for concurrent purchases.
type losing struct {
	*account

	mu   sync.Mutex
	sold map[string]bool
}

func (a *losing) Buy(_ context.Context, p carrier.Purchase) carrier.Result {
	a.mu.Lock()
	defer a.mu.Unlock()
	repeat := a.sold[p.Reference]
	if a.sold[p.Reference] = true; !repeat && len(a.sold)%3 == 0 {
		return carrier.Result{Outcome: carrier.Unknown}
	}
	return carrier.Result{Outcome: carrier.Bought, Label: new(labelFor(p.Reference, p.Shipment))}
}

func TestAStopRacesWithOrdersAndPurchases(t *testing.T) {
	t.Parallel()
	w := newWarehouse(t, 1)
	seller := &losing{account: w.account, sold: map[string]bool{}}
	buyer, err := w.box.Purchases.NewWorker(map[string]purchase.Account{"sim": {Carrier: seller, Timeout: 20 * time.Second}})
	require.NoError(t, err)
	buy := func(id uuid.UUID) { _ = buyer.Work(t.Context(), job(jobs.BuyLabel{IntentID: id, Carrier: "sim"})) } // The tables have the result.

	const orders, parcels, versions = 25, 4, 2
	for n := range orders {
		name, steps := fmt.Sprint(n+1), make(chan struct{}, 2*parcels*versions)
		var running errgroup.Group
		for no := range int32(parcels) { // Concurrent orders commit as one batch.
			running.Go(func() (failed error) {
				for number := 1; number <= versions; number++ {
					v := version{parcel: &parcel{order: name, no: no + 1}, number: number, pieces: 1}
					answer, err := w.box.Orders.Accept(t.Context(), v.submission())
					failed = errors.Join(failed, err)
					if steps <- struct{}{}; answer.Kind == accept.Accepted {
						buy(answer.IntentID)
					}
					steps <- struct{}{}
				}
				return failed
			})
		}
		for range rand.New(rand.NewPCG(uint64(n), 0)).IntN(cap(steps)) {
			<-steps
		}
		w.ok(w.orders.SetStop(t.Context(), callerID, "", name, true, nil))
		const uncancelled = `
			SELECT count(*) FROM label_intents AS i WHERE NOT EXISTS (SELECT FROM carrier_calls WHERE intent_id = i.intent_id AND outcome = 'cancel_requested')`
		require.Zero(t, testdb.Value[int](t, w.db, uncancelled), "when order %s is stopped", name)
		require.NoError(t, running.Wait())
		require.Zero(t, testdb.Value[int](t, w.db, uncancelled), "after order %s was stopped", name)
	}

	for range 3 {
		testdb.Exec(t, w.db, `UPDATE label_intents SET not_before = NULL, last_call_until = first_called_at WHERE finished_at IS NULL`)
		for _, id := range testdb.Column[uuid.UUID](t, w.db, `SELECT intent_id FROM label_intents WHERE finished_at IS NULL`) {
			buy(id)
		}
	}
	w.account.voidResult = granted
	for _, id := range testdb.Column[uuid.UUID](t, w.db, `SELECT label_id FROM labels WHERE void_state = 'requested'`) {
		require.NoError(t, w.voider.Work(t.Context(), job(jobs.VoidLabel{LabelID: id, Carrier: "sim"})))
	}
	require.Zero(t, testdb.Value[int](t, w.db, `SELECT count(*) FROM label_intents WHERE state IN ($1, $2)`, machine.Pending, machine.InDoubt))
	require.Greater(t, len(seller.sold), orders)
	require.Equal(t, seller.sold, w.account.voided, "every label that was sold is void")
}

// overlap starts first, and holds it up at a table. It then starts second, and lets both finish once second waits for the order's lock.
func (w *warehouse) overlap(table string, first, second func() error) {
	blocker, err := w.db.Begin(w.t.Context())
	require.NoError(w.t, err)
	defer func() { _ = blocker.Rollback(w.t.Context()) }() // A failed test must release the connection too.
	w.ok(blocker.Exec(w.t.Context(), `LOCK `+table))
	var running errgroup.Group
	start := func(work func() error, lock string) {
		var ended atomic.Bool
		running.Go(func() error {
			defer ended.Store(true)
			return work()
		})
		rig.Await(w.t, "a session waits for a lock", func() bool {
			require.False(w.t, ended.Load(), "it has not waited for the %s lock", lock)
			return testdb.Value[bool](w.t, w.db, `SELECT count(*) > 0 FROM pg_stat_activity WHERE datname = current_database() AND wait_event = $1`, lock)
		})
	}
	start(first, "relation")
	start(second, "advisory")
	require.NoError(w.t, blocker.Rollback(w.t.Context()))
	require.NoError(w.t, running.Wait())
}

func (w *warehouse) stopFirstOrder() error {
	_, err := w.orders.SetStop(w.t.Context(), callerID, "", "1", true, nil)
	return err
}

// orderExpecting returns a function that sends order 1, and fails unless it gets the given result.
func (w *warehouse) orderExpecting(want accept.AnswerKind) func() error {
	v := version{parcel: &parcel{order: "1", no: 1}, number: 1, pieces: 1}
	return func() error {
		answer, err := w.box.Orders.Accept(w.t.Context(), v.submission())
		if err == nil && answer.Kind != want {
			err = fmt.Errorf("the order's result is %s instead of %s", answer.Kind, want)
		}
		return err
	}
}

func TestAStopCancelsAnOrderThatCommitsMeanwhile(t *testing.T) {
	t.Parallel()
	w := newWarehouse(t, 1)
	w.overlap("river_job", w.orderExpecting(accept.Accepted), w.stopFirstOrder) // The order waits with its intent inserted.
	require.Equal(t, "cancelled", testdb.Value[string](t, w.db, `SELECT end_reason FROM label_intents`))
}

func TestAnOrderIsRefusedByAStopThatCommitsMeanwhile(t *testing.T) {
	t.Parallel()
	w := newWarehouse(t, 1)
	w.overlap("audit_log", w.stopFirstOrder, w.orderExpecting(accept.Stopped)) // The stop waits with its flag written.
	require.Zero(t, testdb.Value[int](t, w.db, `SELECT count(*) FROM idempotency_keys`))
}
