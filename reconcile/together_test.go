package reconcile_test

import (
	"maps"
	"testing"

	"github.com/stretchr/testify/require"

	"waybill/reconcile"
)

func TestASurchargeThatIsCalledACorrectionIsNoPrice(t *testing.T) {
	t.Parallel()
	const handling reconcile.Cause = "surcharge:Shipping Charge Correction Additional Handling"
	judge := func(r reconcile.Rules) map[reconcile.Cause]string {
		summed := &reconcile.Summed{
			Version: &reconcile.Version{Invoice: new(reconcile.Invoice), Parts: []*reconcile.Copy{{}}}, Volume: reconcile.Sum{Count: 30, Cents: 300_00},
			Routine: []reconcile.RoutineTotal{
				{Cause: reconcile.CauseRate, Sum: reconcile.Sum{Count: 30, Cents: 12_00}},
				{Cause: reconcile.CauseWeight, Sum: reconcile.Sum{Count: 5, Cents: 7_50}},
				{Cause: handling, Sum: reconcile.Sum{Count: 1, Cents: 4_00}},
			},
		}
		return maps.Collect(r.JudgeTogether([]*reconcile.Summed{summed}))[summed].FindingIDs
	}
	r := tolerating(nil)
	ids := judge(r)
	corrections, prices := ids[reconcile.CauseWeight], ids[reconcile.CauseRate]
	require.NotEqual(t, prices, corrections)
	require.Equal(t, corrections, ids[handling])

	// A decision keeps the charges that it was made for.
	for decided, want := range map[int64]string{11_50: corrections, 7_50: prices} {
		r.Decided, r.Stored = map[string]bool{corrections: true}, map[string]int64{corrections: decided}
		require.Equal(t, want, judge(r)[handling])
	}
}
