package outage

import (
	"net/http"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"waybill/outbox/machine"
	"waybill/test/testdb"
)

// addresses is a scenario with bad addresses at a healthy account.
type addresses struct {
	account account
	street  string
	name    string
	play    func(w *world, street string)

	// within limits the time from a bad order to its rejection.
	within time.Duration
}

// promptly allows a few round trips, for orders that queue behind others.
const promptly = 5 * time.Second

// mixed sends 2% bad addresses, then 30 in a row, and then good orders again.
func mixed(w *world, street string) {
	send := func(n int, street string) {
		w.order(n, street)
		w.run(time.Second, time.Second, nil)
	}
	send(25, good)
	send(1, street)
	send(24, good)
	for range 10 {
		send(3, street)
	}
	for range 5 {
		send(1, good)
	}
}

func alone(w *world, street string) { w.order(1, street) }

func afterASale(w *world, street string) {
	w.order(1, good)
	w.run(time.Minute, 10*time.Second, nil)
	w.order(1, street)
}

func TestBadAddresses(t *testing.T) {
	t.Parallel()
	runAddresses(t, []addresses{
		{atFedEx, undeliverable, "refused", mixed, promptly},
		{atEasyPost, unratable, "unratable", mixed, 2 * time.Minute},
		{atEasyPost, unratable, "alone", alone, 12 * time.Minute},
	})
}

func TestBadAddressesAtEveryAccount(t *testing.T) {
	t.Parallel()
	rows := []addresses{
		{atShipEngine, unratable, "unratable", mixed, 2 * time.Minute},
		{atEasyship, unratable, "unratable", mixed, 2 * time.Minute},
		{atEasyship, unratable, "alone", alone, 12 * time.Minute},
		{atEasyPost, unratable, "after-a-sale", afterASale, 2 * time.Minute},
	}
	for _, a := range []account{atEasyPost, atShipEngine, atEasyship, atUSPS, atUPS, atSim, keyedConnector, lookupConnector, blindConnector} {
		rows = append(rows, addresses{a, undeliverable, "refused", mixed, promptly})
	}
	runAddresses(t, rows)
}

func runAddresses(t *testing.T, rows []addresses) {
	t.Helper()
	for _, row := range rows {
		t.Run(row.account.name+"_"+row.name, func(t *testing.T) {
			t.Parallel()
			row.run(t)
		})
	}
}

func (a addresses) run(t *testing.T) {
	w := newWorld(t, a.account)
	a.play(w, a.street)
	w.run(30*time.Second, time.Second, w.finished)
	w.run(15*time.Minute, 5*time.Second, w.finished)

	slowest := func(state machine.State) time.Duration {
		return testdb.Value[time.Duration](t, w.db, `SELECT coalesce(max(finished_at - created_at), '0') FROM label_intents WHERE state = $1`, state)
	}
	sale, rejection := slowest(machine.Purchased), slowest(machine.Rejected)
	t.Logf("rejected=%d failed=%d reviews=%d waiting=%d slowest_sale=%s slowest_rejection=%s",
		w.count(machine.Rejected), w.count(machine.Failed), len(w.reviews), w.waiting, sale, rejection)
	w.checkLedgers()
	require.Empty(t, w.reviews, "reviews")
	require.LessOrEqual(t, sale, promptly, "slowest sale")
	require.LessOrEqual(t, rejection, a.within, "slowest rejection")
	statuses := map[string]int{good: http.StatusCreated, a.street: http.StatusUnprocessableEntity}
	for _, s := range w.orders {
		replay, err := w.box.Orders.Accept(t.Context(), s)
		require.NoError(t, err)
		require.Equal(t, statuses[s.Shipment.ShipTo.Street1], replay.Status, "order %s", s.Key)
	}
}
