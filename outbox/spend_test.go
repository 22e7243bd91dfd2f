package outbox

import (
	"testing"
	"time"
	"uuid"

	"github.com/stretchr/testify/require"

	"waybill/carrier"
	"waybill/outbox/accountstate"
	"waybill/outbox/machine"
	"waybill/outbox/purchase"
	"waybill/outbox/settle"
)

// setupSpend returns a bundle with a daily limit, in a zone where it is about noon. Labels cost 600.
func setupSpend(t *testing.T, caps carrier.Capabilities, limit int64) *testBundle {
	t.Helper()
	b := setup(t, caps)
	b.limitSpend(limit)
	return b
}

func (b *testBundle) limitSpend(limit int64) {
	b.t.Helper()
	require.NoError(b.t, b.box.Accounts.Register(b.t.Context(), "sim", limit))
	b.exec(`UPDATE carrier_accounts SET limit_time_zone = format('UTC%s', to_char(extract(hour FROM now() AT TIME ZONE 'UTC') - 12, 'SG00'))`)
}

func (b *testBundle) requireSpend(state accountstate.State, spent, reserved int64) {
	b.t.Helper()
	all, err := b.box.Accounts.List(b.t.Context())
	require.NoError(b.t, err)
	require.Equal(b.t, []any{state, spent, reserved}, []any{all[0].State, all[0].SpentTodayCents, all[0].ReservedCents})
}

func TestDailySpendLimit(t *testing.T) {
	t.Parallel()
	b := setupSpend(t, keyed, 1200)
	b.attempted()
	b.attempted()
	id := b.parked()
	b.requireSpend(accountstate.SpendLimit, 1200, 0)
	require.Equal(t, "spend_limit", b.waiting(id).Reason)
	require.InDelta(t, 11.5, b.waiting(id).Estimate.Hours(), 0.6, "until midnight")
	b.exec(`UPDATE purchase_stats SET hour = hour - interval '14 hours'`)
	require.NoError(t, b.work(id))
	b.requireNothingHeld()
}

func TestOtherCurrenciesUseTheLimitButAreShownApart(t *testing.T) {
	t.Parallel()
	b := setupSpend(t, keyed, 1200)
	b.exec(`INSERT INTO purchase_stats VALUES (now(), 'sim', 'EUR', 0, 1, 0, 825, 0)`)
	b.attempted()
	b.requireSpend(accountstate.SpendLimit, 825, 0)
	spend, err := b.box.Accounts.SpendToday(t.Context())
	require.NoError(t, err)
	require.Equal(t, map[string]accountstate.Spend{"sim": {{Cents: 825, Currency: "EUR"}, {Cents: 600, Currency: "USD"}}}, spend)
}

func TestSpendDayFollowsTheTimeZone(t *testing.T) {
	t.Parallel()
	b := setupSpend(t, keyed, 1200)
	require.Error(t, b.box.Accounts.SetLimitTimeZone(t.Context(), "sim", "Mars/Olympus"))
	b.attempted()
	require.Zero(t, b.count(`SELECT (extract(epoch FROM hour) % 900)::integer FROM purchase_stats`))

	// Both zones are 45 minutes off the hour. In at least one of them, midnight is hours away.
	zone := "Asia/Kathmandu"
	if b.count(`SELECT extract(hour FROM now() AT TIME ZONE $1)::integer`, zone) > 21 {
		zone = "Pacific/Chatham"
	}
	require.NoError(t, b.box.Accounts.SetLimitTimeZone(t.Context(), "sim", zone))
	b.exec(`UPDATE purchase_stats SET hour = date_trunc('day', now(), $1)`, zone)
	b.requireSpend(accountstate.Active, 600, 0)
	b.exec(`UPDATE purchase_stats SET hour = hour - interval '15 minutes'`)
	b.requireSpend(accountstate.Active, 0, 0)
}

func TestCallsInFlightCountTowardsTheLimit(t *testing.T) {
	t.Parallel()
	b := setupSpend(t, blind, 2000)
	first, p := b.inFlight()
	var waiting []uuid.UUID
	for range 5 {
		waiting = append(waiting, b.parked())
	}
	require.Equal(t, "spend_reserved", b.waiting(waiting[0]).Reason, "the price is not known yet")
	require.NoError(t, b.finish(first, p))
	require.Equal(t, waiting[:3], b.released())
	b.requireSpend(accountstate.Active, 600, 1800)

	b.carrier.will(reply{answer: rejected})
	require.NoError(t, b.work(waiting[0]))
	require.Equal(t, waiting[3:4], b.released(), "a refusal frees its reservation")
	for _, id := range waiting[1:4] {
		require.NoError(t, b.work(id))
	}
	require.Empty(t, b.released())
	b.requireSpend(accountstate.SpendLimit, 2400, 0)
}

func TestCallsInDoubtCountTowardsTheLimit(t *testing.T) {
	t.Parallel()
	b := setupSpend(t, blind, 1000)
	b.use(map[string]purchase.Account{"sim": {Carrier: quoting{b.carrier, "sim", 700}, Timeout: time.Second}})
	b.always(unknown)
	doubtful := b.attempted()
	b.requireSpend(accountstate.Active, 0, 700) // The first label of a service is quoted.
	b.attempted()
	id := b.parked()
	require.Equal(t, accountstate.SpendLimit, b.intent(id).Hold)
	require.Empty(t, b.released())

	require.NoError(t, settleWithoutKey(t.Context(), b.box, settle.Settlement{IntentID: doubtful, Verdict: settle.GiveUp, Actor: "ops", Why: "not sold"}))
	b.requireSpend(accountstate.Active, 0, 700)
	require.Equal(t, []uuid.UUID{id}, b.released())
	require.Zero(t, b.count(`SELECT count(*) FROM spend_reservations WHERE intent_id = $1`, doubtful))
}

func TestOpenCallIsResolvedAtTheLimit(t *testing.T) {
	t.Parallel()
	both := carrier.Capabilities{Key: keyed.Key, Lookup: byLookup.Lookup}
	for name, tt := range map[string]struct {
		caps  carrier.Capabilities
		calls int
	}{"ByLookup": {both, 2}, "ByRepeat": {keyed, 3}} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			b := setupSpend(t, tt.caps, 600)
			b.carrier.will(reply{charge: true, answer: unknown})
			_, id := b.accepted()
			requireRetry(t, b.work(id))
			b.attempted()
			b.parked()
			require.NoError(t, b.work(id))
			require.Equal(t, machine.Purchased, b.row(id).State)
			require.Equal(t, tt.calls, b.carrier.callCount())
			b.requireSpend(accountstate.SpendLimit, 1200, 0)
		})
	}
}

func TestDeadWorkerStrandsNoReservation(t *testing.T) {
	t.Parallel()
	b := setupSpend(t, keyed, 1800)
	b.attempted()
	unsent, _ := b.inFlight()
	sent, _ := b.inFlight()
	b.claimed(sent)
	waiting := b.parked()
	require.Empty(t, b.released())

	b.expireLease(sent)
	b.exec(`UPDATE dispatch_permits SET expires_at = now()`)
	b.dispatch()
	b.requireSpend(accountstate.Active, 600, 600)
	require.NoError(t, b.work(waiting))
	require.NoError(t, b.work(sent))
	b.requireParks(unsent)
	b.requireSpend(accountstate.SpendLimit, 1800, 0)
	require.Zero(t, b.count(`SELECT (SELECT count(*) FROM dispatch_permits) + (SELECT count(*) FROM spend_reservations)`))
}

func TestLightParcelsDoNotPriceHeavyOnes(t *testing.T) {
	t.Parallel()
	b := setupSpend(t, blind, 10_000)
	b.attempted()
	for _, change := range []func(*carrier.Shipment){
		func(s *carrier.Shipment) { s.WeightG = 30_000 },
		func(s *carrier.Shipment) { s.Dimensions = &carrier.Dimensions{Length: 600, Width: 500, Height: 500} },
		func(s *carrier.Shipment) { s.ShipTo.Country = "CA" },
		func(s *carrier.Shipment) { s.Service = "overnight" },
	} {
		s := submission()
		change(&s.Shipment)
		id := b.accept(s).IntentID
		p, err := b.buyer.Route(t.Context(), jobOf(t.Context(), b.db, id))
		require.NoError(t, err)
		require.True(t, p.Permit.Unpriced)
		b.requireSpend(accountstate.Active, 600, 10_000)
		b.carrier.will(reply{answer: rejected})
		require.NoError(t, b.finish(id, p))
	}
}
