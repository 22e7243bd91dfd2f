package outbox

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"waybill/outbox/accept"
	"waybill/outbox/internal/dispatch/policy"
	"waybill/outbox/machine"
	"waybill/outbox/purchase"
	"waybill/outbox/recovery"
)

func TestRecoveryOfOverlappingShipments(t *testing.T) {
	t.Parallel()
	s := submission()
	three, second := ofParcels(s, 1, 3, 1), ofParcels(s, 2, 1, 1)
	notBoughtOver := func(lost, other accept.Submission) func(*testing.T, *restoreRig) {
		return func(t *testing.T, r *restoreRig) {
			t.Helper()
			r.backUp()
			r.order(lost)
			r.restore()
			require.Equal(t, machine.EndSuperseded, r.order(other).End)
			require.Equal(t, []recovery.Problem{{Kind: recovery.Unclaimed, Parcel: lost.Parcel, Carrier: "sim", TrackingNo: "T1"}}, r.status().Problems)
			require.Equal(t, machine.Purchased, r.order(lost).State)
			r.requireLedger(1, "T1")
			require.True(t, r.status().Settled())
		}
	}
	for name, scenario := range map[string]func(*testing.T, *restoreRig){
		"APieceIsNotBoughtAlone":            notBoughtOver(three, second),
		"TheLastOfManyIsNotBoughtAlone":     notBoughtOver(ofParcels(s, 1, 40, 1), ofParcels(s, 40, 1, 1)),
		"AShipmentIsNotBoughtOverAParcel":   notBoughtOver(second, three),
		"AShipmentIsNotBoughtOverAShipment": notBoughtOver(ofParcels(s, 5, 2, 1), ofParcels(s, 6, 2, 1)),
		"TheNextParcelIsBought": func(t *testing.T, r *restoreRig) {
			r.backUp()
			r.order(three)
			r.restore()
			require.Equal(t, machine.Purchased, r.order(ofParcels(s, 4, 1, 1)).State)
			require.Empty(t, r.status().Problems)
			require.Zero(t, r.count(`SELECT count(*) FROM recovery_checks`))
			r.order(three)
			r.requireLedger(2, "T1", "T2")
		},
		"AnUnclaimedShipmentOutlastsTheRecovery": func(t *testing.T, r *restoreRig) {
			r.backUp()
			r.order(three)
			r.restore()
			r.order(second)
			r.must(recoveries(r.box).End(t.Context(), "ops", "a test"))
			require.Equal(t, machine.EndSuperseded, r.order(ofParcels(s, 3, 1, 1)).End)
			require.Equal(t, machine.Purchased, r.order(three).State)
			r.requireLedger(1, "T1")
			id := r.order(ofParcels(s, 4, 1, 1)).ID
			require.Zero(t, r.count(`SELECT count(*) FROM recovery_intents WHERE intent_id = $1`, id), "a claimed label delays no order")
		},
		"RegroupedParcelsAreRepeatedInAnyOrder": func(t *testing.T, r *restoreRig) {
			regrouped := ofParcels(s, 2, 2, 2)
			r.backUp()
			r.void(r.order(three))
			r.order(regrouped)
			r.restore()
			require.Equal(t, machine.Purchased, r.order(regrouped).State)
			require.Equal(t, machine.Purchased, r.order(three).State)
			r.requireLedger(2, "T2")
			require.True(t, r.status().Settled())
		},
		"AFailedGroupingIsNotBought": func(t *testing.T, r *restoreRig) {
			regrouped := ofParcels(s, 3, 1, 2)
			r.backUp()
			r.fail(three)
			r.order(regrouped)
			r.restore()
			r.order(regrouped)
			require.Equal(t, machine.EndSuperseded, r.order(three).End)
			r.requireLedger(1, "T1")
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			scenario(t, setupRestore(t, nil))
		})
	}
}

// An order cannot buy before its own accounts respond, so nothing is gained by dropping its checks there.
func TestRecoveryWaitsForTheOrdersOwnAccounts(t *testing.T) {
	t.Parallel()
	s := submission()
	for name, c := range map[string]struct{ lost, repeated accept.Submission }{
		"AnOverlappingShipment": {ofParcels(s, 1, 3, 1), ofParcels(s, 2, 1, 1)},
		"ALaterVersion":         {version(s, 2, "sim"), version(s, 1, "sim")},
		"AtAFallback":           {version(s, 2, "sim"), version(s, 1, "b", "sim")},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			r := setupRestore(t, nil)
			r.backUp()
			if c.lost.Parcel.LabelVersion > 1 {
				r.fail(version(s, 1, "sim"))
			}
			r.order(c.lost)
			r.restore()
			r.sellers["sim"].findErr = errPlanted
			id := r.submit(c.repeated)
			for range 3 {
				r.round()
			}
			r.exec(`UPDATE recovery_checks SET expires_at = expires_at - interval '1 hour'`)
			r.sellers["sim"].findErr = nil
			r.drain()
			require.Equal(t, machine.EndSuperseded, r.intent(id).End)
			r.requireLedger(1, "T1")
		})
	}
}

func TestOverlapChecksYieldAtOtherAccounts(t *testing.T) {
	t.Parallel()
	r := setupRestore(t, nil)
	r.backUp()
	r.restore()
	accounts := map[string]purchase.Account{}
	for name, s := range r.sellers {
		accounts[name] = purchase.Account{Carrier: s, Timeout: time.Second}
	}
	accounts["b"] = purchase.Account{Carrier: r.sellers["b"], Timeout: time.Second, RequestsPerMinute: 1}
	r.use(accounts)
	r.checker = r.box.NewChecker(accounts)
	r.submit(ofParcels(submission(), 2, 1, 1))
	for range 3 {
		r.round()
	}
	parked := func(class policy.Class, overlap bool) int {
		return r.count(`
			SELECT count(*) FROM dispatch_tickets AS t JOIN recovery_checks AS c ON c.check_id = t.work_id
			WHERE t.class = $1 AND (c.parcel_no IS NOT NULL) = $2`, int(class), overlap)
	}
	require.Positive(t, parked(policy.Low, true))
	require.Positive(t, parked(policy.Normal, false))
	require.Zero(t, parked(policy.Normal, true)+parked(policy.Low, false))
}
