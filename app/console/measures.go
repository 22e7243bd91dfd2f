package console

import (
	"fmt"
	"math"
	"strconv"

	"waybill/carrier"
)

// An order keeps its exact measures but not their units, so the console uses the units in which the measures are round.

// weight formats nanograms. Grams follow an imperial weight, because an order for 454 g is stored as one pound.
func weight(ng int64) string {
	grams, metric := number((ng+carrier.Gram-1)/carrier.Gram), ng%(carrier.Gram/100) == 0
	switch {
	case metric && ng >= carrier.Kilogram:
		return inUnit(ng, carrier.Kilogram) + " kg"
	case metric:
		return inUnit(ng, carrier.Gram) + " g"
	case ng >= carrier.Pound && ng%(carrier.Pound/1000) == 0:
		return fmt.Sprintf("%s lb (%s g)", inUnit(ng, carrier.Pound), grams)
	}
	return fmt.Sprintf("%s oz (%s g)", inUnit(ng, carrier.Ounce), grams)
}

// measures formats a parcel's weight and size.
func measures(s carrier.Shipment) string {
	m := s.Measures()
	text := weight(m.Weight)
	if s.Dimensions == nil {
		return text
	}
	round := func(step int64) bool { return m.Length%step == 0 && m.Width%step == 0 && m.Height%step == 0 }
	if round(carrier.Inch / 1000) {
		return fmt.Sprintf("%s, %s × %s × %s in", text, inUnit(m.Length, carrier.Inch), inUnit(m.Width, carrier.Inch), inUnit(m.Height, carrier.Inch))
	}
	cm := func(mm int64) string { return inUnit(mm*carrier.Millimetre, carrier.Centimetre) }
	return fmt.Sprintf("%s, %s × %s × %s cm", text, cm(s.Dimensions.Length), cm(s.Dimensions.Width), cm(s.Dimensions.Height))
}

// inUnit shows up to three decimals.
func inUnit(value, unit int64) string {
	return number(strconv.FormatFloat(math.Round(float64(value)/float64(unit)*1000)/1000, 'f', -1, 64))
}
