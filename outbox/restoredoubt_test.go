package outbox

import (
	"testing"
	"uuid"

	"github.com/stretchr/testify/require"

	"waybill/carrier"
	"waybill/outbox/accept"
	"waybill/outbox/machine"
	"waybill/outbox/query"
	"waybill/outbox/settle"
)

// setupSearchedRestore adds the blind accounts "x" and "y", whose searches print a label again.
func setupSearchedRestore(t *testing.T, shipAnyway ...string) *restoreRig {
	t.Helper()
	searched := carrier.Capabilities{Search: &carrier.Search{Reprints: true}}
	r := setupRestore(t, map[string]carrier.Capabilities{"x": searched, "y": searched})
	r.search(shipAnyway...)
	return r
}

// loseAtX submits an order whose first call sells the label T1 at "x", where searches do not show it.
func (r *restoreRig) loseAtX(choices ...string) (accept.Submission, uuid.UUID) {
	r.sellers["x"].loses, r.sellers["x"].hidden = 1, true
	s := version(submission(), 1, choices...)
	id := r.submit(s)
	r.round()
	require.Equal(r.t, machine.InDoubt, r.intent(id).State)
	return s, id
}

func (r *restoreRig) trackingNo(i query.Intent) string {
	r.t.Helper()
	label, err := r.box.AnyLabel(r.t.Context(), i.LabelID)
	require.NoError(r.t, err, "the intent is %s: %s", i.State, i.LastReason)
	return label.TrackingNo
}

func TestRestoreNeverDeliversTheLabelThatWasGivenUp(t *testing.T) {
	t.Parallel()
	for name, tt := range map[string]struct {
		choices   []string
		delivered bool
	}{
		"AlternativeWithLookups": {[]string{"x", "b"}, true},
		"BlindAlternative":       {[]string{"x", "y"}, false},
		"SameAccount":            {[]string{"x"}, false},
	} {
		for when, inBackup := range map[string]bool{"InDoubtInTheBackup": true, "LostEntirely": false} {
			t.Run(name+"/"+when, func(t *testing.T) {
				t.Parallel()
				r := setupSearchedRestore(t, "x")
				r.backUp()
				s, id := r.loseAtX(tt.choices...)
				if inBackup {
					r.backUp()
				}
				r.drain()
				require.Equal(t, "T2", r.trackingNo(r.intent(id)), "the order was shipped anyway")

				r.sellers["x"].hidden = false
				r.restore()
				repeated := r.order(s)
				if tt.delivered {
					require.Equal(t, "T2", r.trackingNo(repeated))
				} else {
					require.Equal(t, []any{machine.SettledByPerson, "lookup_found_several"}, []any{repeated.SettledBy, repeated.LastReason})
				}
				require.Len(t, r.ledger.labels, 2)
			})
		}
	}
}

func TestRestoreFindsTheLabelOfALostSettlement(t *testing.T) {
	t.Parallel()
	for _, seller := range []string{"x", "y", "b"} {
		t.Run(seller, func(t *testing.T) {
			t.Parallel()
			r := setupSearchedRestore(t)
			s, id := r.loseAtX("x", "y", "b")
			r.ledger.labels = nil // The call has sold nothing.
			r.drain()
			inReview := r.intent(id)
			require.Equal(t, machine.SettledByPerson, inReview.SettledBy)
			r.backUp()

			tryAgain := settle.Settlement{IntentID: id, Verdict: settle.TryAgain, Actor: "ops", Why: "not in the portal"}
			require.NoError(t, settleWithoutKey(t.Context(), r.box, tryAgain))
			r.refuse(s, map[string]int{"y": 1, "b": 2}[seller])
			r.drain()
			require.Equal(t, seller, r.ledger.labels[0].account)

			r.sellers["x"].hidden = false
			r.restore()
			require.ErrorIs(t, settleWithoutKey(t.Context(), r.box, tryAgain), settle.ErrNotSettleable, "the other accounts have not been asked yet")
			r.drain()
			require.Equal(t, "T1", r.trackingNo(r.intent(id)))
			r.requireLedger(1, "T1")
		})
	}
}

func TestRestoreReturnsAnUnchangedDoubtToReview(t *testing.T) {
	t.Parallel()
	r := setupSearchedRestore(t, "y")
	_, id := r.loseAtX("x", "b")
	r.drain()
	before := r.intent(id)
	r.backUp()
	r.restore()
	r.drain()

	after := r.intent(id)
	require.Equal(t, []any{machine.SettledByPerson, "x"}, []any{after.SettledBy, after.Carrier})
	require.Len(t, r.ledger.labels, 1)
	stale := settle.Settlement{IntentID: id, Verdict: settle.TryAgain, Attempts: before.Attempts, Actor: "ops", Why: "checked before the restore"}
	require.ErrorIs(t, settleWithoutKey(t.Context(), r.box, stale), settle.ErrNotSettleable)
}

func TestRestoreSearchesEachBlindChoice(t *testing.T) {
	t.Parallel()
	r := setupSearchedRestore(t)
	r.backUp()
	s := version(submission(), 1, "x", "y")
	r.refuse(s, 1)
	require.Equal(t, "y", r.order(s).Carrier)
	r.restore()
	require.Equal(t, "T1", r.trackingNo(r.order(s)))
	r.requireLedger(1, "T1")
}
