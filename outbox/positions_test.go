package outbox

import (
	"testing"
	"time"
	"uuid"

	"github.com/stretchr/testify/require"

	"waybill/internal/position"
	"waybill/outbox/accept"
	"waybill/outbox/accountstate"
	"waybill/outbox/query"
	"waybill/test/testdb"
)

// dispatchUnderSnapshot gives the dispatcher positions. With a frozen clock, it never scans from the start again.
func (b *testBundle) dispatchUnderSnapshot() {
	b.t.Helper()
	testdb.HoldSnapshot(b.t, b.db)
	b.exec(`
		WITH past AS (SELECT gen_random_uuid() AS id, now() - interval '1 hour' AS at FROM generate_series(1, $1)), tickets AS (
			INSERT INTO dispatch_tickets (kind, work_id, carrier, need, class, caller_id, since, idem_key, price_class, quote_cents, retries)
			SELECT 'past', id, 'sim', 1, 2, 'a', at, '', '', 0, 0 FROM past
		)
		INSERT INTO dispatch_permits (kind, work_id, carrier, purchase, slot_at, expires_at, granted_at)
		SELECT 'past', id, 'sim', true, at, at, at FROM past`, position.Cheap)
	b.exec(`DELETE FROM dispatch_tickets; DELETE FROM dispatch_permits`)
	b.dispatch()
	b.advance()
}

func (b *testBundle) advance() {
	b.t.Helper()
	require.NoError(b.t, b.box.dispatcher.Advance(b.t.Context()))
}

// orderedAgo backdates an order that has not been parked yet.
func (b *testBundle) orderedAgo(age time.Duration, s accept.Submission) uuid.UUID {
	b.t.Helper()
	id := b.accept(s).IntentID
	b.exec(`UPDATE label_intents SET created_at = now() - $2::interval WHERE intent_id = $1`, id, age)
	return id
}

func TestOrderOfServiceUnderASnapshot(t *testing.T) {
	t.Parallel()
	b, _ := setupLimited(t, byLookup)
	b.dispatchUnderSnapshot()
	low := b.parked(from("a", query.PriorityLow))
	a1, a2 := b.parked(from("a", "")), b.parked(from("a", ""))
	b.advance()
	b1, packer := b.parked(from("b", "")), b.parked(from("c", query.PriorityHigh))
	s := submission()
	s.CallerID = "a"
	old := b.orderedAgo(10*time.Minute, s)
	b.requireParks(old)

	require.Equal(t, 4, b.count(`SELECT jsonb_array_length(memory -> 'queues') FROM dispatch_accounts`), "positions are in use")
	require.Equal(t, 5, b.waiting(low).Ahead)
	require.Equal(t, 4, b.waiting(a2).Ahead)
	for _, want := range []uuid.UUID{packer, old, b1, a1, a2, low} {
		b.nextSlot()
		require.Equal(t, []uuid.UUID{want}, b.released())
		b.advance()
	}
}

func TestParkedOrderMovesAndWakesUnderASnapshot(t *testing.T) {
	t.Parallel()
	b, _, s := setupFailover(t, keyed, frozen)
	b.dispatchUnderSnapshot()
	b.pause("sim")
	b.pause("spare")
	routed, plain := b.orderedAgo(10*time.Minute, s), b.parked()
	b.requireParks(routed)
	b.advance()
	require.Empty(t, b.released())

	b.resume("spare")
	require.Equal(t, []uuid.UUID{routed}, b.released())
	b.exec(`UPDATE dispatch_tickets SET wake_at = now()`)
	require.Equal(t, []uuid.UUID{plain}, b.released())
}

func TestSpendLimitIsExactUnderASnapshot(t *testing.T) {
	t.Parallel()
	b := setup(t, keyed, frozen)
	b.limitSpend(2400)
	b.dispatchUnderSnapshot()
	b.attempted()
	b.exec(`UPDATE purchase_stats SET hour = hour - interval '1 hour'`)
	require.NoError(t, b.box.Accounts.SumSpend(t.Context()))
	require.Equal(t, 600, b.count(`SELECT subtotal_cents FROM carrier_accounts`))
	b.attempted()

	b.inFlight()
	sent, _ := b.inFlight()
	b.claimed(sent)
	b.advance()
	waiting := b.parked()
	require.Equal(t, "spend_reserved", b.waiting(waiting).Reason)

	b.expireLease(sent)
	b.exec(`UPDATE dispatch_permits SET expires_at = now()`)
	b.dispatch()
	b.requireSpend(accountstate.Active, 1200, 600)
	b.advance()
	require.NoError(t, b.work(waiting))
	b.requireSpend(accountstate.SpendLimit, 1800, 600)
}

func TestSpendLimitIsExactAfterTheClockIsSetBack(t *testing.T) {
	t.Parallel()
	now := time.Now()
	b := setup(t, keyed, func(c *Config) { c.Now = func() time.Time { return now } })
	b.limitSpend(1200)
	b.attempted()
	b.dispatchUnderSnapshot()

	// A minute passes while the database's clock is set back by as much. The call began halfway through.
	b.inFlight()
	b.exec(`UPDATE spend_reservations SET reserved_at = reserved_at - interval '30 seconds'`)
	now = now.Add(time.Minute)
	require.Equal(t, "spend_reserved", b.waiting(b.parked()).Reason)
}

func TestOnlyARecentSubtotalOfTodayCounts(t *testing.T) {
	t.Parallel()
	for change, want := range map[string]accountstate.State{
		`daily_limit_cents = 1000`:                         accountstate.SpendLimit,
		`subtotal_from = subtotal_from - interval '1 day'`: accountstate.Active,
		`subtotal_until = now() - interval '1 hour'`:       accountstate.Active,
		`subtotal_until = now() + interval '1 hour'`:       accountstate.Active,
	} {
		t.Run(change, func(t *testing.T) {
			t.Parallel()
			b := setupSpend(t, keyed, 1000)
			require.NoError(t, b.box.Accounts.SumSpend(t.Context()))
			b.exec(`UPDATE carrier_accounts SET subtotal_cents = 1000, ` + change)
			b.requireSpend(want, 0, 0)
		})
	}
}
