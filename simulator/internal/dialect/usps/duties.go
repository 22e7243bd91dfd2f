package usps

import (
	"math"

	"waybill/simulator/internal/wire"
)

// landedCost holds the duties on a parcel, in cents.
type landedCost struct {
	duties, taxes []int64 // by item
}

const (
	packageFeeCents = 614
	dutyRate        = 0.04
	taxRate         = 0.2
)

func (c *landedCost) add(value float64) {
	c.duties = append(c.duties, int64(math.Round(value*100*dutyRate)))
	c.taxes = append(c.taxes, int64(math.Round(value*100*taxRate)))
}

// total is 0 if no duties are prepaid.
func (c *landedCost) total() (cents int64) {
	if len(c.duties) == 0 {
		return 0
	}
	for i := range c.duties {
		cents += c.duties[i] + c.taxes[i]
	}
	return cents + packageFeeCents
}

// breakdown lists the items under the given name, which differs between labels and quotes.
func (c *landedCost) breakdown(itemsName string) wire.Object {
	var items []wire.Object
	for i := range c.duties {
		items = append(items, wire.Object{"dutyPrice": wire.Amount(c.duties[i]), "taxPrice": wire.Amount(c.taxes[i])})
	}
	return wire.Object{"packageFee": wire.Amount(packageFeeCents), itemsName: items}
}

// prepaid returns the duties that a purchase prepays. As in USPS's sandbox, an exporter's reference
// cancels the prepayment without a warning.
func (f facts) prepaid() *landedCost {
	var c landedCost
	if f.abroad() && f.parcel.Get("prepayDutiesTaxesFees").Bool() && !f.customs.Get("exportersReference").Exists() {
		for _, item := range f.items {
			c.add(item.Get("itemTotalValue").Num)
		}
	}
	return &c
}
