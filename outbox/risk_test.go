package outbox

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"waybill/carrier"
	"waybill/outbox/accept"
	"waybill/outbox/accountstate"
	"waybill/outbox/machine"
	"waybill/outbox/purchase"
	"waybill/outbox/query"
	"waybill/outbox/settle"
)

// setupRisk returns an order that has not been sent yet, at an account whose searches and lookups lag.
func setupRisk(t *testing.T, caps carrier.Capabilities) *searchBundle {
	t.Helper()
	b := setupSearch(t, carrier.Search{})
	b.carrier.caps, b.carrier.hidden, b.carrier.risked = canVoid(caps), true, 1
	b.use(map[string]purchase.Account{"sim": {Carrier: b.carrier, Timeout: 20 * time.Second}})
	return b
}

func withSearch() carrier.Capabilities {
	return carrier.Capabilities{Search: &carrier.Search{Reprints: true}}
}

func withLookup(byKey bool) carrier.Capabilities {
	return carrier.Capabilities{Lookup: &carrier.Lookup{Lag: time.Minute, ByKey: byKey}}
}

// loseResponse has the carrier sell the order's label without a response.
func (b *searchBundle) loseResponse() {
	b.t.Helper()
	b.carrier.will(soldButLost())
	_ = b.work(b.id) // The job of a keyed or lookup account asks to run again.
	require.Equal(b.t, 1, b.count(`SELECT open_calls FROM label_intents WHERE intent_id = $1`, b.id))
}

// sellSlowly has the carrier sell the order's label, and returns a function that stores the response.
func (b *searchBundle) sellSlowly() (respond func()) {
	b.t.Helper()
	c := b.claim(b.id)
	label := b.carrier.charge(carrier.Purchase{Reference: c.Order.Reference, Shipment: c.Order.Shipment})
	sale := machine.ConcludeCall(c.Before, carrier.Result{Outcome: carrier.Bought, Label: &label}, b.carrier.caps, b.box.cfg.Policy)
	result := c.Result(sale, time.Now())
	return func() {
		_, err := b.box.intents.TryComplete(b.t.Context(), *result)
		require.NoError(b.t, err)
	}
}

// requestReview stands for lookups that have failed too often.
func (b *searchBundle) requestReview() {
	b.t.Helper()
	b.exec(`UPDATE label_intents SET settled_by = 'person' WHERE intent_id = $1`, b.id)
}

// replace cancels the order, buys the next version, and lets a worker notice.
func (b *searchBundle) replace(next accept.Submission) {
	b.t.Helper()
	require.ErrorIs(b.t, b.box.Orders.MayOrder(b.t.Context(), next), accept.ErrVersionConflict)
	b.cancel(b.id)
	require.NoError(b.t, b.box.EnqueueSearches(b.t.Context()))
	require.False(b.t, b.intent().State.Final(), "a cancellation alone accepts no risk")
	require.NoError(b.t, b.box.Orders.MayOrder(b.t.Context(), next))
	a := b.accept(next)
	require.Equal(b.t, accept.Accepted, a.Kind)
	require.Empty(b.t, b.waiting(a.IntentID).Reason)
	require.NoError(b.t, b.work(a.IntentID))
	require.Equal(b.t, machine.Purchased, b.testBundle.intent(a.IntentID).State)
	require.NoError(b.t, b.box.EnqueueSearches(b.t.Context()))
}

// reveal ends the carrier's lag, and runs the pursuit.
func (b *searchBundle) reveal() {
	b.t.Helper()
	b.step()
	b.carrier.hidden = false
	b.exec(`UPDATE risked_calls SET next_at = now() WHERE next_at IS NOT NULL`)
	require.NoError(b.t, b.box.EnqueueSearches(b.t.Context()))
	require.Equal(b.t, 1, b.count(`SELECT count(*) FROM river_job WHERE kind = 'search_label'`))
	b.pursue()
}

// requireFirstVoided checks that the carrier voids the order's first label and no other, and that the caller never got it.
func (b *searchBundle) requireFirstVoided() {
	b.t.Helper()
	first := b.carrier.sold[b.intent().Reference][0]
	require.NoError(b.t, b.voidLatest())
	require.Len(b.t, b.carrier.voids, 1)
	require.Equal(b.t, first.ID, b.carrier.voids[0].LabelID)
	delivered, _, err := b.box.Labels(b.t.Context(), b.order.CallerID, query.LabelFilter{}, query.Page{Limit: 10})
	require.NoError(b.t, err)
	require.Len(b.t, delivered, 1)
	require.NotEqual(b.t, first.TrackingNo, delivered[0].TrackingNo)
}

// exits are the ways in which people leave a doubt without proof and get a label.
var exits = map[string]func(*searchBundle){
	"Replaced": func(b *searchBundle) {
		b.replace(version(b.order, 2))
		require.Equal(b.t, machine.EndCancelled, b.intent().End)
	},
	"TryAgain": func(b *searchBundle) {
		require.NoError(b.t, b.verdict(settle.TryAgain, 0))
		require.NoError(b.t, b.work(b.id))
	},
}

func TestRiskedLabelIsVoided(t *testing.T) {
	t.Parallel()
	for name, leave := range exits {
		for class, caps := range map[string]carrier.Capabilities{"Search": withSearch(), "Lookup": withLookup(false)} {
			t.Run(name+class, func(t *testing.T) {
				t.Parallel()
				b := setupRisk(t, caps)
				b.loseResponse()
				if caps.Lookup != nil {
					b.requestReview()
				}
				leave(b)
				b.reveal()
				b.requireFirstVoided()
				risk := b.risk()
				require.Equal(t, []int{1, 1, 1}, []int{risk.Calls, risk.Found, risk.Voided})
				require.NotContains(t, b.events(), "intent.in_doubt")
			})
		}
		t.Run(name+"LateResponse", func(t *testing.T) {
			t.Parallel()
			b := setupRisk(t, carrier.Capabilities{})
			respond := b.sellSlowly()
			b.expireLease(b.id)
			require.NoError(t, b.work(b.id))
			leave(b)
			b.pursue()
			require.Zero(t, b.count(`SELECT count(*) FROM risked_calls WHERE next_at IS NOT NULL`), "there is nothing to ask")
			respond()
			respond() // The first commit's outcome was unknown.
			b.requireFirstVoided()
			require.Equal(t, 1, b.risk().Voided)
		})
	}
}

func TestRiskedLabelIsListedIfItMayBeInUse(t *testing.T) {
	t.Parallel()
	for name, leave := range map[string]func(*searchBundle){
		"GiveUp": func(b *searchBundle) { require.NoError(b.t, b.verdict(settle.GiveUp, 0)) },
		"KnownToTheOperator": func(b *searchBundle) {
			b.carrier.hidden = false
			b.step()
			exits["TryAgain"](b)
		},
		"Restored": func(b *searchBundle) {
			exits["TryAgain"](b)
			b.recover(time.Now())
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			b := setupRisk(t, carrier.Capabilities{Search: &carrier.Search{}})
			b.loseResponse()
			leave(b)
			b.reveal()
			require.Empty(t, b.discarded())
			require.Equal(t, []string{b.carrier.sold[b.intent().Reference][0].TrackingNo}, b.risk().Kept)
		})
	}
}

func TestRiskedCallSparesTheReprintsOfItsKey(t *testing.T) {
	t.Parallel()
	b := setupRisk(t, withLookup(true))
	b.loseResponse()
	b.requestReview()
	exits["TryAgain"](b)
	b.pursue()
	require.Equal(t, 1, b.count(`SELECT count(*) FROM risked_calls WHERE searches = 0 AND next_at IS NULL`))
}

func TestRiskedCallOfARemovedAccountIsPursuedFor90Days(t *testing.T) {
	t.Parallel()
	b := setupRisk(t, carrier.Capabilities{})
	b.loseResponse()
	require.NoError(t, b.verdict(settle.GiveUp, 0))
	b.searcher = b.box.NewSearcher(nil)
	b.exec(`UPDATE risked_calls SET risked_at = now() - interval '91 days'`)
	b.pursue()
	require.Equal(t, 1, b.count(`SELECT count(*) FROM risked_calls WHERE next_at IS NULL`))
}

func TestRiskedByPeopleLeavesTheDailyLimit(t *testing.T) {
	t.Parallel()
	for name, leave := range exits {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			b := setupRisk(t, withSearch())
			b.shipAnyway(600)
			b.attempted()
			b.loseResponse()
			leave(b)
			b.exec(`UPDATE risked_calls SET risked_at = now() + interval '1 hour'`) // Midnight may pass during the test.
			b.order, b.id = b.accepted()
			b.loseResponse()
			require.Equal(t, machine.Pending, b.searchAMinute().State)
			require.EqualValues(t, 1200, b.risk().RiskedCents)
		})
	}
}

func TestRiskKeepsItsReservedPrice(t *testing.T) {
	t.Parallel()
	const reserved, price = 900, 600 // Without any known price, a call in doubt counts for 10% of the spend limit.
	for name, tt := range map[string]struct {
		leave   func(*searchBundle)
		counted int
	}{
		"Replaced": {exits["Replaced"], reserved},
		"TryAgain": {exits["TryAgain"], 0}, // An operator has found the call unsold.
		"ShippedAnyway": {func(b *searchBundle) {
			b.shipAnyway(2000)
			require.Equal(b.t, machine.Pending, b.searchAMinute().State)
			require.Equal(b.t, reserved, b.charged())
			require.NoError(b.t, b.work(b.id))
		}, reserved},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			b := setupRisk(t, withSearch())
			b.limitSpend(10 * reserved)
			b.loseResponse()
			require.Equal(t, reserved, b.charged())
			tt.leave(b)
			require.EqualValues(t, reserved, b.risk().RiskedCents)
			require.Equal(t, tt.counted+price, b.charged())
			b.reveal()
			require.Equal(t, tt.counted+price, b.charged(), "the label that was found must not count again")
		})
	}
}

func TestALargeSpendLimitDoesNotPreventShippingAnyway(t *testing.T) {
	t.Parallel()
	b := setupRisk(t, withSearch())
	b.limitSpend(1_000_000)
	b.loseResponse()
	b.shipAnyway(2000)
	require.Equal(t, machine.Pending, b.searchAMinute().State)
}

// charged returns how much of the spend limit is used.
func (b *searchBundle) charged() int {
	b.t.Helper()
	return b.count(`SELECT ` + accountstate.ChargedSQL + ` + ` + accountstate.InFlightSQL + ` FROM carrier_accounts AS a`)
}

func TestReplacedOrderEndsWithProofIfItCan(t *testing.T) {
	t.Parallel()
	for name, caps := range map[string]carrier.Capabilities{"Keyed": {Key: &carrier.Key{}}, "Lookup": withLookup(false), "InFlight": {}} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			b := setupRisk(t, caps)
			if name == "InFlight" {
				respond := b.sellSlowly()
				b.replace(version(b.order, 2))
				respond()
			} else {
				b.loseResponse()
				b.replace(version(b.order, 2))
				b.carrier.hidden = false
				require.NoError(t, b.work(b.id))
			}
			require.Equal(t, machine.EndCancelled, b.intent().End)
			require.Zero(t, b.count(`SELECT count(*) FROM risked_calls`))
			b.requireFirstVoided()
		})
	}
}

func TestReplacedOrderStaysInReviewIfALabelWasShown(t *testing.T) {
	t.Parallel()
	b := setupRisk(t, withSearch())
	b.loseResponse()
	b.carrier.hidden, b.carrier.searchErr = false, fmt.Errorf("scanned: %w", carrier.ErrInconclusive)
	b.step()
	b.replace(version(b.order, 2))
	require.Equal(t, machine.SettledByPerson, b.intent().SettledBy)
}

func TestAReturnDoesNotReplaceAnOrderInDoubt(t *testing.T) {
	t.Parallel()
	b := setupRisk(t, blind)
	b.loseResponse()
	b.requestReview()
	back := version(b.order, 2)
	back.Shipment.Return = true
	b.replace(back)
	require.Equal(t, machine.SettledByPerson, b.intent().SettledBy)
}

func TestReplacedOrderAndARestore(t *testing.T) {
	t.Parallel()
	t.Run("Concerned", func(t *testing.T) {
		t.Parallel()
		b := setupRisk(t, withSearch())
		b.loseResponse()
		b.cancel(b.id)
		b.recover(time.Now())
		b.exec(`UPDATE recoveries SET ended_at = now(), ended_by = 'ops', ended_why = 'done'`)
		require.NoError(t, b.work(b.id))
		next := version(b.order, 2)
		require.ErrorIs(t, b.box.Orders.MayOrder(t.Context(), next), accept.ErrVersionConflict)
		id := b.accept(next).IntentID
		require.Error(t, b.work(id))
		require.Equal(t, "earlier_version", b.waiting(id).Reason)
		require.NoError(t, b.box.EnqueueSearches(t.Context()))
		require.Equal(t, machine.InDoubt, b.intent().State)
		require.Equal(t, 1, b.carrier.callCount())
	})
	t.Run("NewDuringTheRecovery", func(t *testing.T) {
		t.Parallel()
		b := setupRisk(t, withSearch())
		b.recover(time.Now().Add(-2 * time.Hour))
		b.exec(`UPDATE recoveries SET began_at = began_at - interval '1 hour'`)
		b.order = submission()
		b.order.FirstSentAt = b.clock()
		b.id = b.accept(b.order).IntentID
		b.loseResponse()
		b.cancel(b.id)
		require.NoError(t, b.work(b.accept(version(b.order, 2)).IntentID))
		require.Len(t, b.carrier.sold, 2)
	})
}

func TestReplacedOrderDoesNotHoldUpVoidPrevious(t *testing.T) {
	t.Parallel()
	b := setupRisk(t, withSearch())
	require.NoError(t, b.work(b.id))
	first := b.carrier.sold[b.intent().Reference][0]
	b.id = b.accept(version(b.order, 2)).IntentID
	b.loseResponse()
	third := version(b.order, 3)
	third.VoidPrevious = true
	b.replace(third)
	require.NoError(t, b.voidLatest())
	require.Equal(t, first.ID, b.carrier.voids[0].LabelID)
}

func TestReplacedShipmentMayBeSplit(t *testing.T) {
	t.Parallel()
	b := setupRisk(t, withSearch())
	s := submission()
	b.id = b.accept(ofParcels(s, 1, 3, 1)).IntentID
	b.loseResponse()
	b.replace(ofParcels(s, 2, 1, 2))
	require.Equal(t, machine.EndCancelled, b.intent().End)
}
