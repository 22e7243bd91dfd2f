package outbox

import (
	"encoding/json/v2"
	"fmt"
	"math/bits"

	"waybill/carrier"
)

// priceClass groups the shipments that cost about the same: those of one service, domestic or not, whose
// billable weights are within a factor of two.
func priceClass(request []byte) string {
	var ship struct {
		Service    string              `json:"service"`
		WeightG    int64               `json:"weight_g"`
		Dimensions *carrier.Dimensions `json:"dimensions_mm"`
		ShipFrom   carrier.Address     `json:"ship_from"`
		ShipTo     carrier.Address     `json:"ship_to"`
	}
	_ = json.Unmarshal(request, &ship) // An unreadable request is never sent.
	grams := ship.WeightG
	if d := ship.Dimensions; d != nil {
		grams = max(grams, d.Length*d.Width*d.Height/5000) // The usual volumetric weight of 5,000 cm³ per kg.
	}
	return fmt.Sprintf("%s %t %d", ship.Service, ship.ShipFrom.Country == ship.ShipTo.Country, bits.Len64(uint64(max(0, grams/500))))
}
