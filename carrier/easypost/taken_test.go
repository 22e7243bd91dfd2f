package easypost_test

import (
	"testing"

	"waybill/carrier/carriertest"
)

// A lookup must also find each label as it was ordered.
func TestEasyPostSellsWhatPassesCheck(t *testing.T) {
	t.Parallel()
	edges := carriertest.Edges{
		Services: []string{"GroundAdvantage", "Priority", "Express"},
		WeightG:  31_751, // of the carrier behind it
		SideMM:   900,
		Lines:    []int{33, 35},
	}
	carriertest.TakesAndFinds(t, newBench(t), edges.Draw)
}
