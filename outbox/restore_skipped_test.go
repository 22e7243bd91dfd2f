package outbox

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"waybill/carrier"
	"waybill/outbox/accept"
	"waybill/outbox/machine"
	"waybill/outbox/settle"
)

// skippingLast returns an order whose last alternative the API has skipped.
func skippingLast(first accept.Submission, choices ...string) accept.Submission {
	s := version(first, 1, choices...)
	s.Fallbacks.Choices[len(choices)-2].Skip = []string{"unsuitable_shipment", "unsuitable_billing"}[len(choices)%2]
	return s
}

func setupEveryClass(t *testing.T) *restoreRig {
	t.Helper()
	searched := carrier.Capabilities{Search: &carrier.Search{Reprints: true}}
	r := setupRestore(t, map[string]carrier.Capabilities{"c": byLookup, "key": keyed, "blind": blind, "x": searched, "y": searched})
	r.search()
	return r
}

// Release 0.4 skipped no alternative, so an order that it lost may have been bought at any of them.
func TestRestoreFromBeforeAlternativesWereSkipped(t *testing.T) {
	t.Parallel()
	for route, needsReview := range map[string]struct{ lost, fresh bool }{
		"sim b/express":   {false, false},
		"sim sim/express": {false, false},
		"sim c b":         {false, false},
		"key b":           {false, true},
		"sim y/express":   {false, true},
		"x y":             {false, true},
		"sim blind":       {true, true},
		"sim key":         {true, true},
	} {
		for lost, review := range map[bool]bool{true: needsReview.lost, false: needsReview.fresh} {
			t.Run(fmt.Sprint(route, " lost=", lost), func(t *testing.T) {
				t.Parallel()
				r, first, choices := setupEveryClass(t), submission(), strings.Fields(route)
				r.backUp()
				seller := choices[0]
				if lost {
					unskipped := version(first, 1, choices...)
					r.refuse(unskipped, len(choices)-1)
					seller = r.order(unskipped).Carrier
					clear(r.ledger.refused)
				}
				r.upgradeNow()
				r.restore()

				got := r.order(skippingLast(first, choices...))
				require.Equal(t, review, got.SettledBy == machine.SettledByPerson)
				if review {
					verdict := settle.Settlement{IntentID: got.ID, Verdict: settle.TryAgain, Actor: "ops", Why: "portal"}
					if lost {
						verdict.Verdict, verdict.Account, verdict.Label = settle.Bought, strings.ToUpper(seller), &r.ledger.labels[0].Label
					}
					require.NoError(t, settleWithoutKey(t.Context(), r.box, verdict))
					r.drain()
					got = r.intent(got.ID)
				}
				require.Equal(t, machine.Purchased, got.State)
				require.Equal(t, seller, got.Carrier)
				r.requireLedger(1, "T1")
			})
		}
	}
}

func TestRecoveryNeverBuysASkippedAlternative(t *testing.T) {
	t.Parallel()
	for _, cheapest := range []bool{false, true} {
		t.Run(fmt.Sprint("cheapest=", cheapest), func(t *testing.T) {
			t.Parallel()
			r, s := setupEveryClass(t), skippingLast(submission(), "sim", "c", "b")
			s.Fallbacks.Cheapest = cheapest
			r.backUp()
			r.upgradeNow()
			r.restore()
			r.refuse(s, 2)
			require.Equal(t, machine.Rejected, r.order(s).State)
			r.requireLedger(0)
		})
	}
}

func TestALaterRestoreIgnoresSkippedAlternatives(t *testing.T) {
	t.Parallel()
	r := setupEveryClass(t)
	r.upgradeNow()
	r.backUp()
	r.restore()
	require.Equal(t, machine.Purchased, r.order(skippingLast(submission(), "sim", "blind")).State)
	r.requireLedger(1, "T1")
}

// upgradeNow dates the migration after which workers of release 0.4 can no longer buy.
func (r *restoreRig) upgradeNow() {
	r.exec(`UPDATE schema_migrations SET applied_at = now() WHERE version = 75`)
}
