package outbox

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"waybill/carrier"
	"waybill/outbox/machine"
	"waybill/outbox/purchase"
)

// repeatAtBlindAccount loses an order that the named account has sold, and repeats it at an account that can only search.
// The recovery's lookups at the other account are not due yet.
func repeatAtBlindAccount(t *testing.T, seller string) (*restoreRig, *searchBundle) {
	t.Helper()
	r := setupRestore(t, map[string]carrier.Capabilities{"sim": {Search: &carrier.Search{Reprints: true}}})
	b := &searchBundle{testBundle: r.testBundle}
	b.searcher = r.box.NewSearcher(map[string]purchase.Account{"sim": {Carrier: r.sellers["sim"], Timeout: time.Second}})
	first := submission()
	r.backUp()
	if seller != "" {
		r.submit(version(first, 1, seller))
		r.drain()
	}
	r.restore()
	b.id = r.submit(version(first, 1, "sim"))
	require.NoError(t, r.work(b.id))
	r.must(r.box.AdvanceRecovery(t.Context()))
	return r, b
}

func TestASearchDoesNotWaitForOtherAccounts(t *testing.T) {
	t.Parallel()
	t.Run("ItsMatchIsDelivered", func(t *testing.T) {
		t.Parallel()
		r, b := repeatAtBlindAccount(t, "sim")
		require.Equal(t, machine.Purchased, b.step().State)
		require.Positive(t, r.count(`SELECT count(*) FROM recovery_checks WHERE result IS NULL`))
		require.Len(t, r.ledger.labels, 1)
	})
	t.Run("ItsMissWaitsForThem", func(t *testing.T) {
		t.Parallel()
		r, b := repeatAtBlindAccount(t, "")
		for range 6 {
			require.Equal(t, machine.SettledByLookup, b.step().SettledBy)
		}
		r.drain()
		require.Equal(t, machine.SettledByPerson, b.step().SettledBy)
		require.Empty(t, r.ledger.labels)
	})
	t.Run("AnotherAccountHasTheLabel", func(t *testing.T) {
		t.Parallel()
		r, b := repeatAtBlindAccount(t, "b")
		b.step()
		r.drain()
		require.Nil(t, b.step().NextSearch)
		r.drain()
		got := b.intent()
		require.Equal(t, []any{machine.Purchased, "b"}, []any{got.State, got.Carrier})
		require.Len(t, r.ledger.labels, 1)
	})
}
