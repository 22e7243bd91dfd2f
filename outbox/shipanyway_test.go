package outbox

import (
	"errors"
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"waybill/carrier"
	"waybill/outbox/accountstate"
	"waybill/outbox/machine"
	"waybill/outbox/purchase"
	"waybill/outbox/query"
	"waybill/outbox/recovery"
	"waybill/outbox/settle"
	"waybill/outbox/void"
)

// setupShipAnyway returns an order whose first call is in doubt and hidden from searches, at an account that ships anyway.
func setupShipAnyway(t *testing.T, limitCents int64, replies ...reply) *searchBundle {
	t.Helper()
	b := setupSearch(t, carrier.Search{Reprints: true}, replies...)
	b.carrier.hidden, b.carrier.risked = true, 2
	b.shipAnyway(limitCents)
	return b
}

func (b *searchBundle) shipAnyway(limitCents int64) {
	setting := machine.ShipAnyway{After: time.Minute, DailyLimitCents: limitCents}
	b.searcher = b.box.NewSearcher(map[string]purchase.Account{"sim": {Carrier: b.carrier, Timeout: time.Minute, ShipAnyway: setting}})
}

// searchAMinute takes the steps at 0, 2, 10, 30 and 60 seconds.
func (b *searchBundle) searchAMinute() query.Intent {
	b.t.Helper()
	for range 4 {
		require.Equal(b.t, machine.InDoubt, b.step().State)
	}
	return b.step()
}

// pursue takes the next step of the search for a risked call.
func (b *searchBundle) pursue() {
	b.t.Helper()
	b.exec(`DELETE FROM river_job`)
	b.exec(`UPDATE risked_calls SET next_at = now() WHERE next_at IS NOT NULL`)
	b.runSearch()
}

func (b *searchBundle) risk() accountstate.Risk {
	b.t.Helper()
	risks, err := b.box.Accounts.Risks(b.t.Context(), time.Hour)
	require.NoError(b.t, err)
	require.Len(b.t, risks, 1)
	risks[0].RiskedTodayCents = 0 // Midnight may pass during the test.
	return risks[0]
}

func TestShipAnywayVoidsTheFirstLabelWhenItAppears(t *testing.T) {
	t.Parallel()
	b := setupShipAnyway(t, 10000, soldButLost())
	require.Equal(t, machine.Pending, b.searchAMinute().State)
	require.Equal(t, 1, b.count(`SELECT count(*) FROM river_job WHERE kind = 'buy_label'`))

	b.carrier.hidden = false
	b.pursue()
	require.Empty(t, b.discarded(), "while the order is unfinished, a match may be the next call's label")

	require.NoError(t, b.work(b.id))
	sold := b.carrier.sold[b.intent().Reference]
	require.Len(t, sold, 2)
	b.exec(`DELETE FROM idempotency_keys`)
	b.exec(`UPDATE risked_calls SET next_at = now()`)
	require.NoError(t, b.box.EnqueueSearches(t.Context()))
	require.Equal(t, 1, b.count(`SELECT count(*) FROM river_job WHERE kind = 'search_label'`))
	b.pursue()
	b.pursue()
	require.NoError(t, b.voidLatest())

	delivered, err := b.box.AnyLabel(t.Context(), b.intent().LabelID)
	require.NoError(t, err)
	require.Equal(t, []any{sold[1].TrackingNo, void.None}, []any{delivered.TrackingNo, delivered.VoidState})
	require.Len(t, b.carrier.voids, 1)
	require.Equal(t, sold[0].ID, b.carrier.voids[0].LabelID)
	require.Equal(t, []string{"intent.purchased"}, b.events(), "nobody was asked, and the caller sees one label")
	require.Equal(t, accountstate.Risk{Carrier: "sim", Calls: 1, RiskedCents: 1000, Found: 1, Voided: 1}, b.risk())
}

func TestShipAnywayVoidsNothingThatMayBeOnTheParcel(t *testing.T) {
	t.Parallel()
	for name, tt := range map[string]struct {
		first   reply
		arrange func(*searchBundle)
	}{
		"FirstCallSoldNothing": {neverSold(), func(*searchBundle) {}},
		"DeliveredLabelUnderAnotherNumber": {neverSold(), func(b *searchBundle) {
			l := &b.carrier.sold[b.intent().Reference][0]
			l.ID, l.TrackingNo = "0"+l.ID, "0"+l.TrackingNo
		}},
		"Scanned": {soldButLost(), func(b *searchBundle) { b.carrier.searchErr = fmt.Errorf("scanned: %w", carrier.ErrInconclusive) }},
		"AnotherAddress": {soldButLost(), func(b *searchBundle) {
			b.carrier.sold[b.intent().Reference][0].ShipTo = &carrier.Address{PostalCode: "10001"}
		}},
		"Restored": {soldButLost(), func(b *searchBundle) {
			require.NoError(b.t, recoveries(b.box).Begin(b.t.Context(), recovery.Restore{LostSince: time.Now(), Actor: "ops", Why: "restored"}))
		}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			b := setupShipAnyway(t, 10000, tt.first)
			b.searchAMinute()
			require.NoError(t, b.work(b.id))
			b.carrier.hidden = false
			tt.arrange(b)
			for range 10 {
				b.pursue()
			}
			require.Zero(t, b.count(`SELECT count(*) FROM risked_calls WHERE next_at IS NOT NULL`))
			require.Zero(t, b.count(`SELECT count(*) FROM labels WHERE void_state <> 'none' OR lost_no > 0`))
		})
	}
}

func TestShipAnywayVoidsNothingAfterASettlement(t *testing.T) {
	t.Parallel()
	b := setupShipAnyway(t, 10000, soldButLost(), neverSold())
	b.searchAMinute()
	require.NoError(t, b.work(b.id))
	require.NoError(t, b.verdict(settle.GiveUp, 0))
	b.carrier.hidden = false
	b.step()
	b.pursue()
	require.Empty(t, b.discarded(), "the operator may have printed it in the portal")
	require.Equal(t, "risked_label_not_voided", b.intent().LastReason)
}

func TestShipAnywayDeliversOneOfTwoLostLabels(t *testing.T) {
	t.Parallel()
	b := setupShipAnyway(t, 10000, soldButLost(), soldButLost())
	b.searchAMinute()
	require.NoError(t, b.work(b.id))
	b.carrier.hidden = false
	require.Equal(t, machine.Purchased, b.step().State)
	b.pursue()
	require.Len(t, b.discarded(), 1)
	require.Equal(t, 1, b.count(`SELECT count(*) FROM labels WHERE void_state = 'none'`))
}

func TestShipAnywayHasLimits(t *testing.T) {
	t.Parallel()
	t.Run("DailyAmount", func(t *testing.T) {
		t.Parallel()
		b := setupShipAnyway(t, 1199, neverSold())
		b.attempted()
		b.exec(`
			INSERT INTO risked_calls (intent_id, call_no, carrier, account, reference, service, key_generation, cents, risked_at)
			VALUES (gen_random_uuid(), 1, 'sim', 'SIM-1', '', '', 1, 600, now() + interval '1 hour')`)
		intent := b.searchAMinute()
		require.Equal(t, []any{machine.SettledByPerson, "risk_limit_reached"}, []any{intent.SettledBy, intent.LastReason})
		b.shipAnyway(1200)
		require.Equal(t, machine.Pending, b.step().State, "the review ends with its cause")
	})
	t.Run("CallsPerOrder", func(t *testing.T) {
		t.Parallel()
		b := setupShipAnyway(t, 10000, neverSold(), neverSold(), neverSold())
		b.carrier.findErr = errors.New("503")
		for range 2 {
			require.Equal(t, machine.Pending, b.searchAMinute().State)
			require.NoError(t, b.work(b.id))
		}
		require.Equal(t, machine.SettledByPerson, b.searchAMinute().SettledBy)
		require.Equal(t, 2, b.risk().Calls)
	})
	t.Run("RefusedSearch", func(t *testing.T) {
		t.Parallel()
		b := setupShipAnyway(t, 10000, soldButLost())
		b.carrier.findErr = fmt.Errorf("status 403: %w", carrier.ErrSearchRefused)
		intent := b.searchAMinute()
		require.Equal(t, []any{machine.SettledByPerson, "search_refused"}, []any{intent.SettledBy, intent.LastReason})
		b.carrier.findErr = nil
		require.Equal(t, machine.Pending, b.step().State, "the review ends with its cause")
	})
	t.Run("LostWithARestore", func(t *testing.T) {
		t.Parallel()
		b := setupShipAnyway(t, 10000)
		require.NoError(t, recoveries(b.box).Begin(t.Context(), recovery.Restore{LostSince: time.Now(), Actor: "ops", Why: "restored"}))
		require.NoError(t, b.work(b.id))
		require.Equal(t, machine.SettledByPerson, b.searchAMinute().SettledBy)
		require.Zero(t, b.count(`SELECT count(*) FROM risked_calls`))
	})
	t.Run("Restore", func(t *testing.T) {
		t.Parallel()
		b := setupShipAnyway(t, 10000, soldButLost())
		require.NoError(t, recoveries(b.box).Begin(t.Context(), recovery.Restore{LostSince: time.Now(), Actor: "ops", Why: "restored"}))
		require.NoError(t, b.work(b.id))
		for range 10 {
			require.Equal(t, machine.InDoubt, b.step().State)
		}
		require.Equal(t, 1, b.carrier.callCount())
	})
}

func TestShipAnywayAppliesToSpentSearches(t *testing.T) {
	t.Parallel()
	b := setupSearch(t, carrier.Search{Reprints: true}, neverSold())
	for range 10 {
		b.step()
	}
	b.exec(`UPDATE carrier_calls SET recorded_at = recorded_at - interval '25 hours'`)
	require.NoError(t, b.searcher.ResumeSpent(t.Context()))
	require.Nil(t, b.intent().NextSearch, "the setting is off")
	b.shipAnyway(10000)
	require.NoError(t, b.searcher.ResumeSpent(t.Context()))
	require.Equal(t, machine.Pending, b.step().State)
}

func TestShipAnywayEndsACancelledOrder(t *testing.T) {
	t.Parallel()
	b := setupShipAnyway(t, 10000, soldButLost())
	_, err := b.box.Cancel(t.Context(), b.order.CallerID, b.id, "")
	require.NoError(t, err)
	b.searchAMinute()
	require.NoError(t, b.work(b.id))
	require.Equal(t, machine.EndCancelled, b.intent().End)
	b.carrier.hidden = false
	b.pursue()
	require.Equal(t, void.Requested, b.discarded()[0].VoidState)
	require.Equal(t, 1, b.carrier.callCount())
}

func TestARiskedCallCountsTowardsTheSpendLimit(t *testing.T) {
	t.Parallel()
	b := setupShipAnyway(t, 10000, neverSold())
	b.searchAMinute()
	require.NoError(t, b.box.Accounts.Register(t.Context(), "sim", 1000))
	b.exec(`UPDATE risked_calls SET risked_at = now() + interval '1 hour'`) // Midnight may pass during the test.
	b.requireParks(b.id)
	require.Equal(t, "spend_limit", b.waiting(b.id).Reason)
}
