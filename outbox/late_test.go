package outbox

import (
	"testing"
	"uuid"

	"github.com/stretchr/testify/require"

	"waybill/carrier"
	"waybill/outbox/internal/intent"
	"waybill/outbox/machine"
	"waybill/outbox/settle"
)

// TestLateLabelAndLaterCalls: somebody said of a call under way that it bought nothing, and another call was made whose outcome
// nobody knows. Then the first one's label comes. Where a person decides about the other, that stays so; where it would be
// sent again, the label saves that.
func TestLateLabelAndLaterCalls(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		first, then carrier.Capabilities
		account     string // of the later call
		want        intent.Completion
	}{
		"InDoubt":          {blind, blind, "SIM-1", intent.Fenced},
		"NowWithAKey":      {blind, keyed, "SIM-1", intent.Stored},
		"AtAnotherAccount": {keyed, keyed, "SIM-2", intent.Stored},
		"TheSameAgain":     {keyed, keyed, "SIM-1", intent.Stored},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			b := setup(t, c.first)
			_, id := b.accepted()
			first := b.claim(id)
			b.tryAgain(id)

			next := newFakeCarrier(t, c.then)
			next.account = c.account
			next.will(reply{charge: true, answer: unknown})
			later := setupOn(t, b.db, next)
			_ = later.work(id) // What it came to is in the tables.
			require.Equal(t, 1, b.row(id).OpenCalls)

			label := bought(first)
			label.Keyed = c.first.Key != nil
			got, err := b.box.intents.TryComplete(t.Context(), label)
			require.NoError(t, err)
			require.Equal(t, c.want, got)
			require.NoError(t, later.work(id))
			require.Equal(t, 1, next.callCount(), "nothing is sent again")
		})
	}
}

// tryAgain is a person who takes silence for proof, whatever the carrier's class.
func (b *testBundle) tryAgain(id uuid.UUID) {
	b.t.Helper()
	b.exec(`UPDATE idempotency_keys SET lease_token = NULL, locked_until = NULL`)
	b.exec(`UPDATE label_intents SET state = 'in_doubt', settled_by = 'person'`)
	require.NoError(b.t, settleWithoutKey(b.t.Context(), b.box, settle.Settlement{
		IntentID: id, Verdict: settle.TryAgain, Attempts: b.row(id).Attempts, Actor: "jane", Why: "nothing under this reference",
	}))
}

// soldTooDear is the answer to a call that sold a label above the price that was ordered.
func (b *testBundle) soldTooDear(c intent.Claim, caps carrier.Capabilities) intent.Result {
	it := bought(c)
	label := *it.Conclusion.Label
	label.Cost.Cents = 99900
	it.Conclusion = machine.ConcludeCall(c.Before, carrier.Result{
		Outcome: carrier.Unknown, Code: carrier.CodeOverPrice, Label: &label,
	}, caps, b.box.cfg.Policy)
	return it
}

// TestAKnownLabelIsNotBoughtAgain: the first call's label comes while a second call is under way, which then buys nothing.
func TestAKnownLabelIsNotBoughtAgain(t *testing.T) {
	t.Parallel()
	for name, answer := range map[string]func(*testBundle, intent.Claim) intent.Result{
		"AsOrdered": func(_ *testBundle, c intent.Claim) intent.Result { return bought(c) },
		"TooDear":   func(b *testBundle, c intent.Claim) intent.Result { return b.soldTooDear(c, blind) },
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			b := setup(t, blind)
			_, id := b.accepted()
			first := b.claim(id)
			b.tryAgain(id)
			b.carrier.will(reply{answer: notBought})
			b.carrier.onCall = func() {
				got, err := b.box.intents.TryComplete(t.Context(), answer(b, first))
				require.NoError(t, err)
				require.Equal(t, intent.Fenced, got)
			}
			require.Error(t, b.work(id), "there is something left to do")
			require.NoError(t, b.work(id))
			require.Equal(t, 1, b.carrier.callCount())
			require.Equal(t, machine.SettledByPerson, b.row(id).SettledBy)
		})
	}
}

// TestWhatIsSoldOtherwiseIsNotBoughtAgain: before the carrier is called again on somebody's word, the first call says that it
// did sell a label, only too dear.
func TestWhatIsSoldOtherwiseIsNotBoughtAgain(t *testing.T) {
	t.Parallel()
	b := setup(t, blind)
	_, id := b.accepted()
	c := b.claim(id)
	b.tryAgain(id)
	before := b.row(id).Attempts

	got, err := b.box.intents.TryComplete(t.Context(), b.soldTooDear(c, blind))
	require.NoError(t, err)
	require.Equal(t, intent.Fenced, got)
	require.NoError(t, b.work(id))
	require.Zero(t, b.carrier.callCount())
	row := b.row(id)
	require.Equal(t, []any{machine.InDoubt, machine.SettledByPerson}, []any{row.State, row.SettledBy})
	require.Greater(t, row.Attempts, before, "whoever has looked before that must look again")
}

// TestWhatIsSoldOtherwiseStopsAPreparation: the next call is being prepared when the first one says that it sold a label. Whoever
// prepares it buys nothing, dies or not, and a person can decide.
func TestWhatIsSoldOtherwiseStopsAPreparation(t *testing.T) {
	t.Parallel()
	for name, expired := range map[string]bool{"ThatIsAlive": false, "ThatStalls": true} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			b, c, _ := setupTwoSteps(t)
			_, id := b.accepted()
			first, err := b.box.claim(t.Context(), id, c)
			require.NoError(t, err)
			b.tryAgain(id)

			c.onMade = func() {
				if expired {
					b.expireLease(id)
				}
				_, err := b.box.intents.TryComplete(t.Context(), b.soldTooDear(first, byLookup))
				require.NoError(t, err)
			}
			for range 2 {
				_ = b.work(id) // What it came to is in the tables.
			}
			require.Zero(t, c.callCount())
			row := b.row(id)
			require.Equal(t, []any{machine.InDoubt, machine.SettledByPerson, false}, []any{row.State, row.SettledBy, row.Leased})
			require.NoError(t, settleWithoutKey(t.Context(), b.box, settle.Settlement{
				IntentID: id, Verdict: settle.GiveUp, Attempts: row.Attempts, Actor: "jane", Why: "voided",
			}))
		})
	}
}
