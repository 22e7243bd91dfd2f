package outbox

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"waybill/carrier"
	"waybill/outbox/accept"
	"waybill/outbox/machine"
	"waybill/outbox/recovery"
	"waybill/outbox/settle"
)

func TestRecoveryOfVersions(t *testing.T) {
	t.Parallel()
	first := submission()
	v1, v2, v3 := version(first, 1, "sim"), replacing(version(first, 2, "b")), replacing(version(first, 3, "sim"))
	for name, scenario := range map[string]func(*testing.T, *restoreRig){
		"AFailedVersionIsNotBought": func(t *testing.T, r *restoreRig) {
			r.backUp()
			r.fail(v1)
			r.order(v2)
			r.restore()
			require.Equal(t, machine.EndSuperseded, r.order(v1).End)
			require.Equal(t, []recovery.Problem{{Kind: recovery.Unclaimed, Parcel: v2.Parcel, Carrier: "b", TrackingNo: "T1"}}, r.status().Problems)
			require.Equal(t, machine.Purchased, r.order(v2).State)
			r.requireLedger(1, "T1")
			require.Contains(t, string(r.accept(v1).Body), `"reason":"superseded"`)
			status := r.status()
			require.True(t, status.Settled())
			require.Equal(t, [3]int{1, 0, 1}, [3]int{status.Recovered, status.Bought, status.Unlabelled})
		},
		"AnUnclaimedLabelOutlastsTheRecovery": func(t *testing.T, r *restoreRig) {
			r.backUp()
			r.fail(v1)
			r.fail(v2)
			r.order(v3)
			r.restore()
			r.order(v1)
			_, err := recoveries(r.box).End(t.Context(), "ops", "a test")
			require.NoError(t, err)
			for s, want := range map[*accept.Submission]bool{&v2: false, &v3: true} {
				lost, err := r.box.Orders.MayBeLost(t.Context(), accept.Submission{Parcel: s.Parcel})
				require.NoError(t, err)
				require.Equal(t, want, lost)
			}
			require.NoError(t, r.box.Orders.MayOrder(t.Context(), accept.Submission{CallerID: v3.CallerID, Parcel: v3.Parcel}))
			require.Equal(t, machine.EndSuperseded, r.order(v2).End)
			r.order(v3)
			r.requireLedger(1, "T1")
		},
		"LaterVersionsOfARecoveredLabelAreListed": func(t *testing.T, r *restoreRig) {
			r.backUp()
			r.order(v1)
			r.order(version(first, 2, "b"))
			r.restore()
			r.order(v1)
			require.Equal(t, []recovery.Problem{{Kind: recovery.Unclaimed, Parcel: v2.Parcel, Carrier: "b", TrackingNo: "T2"}}, r.status().Problems)
		},
		"ARemovedAccountMayHaveTheMissingVersion": func(t *testing.T, r *restoreRig) {
			r.exec(`
				INSERT INTO account_names (carrier, name, kind, fingerprint, settings, latest)
				SELECT name, name, 'sim', name, '', true FROM unnest('{gone,long_gone}'::text[]) AS name;
				INSERT INTO unserved_accounts (carrier, since, removed) VALUES ('long_gone', now() - interval '1 day', true)`)
			r.order(v1)
			r.backUp()
			r.restore()
			r.exec(`INSERT INTO unserved_accounts (carrier, removed) VALUES ('gone', true)`)
			r.order(v3)
			r.requireLedger(2, "T1", "T2")
			status := r.status()
			require.Equal(t, []recovery.Problem{{Kind: recovery.Unchecked, Parcel: v2.Parcel, Carrier: "gone"}}, status.Problems)
			require.Equal(t, []string{"gone"}, status.Removed)
		},
		"OnlyTheLatestIsRepeated": func(t *testing.T, r *restoreRig) {
			r.order(v1)
			r.backUp()
			r.order(v2)
			r.order(v3)
			r.restore()
			require.Equal(t, machine.Purchased, r.order(v3).State)
			r.requireLedger(3, "T3")
			require.True(t, r.status().Settled())
		},
		"AMissingVersionKeepsTheOneBeforeIt": func(t *testing.T, r *restoreRig) {
			r.order(v1)
			r.backUp()
			r.order(version(first, 2, "b"))
			r.order(v3)
			r.restore()
			r.order(v3)
			r.requireLedger(3, "T1", "T3")
		},
		"ANewReprintVoidsAcrossAFailedVersion": func(t *testing.T, r *restoreRig) {
			r.order(v1)
			r.backUp()
			r.fail(v2)
			r.restore()
			r.order(v3)
			r.requireLedger(2, "T2")
			require.Equal(t, 1, r.count(`SELECT count(*) FROM audit_log WHERE actor = 'fulfilment' AND reason = 'void_previous of version 3'`))
		},
		"ANewReprintVoidsALabelThatIsRecoveredLater": func(t *testing.T, r *restoreRig) {
			r.backUp()
			r.order(v1)
			r.restore()
			r.order(v2)
			require.Equal(t, recovery.Unclaimed, r.status().Problems[0].Kind)
			r.order(v1)
			r.requireLedger(2, "T2")
		},
		"AVoidedLabelIsRecoveredAsVoid": func(t *testing.T, r *restoreRig) {
			endpoint := r.listen(v1.CallerID)
			r.backUp()
			r.order(v1)
			r.order(v2)
			r.restore()
			r.exec(`DELETE FROM webhook_deliveries`)
			require.Equal(t, machine.Purchased, r.order(v1).State)
			require.Len(t, r.announced(endpoint), 2, "purchased and voided")
			r.order(v2)
			r.requireLedger(2, "T2")
		},
		"ACancelledReprintVoidsNothing": func(t *testing.T, r *restoreRig) {
			r.order(v1)
			r.backUp()
			r.sellers["b"].Buy(t.Context(), carrier.Purchase{Reference: referenceOf(v2), Shipment: v2.Shipment})
			r.ledger.labels[1].Voided = true // It was cancelled during its call.
			r.restore()
			r.order(v2)
			r.requireLedger(2, "T1")
		},
		"ALostVoidIsFound": func(t *testing.T, r *restoreRig) {
			bought := r.order(v1)
			r.backUp()
			r.void(bought)
			r.restore()
			r.drain()
			r.requireLedger(1)
		},
		"ARepeatedVoidIsNotRefused": func(t *testing.T, r *restoreRig) {
			bought := r.order(v1)
			r.backUp()
			r.void(bought)
			r.restore()
			r.void(bought)
			r.requireLedger(1)
		},
		"ALabelBeyondTheChecksVoidsTheExtraOne": func(t *testing.T, r *restoreRig) {
			r.backUp()
			for n := range int32(4) {
				r.fail(version(first, n+1, "sim"))
			}
			r.order(version(first, 5, "b"))
			r.restore()
			require.Equal(t, machine.Purchased, r.order(v1).State)
			r.order(version(first, 5, "b"))
			r.requireLedger(2, "T1")
			require.Equal(t, 1, r.count(`SELECT count(*) FROM audit_log WHERE actor = 'waybill' AND action = 'intent.void'`))
		},
		"AnAccountThatDoesNotRespondDelaysAnOrder": func(t *testing.T, r *restoreRig) {
			r.backUp()
			r.restore()
			r.sellers["b"].findErr = errPlanted
			id := r.submit(v1)
			for range 8 {
				r.round()
			}
			r.requireLedger(0)
			r.exec(`UPDATE recovery_checks SET expires_at = now()`)
			r.drain()
			require.Equal(t, machine.Purchased, r.intent(id).State)
			require.Zero(t, r.count(`SELECT count(*) FROM recovery_checks`))
		},
		"ProtectionOutlastsTheRecovery": func(t *testing.T, r *restoreRig) {
			r.backUp()
			r.fail(v1)
			r.order(version(first, 2, "sim"))
			r.restore()
			r.order(v1)
			r.must(recoveries(r.box).End(t.Context(), "ops", "a test"))
			require.Equal(t, machine.Purchased, r.order(version(first, 2, "sim")).State)
			r.requireLedger(1, "T1")
		},
		"AnEarlierVersionAfterTheRecoveryBuysNothing": func(t *testing.T, r *restoreRig) {
			r.backUp()
			r.fail(v1)
			r.order(v2)
			r.restore()
			r.order(v2)
			r.must(recoveries(r.box).End(t.Context(), "ops", "a test"))
			require.Equal(t, machine.EndSuperseded, r.order(v1).End)
			r.requireLedger(1, "T1")
			require.ErrorIs(t, r.box.Orders.MayOrder(t.Context(), accept.Submission{CallerID: v1.CallerID, Parcel: version(first, 4).Parcel}), accept.ErrVersionConflict)
		},
		"AnotherCallerCannotSupersede": func(t *testing.T, r *restoreRig) {
			r.submit(v1)
			r.backUp()
			r.restore()
			require.ErrorIs(t, r.box.Orders.MayOrder(t.Context(), accept.Submission{CallerID: "returns", Parcel: v2.Parcel}), accept.ErrVersionConflict)
		},
		"ALapsedOrderIsOnlyLookedUp": func(t *testing.T, r *restoreRig) {
			paid, unpaid := v1, version(submission(), 1, "sim")
			r.backUp()
			r.order(paid)
			r.restore()
			paid.BuyBy, unpaid.BuyBy = time.Now().Add(-time.Hour), time.Now().Add(-time.Hour)
			require.Equal(t, machine.Purchased, r.order(paid).State)
			require.Equal(t, machine.EndExpired, r.order(unpaid).End)
			r.requireLedger(1, "T1")
		},
		"AParkedVersionDoesNotHoldTheNext": func(t *testing.T, r *restoreRig) {
			r.backUp()
			r.restore()
			r.pause("sim")
			parked := r.order(v1)
			require.Equal(t, machine.Purchased, r.order(v2).State)
			require.Equal(t, machine.EndSuperseded, r.intent(parked.ID).End)
			r.requireLedger(1, "T1")
		},
		"AParkedOrderIsLookedUpAtAPausedAccount": func(t *testing.T, r *restoreRig) {
			r.pause("sim")
			id := r.order(v1).ID
			r.backUp()
			r.resume("sim")
			r.drain()
			r.pause("sim")
			r.restore()
			r.drain()
			require.Equal(t, machine.Purchased, r.intent(id).State)
			r.requireLedger(1, "T1")
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			scenario(t, setupRestore(t, nil))
		})
	}
}

func TestRecoveryWithoutLookups(t *testing.T) {
	t.Parallel()
	first := submission()
	accounts := map[string]carrier.Capabilities{"key": keyed, "blind": blind}
	for name, scenario := range map[string]func(*testing.T, *restoreRig){
		"AKeyIsNotRepeatedForASupersededOrder": func(t *testing.T, r *restoreRig) {
			r.backUp()
			r.fail(version(first, 1, "key"))
			r.order(version(first, 2, "b"))
			r.restore()
			require.Equal(t, machine.SettledByPerson, r.order(version(first, 1, "key")).SettledBy)
			r.requireLedger(1, "T1")
		},
		"TwoLiveLabelsAreReported": func(t *testing.T, r *restoreRig) {
			r.backUp()
			r.fail(version(first, 1, "key"))
			r.order(version(first, 2, "key"))
			r.restore()
			r.order(version(first, 1, "key"))
			r.order(version(first, 2, "key"))
			require.Equal(t, []recovery.Problem{{Kind: recovery.Duplicate, Parcel: first.Parcel, Carrier: "key", TrackingNo: "T2"}}, r.status().Problems)
		},
		"AReturnIsNoSecondLiveLabel": func(t *testing.T, r *restoreRig) {
			back := version(first, 2, "key")
			back.Shipment.Return = true
			r.backUp()
			r.order(version(first, 1, "key"))
			r.order(back)
			r.restore()
			r.order(version(first, 1, "key"))
			require.Equal(t, machine.Purchased, r.order(back).State)
			require.Empty(t, r.status().Problems)
		},
		"ASettledLabelVoidsTheExtraOne": func(t *testing.T, r *restoreRig) {
			r.backUp()
			r.fail(version(first, 1, "sim"))
			r.order(version(first, 2, "blind"))
			r.restore()
			r.order(version(first, 1, "sim"))
			doubt := r.order(version(first, 2, "blind"))
			require.Equal(t, 1, r.status().InReview)
			require.NoError(t, settleWithoutKey(t.Context(), r.box, settle.Settlement{
				IntentID: doubt.ID, Verdict: settle.Bought, Account: "BLIND", Label: &r.ledger.labels[0].Label, Actor: "ops", Why: "portal",
			}))
			r.drain()
			r.requireLedger(2, "T1")
		},
		"AVersionWaitsForTheOneBeforeIt": func(t *testing.T, r *restoreRig) {
			r.backUp()
			r.restore()
			doubt := r.order(version(first, 1, "blind"))
			id := r.submit(version(first, 2, "sim"))
			for range 8 {
				r.round()
			}
			require.Equal(t, "earlier_version", r.waiting(id).Reason)
			r.requireLedger(0)
			require.NoError(t, settleWithoutKey(t.Context(), r.box, settle.Settlement{IntentID: doubt.ID, Verdict: settle.TryAgain, Actor: "ops", Why: "portal"}))
			r.drain()
			require.Equal(t, machine.EndSuperseded, r.intent(doubt.ID).End)
			r.requireLedger(1, "T1")
		},
		"AnUncheckedVersionIsReported": func(t *testing.T, r *restoreRig) {
			r.order(version(first, 1, "sim"))
			r.backUp()
			r.order(version(first, 2, "blind"))
			r.restore()
			r.order(replacing(version(first, 3, "sim")))
			r.requireLedger(3, "T1", "T2", "T3")
			require.Equal(t, []recovery.Problem{{Kind: recovery.Unchecked, Parcel: version(first, 2).Parcel, Carrier: "blind"}}, r.status().Problems)
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			scenario(t, setupRestore(t, accounts))
		})
	}
}

func TestRecoveryOfFailover(t *testing.T) {
	t.Parallel()
	for name, tt := range map[string]struct {
		choices []string

		// refused counts the choices that rejected the lost order. It is -1 if the order is new.
		refused int
		carrier string
		state   machine.State
	}{
		"First":               {[]string{"sim", "b"}, 0, "sim", machine.Purchased},
		"Last":                {[]string{"sim", "b", "c"}, 2, "c", machine.Purchased},
		"AnotherService":      {[]string{"sim", "b", "sim/express"}, 2, "sim", machine.Purchased},
		"AfterABlindChoice":   {[]string{"blind", "sim"}, 1, "sim", machine.Purchased},
		"NewOrder":            {[]string{"sim", "sim/express", "b"}, -1, "sim", machine.Purchased},
		"BlindIsLookedAtLast": {[]string{"sim", "blind", "b"}, 1, "blind", machine.InDoubt},
		"KeyAloneIsNoProof":   {[]string{"key", "sim"}, 0, "key", machine.InDoubt},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			r := setupRestore(t, map[string]carrier.Capabilities{"c": byLookup, "blind": blind, "key": keyed})
			s := version(submission(), 1, tt.choices...)
			r.backUp()
			if tt.refused >= 0 {
				r.refuse(s, tt.refused)
				r.order(s)
				clear(r.ledger.refused)
			}
			r.restore()
			got := r.order(s)
			require.Equal(t, tt.state, got.State)
			require.Equal(t, tt.carrier, got.Carrier)
			r.requireLedger(1, "T1")
			if tt.state == machine.Purchased {
				require.Equal(t, r.ledger.labels[0].Service, r.label(s.CallerID, got.LabelID).Service)
			}
			if tt.refused < 0 {
				require.Equal(t, "ground", r.ledger.labels[0].Service, "the first choice is still preferred")
			}
		})
	}
}

func TestLastHeartbeatCorrectsLostSince(t *testing.T) {
	t.Parallel()
	b := setup(t, keyed)
	b.exec(`INSERT INTO database_lineage (seen_at, lost_reason) VALUES (now() - interval '3 days', 'a dump')`)
	require.NoError(t, b.box.CheckCommits(t.Context()))
	b.recover(b.clock())
	require.NoError(t, b.box.CheckCommits(t.Context()))
	_, id := b.accepted()
	b.workUntilSettled(id)
	require.Equal(t, machine.SettledByPerson, b.row(id).SettledBy, "the carrier may have forgotten the key")
	require.Zero(t, b.carrier.callCount())
}

// TestRecoveryAtAnotherAccount repeats an order after the default account has changed.
func TestRecoveryAtAnotherAccount(t *testing.T) {
	t.Parallel()
	for name, choices := range map[string][]string{"Lookup": {"b"}, "Keyed": {"key"}, "Blind": {"blind"}, "Failover": {"b", "key"}} {
		for _, cancelled := range []bool{false, true} {
			t.Run(fmt.Sprint(name, "/cancelled=", cancelled), func(t *testing.T) {
				t.Parallel()
				r, first := setupRestore(t, map[string]carrier.Capabilities{"key": keyed, "blind": blind}), submission()
				r.backUp()
				r.order(version(first, 1, "sim"))
				r.restore()
				id, live := r.submit(version(first, 1, choices...)), []string{"T1"}
				if cancelled {
					_, err := r.box.Cancel(t.Context(), first.CallerID, id, "")
					require.NoError(t, err)
					live = []string{}
				}
				r.drain()
				require.Equal(t, "sim", r.intent(id).Carrier)
				r.requireLedger(1, live...)
				require.True(t, r.status().Settled())
			})
		}
	}
}

func TestCancelBeforeAWorkerHasSeenTheRestore(t *testing.T) {
	t.Parallel()
	r, first := setupRestore(t, nil), submission()
	id := r.submit(version(first, 1, "sim"))
	r.exec(`INSERT INTO database_lineage (identity) VALUES ('another cluster')`)
	intent, err := r.box.Cancel(t.Context(), first.CallerID, id, "")
	require.NoError(t, err)
	require.Equal(t, machine.Pending, intent.State)
}
