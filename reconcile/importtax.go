package reconcile

import (
	"cmp"
	"slices"

	"waybill/carrier/invoice"
)

// findImportTax marks the tax lines that are on the goods, because no charge of the carrier explains them. The marks decide
// where a line is booked. They change no finding's id or amount.
func (a *audit) findImportTax() {
	unlevied := func(c *Charge) bool { return isTax(c) && !a.levied[c] }
	if !slices.ContainsFunc(a.lines, unlevied) {
		return
	}
	a.onGoods = make(map[*Charge]bool)
	// A copy is booked like its original. A suspected repeat of another amount may be another tax.
	originals := make(map[*Charge]*Charge)
	for _, r := range a.repeats {
		for _, c := range filter(r.lines, func(c *Charge) bool { return isTax(c) && c.Amount == r.first.Amount }) {
			originals[c] = r.first
		}
	}
	var credits []*Charge
	for _, lines := range groupBy(a.lines, (*Charge).invoiceKey) {
		clears := slices.ContainsFunc(lines, func(c *Charge) bool { return classOf(c.Line) == classCustoms && !isTax(c) })
		for _, c := range unexplainedTax(filter(lines, func(c *Charge) bool { return unlevied(c) && originals[c] == nil }), lines) {
			switch {
			case clears:
				a.onGoods[c] = true
			case c.Amount.Cents > 0:
				a.onGoods[c] = !a.taxesOtherInvoices(c)
			default:
				credits = append(credits, c)
			}
		}
	}
	for c, original := range originals {
		for originals[original] != nil {
			original = originals[original]
		}
		a.onGoods[c] = a.costKind(original) == invoice.ImportTax && !a.changesSharedTax(c)
	}
	for _, c := range credits {
		a.onGoods[c] = a.refundsImportTax(c)
	}
}

// unexplainedTax returns those of an invoice's tax lines that its charges of the same sign cannot carry. The smallest lines are
// explained first, because the VAT on a disbursement fee is often printed beside a much larger import VAT.
func unexplainedTax(taxes, lines []*Charge) (unexplained []*Charge) {
	slices.SortStableFunc(taxes, func(x, y *Charge) int { return cmp.Compare(magnitude(x.Amount.Cents), magnitude(y.Amount.Cents)) })
	isCredit := func(c *Charge) bool { return c.Amount.Cents < 0 }
	for _, taxes := range groupBy(taxes, isCredit) {
		first := taxes[0]
		base := sum(filter(lines, func(c *Charge) bool { return isTaxable(c) && isCredit(c) == isCredit(first) })).Cents
		if first.number() == "" && first.Invoice != nil {
			base = first.Invoice.TaxBase
		}
		var total int64
		for _, c := range taxes {
			if total += c.Amount.Cents; !isLevied(total, base) {
				unexplained = append(unexplained, c)
			}
		}
	}
	return unexplained
}

// taxesOtherInvoices reports whether a parcel's tax is explained once its other invoices count too. The carrier may bill tax
// late, or correct its rate. Charges that already have a tax of another name do not count.
func (a *audit) taxesOtherInvoices(c *Charge) bool {
	if c.number() == "" {
		return false
	}
	lines := filter(a.relatedTo(c), a.counts)
	corrects := slices.ContainsFunc(lines, func(o *Charge) bool { return a.levied[o] && sameName(o, c) })
	tax, base := c.Amount.Cents, int64(0)
	for _, o := range filter(lines, func(o *Charge) bool { return isTaxable(o) && (corrects || a.tax[o].cents == 0) }) {
		tax, base = tax+a.tax[o].cents, base+o.Amount.Cents
	}
	return isLevied(tax, base)
}

// refundsImportTax reports whether a credit of tax is for import tax. Tax lines of the credit's amount, and then of its name, are
// the likeliest. If they are of both kinds, the credit is for the carrier's own tax unless it is larger than that.
func (a *audit) refundsImportTax(credit *Charge) bool {
	isImportTax := func(c *Charge) bool { return a.costKind(c) == invoice.ImportTax }
	charges := filter(a.relatedTo(credit), func(c *Charge) bool { return c.Amount.Cents > 0 && (isTax(c) || isImportTax(c)) })
	// An account's lines are unrelated, so only an equal amount links them.
	if equal := filter(charges, func(c *Charge) bool { return c.Amount.Cents == -credit.Amount.Cents }); equal != nil || credit.number() == "" {
		charges = equal
	}
	if named := filter(charges, func(c *Charge) bool { return sameName(c, credit) }); named != nil {
		charges = named
	}
	onGoods := filter(charges, isImportTax)
	return onGoods != nil && -credit.Amount.Cents > sum(without(charges, onGoods...)).Cents
}

// changesSharedTax reports whether a repeat of a whole invoice's tax affects the shares of that invoice's parcels. Such a repeat
// must stay [invoice.Tax], because an evaluation deducts only that kind from [InvoiceSums].
func (a *audit) changesSharedTax(c *Charge) bool {
	if c.number() != "" || c.Invoice == nil {
		return false
	}
	shared := func(tax int64) bool { return tax != 0 && isLevied(tax, c.Invoice.TaxBase) }
	return shared(c.Invoice.Tax) || shared(c.Invoice.Tax-a.repeatedOnAccount[accountSum{c.invoiceKey(), classCustoms}])
}

// relatedTo returns the lines of c's shipment in c's currency.
func (a *audit) relatedTo(c *Charge) []*Charge {
	return filter(a.lines, func(o *Charge) bool {
		return o.Amount.Currency == c.Amount.Currency && (a.whole != nil || a.labelOf[o] == a.labelOf[c])
	})
}

func (a *audit) costKind(c *Charge) invoice.Kind { return costKind(c, a.onGoods[c]) }

func costKind(c *Charge, onGoods bool) invoice.Kind {
	if onGoods {
		return invoice.ImportTax
	}
	return c.CostKind()
}

// CostKind returns the kind under which the charge is booked. Unlike [invoice.Line.CostKind], it is [invoice.ImportTax] for
// tax that no charge of the carrier explains.
func (p Placement) CostKind() invoice.Kind {
	kind := costKind(p.Charge, p.onGoods)
	if p.Bucket == InvoiceLevel && kind == invoice.Freight { // It is a reseller's fee.
		return invoice.InvoiceLevel
	}
	return kind
}
