package reconcile

import (
	"math/big"
	"slices"

	"waybill/carrier"
	"waybill/carrier/invoice"
)

// InvoiceSums describes a line's invoice, for the rules that look beyond one shipment. Amounts are
// in minor units.
type InvoiceSums struct {
	// Tax is the sum of the tax lines that have no tracking number. TaxBase is the sum of the taxable
	// lines that have no tax of their own.
	Tax, TaxBase int64
	// TaxCredits is the part of TaxBase that credits deduct. Country is the shipper's, or is empty. Both are set only with Tax.
	TaxCredits int64  `json:",omitempty"`
	Country    string `json:",omitempty"`
	// Lines is the number of the invoice's lines.
	Lines int64 `json:"-"`
	// Fees is the sum of the account fees that are each within [Limits.AccountFees].
	Fees int64
	// Prepaid is true if the lines were debited from a prepaid account.
	Prepaid bool
	// SharedSurcharge is what the invoice's parcels lack of their prices, if its surcharges without a tracking number bill that
	// amount. Otherwise it is 0. See [SurchargeAgrees].
	SharedSurcharge int64 `json:"Shared,omitempty"`
}

// levy is the tax on a line. It is estimated if it is a share of the tax on a whole invoice.
type levy struct {
	cents     int64
	estimated bool
}

// maxTaxPercent is above the highest standard VAT rate, Hungary's 27%. A higher tax was not levied
// on the carrier's charges, but on the goods.
const maxTaxPercent = 30

func isLevied(tax, base int64) bool {
	return tax == 0 || (tax < 0) == (base < 0) && magnitude(tax) <= Prorate(magnitude(base), maxTaxPercent, 100)+taxRounding
}

// UntaxedKinds are the kinds of lines on which no tax is levied.
func UntaxedKinds() []invoice.Kind {
	return []invoice.Kind{invoice.Tax, invoice.Duty, invoice.ImportTax, invoice.Transfer, invoice.Rounding}
}

// allocateTax shares each invoice's tax among the lines that it was levied on, in proportion to
// their amounts. Tax lines that no charge explains stay, and are treated like duty.
func (a *audit) allocateTax(lines []*Charge) {
	a.tax, a.levied = make(map[*Charge]levy), make(map[*Charge]bool)
	for _, lines := range groupBy(lines, (*Charge).invoiceKey) {
		taxes := filter(lines, func(c *Charge) bool { return c.Kind == invoice.Tax && !a.repeated[c] })
		base := filter(lines, isTaxable)
		if lines[0].number() == "" || len(taxes) == 0 {
			a.allocateInvoiceTax(lines[0], taxes, base)
			continue
		}
		tax, net := sum(taxes).Cents, sum(base).Cents
		own, repeats := filter(taxes, func(c *Charge) bool { return slices.Contains(a.taxOnRepeats, c) }), without(base, filter(base, a.counts)...)
		if cents, repeated := sum(own).Cents, sum(repeats).Cents; min(cents, repeated) > 0 && cents >= Prorate(tax, repeated, net) {
			a.levy(own, repeats, cents, repeated, false) // Their share could be less than the tax that was repeated with them.
			taxes, base, tax, net = without(taxes, own...), without(base, repeats...), tax-cents, net-repeated
		}
		basis, charged := taxBasisOf(a.labelOf[lines[0]]), chargedBase(base)
		excess := excessTax(basis.Country, tax, charged, int64(len(base)))
		// A parcel that has crossed a border may also have the tax of the other country, which is judged like duty.
		if !isLevied(tax, net) || len(base) == 0 || excess > 0 && basis.clearsCustoms() {
			continue
		}
		a.postExcessTax(taxes, excess, charged)
		tax -= excess
		if net == 0 { // The invoice reverses its own charge, or replaces it with an equal one.
			positive := func(c *Charge) bool { return c.Amount.Cents > 0 }
			tax, net = sum(filter(taxes, positive)).Cents, sum(filter(base, positive)).Cents
		}
		a.levy(taxes, base, tax, net, false)
	}
}

func (a *audit) allocateInvoiceTax(first *Charge, taxes, base []*Charge) {
	sums := first.Invoice
	if sums == nil {
		a.levy(taxes, nil, 0, 0, true)
	} else if tax := sums.Tax - a.repeatedOnAccount[accountSum{first.invoiceKey(), classCustoms}]; isLevied(tax, sums.TaxBase) {
		charged := sums.TaxBase + sums.TaxCredits
		excess := excessTax(sums.Country, tax, charged, sums.Lines)
		a.postExcessTax(taxes, Prorate(excess, sum(taxes).Cents, tax), charged)
		a.levy(taxes, base, tax-excess, sums.TaxBase, tax != 0)
	}
}

// levy gives each line of base its share at the rate tax/net. Rounding the running total makes the shares add up.
func (a *audit) levy(taxes, base []*Charge, tax, net int64, estimated bool) {
	for _, c := range taxes {
		a.levied[c] = true
	}
	var running, allocated int64
	for _, c := range base {
		running += c.Amount.Cents
		share := Prorate(tax, running, net) - allocated
		a.tax[c], allocated = levy{share, estimated}, allocated+share
	}
}

// withoutTax returns a cost that includes tax without it, at the rate that was levied on the lines of a price.
func (a *audit) withoutTax(cost carrier.Money, price []*Charge) carrier.Money {
	net, gross := sum(price).Cents, sum(price).Cents
	for _, c := range price {
		gross += a.tax[c].cents
	}
	switch {
	case gross == net:
	case magnitude(gross-cost.Cents) <= taxRounding:
		cost.Cents = net
	default:
		cost.Cents = Prorate(cost.Cents, net, gross)
	}
	return cost
}

func isTaxable(c *Charge) bool { return !slices.Contains(UntaxedKinds(), c.Kind) }

func (e *entry) taxable() []*Charge { return filter(e.all(), isTaxable) }

// leviesTax reports whether an entry's tax is on the carrier's charges, and not on the goods.
func (e *entry) leviesTax() bool {
	charged := sum(filter(e.taxable(), func(c *Charge) bool { return c.Amount.Cents > 0 })).Cents
	return slices.ContainsFunc(e.lines[classCustoms], func(c *Charge) bool {
		return c.Kind == invoice.Tax && c.Amount.Cents > 0 && isLevied(c.Amount.Cents, charged)
	})
}

// Prorate returns amount * part / whole, rounded half away from zero, or 0 if whole is 0.
func Prorate(amount, part, whole int64) int64 {
	if amount == 0 || part == 0 || whole == 0 {
		return 0
	}
	product := new(big.Int).Mul(big.NewInt(amount), big.NewInt(part))
	product.Add(product, big.NewInt(int64(product.Sign())*(magnitude(whole)/2)))
	return product.Quo(product, big.NewInt(whole)).Int64()
}
