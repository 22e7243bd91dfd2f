package outbox

import (
	"context"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"waybill/carrier"
	"waybill/outbox/accept"
	"waybill/outbox/machine"
	"waybill/outbox/purchase"
	"waybill/outbox/recovery"
	"waybill/outbox/settle"
)

// quoting is a named carrier that quotes one price.
type quoting struct {
	*fakeCarrier

	name  string
	cents int64
}

func (q quoting) Name() string { return q.name }

func (q quoting) Rates(_ context.Context, s carrier.Shipment) ([]carrier.Rate, error) {
	if q.cents == 0 {
		return nil, carrier.ErrNoRates
	}
	return []carrier.Rate{{Service: s.Service, Cost: carrier.Money{Cents: q.cents, Currency: "USD"}}}, nil
}

// setupFailover returns an order for "sim" that falls back to the returned carrier.
func setupFailover(t *testing.T, caps carrier.Capabilities, options ...option) (*testBundle, *fakeCarrier, accept.Submission) {
	t.Helper()
	b, spare := setup(t, caps, options...), newFakeCarrier(t, blind)
	spare.account = "SPARE-1"
	b.use(map[string]purchase.Account{
		"sim":   {Carrier: quoting{b.carrier, "sim", 900}, Timeout: time.Second},
		"spare": {Carrier: quoting{spare, "spare", 600}, Timeout: time.Second},
	})
	s := submission()
	s.Fallbacks = &accept.Fallbacks{Choices: []accept.Choice{{Carrier: "spare", Shipment: s.Shipment}}}
	s.Fallbacks.Choices[0].Shipment.Service = "express"
	return b, spare, s
}

func TestFailover(t *testing.T) {
	t.Parallel()
	for name, tt := range map[string]struct {
		caps         carrier.Capabilities
		reply        reply
		calls, spare int
		want         machine.State
	}{
		"Rejected":        {blind, reply{answer: rejected}, 1, 1, machine.Purchased},
		"Unavailable":     {blind, reply{answer: notBought}, 3, 1, machine.Purchased},
		"OutOfFunds":      {blind, reply{answer: carrier.Result{Outcome: carrier.NotBought, AccountFault: carrier.OutOfFunds}}, 1, 1, machine.Purchased},
		"ProvedByLookups": {byLookup, reply{answer: unknown}, 1, 1, machine.Purchased},
		"NotIfFound":      {byLookup, reply{charge: true, answer: unknown}, 1, 0, machine.Purchased},
		"NotIfUnknown":    {blind, reply{answer: unknown}, 1, 0, machine.InDoubt},
		"NotAfterACharge": {canVoid(blind), reply{answer: tooDear()}, 1, 0, machine.Rejected},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			b, spare, s := setupFailover(t, tt.caps)
			// On a slow machine, a trial purchase could otherwise become due before the order has moved.
			b.exec(`INSERT INTO dispatch_accounts (carrier, memory) VALUES ('sim', jsonb_build_object('trial_at', now() + interval '1 minute'))`)
			id := b.accept(s).IntentID
			b.carrier.will(slices.Repeat([]reply{tt.reply}, 10)...)
			spare.onCall = func() { require.Equal(t, "spare", b.intent(id).Carrier, "the choice is committed first") }
			b.workOn(id, 10)
			require.Equal(t, tt.want, b.row(id).State)
			require.Equal(t, tt.calls, b.carrier.callCount())
			require.Equal(t, tt.spare, spare.callCount())
			require.Equal(t, tt.spare, b.count(`SELECT count(*) FROM labels WHERE (carrier, account, service) = ('spare', 'SPARE-1', 'express')`))
		})
	}
	for name, change := range map[string]func(*testBundle, *accept.Submission){
		"Cheapest":       func(_ *testBundle, s *accept.Submission) { s.Fallbacks.Cheapest = true },
		"QuoteOverLimit": func(_ *testBundle, s *accept.Submission) { s.Shipment.MaxCostCents = new(int64(899)) },
		"Paused": func(b *testBundle, _ *accept.Submission) {
			require.NoError(b.t, b.box.Accounts.Pause(b.t.Context(), "sim", "ops", ""))
		},
	} {
		t.Run("WithoutACall/"+name, func(t *testing.T) {
			t.Parallel()
			b, spare, s := setupFailover(t, blind)
			change(b, &s)
			b.workOn(b.accept(s).IntentID, 5)
			require.Zero(t, b.carrier.callCount())
			require.Equal(t, 1, spare.charges())
		})
	}
	t.Run("NotWhileACallIsOpen", func(t *testing.T) {
		t.Parallel()
		b, spare, s := setupFailover(t, keyed)
		id := b.accept(s).IntentID
		b.carrier.will(reply{charge: true, answer: unknown})
		b.always(notBought)
		b.workOn(id, 6)
		require.NoError(t, b.box.Accounts.Pause(t.Context(), "sim", "ops", ""))
		b.workOn(id, 3)
		require.Equal(t, 6, b.row(id).Calls)
		require.Equal(t, 1, b.row(id).OpenCalls)
		require.Zero(t, spare.callCount())
	})
	t.Run("AfterARestoreNeedsReview", func(t *testing.T) {
		t.Parallel()
		b, spare, s := setupFailover(t, keyed)
		id := b.accept(s).IntentID
		require.NoError(t, recoveries(b.box).Begin(t.Context(), recovery.Restore{LostSince: time.Now().Add(-time.Hour), Actor: "ops", Why: "restore"}))
		b.workOn(id, 5)
		require.Zero(t, b.carrier.callCount()+spare.callCount())
		found := settle.Settlement{IntentID: id, Verdict: settle.Bought, Carrier: "third\x00", Account: "SPARE-1", Label: dearLabel(), Actor: "ops", Why: "portal"}
		require.ErrorIs(t, settleWithoutKey(t.Context(), b.box, found), settle.ErrOtherAccount)
		found.Carrier = "spare"
		require.NoError(t, settleWithoutKey(t.Context(), b.box, found))
		require.Contains(t, string(b.accept(s).Body), `"carrier":"spare"`)
	})
}

func TestQuoteChecksThePriceLimitDuringARecovery(t *testing.T) {
	t.Parallel()
	b, _, s := setupFailover(t, byLookup)
	s.Fallbacks, s.Shipment.MaxCostCents = nil, new(int64(899))
	b.recover(b.clock())
	id := b.accept(s).IntentID
	for range 7 {
		_ = b.work(id) // It fails until the lookups have proved that no label exists.
		b.exec(`UPDATE label_intents SET last_call_until = last_call_until - interval '1 day', last_lookup_at = last_lookup_at - interval '1 day'`)
	}
	require.Contains(t, b.requireEnded(s, machine.EndOverPrice), "9.00 USD")
	require.Zero(t, b.carrier.callCount())
}

func TestQuoteChecksThePriceLimit(t *testing.T) {
	t.Parallel()
	b, _, s := setupFailover(t, blind)
	s.Fallbacks, s.Shipment.MaxCostCents = nil, new(int64(899))
	require.NoError(t, b.work(b.accept(s).IntentID))
	require.Contains(t, b.requireEnded(s, machine.EndOverPrice), "9.00 USD")
	require.Zero(t, b.carrier.callCount())

	s = submission()
	s.Shipment.MaxCostCents = new(int64(900))
	require.NoError(t, b.work(b.accept(s).IntentID))
	require.Equal(t, 1, b.carrier.charges())
}
