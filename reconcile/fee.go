package reconcile

import "waybill/carrier/invoice"

// MaxRounding is the largest rounding line, in minor units. A larger one counts as an account fee.
const MaxRounding = 5

// isSmallFee reports whether a fee is no more than the smallest allowance, and so cannot be the price of a parcel.
func (c *Charge) isSmallFee() bool {
	return magnitude(c.Amount.Cents) <= worth(minAllowance, c.Amount.Currency)
}

func (c *Charge) isParcelFee() bool {
	return c.Kind == invoice.InvoiceLevel && c.number() != "" && c.isSmallFee()
}

const (
	// labelFee covers the few cents that a reseller charges for each label, in US cents.
	labelFee = 20
	// maxResellerFee separates such a fee from postage where a report does not.
	maxResellerFee = dollar
)

// isResellerFee reports whether a reseller has debited only its own fee for a label whose freight the carrier bills. A wallet's
// report need not tell the two apart, but postage is always debited at about its price.
func (c *Charge) isResellerFee(l *Label) bool {
	cents := c.Amount.Cents
	return l != nil && l.Resold && c.Origin != "" && isFreight(c) && !c.Correction &&
		cents <= worth(maxResellerFee, c.Amount.Currency) && (l.CostUnknown || 4*cents < l.Cost.Cents)
}

// fitsLabelFee reports whether a fee is within what a reseller may still charge for its parcel.
func (a *audit) fitsLabelFee(l *Label, c *Charge) bool {
	if c.number() == "" || !c.prepaid() && (l == nil || !l.Resold) {
		return false
	}
	total := c.Amount.Cents
	for _, p := range a.postings {
		if p.cause == CauseLabelFee && p.lines[0].number() == c.number() {
			total += p.amount
		}
	}
	return total <= worth(labelFee, c.Amount.Currency)
}

// exceedsFeeLimit reports whether an account fee is above its limit, by itself or with the other fees of its invoice.
func (a *audit) exceedsFeeLimit(c *Charge) bool {
	limit := a.Limits.FeeLimit(c.Amount.Currency)
	return c.Amount.Cents > limit ||
		c.number() == "" && c.Invoice != nil && c.Invoice.Fees-a.repeatedOnAccount[accountSum{c.invoiceKey(), classFee}] > limit
}

// postFee posts a fee, a rounding line or a transfer. l is nil unless the line names a label. A label's fee uses the label's
// allowance, as a surcharge does. Any other fee counts towards its invoice's limit.
func (a *audit) postFee(l *Label, c *Charge) {
	lines, amount := []*Charge{c}, c.Amount.Cents
	bucket, f := InvoiceLevel, aboutLine(InvoiceLevelCharge, Info, OfTheInvoice, *c).nothingExpected()
	if c.Kind == invoice.Rounding {
		bucket, f = Rounding, aboutLine(RoundedTotal, Info, CarrierRounds, *c).nothingExpected()
	}
	aboveLimit := aboutLine(InvoiceLevelCharge, Warning, AboveLimit, *c).nothingExpected()
	switch {
	case c.Kind == invoice.Transfer && (c.Unstated || amount <= 0):
		// A top-up is no cost. It counts only as a fee, on an invoice whose total asks for it.
		a.Placements = append(a.Placements, Placement{Charge: c, Bucket: bucket})
	case c.Kind == invoice.Rounding && magnitude(amount) <= MaxRounding, amount == 0:
		a.post(l, lines, bucket, f).leaveToInvoice()
	case amount < 0:
		a.credit(l, lines, bucket, f)
	case a.fitsLabelFee(l, c) && !a.decided(aboveLimit.ID):
		a.post(l, lines, bucket, f).cause = CauseLabelFee
	case l != nil:
		aboveLimit.Why, aboveLimit.Cause = BesideThePrice, CauseParcelFee
		a.postExcess(l, lines, bucket, aboveLimit).shares = []causeShare{{CauseParcelFee, amount, c}}
	case a.exceedsFeeLimit(c), len(a.repeated) > 0 && a.decided(f.ID):
		a.question(nil, lines, bucket, aboveLimit)
	case c.number() != "" && !c.isSmallFee() && len(a.misses[c].labels) == 0 && !a.shippedBeforeSince(c):
		a.question(nil, lines, bucket, aboutUnmatched(lines, a.misses[c].why))
	default:
		a.post(nil, lines, bucket, f).leaveToInvoice()
	}
}
