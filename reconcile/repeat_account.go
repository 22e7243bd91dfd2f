package reconcile

import (
	"cmp"
	"regexp"
	"slices"
	"strings"

	"waybill/carrier/invoice"
)

// repeatsOfAccount finds the repeats among lines without a tracking number.
func repeatsOfAccount(lines []*Charge) (repeats []*repeat) {
	type key struct {
		kind                      invoice.Kind
		name, reference, currency string
		cents                     int64
	}
	entries := make(map[InvoiceKey]*entry)
	for _, e := range entriesOf(lines) {
		entries[e.key] = e
	}
	candidates := filter(lines, func(c *Charge) bool { return isAccountCharge(c, entries[c.invoiceKey()]) })
	slices.SortStableFunc(candidates, func(x, y *Charge) int {
		return cmp.Or(cmp.Compare(x.InvoiceDate, y.InvoiceDate), cmp.Compare(len(x.LineNo), len(y.LineNo))) // Line 9 precedes line 10.
	})
	for _, equal := range groupBy(candidates, func(c *Charge) key {
		return key{c.Kind, strings.ToLower(invoice.MaskAccents(c.Text)), c.Reference, c.Amount.Currency, magnitude(c.Amount.Cents)}
	}) {
		var standing []*Charge
		for _, own := range groupBy(equal, (*Charge).invoiceKey) {
			charges := filter(own, canRepeat)
			credits := count(own, func(c *Charge) bool { return c.Amount.Cents < 0 })
			standing = append(standing, filter(charges, func(c *Charge) bool { return c.Amount.Cents > 0 })...)
			standing = standing[:max(len(standing)-credits, 0)]
			for i := len(standing) - 1; i > 0 && standing[i].invoiceKey() == own[0].invoiceKey(); i-- {
				c := standing[i]
				if at := slices.IndexFunc(standing[:i], func(o *Charge) bool { return sameOccasion(o, c, charges, entries[c.invoiceKey()]) }); at >= 0 {
					repeats = append(repeats, &repeat{lines: []*Charge{c}, first: standing[at], kind: PossibleDuplicateLine})
				}
			}
		}
	}
	return repeats
}

// isAccountCharge is false for the lines that are often equal because each is for another parcel or request.
func isAccountCharge(c *Charge, e *entry) bool {
	if classOf(c.Line) == classFee {
		return c.Origin == "" || !c.isSmallFee()
	}
	return (c.Kind == invoice.Tax || slices.Contains(SurchargeKinds(), c.Kind)) && !c.isSharedSurcharge() && !e.hasFreight()
}

var recurringFee = regexp.MustCompile(`(?i)\b(daily|weekly|monthly|scheduled)\b`)

// sameOccasion reports whether c repeats the equal charge o. copies are the equal charges of c's entry, including c.
func sameOccasion(o, c *Charge, copies []*Charge, e *entry) bool {
	sameInvoice := o.invoiceKey() == e.key
	switch {
	case c.Kind != invoice.Tax:
		// A recurring fee is due once on each invoice, whatever its date.
		return o.ShipDate == c.ShipDate && (sameInvoice || c.ShipDate != 0 && (len(copies) > 1 || !recurringFee.MatchString(c.Text)))
	case count(e.taxable(), func(fee *Charge) bool { return isLevied(c.Amount.Cents, fee.Amount.Cents) }) >= len(copies):
		return false // Each may be the tax on a fee.
	case sameInvoice || c.Invoice == nil || o.Invoice == nil:
		return sameInvoice
	}
	// At the rate of the earlier invoice, this one has all its tax without the line.
	due := Prorate(o.Invoice.Tax, c.Invoice.TaxBase, o.Invoice.TaxBase)
	return magnitude(c.Invoice.Tax-c.Amount.Cents-due) <= taxRounding+c.Amount.Cents/100
}
