package outbox

import (
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus/testutil"
	"github.com/stretchr/testify/require"

	"waybill/carrier"
	"waybill/carrier/usps"
	"waybill/outbox/accept"
	"waybill/outbox/machine"
	"waybill/outbox/query"
	"waybill/outbox/recovery"
	"waybill/outbox/settle"
	"waybill/simulator"
	"waybill/test/simbench"
)

func sentAt(s accept.Submission, at time.Time) accept.Submission {
	s.FirstSentAt = at
	return s
}

// elapse lets time pass for the recoveries and for what has been accepted.
func (r *restoreRig) elapse(d time.Duration) {
	r.t.Helper()
	r.exec(`
		WITH r AS (UPDATE recoveries SET lost_since = lost_since - $1::interval, began_at = began_at - $1::interval),
			f AS (UPDATE intent_first_sent SET first_sent_at = first_sent_at - $1::interval)
		UPDATE label_intents SET created_at = created_at - $1::interval`, d)
}

// restoreEarlier is restore, for a recovery that began an hour ago.
func (r *restoreRig) restoreEarlier() {
	r.t.Helper()
	r.restore()
	r.elapse(time.Hour)
}

// declare declares that a caller has finished repeating, or all callers if the name is empty.
func (r *restoreRig) declare(callerID string) {
	r.t.Helper()
	r.exec(`INSERT INTO callers (caller_id) SELECT $1 WHERE $1 <> '' ON CONFLICT DO NOTHING`, callerID)
	require.NoError(r.t, recoveries(r.box).DeclareRepeated(r.t.Context(), recovery.Repeated{CallerID: callerID, AllCallers: callerID == "", Actor: "ops", Why: "a test"}))
}

// requireConcerned places an order. The API, the worker and searches must all agree on whether a recovery concerns it.
func (r *restoreRig) requireConcerned(want bool, s accept.Submission) {
	r.t.Helper()
	mayBeLost, err := r.box.Orders.MayBeLost(r.t.Context(), s)
	require.NoError(r.t, err)
	require.Equal(r.t, want, mayBeLost, "before it is accepted")
	id := r.submit(s)
	require.Equal(r.t, want, r.count(`SELECT count(*) FROM label_intents AS i WHERE intent_id = $1 AND `+recovery.ConcernsSQL, id) == 1)
	r.drain()
	require.Equal(r.t, want, r.count(`SELECT count(*) FROM recovery_intents WHERE intent_id = $1`, id) == 1, "a call was assumed")
	if !want {
		require.Equal(r.t, machine.Purchased, r.intent(id).State)
		require.Equal(r.t, 1, r.row(id).Calls)
		require.Zero(r.t, r.count(`SELECT count(*) FROM carrier_calls WHERE intent_id = $1 AND kind = 'find'`, id))
	}
}

func TestNewOrdersDuringARecovery(t *testing.T) {
	t.Parallel()
	first := submission()
	v1, v2 := version(first, 1, "sim"), replacing(version(first, 2, "sim"))
	another := func() accept.Submission { return version(submission(), 1, "blind") }
	for name, scenario := range map[string]func(*testing.T, *restoreRig){
		"OnlyATimeAfterTheAllowanceCounts": func(_ *testing.T, r *restoreRig) {
			r.backUp()
			r.restoreEarlier()
			began := r.status().BeganAt
			r.requireConcerned(true, another())
			r.requireConcerned(true, sentAt(another(), began.Add(-time.Second)))
			r.requireConcerned(true, sentAt(another(), began.Add(recovery.ClockSkew)))
			r.requireConcerned(false, sentAt(another(), began.Add(recovery.ClockSkew+time.Second)))
			r.requireLedger(1, "T1")
		},
		"ATimeInTheFutureIsNotTrusted": func(_ *testing.T, r *restoreRig) {
			r.backUp()
			r.restoreEarlier()
			r.requireConcerned(true, sentAt(another(), r.clock().Add(2*recovery.ClockSkew)))
		},
		"AChangedTimeEndsTheTrustInItsCaller": func(t *testing.T, r *restoreRig) {
			sent := r.clock()
			bought := r.order(sentAt(v1, sent))
			r.backUp()
			lost := version(submission(), 1, "sim")
			r.order(lost)
			r.restoreEarlier()
			saved := r.accept(sentAt(v1, sent.Add(-time.Hour).Truncate(time.Second)))
			r.accept(v1)
			r.accept(withBody(sentAt(v1, r.clock()), "another order"))
			require.Empty(t, r.status().Conflicts, "the same time, no time, and another order's time")

			require.Equal(t, saved, r.accept(sentAt(v1, sent.Add(-time.Hour+time.Second))))
			require.InDelta(t, 1, testutil.ToFloat64(r.box.cfg.Metrics.accept.FirstSentConflicts), 0)
			require.Equal(t, bought.ID, r.status().Conflicts[0].IntentID)
			r.requireConcerned(true, sentAt(lost, r.clock()))
			r.requireLedger(2, "T1", "T2")

			theirs := sentAt(another(), r.clock())
			theirs.CallerID = "returns"
			r.submit(theirs)
			r.drain()
			r.requireLedger(3, "T1", "T2", "T3")
			r.exec(`UPDATE first_sent_conflicts SET seen_at = now() - interval '8 days'`)
			r.requireConcerned(false, sentAt(another(), r.clock()))
		},
		"ATimeAfterTheAcceptanceIsWrong": func(t *testing.T, r *restoreRig) {
			r.order(v1)
			r.backUp()
			r.restoreEarlier()
			r.accept(sentAt(v1, r.clock()))
			require.Len(t, r.status().Conflicts, 1)
		},
		"ARetryProtectsAnOrderThatIsStillWaiting": func(_ *testing.T, r *restoreRig) {
			r.backUp()
			r.order(v1)
			r.restoreEarlier()
			r.accept(sentAt(v1, r.clock().Add(-time.Minute)))
			r.accept(sentAt(v1, r.clock()))
			r.drain()
			r.requireLedger(1, "T1")
		},
		"AFoundLabelOutweighsTheTime": func(t *testing.T, r *restoreRig) {
			r.backUp()
			r.fail(v1)
			r.order(v2)
			r.restoreEarlier()
			r.order(v1)
			r.requireConcerned(true, sentAt(v2, r.clock()))
			r.requireLedger(1, "T1")
			require.Len(t, r.status().Conflicts, 1)
		},
		"ANewVersionOfARecoveredLabel": func(_ *testing.T, r *restoreRig) {
			r.backUp()
			r.order(v1)
			r.restoreEarlier()
			r.order(v1)
			r.requireConcerned(false, sentAt(v2, r.clock()))
			r.requireLedger(2, "T2")
		},
		"ANewVersionOfALostLabel": func(t *testing.T, r *restoreRig) {
			r.backUp()
			r.order(v1)
			r.restoreEarlier()
			r.requireConcerned(true, sentAt(v2, r.clock()))
			require.Equal(t, recovery.Unclaimed, r.status().Problems[0].Kind)
			r.order(v1)
			r.requireLedger(2, "T2")
		},
		"ASecondRestoreConcernsWhatWasNewToTheFirst": func(_ *testing.T, r *restoreRig) {
			r.backUp()
			r.restoreEarlier()
			r.declare("")
			marked, unmarked := sentAt(v1, r.clock()), version(submission(), 1, "sim")
			r.backUp()
			r.requireConcerned(false, marked)
			r.requireConcerned(false, unmarked)
			r.restore()
			r.requireConcerned(true, marked)
			r.requireConcerned(true, unmarked)
			r.requireLedger(2, "T1", "T2")
		},
		"ADeclarationCoversEveryOpenRecovery": func(_ *testing.T, r *restoreRig) {
			r.backUp()
			r.restoreEarlier()
			r.backUp()
			r.restore()
			r.declare("")
			r.requireConcerned(false, another())
		},
		"ADeclarationCoversOnlyLaterOrdersOfItsCaller": func(t *testing.T, r *restoreRig) {
			r.backUp()
			r.order(v1)
			r.restoreEarlier()
			r.declare("returns")
			r.requireConcerned(true, another())
			r.submit(v1)
			r.declare(v1.CallerID)
			r.requireConcerned(false, another())
			r.requireLedger(2, "T1", "T2")
			require.ErrorIs(t, r.box.Orders.MayOrder(t.Context(), accept.Submission{CallerID: v1.CallerID, Parcel: version(submission(), 2).Parcel}), accept.ErrVersionConflict)
		},
		"EvidenceOutweighsADeclaration": func(t *testing.T, r *restoreRig) {
			late := sentAt(version(submission(), 1, "sim"), r.clock().Add(-2*time.Hour))
			r.backUp()
			r.fail(v1)
			r.order(v2)
			r.order(late)
			r.restoreEarlier()
			r.order(v1)
			r.declare("")
			r.requireConcerned(true, v2)
			r.requireConcerned(true, late)
			r.requireLedger(2, "T1", "T2")
			require.NoError(t, r.box.Orders.MayOrder(t.Context(), version(late, 3)))
		},
		"Steps": func(t *testing.T, r *restoreRig) {
			all := recovery.Repeated{AllCallers: true, Actor: "ops", Why: "a test"}
			require.ErrorIs(t, recoveries(r.box).DeclareRepeated(t.Context(), all), recovery.ErrNone)
			r.backUp()
			r.restoreEarlier()
			require.Equal(t, recovery.StartWorkers, r.status().NextStep())
			require.False(t, r.status().Settled())
			r.drain()
			require.ErrorIs(t, recoveries(r.box).DeclareRepeated(t.Context(), recovery.Repeated{CallerID: "nobody", Actor: "ops", Why: "a test"}), recovery.ErrUnknownCaller)
			require.ErrorContains(t, recoveries(r.box).DeclareRepeated(t.Context(), recovery.Repeated{Actor: "ops", Why: "a test"}), "either one caller or all")
			r.declare("returns")
			require.Equal(t, recovery.Repeat, r.status().NextStep())
			doubt := r.submit(another())
			r.declare("")
			r.declare("")
			require.Len(t, r.status().Declarations, 2)
			require.Equal(t, 2, r.count(`
				SELECT count(*) FROM audit_log
				WHERE action = 'recovery.repeated' AND actor = 'ops' AND reason IN ('a test (caller returns)', 'a test (all callers)')`))
			r.submit(another())
			require.Equal(t, 1, r.status().Unfinished, "the new order is not counted")
			require.Equal(t, recovery.Wait, r.status().NextStep())
			r.drain()
			require.Equal(t, recovery.Resolve, r.status().NextStep())
			require.NoError(t, settleWithoutKey(t.Context(), r.box, settle.Settlement{IntentID: doubt, Verdict: settle.TryAgain, Actor: "ops", Why: "portal"}))
			r.drain()
			require.Equal(t, recovery.Reconcile, r.status().NextStep())
			r.must(recoveries(r.box).End(t.Context(), "ops", "a test"))
			require.Equal(t, recovery.Nothing, r.status().NextStep())
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			scenario(t, setupRestore(t, map[string]carrier.Capabilities{"blind": blind}))
		})
	}
}

// TestUSPSSearchKnowsTheKeyGenerations ties the adapter's spelling of a key's generations to the outbox's.
func TestUSPSSearchKnowsTheKeyGenerations(t *testing.T) {
	t.Parallel()
	bench := simbench.New(t, simbench.Config{Mode: simulator.Lookup, Secret: "secret", Now: time.Now, Purchase: simbench.PostTo("/usps/labels/v3/label")},
		simbench.Shipment("USPS_GROUND_ADVANTAGE"), func(baseURL string) carrier.Carrier {
			a, err := usps.New(usps.Config{
				Name: "usps", BaseURL: baseURL + "/usps", Account: "1000405525", Currency: "USD", Capabilities: byLookup, Now: time.Now,
				ClientID: "waybill", ClientSecret: "secret", CRID: "12345678", MID: "123456789", ManifestMID: "987654321",
			})
			require.NoError(t, err)
			t.Cleanup(a.Close)
			return a
		})
	adapter, ship := bench.Carrier.(*usps.Adapter), simbench.Shipment("USPS_GROUND_ADVANTAGE")
	for key, generations := range map[string]struct{ lost, known int }{"a:1": {1, 1}, "a:2": {2, 1}, ":3": {1, 3}, "4": {4, 3}} {
		p := carrier.Purchase{CarrierKey: installation.PurchaseKey("shop", key, generations.lost), Reference: "REF", Shipment: ship}
		p.RemoteID = adapter.Prepare(t.Context(), p).RemoteID
		sold := adapter.Buy(t.Context(), p).Label
		found, err := adapter.Search(t.Context(), carrier.Query{
			Reference: "REF", CarrierKey: installation.PurchaseKey("shop", key, generations.known), Since: time.Now(), Shipment: ship,
		})
		require.NoError(t, err)
		require.Len(t, found, 1, key)
		require.Equal(t, sold.TrackingNo, found[0].TrackingNo)
	}
}

func TestLostVoidsWithoutLookups(t *testing.T) {
	t.Parallel()
	reprints := &carrier.Search{Reprints: true}
	r := setupRestore(t, map[string]carrier.Capabilities{
		"blind": blind, "reprinting": {Search: reprints}, "tracking": {Search: &carrier.Search{}},
		"by_key": {Key: keyed.Key, Lookup: &carrier.Lookup{ByKey: true}, Search: reprints},
	})
	var toVoid []query.Intent
	for _, account := range []string{"blind", "by_key", "reprinting", "tracking"} {
		toVoid = append(toVoid, r.order(version(submission(), 1, account)))
		r.order(version(submission(), 1, account))
	}
	r.backUp()
	for _, bought := range toVoid {
		r.void(bought)
	}
	r.restore()
	r.drain()
	require.Equal(t, 2, r.count(`SELECT count(*) FROM labels WHERE void_state = 'voided' AND tracking_no IN ('T5', 'T7')`))
	require.Zero(t, r.sellers["by_key"].searches, "a search would use up a reprint")
	status := r.status()
	require.False(t, status.Settled())
	require.Equal(t, []recovery.UncheckedVoids{
		{Carrier: "blind", Labels: 2, Latest: []string{"T2", "T1"}},
		{Carrier: "by_key", Labels: 2, Latest: []string{"T4", "T3"}},
		{Carrier: "tracking", Labels: 1, Latest: []string{"T8"}},
	}, status.UncheckedVoids)

	r.void(toVoid[0])
	require.Equal(t, []string{"T2"}, r.status().UncheckedVoids[0].Latest)
}
