package outbox

import (
	"testing"

	"github.com/stretchr/testify/require"

	"waybill/carrier"
	"waybill/outbox/settle"
)

// TestTimeline: what became of an intent is told in its order, to its caller alone.
func TestTimeline(t *testing.T) {
	t.Parallel()
	b := setup(t, blind)
	b.carrier.will(reply{charge: true, answer: unknown})
	s, id := b.accepted()
	b.workUntilSettled(id)
	require.NoError(t, settleWithoutKey(t.Context(), b.box, settle.Settlement{
		IntentID: id, Verdict: settle.GiveUp, Actor: "ops", Why: "their support says so",
	}))
	events, err := b.box.Timeline(t.Context(), s.CallerID, id)
	require.NoError(t, err)
	require.Len(t, events, 2)
	require.Equal(t, []string{"buy", "settle"}, []string{events[0].Kind, events[1].Kind})
	require.Equal(t, []string{"unknown", "not_bought_give_up"}, []string{events[0].Outcome, events[1].Outcome})
	require.False(t, events[1].At.Before(events[0].At))

	events, err = b.box.Timeline(t.Context(), "returns", id)
	require.NoError(t, err)
	require.Empty(t, events)
}

// TestTimelineEndsWithThePurchase: the call that bought is told too, after those whose answers were lost, and what a
// look-up has found is not told twice.
func TestTimelineEndsWithThePurchase(t *testing.T) {
	t.Parallel()
	for name, tt := range map[string]struct {
		caps carrier.Capabilities
		told []string
	}{
		"ByACall":   {keyed, []string{"buy unknown", "buy bought"}},
		"ByALookUp": {byLookup, []string{"buy unknown", "find found"}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			b := setup(t, tt.caps)
			b.carrier.will(reply{charge: true, answer: unknown})
			s, id := b.accepted()
			b.workUntilSettled(id)
			events, err := b.box.Timeline(t.Context(), s.CallerID, id)
			require.NoError(t, err)
			var told []string
			for _, e := range events {
				told = append(told, e.Kind+" "+e.Outcome)
			}
			require.Equal(t, tt.told, told)
			events, err = b.box.Timeline(t.Context(), "returns", id)
			require.NoError(t, err)
			require.Empty(t, events)
		})
	}
}
