package usps_test

import (
	"testing"

	"waybill/carrier/carriertest"
	"waybill/simulator"
)

func TestUSPSSellsWhatPassesCheck(t *testing.T) {
	t.Parallel()
	edges := carriertest.Edges{
		Services: []string{"USPS_GROUND_ADVANTAGE", "PRIORITY_MAIL", "PRIORITY_MAIL_EXPRESS"},
		WeightG:  31_751,
		SideMM:   1500,
		Lines:    []int{28, 48, 50},
	}
	carriertest.Takes(t, newBench(t, simulator.Keyed, classes()[simulator.Keyed]), edges.Draw, nil)
}
