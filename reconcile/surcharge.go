package reconcile

import (
	"math"
	"slices"

	"waybill/carrier/invoice"
)

// SurchargeKinds are the parts of a price that a carrier may bill in one line for a whole invoice.
func SurchargeKinds() []invoice.Kind {
	return []invoice.Kind{invoice.Fuel, invoice.Residential, invoice.Area, invoice.Accessorial}
}

// SurchargeAgrees reports whether the surcharges on a whole invoice equal the shortfall: the amount by which
// so many of its shipments are billed below their cost. The carrier rounds the surcharge once, but each label's
// price was rounded by itself, and such differences grow with the square root of their number.
func SurchargeAgrees(surcharge, shortfall, shipments int64) bool {
	return shipments > 0 && magnitude(surcharge-shortfall) <= int64(math.Sqrt(float64(shipments-1)))
}

// isSharedSurcharge reports whether the line is a surcharge on a whole invoice that its labels' prices explain.
func (c *Charge) isSharedSurcharge() bool {
	return c.Invoice != nil && c.Invoice.SharedSurcharge > 0 && c.number() == "" && c.Reference == "" && !c.Correction &&
		slices.Contains(SurchargeKinds(), c.Kind)
}

// sharesSurcharge reports whether a surcharge on the whole invoice makes up what a price on it lacks.
func sharesSurcharge(price []*Charge) bool {
	return len(price) > 0 && price[0].Invoice != nil && price[0].Invoice.SharedSurcharge > 0
}

func (e *entry) sharesSurcharge() bool { return sharesSurcharge(e.price()) }
