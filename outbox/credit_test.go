package outbox

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"waybill/carrier"
	"waybill/outbox/machine"
)

func TestASaleLetsTheNextPurchaseGoUncounted(t *testing.T) {
	t.Parallel()
	// afterSale has just bought one label, which needed a permit. Its cache of the account's state does not expire.
	afterSale := func(t *testing.T, caps carrier.Capabilities) *testBundle {
		t.Helper()
		b := setup(t, caps, frozen, func(c *Config) { c.AccountRefresh = time.Hour })
		require.Equal(t, machine.Purchased, b.row(b.attempted()).State)
		require.EqualValues(t, 1, b.batches(routeStep))
		return b
	}

	t.Run("WithoutATransaction", func(t *testing.T) {
		t.Parallel()
		b := afterSale(t, byLookup)
		returned := b.batches("account")
		for range 3 {
			require.Equal(t, machine.Purchased, b.row(b.attempted()).State)
		}
		require.EqualValues(t, 1, b.batches(routeStep))
		require.Equal(t, returned, b.batches("account"))
	})
	t.Run("OnlyOne", func(t *testing.T) {
		t.Parallel()
		b := afterSale(t, keyed)
		b.carrier.will(reply{answer: carrier.Result{Outcome: carrier.Rejected, Code: "bad_address"}})
		require.Equal(t, machine.Rejected, b.row(b.attempted()).State)
		b.attempted()
		require.EqualValues(t, 2, b.batches(routeStep))
	})
	t.Run("UntilTheAccountHasBeenIdleForHalfAMinute", func(t *testing.T) {
		t.Parallel()
		clock := newTestClock()
		b := setup(t, keyed, func(c *Config) { c.Now = clock.now })
		for _, step := range []struct {
			idle   time.Duration
			routed int
		}{{0, 1}, {29 * time.Second, 1}, {31 * time.Second, 2}} {
			clock.pass(step.idle)
			b.attempted()
			require.EqualValues(t, step.routed, b.batches(routeStep))
		}
	})
	t.Run("NotAtABlindAccount", func(t *testing.T) {
		t.Parallel()
		b := afterSale(t, blind)
		b.attempted()
		require.EqualValues(t, 2, b.batches(routeStep))
	})
	t.Run("NotAfterAnotherProcessHasPausedTheAccount", func(t *testing.T) {
		t.Parallel()
		b := afterSale(t, keyed)
		setupOn(t, b.db, b.carrier).pause("sim")
		b.parked()
		require.Equal(t, 1, b.carrier.callCount())
	})
	t.Run("NotAheadOfAParkedOrder", func(t *testing.T) {
		t.Parallel()
		b := afterSale(t, keyed)
		other := setupOn(t, b.db, b.carrier)
		other.pause("sim")
		other.parked()
		other.resume("sim")
		b.parked()
		require.Equal(t, 1, b.carrier.callCount())
	})
}
