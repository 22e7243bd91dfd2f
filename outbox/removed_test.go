package outbox

import (
	"context"
	"testing"
	"time"
	"uuid"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/stretchr/testify/require"

	"waybill/outbox/accept"
	"waybill/outbox/accountstate"
	"waybill/outbox/internal/dispatch"
	"waybill/outbox/machine"
	"waybill/outbox/purchase"
	"waybill/outbox/query"
	"waybill/outbox/settle"
)

// runWorker records a live worker that has the account.
func (b *testBundle) runWorker(account string) {
	b.t.Helper()
	b.exec(`
		INSERT INTO processes (process_id, program, version, host, accounts, defaults, document_store, webhook_networks, release, seen_at)
		VALUES (gen_random_uuid(), 'worker', '', '', jsonb_build_object($1::text, '{}'::jsonb), '', '', '{}', '0.9.0', now() + interval '1 hour')`, account)
}

// withoutSim returns another worker on the database, which has only the account "spare".
func (b *testBundle) withoutSim(spare *fakeCarrier) *testBundle {
	b.t.Helper()
	require.NoError(b.t, b.box.Accounts.Register(b.t.Context(), "sim", 0))
	cfg, ctx := b.box.cfg, context.WithoutCancel(b.t.Context())
	cfg.Metrics = NewMetrics(prometheus.NewRegistry())
	box, err := New(ctx, b.db, cfg)
	require.NoError(b.t, err)
	b.t.Cleanup(func() { require.NoError(b.t, box.Close(ctx)) })
	other := &testBundle{t: b.t, db: b.db, box: box, carrier: spare}
	other.use(map[string]purchase.Account{"spare": {Carrier: quoting{spare, "spare", 600}, Timeout: time.Second}})
	return other
}

// awaitRemoval checks the accounts twice, a minute apart, and returns the removed ones.
func (b *testBundle) awaitRemoval() []accountstate.Removed {
	b.t.Helper()
	b.must(b.box.Purchases.CheckAccounts(b.t.Context()))
	b.exec(`UPDATE unserved_accounts SET since = since - interval '1 minute', checked_at = now() + interval '1 minute'`)
	b.must(b.box.Purchases.CheckAccounts(b.t.Context()))
	return b.removed()
}

func (b *testBundle) removed() []accountstate.Removed {
	b.t.Helper()
	removed, err := b.box.Accounts.Removed(b.t.Context())
	require.NoError(b.t, err)
	return removed
}

// removeSim replaces the worker with one that has only "spare", and lets the removal be noticed.
func (b *testBundle) removeSim(spare *fakeCarrier) *testBundle {
	b.t.Helper()
	other := b.withoutSim(spare)
	other.runWorker("spare")
	require.Len(b.t, other.awaitRemoval(), 1)
	return other
}

func TestAccountIsNotRemoved(t *testing.T) {
	t.Parallel()
	for name, arrange := range map[string]func(*testBundle){
		"WithoutWorkers":      func(b *testBundle) { b.exec(`DELETE FROM processes`) },
		"OnlyOutdatedWorkers": func(b *testBundle) { b.exec(`UPDATE processes SET release = NULL`) },
		"AnotherWorkerHasIt":  func(b *testBundle) { b.runWorker("sim") },
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			first, spare, s := setupFailover(t, keyed)
			id := first.accept(s).IntentID
			b := first.withoutSim(spare)
			b.runWorker("spare")
			arrange(b)
			require.Empty(t, b.awaitRemoval())
			require.Equal(t, purchase.UnknownAccountWait, requireSnooze(t, b.work(id)))
			require.Equal(t, "sim", b.intent(id).Carrier)
		})
	}
	t.Run("AtOnceOrAfterAnOutage", func(t *testing.T) {
		t.Parallel()
		b := setup(t, keyed).withoutSim(newFakeCarrier(t, keyed))
		b.runWorker("spare")
		b.must(b.box.Purchases.CheckAccounts(t.Context()))
		require.Empty(t, b.removed())
		b.exec(`UPDATE unserved_accounts SET since = now() - interval '1 hour', checked_at = now() - interval '1 hour'`)
		b.must(b.box.Purchases.CheckAccounts(t.Context()))
		require.Empty(t, b.removed())
	})
}

func TestRemovedAccountFailsOver(t *testing.T) {
	t.Parallel()
	for name, tt := range map[string]struct{ parked, cheapest, sparePaused bool }{
		"Queued": {}, "Cheapest": {cheapest: true}, "Parked": {parked: true}, "OnceTheAlternativeSells": {sparePaused: true},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			first, spare, s := setupFailover(t, keyed)
			s.Fallbacks.Cheapest = tt.cheapest
			id := first.accept(s).IntentID
			if tt.parked {
				first.pause("sim")
				first.pause("spare")
				first.requireParks(id)
				first.resume("spare")
			}
			b := first.removeSim(spare)
			if tt.sparePaused {
				b.pause("spare")
				b.requireParks(id)
				require.Empty(t, b.released())
				b.resume("spare")
			}
			if tt.parked || tt.sparePaused {
				require.Equal(t, []uuid.UUID{id}, b.released())
			}
			b.workOn(id, 5)
			require.Equal(t, machine.Purchased, b.row(id).State)
			require.Equal(t, []int{0, 1}, []int{first.carrier.callCount(), spare.callCount()})
			require.Equal(t, 1, b.count(`SELECT count(*) FROM carrier_calls WHERE (outcome, reason, choice_carrier) = ('skipped', 'not_configured', 'sim')`))
		})
	}
}

func TestOpenCallAtARemovedAccountNeedsReview(t *testing.T) {
	t.Parallel()
	for _, verdict := range []settle.Verdict{settle.Bought, settle.GiveUp, settle.TryAgain} {
		t.Run(string(verdict), func(t *testing.T) {
			t.Parallel()
			first, spare, s := setupFailover(t, byLookup)
			id := first.accept(s).IntentID
			first.carrier.will(reply{charge: verdict == settle.Bought, answer: unknown})
			requireSnooze(t, first.work(id))
			b := first.removeSim(spare)
			require.NoError(t, b.work(id))
			got := b.row(id)
			require.Equal(t, []any{machine.InDoubt, machine.SettledByPerson, 1, 0}, []any{got.State, got.SettledBy, got.OpenCalls, got.Jobs})
			require.Equal(t, 1, b.count(`SELECT count(*) FROM carrier_calls WHERE reason = 'account_removed'`))
			require.Equal(t, "1 order in doubt", b.removed()[0].Work())
			require.Zero(t, spare.callCount(), "an open call never moves")

			settlement := charged(id, "SIM-1")
			if settlement.Verdict = verdict; verdict != settle.Bought {
				settlement.Label, settlement.Account = nil, ""
			}
			require.NoError(t, settleWithoutKey(t.Context(), b.box, settlement))
			if verdict == settle.TryAgain {
				require.NoError(t, b.work(id))
				require.Equal(t, 1, spare.charges())
			}
			s.Parcel.LabelVersion++
			require.NoError(t, b.box.Orders.MayOrder(t.Context(), accept.Submission{CallerID: s.CallerID, Parcel: s.Parcel}))
			require.Equal(t, 1, b.eraseOrder("", itoa(s.Parcel.OrderID)))
		})
	}
}

func TestCallInFlightAtARemovedAccountIsLeftAlone(t *testing.T) {
	t.Parallel()
	first, spare, s := setupFailover(t, keyed)
	id := first.accept(s).IntentID
	first.claimed(id)
	b := first.removeSim(spare)
	requireSnooze(t, b.work(id))
	require.True(t, b.row(id).Leased)
	require.Equal(t, machine.Pending, b.row(id).State)
}

func TestOrderWaitsForARemovedAccount(t *testing.T) {
	t.Parallel()
	first := setup(t, keyed)
	b := first.removeSim(newFakeCarrier(t, keyed))
	waiting, cancelled := b.parked(), b.parked()
	expiring := b.parked(func(s *accept.Submission) { s.BuyBy = time.Now().Add(time.Hour) })
	require.Equal(t, query.Waiting{Reason: "account_removed", Carrier: "sim"}, b.waiting(waiting))
	require.Empty(t, b.released())
	require.NoError(t, b.box.Maintenance.Gauge(t.Context()))
	require.InDelta(t, 3, value(b.box.cfg.Metrics.maintenance.Removed.WithLabelValues("sim", "order")), 0)

	require.Equal(t, machine.EndCancelled, b.cancel(cancelled).End)
	require.Equal(t, 1, b.count(`SELECT count(*) FROM dispatch_tickets AS t JOIN label_intents AS i ON i.buy_by = t.wake_at`))
	b.exec(`UPDATE label_intents SET buy_by = now() WHERE intent_id = $1`, expiring)
	b.exec(`UPDATE dispatch_tickets SET wake_at = now() WHERE work_id = $1`, expiring)
	require.NoError(t, b.work(expiring))
	require.Equal(t, machine.EndExpired, b.intent(expiring).End)
	require.Equal(t, "1 waiting order", b.removed()[0].Work())

	first.runWorker("sim")
	require.Empty(t, b.removed())
	require.NoError(t, b.box.Maintenance.Gauge(t.Context()))
	require.False(t, b.box.cfg.Metrics.maintenance.Removed.DeleteLabelValues("sim", "order"), "the series has ended")
	require.Equal(t, []uuid.UUID{waiting}, first.released())
	require.NoError(t, first.work(waiting))
	require.Equal(t, 1, first.carrier.charges())
}

func TestJobsLeaveTheQueueOfARemovedAccount(t *testing.T) {
	t.Parallel()
	v, label := setupVoiding(t)
	v.ask(label.ID)
	_, id := v.accepted()
	v.exec(`UPDATE river_job SET queue = 'labels-sim'; UPDATE labels SET document_state = 'due'`)
	b := v.removeSim(newFakeCarrier(t, keyed))
	require.Zero(t, b.count(`SELECT count(*) FROM river_job WHERE queue <> 'labels'`))
	require.ErrorIs(t, b.work(id), dispatch.Parked)
	require.Equal(t, "1 waiting order, 1 void, 1 document download", b.removed()[0].Work())
}
