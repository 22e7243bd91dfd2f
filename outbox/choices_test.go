package outbox

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"
	"uuid"

	"github.com/stretchr/testify/require"

	"waybill/carrier"
	"waybill/outbox/accept"
	"waybill/outbox/internal/dispatch/policy"
	"waybill/outbox/machine"
	"waybill/outbox/purchase"
	"waybill/outbox/query"
)

// decisions returns the timeline's entries about choices.
func (b *testBundle) decisions(id uuid.UUID) (entries []string) {
	b.t.Helper()
	timeline, err := b.box.Timeline(b.t.Context(), "fulfilment", id)
	require.NoError(b.t, err)
	for _, e := range timeline {
		if e.Carrier != "" {
			entries = append(entries, strings.TrimSuffix(fmt.Sprint(e.Outcome, " ", e.Carrier, " ", e.Reason, " ", e.CostCents), " 0"))
		}
	}
	return entries
}

func throttled(d time.Duration) reply {
	return reply{answer: carrier.Result{Outcome: carrier.NotBought, AccountFault: carrier.Throttled, RetryAfter: d}}
}

func TestShortThrottleIsWaitedOut(t *testing.T) {
	t.Parallel()
	b, spare, s := setupFailover(t, blind)
	id := b.accept(s).IntentID
	b.carrier.will(throttled(policy.ShortThrottle - time.Second))
	for range 3 {
		requireSnooze(t, b.work(id))
	}
	other := b.parked(func(o *accept.Submission) { o.Fallbacks = s.Fallbacks })
	require.Equal(t, "throttled", b.waiting(other).Reason)
	require.Empty(t, b.released())
	b.age(id, time.Minute)
	require.NoError(t, b.work(other))
	require.NoError(t, b.work(id))
	require.Zero(t, spare.callCount())
}

func TestLongThrottleIsLeft(t *testing.T) {
	t.Parallel()
	for name, replies := range map[string][]reply{
		"One":      {throttled(time.Hour)},
		"Repeated": {throttled(20 * time.Second), throttled(20 * time.Second)},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			b, spare, s := setupFailover(t, blind)
			id := b.accept(s).IntentID
			b.carrier.will(replies...)
			for i := range replies {
				b.age(id, time.Duration(i)*20*time.Second)
				requireSnooze(t, b.work(id))
			}
			require.NoError(t, b.work(id))
			require.Equal(t, 1, spare.charges())
			require.Equal(t, []string{"skipped sim throttled", "failed_over spare failed_over"}, b.decisions(id))
		})
	}
}

func TestOrderNeverMovesToAHeldAccount(t *testing.T) {
	t.Parallel()
	for _, resumed := range []string{"sim", "spare"} {
		t.Run(resumed, func(t *testing.T) {
			t.Parallel()
			b, _, s := setupFailover(t, blind)
			b.pause("sim")
			b.pause("spare")
			id := b.accept(s).IntentID
			b.requireParks(id)
			require.Empty(t, b.decisions(id))
			require.Empty(t, b.released())
			b.resume(resumed)
			require.Equal(t, []uuid.UUID{id}, b.released())
			require.NoError(t, b.work(id))
			require.Equal(t, resumed, b.intent(id).Carrier)
		})
	}
}

func TestOrderReturnsAfterTheAlternativeRefuses(t *testing.T) {
	t.Parallel()
	b, spare, s := setupFailover(t, keyed)
	id := b.accept(s).IntentID
	b.carrier.will(slices.Repeat([]reply{{answer: notBought}}, 3)...)
	spare.will(reply{answer: rejected})
	b.workOn(id, 10)
	require.Equal(t, 1, b.carrier.charges())
	require.Equal(t, 1, spare.callCount())
	require.NotEqual(t, b.carrier.calls[0].CarrierKey, b.carrier.calls[3].CarrierKey)
	require.Equal(t, []string{"skipped sim failing", "failed_over spare failed_over", "skipped spare refused", "returned sim returned"}, b.decisions(id))
}

func TestRefusedChoiceIsNotTriedAgain(t *testing.T) {
	t.Parallel()
	b, spare, s := setupFailover(t, blind)
	b.warm()
	b.pause("spare")
	id := b.accept(s).IntentID
	b.carrier.will(reply{answer: rejected})
	b.workOn(id, 4)
	require.Equal(t, query.Waiting{Reason: "paused", Carrier: "spare"}, b.waiting(id))
	require.Empty(t, b.released())
	b.resume("spare")
	spare.will(reply{answer: rejected})
	require.NoError(t, b.work(id))
	require.Equal(t, machine.EndRefused, b.intent(id).End)
	require.Equal(t, 1, b.carrier.callCount())
}

func TestEachChoiceHasOneCallBudget(t *testing.T) {
	t.Parallel()
	b, spare, s := setupFailover(t, blind, func(c *Config) { c.Policy.MaxCalls = 7 })
	id := b.accept(s).IntentID
	b.always(notBought)
	spare.will(slices.Repeat([]reply{{answer: notBought}}, 20)...)
	b.workOn(id, 40)
	require.Equal(t, machine.EndUnavailable, b.intent(id).End)
	require.Equal(t, []int{7, 7}, []int{b.carrier.callCount(), spare.callCount()})
}

// setupCheapest returns an order whose cheap choice, "spare", has a request limit and no slot yet.
func setupCheapest(t *testing.T, dear func(carrier.Carrier) carrier.Carrier) (*testBundle, *fakeCarrier, uuid.UUID) {
	t.Helper()
	b, spare := setup(t, blind, frozen), newFakeCarrier(t, blind)
	b.use(map[string]purchase.Account{
		"sim":   {Carrier: dear(b.carrier), Timeout: time.Second},
		"spare": {Carrier: quoting{spare, "spare", 600}, Timeout: time.Second, RequestsPerMinute: slowRate},
	})
	b.exec(`INSERT INTO carrier_request_slots VALUES ('spare', now())`)
	s := submission()
	s.Fallbacks = &accept.Fallbacks{Choices: []accept.Choice{{Carrier: "spare", Shipment: s.Shipment}}, Cheapest: true}
	return b, spare, b.accept(s).IntentID
}

type brokenRater struct{ carrier.Carrier }

func (brokenRater) Rates(context.Context, carrier.Shipment) ([]carrier.Rate, error) {
	return nil, errPlanted
}

func TestCheapestWaitsForItsQuote(t *testing.T) {
	t.Parallel()
	for want, dear := range map[string]func(carrier.Carrier) carrier.Carrier{
		"quoted sim quoted 900":     func(c carrier.Carrier) carrier.Carrier { return quoting{c.(*fakeCarrier), "sim", 900} },
		"unquoted sim no_rates":     func(c carrier.Carrier) carrier.Carrier { return c },
		"unquoted sim quote_failed": func(c carrier.Carrier) carrier.Carrier { return brokenRater{c} },
	} {
		t.Run(want, func(t *testing.T) {
			t.Parallel()
			b, spare, id := setupCheapest(t, dear)
			for range 2 { // for the quote, and for the purchase
				b.requireParks(id)
				require.Equal(t, []string{"spare", "request_limit"}, []string{b.waiting(id).Carrier, b.waiting(id).Reason})
				b.nextSlot()
				require.Equal(t, []uuid.UUID{id}, b.released())
				b.nextSlot() // The released slot may have passed.
				_ = b.work(id)
				b.exec(`UPDATE carrier_request_slots SET last_at = now()`)
			}
			require.Equal(t, 1, spare.charges())
			require.Zero(t, b.carrier.callCount())
			require.Equal(t, []string{want, "quoted spare quoted 600", "ranked spare choices_ranked 600"}, b.decisions(id))
		})
	}
}

func TestCheapestDoesNotWaitForALongThrottle(t *testing.T) {
	t.Parallel()
	b, _, id := setupCheapest(t, func(c carrier.Carrier) carrier.Carrier { return quoting{c.(*fakeCarrier), "sim", 900} })
	b.requireParks(id)
	b.exec(`INSERT INTO carrier_accounts (carrier, throttled_at, throttled_until) VALUES ('spare', now(), now() + interval '1 hour')`)
	b.workOn(id, 2)
	require.Equal(t, 1, b.carrier.charges())
	require.Equal(t, []string{"quoted sim quoted 900", "unquoted spare throttled", "ranked sim choices_ranked 900"}, b.decisions(id))
}

func TestQueuedOrderReturnsToAResumedAccount(t *testing.T) {
	t.Parallel()
	b, spare, _ := setupCheapest(t, func(c carrier.Carrier) carrier.Carrier { return c })
	b.pause("sim")
	id := b.parked(func(s *accept.Submission) {
		s.Fallbacks = &accept.Fallbacks{Choices: []accept.Choice{{Carrier: "spare", Shipment: s.Shipment}}}
	})
	require.Equal(t, "spare", b.intent(id).Carrier)
	require.Empty(t, b.released())
	b.resume("sim")
	require.NoError(t, b.work(id))
	require.Zero(t, spare.callCount())
	require.Equal(t, []string{"skipped sim paused", "failed_over spare failed_over", "returned sim returned"}, b.decisions(id))
}

func TestCheapestReturnsToARecoveredCarrier(t *testing.T) {
	t.Parallel()
	b, spare, s := setupFailover(t, blind)
	s.Fallbacks.Cheapest = true
	order := func() query.Intent {
		next := submission()
		next.Fallbacks = s.Fallbacks
		id := b.accept(next).IntentID
		for range 2 { // to rank, and to buy
			_ = b.work(id)
		}
		return b.intent(id)
	}
	spare.will(slices.Repeat([]reply{{answer: unknown}}, policy.DefaultDoubtBudget/2)...)
	for range policy.DefaultDoubtBudget / 2 {
		require.Equal(t, machine.InDoubt, order().State)
	}
	during := order()
	require.Equal(t, "sim", during.Carrier)
	require.Contains(t, b.decisions(during.ID), "unquoted spare carrier_down")
	b.age(during.ID, time.Hour)
	b.dispatch() // It probes the account.
	for range 2 {
		after := order()
		require.Equal(t, []any{machine.Purchased, "spare"}, []any{after.State, after.Carrier})
	}
}

func TestOneOrderMovesForATrial(t *testing.T) {
	t.Parallel()
	b, _, _ := setupCheapest(t, func(c carrier.Carrier) carrier.Carrier { return c })
	b.exec(`INSERT INTO carrier_accounts (carrier, fault, fault_at, trial_at) VALUES ('sim', 'out_of_funds', now() - interval '1 hour', now() + interval '1 minute')`)
	withSpare := func(s *accept.Submission) {
		s.Fallbacks = &accept.Fallbacks{Choices: []accept.Choice{{Carrier: "spare", Shipment: s.Shipment}}}
	}
	first, second, third := b.parked(withSpare), b.parked(withSpare), b.parked(withSpare)
	b.age(first, time.Hour)
	require.Equal(t, []uuid.UUID{first}, b.released())
	require.NoError(t, b.work(first))
	require.ElementsMatch(t, []uuid.UUID{second, third}, b.released())
}

func TestKeyedOrderLooksUpInOrderToMove(t *testing.T) {
	t.Parallel()
	b, spare, s := setupFailover(t, carrier.Capabilities{Key: keyed.Key, Lookup: byLookup.Lookup})
	id := b.accept(s).IntentID
	b.always(unknown)
	b.workOn(id, 15)
	require.Equal(t, 3, b.carrier.callCount())
	require.GreaterOrEqual(t, b.carrier.finds, 3)
	require.Equal(t, 1, spare.charges())
}

// recovering is a carrier whose quotes fail until it is told otherwise.
type recovering struct {
	quoting

	err *error
}

func (r recovering) Rates(ctx context.Context, s carrier.Shipment) ([]carrier.Rate, error) {
	if *r.err != nil {
		return nil, *r.err
	}
	return r.quoting.Rates(ctx, s)
}

// setupOutage returns a function that ranks and parks an order. Its cheap choice, "sim", cannot quote until
// *quoteErr is cleared, and the dear one, "spare", allows no further purchase.
func setupOutage(t *testing.T) (b *testBundle, quoteErr *error, order func() uuid.UUID) {
	t.Helper()
	b, quoteErr = setup(t, blind), new(errPlanted)
	b.use(map[string]purchase.Account{
		"sim":   {Carrier: recovering{quoting{b.carrier, "sim", 600}, quoteErr}, Timeout: time.Second},
		"spare": {Carrier: quoting{newFakeCarrier(t, blind), "spare", 2900}, Timeout: time.Second, RatePerSecond: 0.001},
	})
	b.exec(`INSERT INTO dispatch_accounts (carrier, memory) VALUES ('spare', jsonb_build_object('last_purchase', now()))`)
	return b, quoteErr, func() uuid.UUID {
		s := submission()
		s.Fallbacks = &accept.Fallbacks{Choices: []accept.Choice{{Carrier: "spare", Shipment: s.Shipment}}, Cheapest: true}
		id := b.accept(s).IntentID
		requireSnooze(t, b.work(id))
		b.exec(`
			UPDATE label_intents SET choices = regexp_replace(choices::text, '"requote_at":"\d+', '"requote_at":"2996')::json
			WHERE intent_id = $1`, id) // A slow machine must not make the quote due.
		b.requireParks(id)
		require.Equal(t, "spare", b.intent(id).Carrier)
		return id
	}
}

func TestWaitingOrderQuotesARecoveredCarrier(t *testing.T) {
	t.Parallel()
	b, quoteErr, order := setupOutage(t)
	b.exec(`
		INSERT INTO dispatch_accounts (carrier, memory)
		VALUES ('sim', jsonb_build_object('failures', 10, 'trial_at', now() + interval '1 minute'))`)
	first := order()
	b.exec(`ANALYZE dispatch_tickets`) // With one row, Postgres plans a nested loop, which repeats a limited subquery.
	second, third := order(), order()
	require.Empty(t, b.released())

	b.age(first, time.Hour)
	require.Equal(t, []uuid.UUID{first}, b.released())
	requireSnooze(t, b.work(first))
	require.Equal(t, 1, b.count(`SELECT count(*) FROM dispatch_accounts WHERE (memory ->> 'trial_at')::timestamptz > now() - interval '1 minute'`),
		"the failed quote was the trial")

	*quoteErr = nil
	b.age(first, time.Hour)
	for _, id := range []uuid.UUID{second, third} {
		b.workOn(id, 3)
		require.Equal(t, []any{machine.Purchased, "sim"}, []any{b.row(id).State, b.intent(id).Carrier})
	}
}

func TestWaitingOrderRepeatsAFailedQuote(t *testing.T) {
	t.Parallel()
	b, quoteErr, order := setupOutage(t)
	id := order()
	require.Equal(t, 1, b.count(`SELECT count(wake_at) FROM dispatch_tickets`))
	*quoteErr = nil
	b.exec(`UPDATE label_intents SET choices = replace(choices::text, '"2996', '"2000')::json; UPDATE dispatch_tickets SET wake_at = now()`)
	b.workOn(id, 3)
	require.Equal(t, 1, b.carrier.charges())
	require.Equal(t, "ranked sim choices_ranked 600", b.decisions(id)[5])
}

func TestBatchIsBoughtAsItIsQuoted(t *testing.T) {
	t.Parallel()
	b, _, first := setupCheapest(t, func(c carrier.Carrier) carrier.Carrier { return c })
	s := submission()
	s.Fallbacks = &accept.Fallbacks{Choices: []accept.Choice{{Carrier: "spare", Shipment: s.Shipment}}, Cheapest: true}
	second := b.accept(s).IntentID
	b.exec(`UPDATE label_intents SET created_at = now()`)
	b.requireParks(first)
	b.requireParks(second)
	for range 2 { // for the quote, and for the purchase
		b.nextSlot()
		require.Equal(t, []uuid.UUID{first}, b.released())
		b.nextSlot()
		_ = b.work(first)
		b.exec(`UPDATE carrier_request_slots SET last_at = now()`)
		_ = b.work(first)
	}
	require.Equal(t, machine.Purchased, b.row(first).State)
}

func TestQuietPeriodCountsFromTheLastResponse(t *testing.T) {
	t.Parallel()
	for name, firstReturns := range map[string]bool{"AllCallsReturned": true, "AWorkerMayBePaused": false} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			b := setup(t, carrier.Capabilities{Key: keyed.Key, Lookup: byLookup.Lookup})
			_, id := b.accepted()
			b.always(unknown)
			if firstReturns {
				requireRetry(t, b.work(id))
			} else {
				b.exec(`UPDATE label_intents SET calls = 3, unbegun = 3, first_called_at = now()`) // for a lease of four minutes
				b.claimed(id)
				b.expireLease(id)
			}
			requireRetry(t, b.work(id))
			requireRetry(t, b.work(id))
			require.Equal(t, firstReturns, b.count(`SELECT count(*) FROM label_intents WHERE open_calls = 3 AND last_call_until <= now()`) == 1)
		})
	}
}
