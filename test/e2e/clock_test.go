package e2e

import (
	"bytes"
	"context"
	"io"
	"net/http"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"waybill/internal/pgcluster"
	"waybill/migrations"
	"waybill/simulator"
	"waybill/test/pgrig"
	"waybill/test/rig"
	"waybill/test/testdb"
)

// The clock leaps by more than a lease, and a call has much longer than another worker needs to take over.
const (
	clockLease   = time.Minute
	clockTimeout = 50 * time.Second
	clockLeap    = 61 * time.Second
)

// clockStack is a service whose Postgres has a clock of its own, and whose carrier can hold a purchase
// before it charges.
type clockStack struct {
	*stack

	cluster *pgcluster.Cluster
	offset  time.Duration      // how wrong the clock is
	reached chan struct{}      // a purchase call has come to the carrier
	looked  chan struct{}      // a look-up has
	held    chan chan struct{} // what the next purchase call waits for
}

func newClockStack(t *testing.T, class simulator.Mode, s settings) *clockStack {
	t.Helper()
	cluster := pgrig.StartWithClock(t)
	require.NoError(t, migrations.Migrate(t.Context(), cluster.URL("postgres")))
	c := &clockStack{
		cluster: cluster,
		reached: make(chan struct{}, 64), looked: make(chan struct{}, 64), held: make(chan chan struct{}, 1),
	}
	carrier := startCarrier(t, simulator.Faults{Mode: class}, hooks{around: func(inner http.Handler) http.Handler {
		return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if strings.HasSuffix(r.URL.Path, "/rates") { // A quote is neither a purchase nor a lookup.
				inner.ServeHTTP(w, r)
				return
			}
			if r.Method != http.MethodPost {
				c.looked <- struct{}{}
				inner.ServeHTTP(w, r)
				return
			}
			// It has arrived: what becomes of its sender is no matter any more.
			body, err := io.ReadAll(r.Body)
			if err != nil {
				return
			}
			r = r.WithContext(context.WithoutCancel(r.Context()))
			r.Body = io.NopCloser(bytes.NewReader(body))
			c.reached <- struct{}{}
			select {
			case release := <-c.held:
				<-release
			default:
			}
			inner.ServeHTTP(w, r)
		})
	}})
	s.class, s.database = class, cluster.URL("postgres")
	c.stack = newStack(t, carrier, s)
	return c
}

// hold holds the next purchase call, until letGo.
func (c *clockStack) hold() (letGo func()) {
	c.t.Helper()
	for len(c.reached) > 0 { // by earlier orders
		<-c.reached
	}
	release := make(chan struct{})
	letGo = sync.OnceFunc(func() { close(release) })
	c.t.Cleanup(letGo) // Else a test that failed would wait for its call.
	c.held <- release
	return letGo
}

// leap sets the clock of Postgres forward, or back.
func (c *clockStack) leap(by time.Duration) {
	c.t.Helper()
	c.offset += by
	require.NoError(c.t, pgrig.SetClock(c.cluster, c.offset))
}

func await(t *testing.T, what string, event <-chan struct{}) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), rig.Patience)
	defer cancel()
	select {
	case <-event:
	case <-ctx.Done():
		require.Fail(t, "it never happens", what)
	}
}

// awaitTakeover waits until another worker has acted on the order whose call is under way, as the class of the
// carrier allows: by the same call again, by look-ups, by leaving it to a person.
func (c *clockStack) awaitTakeover(class simulator.Mode) {
	c.t.Helper()
	switch class {
	case simulator.Keyed:
		await(c.t, "the second call", c.reached)
	case simulator.Lookup:
		await(c.t, "the first look-up", c.looked)
		await(c.t, "the second look-up", c.looked)
	case simulator.Blind:
		c.awaitCount(1, `SELECT count(*) FROM label_intents WHERE state = 'in_doubt' AND settled_by = 'person'`)
	}
}

// TestClock: the clock of Postgres leaps by more than a lease while a purchase call is under way. There is one
// charge and one label, whatever the worker whose call it is, and who may have taken over, think of each other.
func TestClock(t *testing.T) {
	t.Parallel()
	for _, class := range classes {
		t.Run(string(class), func(t *testing.T) {
			t.Parallel()
			c := newClockStack(t, class, settings{lease: clockLease, timeout: clockTimeout, processing: 2 * time.Second})
			c.startAPI()
			c.startWorker()
			c.startWorker()
			orders := 0
			during := func(leaps func()) {
				orders++
				letGo := c.hold()
				_, err := c.post(t.Context(), c.api(), orderOf(orders))
				require.NoError(t, err)
				await(t, "the call", c.reached)
				leaps()
				letGo()
				// What was left to a person is settled by the answer that comes in the end.
				c.awaitCount(orders, `SELECT count(*) FROM label_intents WHERE state = 'purchased'`)
				require.Equal(t, ended{purchased: orders}, requireTruth(c.stack))
				require.Len(t, c.carrier.charges(), orders)
			}

			during(func() { // The lease is over, though its call is not.
				c.leap(clockLeap)
				c.awaitTakeover(class)
			})
			if class == simulator.Lookup {
				return // Set back between two look-ups, the next one is half a minute away: safe, and slow.
			}
			during(func() { // What was written meanwhile lies in the future.
				c.leap(clockLeap)
				c.awaitTakeover(class)
				c.leap(-clockLeap)
			})
			if class == simulator.Keyed { // Nobody takes over, so that no class shows.
				during(func() { c.leap(-clockLeap) }) // The lease lasts for another half a minute. Nobody needs it.
			}
		})
	}
}

// TestClockSetBackAfterADeath: a worker dies in a call, and the clock is set back: its lease lasts so much longer.
func TestClockSetBackAfterADeath(t *testing.T) {
	t.Parallel()
	for _, class := range classes {
		t.Run(string(class), func(t *testing.T) {
			t.Parallel()
			c := newClockStack(t, class, settings{lease: takeoverLease, timeout: takeoverTimeout, processing: time.Second})
			c.startAPI()
			first := c.startWorker()
			letGo := c.hold()
			_, err := c.post(t.Context(), c.api(), orderOf(1))
			require.NoError(t, err)
			await(t, "the call", c.reached)
			first.Kill()
			c.leap(-5 * time.Second)
			letGo() // The order of the dead is carried out.
			c.startWorker()
			want := ended{purchased: 1}
			if class == simulator.Blind {
				want = ended{inDoubt: 1}
			}
			require.Equal(t, want, requireTruth(c.stack))
			require.Len(t, c.carrier.charges(), 1)
		})
	}
}

// TestClockWrongWhileOrdering: a clock that is wrong when an order comes, and right again when it is repeated, before
// and after its key is purged, changes no answer.
func TestClockWrongWhileOrdering(t *testing.T) {
	t.Parallel()
	for _, offset := range []time.Duration{-clockLeap, clockLeap} {
		t.Run(offset.String(), func(t *testing.T) {
			t.Parallel()
			c := newClockStack(t, simulator.Keyed, settings{})
			c.startAPI()
			c.leap(offset)
			_, err := c.submit(t.Context(), orderOf(1))
			require.NoError(t, err)
			c.leap(-offset)
			c.startWorker() // Its first sight of the order is under the right clock, though that was dated by the wrong one.
			c.awaitCount(1, `SELECT count(*) FROM label_intents WHERE state = 'purchased'`)
			first, err := c.submit(t.Context(), orderOf(1))
			require.NoError(t, err)
			require.Equal(t, "201", first.said())
			testdb.Exec(t, c.db,
				`UPDATE idempotency_keys SET expires_at = expires_at - interval '2 days' WHERE state = 'completed'`)
			c.awaitCount(0, `SELECT count(*) FROM idempotency_keys`)
			again, err := c.submit(t.Context(), orderOf(1))
			require.NoError(t, err)
			require.Equal(t, string(first.body), string(again.body))
			require.Equal(t, ended{purchased: 1}, requireTruth(c.stack))
		})
	}
}
