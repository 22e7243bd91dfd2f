package purchase

import (
	"fmt"
	"math/bits"

	"waybill/carrier"
)

// priceClass groups the shipments that cost about the same: those of one service and number of pieces,
// domestic or not, whose billable weights are within a factor of two.
func priceClass(ship *carrier.Shipment) string {
	grams, pieces := billableGrams(ship.WeightG, ship.Dimensions), ""
	if ship.Pieces != nil {
		grams, pieces = 0, fmt.Sprint(" x", len(*ship.Pieces))
		for _, p := range *ship.Pieces {
			grams += billableGrams(p.WeightG, p.Dimensions)
		}
	}
	return fmt.Sprintf("%s %t %d%s", ship.Service, ship.ShipFrom.Country == ship.ShipTo.Country, bits.Len64(uint64(max(0, grams/500))), pieces)
}

func billableGrams(grams int64, d *carrier.Dimensions) int64 {
	if d == nil {
		return grams
	}
	return max(grams, d.Length*d.Width*d.Height/5000) // The usual volumetric weight of 5,000 cm³ per kg.
}
