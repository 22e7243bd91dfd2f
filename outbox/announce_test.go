package outbox

import (
	"strings"
	"testing"
	"uuid"

	"github.com/stretchr/testify/require"

	"waybill/carrier"
	"waybill/outbox/machine"
	"waybill/outbox/settle"
	"waybill/test/testdb"
)

// listen makes an endpoint that hears of a caller's events of these types; of all, if none is named.
func (b *testBundle) listen(callerID string, types ...string) uuid.UUID {
	b.t.Helper()
	id := uuid.New()
	b.exec(`INSERT INTO callers (caller_id) VALUES ($1) ON CONFLICT DO NOTHING`, callerID)
	b.exec(`
		INSERT INTO webhook_endpoints (endpoint_id, caller_id, url, types, secret)
		VALUES ($1, $2, 'https://example.com/' || $1::uuid, $3, decode(repeat('00', 32), 'hex'))`,
		id, callerID, append([]string{}, types...))
	return id
}

// announced are the types of events that are due to an endpoint, in the order in which they happened.
func (b *testBundle) announced(endpoint uuid.UUID) []string {
	b.t.Helper()
	return testdb.Column[string](b.t, b.db, `
		SELECT type FROM webhook_deliveries WHERE endpoint_id = $1 ORDER BY occurred_at`, endpoint)
}

const bells = `SELECT count(*) FROM river_job WHERE kind = 'send_events' AND (args ->> 'endpoint_id')::uuid = $1`

func TestEveryEndIsAnnounced(t *testing.T) {
	t.Parallel()

	t.Run("Purchased", func(t *testing.T) {
		t.Parallel()
		b := setup(t, keyed)
		endpoint := b.listen("fulfilment")
		_, id := b.accepted()
		require.Empty(t, b.announced(endpoint), "to be accepted is no end")
		require.NoError(t, b.work(id))
		require.NoError(t, b.work(id), "a job that comes again changes nothing")
		require.Equal(t, []string{"intent.purchased"}, b.announced(endpoint))
		require.Equal(t, 1, b.count(bells, endpoint))
	})

	t.Run("RejectedAndFailed", func(t *testing.T) {
		t.Parallel()
		b := setup(t, keyed, func(c *Config) { c.Policy.MaxCalls = 1 })
		endpoint := b.listen("fulfilment")
		for _, outcome := range []carrier.Outcome{carrier.Rejected, carrier.NotBought} {
			b.carrier.will(reply{answer: carrier.Result{Outcome: outcome}})
			_, id := b.accepted()
			b.workUntilSettled(id)
		}
		require.Equal(t, []string{"intent.rejected", "intent.failed"}, b.announced(endpoint))
	})

	t.Run("InDoubtOnceAPersonHasToDecideAndThenTheDecision", func(t *testing.T) {
		t.Parallel()
		b := setup(t, blind)
		endpoint := b.listen("fulfilment")
		b.carrier.will(reply{charge: true, answer: unknown})
		_, id := b.accepted()
		b.workUntilSettled(id)
		require.Equal(t, []string{"intent.in_doubt"}, b.announced(endpoint))
		require.NoError(t, settleWithoutKey(t.Context(), b.box, settle.Settlement{
			IntentID: id, Verdict: settle.GiveUp, Actor: "ops", Why: "the invoice of the day",
		}))
		require.Equal(t, []string{"intent.in_doubt", "intent.failed"}, b.announced(endpoint))
	})

	t.Run("LeftToAPersonByWhoeverTookOver", func(t *testing.T) {
		t.Parallel()
		b := setup(t, blind)
		endpoint := b.listen("fulfilment")
		_, id := b.accepted()
		b.claimed(id)
		b.expireLease(id)
		require.NoError(t, b.work(id))
		require.Equal(t, machine.InDoubt, b.row(id).State)
		require.Equal(t, []string{"intent.in_doubt"}, b.announced(endpoint))
	})

	t.Run("ADoubtThatIsLookedUpIsNoEnd", func(t *testing.T) {
		t.Parallel()
		b := setup(t, byLookup)
		endpoint := b.listen("fulfilment")
		b.carrier.will(reply{charge: true, answer: unknown})
		_, id := b.accepted()
		require.Error(t, b.work(id))
		require.Equal(t, machine.InDoubt, b.row(id).State)
		require.Empty(t, b.announced(endpoint))
		b.workUntilSettled(id)
		require.Equal(t, []string{"intent.purchased"}, b.announced(endpoint))
	})

	t.Run("Voids", func(t *testing.T) {
		t.Parallel()
		v, _ := setupVoiding(t)
		endpoint := v.listen(v.order.CallerID)
		v.carrier.voidAnswers = []carrier.VoidResult{
			{State: carrier.VoidUnknown}, {State: carrier.Voided}, {State: carrier.VoidRefused},
		}
		for range 2 {
			_, label := v.bought()
			v.ask(label.ID)
			_ = v.work(label.ID) // The first is told nothing at first.
			require.NoError(t, v.work(label.ID))
		}
		require.Equal(t, []string{"intent.purchased", "label.voided", "intent.purchased", "label.void_refused"}, v.announced(endpoint))
		_, label := v.bought()
		v.ask(label.ID)
		v.failLastAttempt(label.ID)
		require.Equal(t, "label.void_in_doubt", v.announced(endpoint)[5])
	})
}

func TestOnlyWhoListensHears(t *testing.T) {
	t.Parallel()
	b := setup(t, keyed)
	all, some := b.listen("fulfilment"), b.listen("fulfilment", "label.voided", "intent.rejected")
	disabled, others := b.listen("fulfilment"), b.listen("returns")
	b.exec(`UPDATE webhook_endpoints SET disabled_at = now() WHERE endpoint_id = $1`, disabled)
	b.carrier.will(reply{charge: true}, reply{answer: carrier.Result{Outcome: carrier.Rejected}})
	for range 2 {
		b.attempted()
	}
	require.Equal(t, []string{"intent.purchased", "intent.rejected"}, b.announced(all))
	require.Equal(t, []string{"intent.rejected"}, b.announced(some))
	require.Empty(t, b.announced(disabled))
	require.Empty(t, b.announced(others))
	require.Equal(t, 2, b.count(`SELECT count(DISTINCT event_id) FROM webhook_deliveries`), "an event has one id for all")
}

// TestWhoDoesNotListenPaysNothing: without an endpoint, a purchase only checks for one, in a batch that it
// sends anyway. Another caller's endpoint changes nothing.
func TestWhoDoesNotListenPaysNothing(t *testing.T) {
	t.Parallel()
	db, ear := overheard(t)
	b := setupOn(t, db, newFakeCarrier(t, keyed))
	b.listen("returns")
	id := b.attempted()
	require.Equal(t, machine.Purchased, b.row(id).State)
	asked := 0
	for _, s := range ear.heard() {
		if strings.Contains(s.sql, "webhook_") && !strings.Contains(s.sql, "INSERT INTO webhook_endpoints") {
			require.Contains(t, s.sql, "SELECT EXISTS (SELECT 1 FROM webhook_endpoints", "the completion checks for endpoints, and nothing else does")
			asked++
		}
	}
	require.Equal(t, 1, asked)
}

// TestRingForEvents: what is due by now has a job soon, whatever became of the first one, and what is not
// has none.
func TestRingForEvents(t *testing.T) {
	t.Parallel()
	b := setup(t, keyed)
	endpoint := b.listen("fulfilment")
	b.attempted()
	rings := func() int {
		b.exec(`DELETE FROM river_job`)
		require.NoError(t, b.box.Maintenance.RequeueEvents(t.Context()))
		return b.count(bells, endpoint)
	}
	require.Equal(t, 1, rings())
	b.exec(`UPDATE webhook_deliveries SET next_at = now() + interval '1 minute'`)
	require.Zero(t, rings(), "it was tried, or somebody is at it")
	b.exec(`UPDATE webhook_deliveries SET next_at = now()`)
	b.exec(`UPDATE webhook_endpoints SET rests_until = now() + interval '1 minute'`)
	require.Zero(t, rings(), "the endpoint rests")
	b.exec(`UPDATE webhook_endpoints SET rests_until = NULL, disabled_at = now()`)
	require.Zero(t, rings())
	b.exec(`UPDATE webhook_endpoints SET disabled_at = NULL`)
	b.exec(`UPDATE webhook_deliveries SET state = 'delivered', ended_at = now()`)
	require.Zero(t, rings())
}
