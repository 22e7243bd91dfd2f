package fedex_test

import (
	"strings"
	"testing"

	"pgregory.net/rapid"

	"waybill/carrier"
	"waybill/carrier/carriertest"
)

func TestFedExSellsWhatPassesCheck(t *testing.T) {
	t.Parallel()
	edges := carriertest.Edges{
		Services: []string{
			"FEDEX_GROUND", "GROUND_HOME_DELIVERY", "FEDEX_2_DAY", "FEDEX_EXPRESS_SAVER", "STANDARD_OVERNIGHT", "PRIORITY_OVERNIGHT",
		},
		WeightG: 68_038,
		SideMM:  900,
		Lines:   []int{33, 35, 68, 70},
	}
	carriertest.Takes(t, newBench(t), func(t *rapid.T) carrier.Shipment {
		s := edges.Draw(t)
		if s.ShipFrom.State != s.ShipTo.State { // to or from Puerto Rico
			s.ShipFrom.State, s.ShipTo.State = strings.TrimSpace(s.ShipFrom.State), strings.TrimSpace(s.ShipTo.State)
			s.WeightG = min(s.WeightG, 68_000)
			s.Customs = &carrier.Customs{Contents: "gift", Currency: "USD", Items: []carrier.CustomsItem{
				{Description: "Wool hat", Quantity: 1, UnitValueCents: 900, NetWeightG: s.WeightG, Origin: "US"},
			}}
		}
		return s
	}, nil)
}
