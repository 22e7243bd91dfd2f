package outbox

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestRecoveryOfOverlappingShipments(t *testing.T) {
	t.Parallel()
	s := submission()
	three, second := ofParcels(s, 1, 3, 1), ofParcels(s, 2, 1, 1)
	notBoughtOver := func(lost, other Submission) func(*testing.T, *restoreRig) {
		return func(t *testing.T, r *restoreRig) {
			t.Helper()
			r.backUp()
			r.order(lost)
			r.restore()
			require.Equal(t, EndSuperseded, r.order(other).End)
			require.Equal(t, []RecoveryProblem{{Kind: UnclaimedLabel, Parcel: lost.Parcel, Carrier: "sim", TrackingNo: "T1"}}, r.status().Problems)
			require.Equal(t, Purchased, r.order(lost).State)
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
			require.Equal(t, Purchased, r.order(ofParcels(s, 4, 1, 1)).State)
			require.Empty(t, r.status().Problems)
			require.Zero(t, r.count(`SELECT count(*) FROM recovery_checks`))
			r.order(three)
			r.requireLedger(2, "T1", "T2")
		},
		"RegroupedParcelsAreRepeatedInAnyOrder": func(t *testing.T, r *restoreRig) {
			regrouped := ofParcels(s, 2, 2, 2)
			r.backUp()
			r.void(r.order(three))
			r.order(regrouped)
			r.restore()
			require.Equal(t, Purchased, r.order(regrouped).State)
			require.Equal(t, Purchased, r.order(three).State)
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
			require.Equal(t, EndSuperseded, r.order(three).End)
			r.requireLedger(1, "T1")
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			scenario(t, setupRestore(t, nil))
		})
	}
}
