package outbox

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"waybill/carrier/carrierkind"
	"waybill/outbox/accept"
	"waybill/outbox/machine"
	"waybill/outbox/purchase"
	"waybill/storage/accountid"
)

// setupCrossing is setupFailover with a stored order whose two choices are a test account and a real one.
func setupCrossing(t *testing.T) (*testBundle, *fakeCarrier, accept.Submission) {
	t.Helper()
	b, spare, s := setupFailover(t, keyed)
	b.use(map[string]purchase.Account{
		"sim":   {Carrier: quoting{b.carrier, "sim", 900}, Timeout: time.Second, Apart: []string{"spare"}},
		"spare": {Carrier: quoting{spare, "spare", 600}, Timeout: time.Second, Apart: []string{"sim"}},
	})
	return b, spare, s
}

func TestAStoredOrderNeverMovesBetweenTestAndRealAccounts(t *testing.T) {
	t.Parallel()
	for name, tt := range map[string]struct {
		refused, cheapest bool
		want              machine.State
	}{
		"FirstChoiceSells":   {want: machine.Purchased},
		"FirstChoiceRefuses": {refused: true, want: machine.Rejected},
		"Cheapest":           {cheapest: true, want: machine.Rejected},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			b, spare, s := setupCrossing(t)
			s.Fallbacks.Cheapest = tt.cheapest
			if tt.refused {
				b.carrier.will(reply{answer: rejected})
			}
			id := b.accept(s).IntentID
			for range 5 {
				_ = b.work(id) // A run that changes the choice asks to be repeated.
			}
			require.Equal(t, tt.want, b.intent(id).State)
			require.Zero(t, spare.callCount())
		})
	}
	t.Run("FirstAccountIsRemoved", func(t *testing.T) {
		t.Parallel()
		first, spare, s := setupCrossing(t)
		id := first.accept(s).IntentID
		b := first.removeSim(spare)
		b.use(map[string]purchase.Account{"spare": {Carrier: quoting{spare, "spare", 600}, Timeout: time.Second, Apart: []string{"sim"}}})
		for range 5 {
			_ = b.work(id)
		}
		require.Zero(t, spare.callCount())
		cancelled, err := b.box.Cancel(t.Context(), s.CallerID, id, "")
		require.NoError(t, err)
		require.Equal(t, machine.Rejected, cancelled.State)
	})
}

func TestALabelThatIsSettledAtASandboxIsATestLabel(t *testing.T) {
	t.Parallel()
	for environment, want := range map[carrierkind.Environment]int{carrierkind.InSandbox: 1, carrierkind.InProduction: 0} {
		b := setup(t, blind)
		_, id := b.accepted()
		b.carrier.will(reply{charge: true, answer: unknown})
		require.NoError(t, b.work(id))
		_, err := accountid.Register(t.Context(), b.db, []accountid.Account{{Name: "sim", Environment: environment}}, "test")
		require.NoError(t, err)
		require.NoError(t, settleWithoutKey(t.Context(), b.box, charged(id, "SIM-1")))
		require.Equal(t, want, b.count(`SELECT count(*) FROM labels WHERE test_mode`))
	}
}
