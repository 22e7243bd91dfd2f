package outbox

import (
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"waybill/outbox/internal/dispatch"
	"waybill/outbox/internal/dispatch/policy"
	"waybill/outbox/internal/intent"
	"waybill/outbox/purchase"
)

func TestLateLabelIsAdoptedOnlyAtItsChoice(t *testing.T) {
	t.Parallel()
	for name, want := range map[string]intent.Completion{"Moved": intent.Fenced, "Returned": intent.Stored} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			b, spare, s := setupFailover(t, blind)
			id := b.accept(s).IntentID
			first := b.claim(id)
			b.tryAgain(id)
			b.always(notBought)
			spare.will(reply{answer: notBought})
			b.pause("sim")
			b.workOn(id, 1)
			require.Equal(t, "spare", b.intent(id).Carrier)
			if name == "Returned" {
				b.resume("sim")
				b.workOn(id, 1)
				require.Equal(t, "sim", b.intent(id).Carrier)
			}
			got, err := b.box.intents.TryComplete(t.Context(), bought(first))
			require.NoError(t, err)
			require.Equal(t, want, got)
		})
	}
}

func TestStalledWorkerNeedsANewSlot(t *testing.T) {
	t.Parallel()
	var stalled atomic.Int64
	began := time.Now()
	b := setup(t, keyed, func(c *Config) { c.Now = func() time.Time { return began.Add(time.Duration(stalled.Load())) } })
	b.use(map[string]purchase.Account{"sim": {Carrier: b.carrier, Timeout: time.Second, RequestsPerMinute: slowRate}})
	_, p := b.inFlight()
	stalled.Store(int64(2 * policy.Tolerance))
	_, err := p.Permit.Reserve(t.Context(), time.Second)
	require.ErrorIs(t, err, dispatch.ErrNoSlot)
}
