package reconcile

import (
	"cmp"

	"waybill/carrier/invoice"
)

// Limits are the largest amounts, in minor units, that are approved without a price to compare them
// with. A nil field has its default.
type Limits struct {
	// AccountFees applies to the fees of one invoice. The default is 25,000.
	AccountFees *int64
	// Customs applies to the duty, brokerage and import tax of one label. The default is 100,000.
	Customs *int64
	// Unpriced applies to a label whose price is unknown. The default is 25,000.
	Unpriced *int64
}

// FeeLimit returns the limit on the account fees of one invoice.
func (l Limits) FeeLimit() int64 { return *cmp.Or(l.AccountFees, new(int64(25_000))) }

func (l Limits) customs() int64 { return *cmp.Or(l.Customs, new(int64(100_000))) }

func (l Limits) unpriced() int64 { return *cmp.Or(l.Unpriced, new(int64(25_000))) }

// MaxParcelFee is the limit, in minor units, on the fees of one invoice for one tracking number. Such
// fees grow with the number of labels, so they do not count towards [Limits.AccountFees].
const MaxParcelFee = 500

// MaxRounding is the largest rounding line, in minor units. A larger one counts as an account fee.
const MaxRounding = 5

func (c *Charge) isParcelFee() bool {
	return c.Kind == invoice.InvoiceLevel && c.number() != "" && c.Amount.Cents <= MaxParcelFee
}

// maxResellerFee is far above what resellers charge for a label, in minor units.
const maxResellerFee = 100

// isResellerFee reports whether a reseller has debited only its own fee for a label whose freight the carrier bills. A wallet's
// report need not tell the two apart, but postage is always debited at about its price.
func (c *Charge) isResellerFee(l *Label) bool {
	cents := c.Amount.Cents
	return l != nil && l.Resold && c.Origin != "" && isFreight(c) && !c.Correction && cents <= maxResellerFee && (l.CostUnknown || 4*cents < l.Cost.Cents)
}

type parcelKey struct {
	InvoiceKey
	number string
}

func (a *audit) sumParcelFees(lines []*Charge) {
	for _, c := range filter(lines, (*Charge).isParcelFee) {
		if a.parcelFees == nil {
			a.parcelFees = make(map[parcelKey]int64)
		}
		a.parcelFees[parcelKey{c.invoiceKey(), c.number()}] += c.Amount.Cents
	}
}

// exceedsFeeLimit reports whether a fee is above its limit, by itself or with the other fees of its invoice.
func (a *audit) exceedsFeeLimit(c *Charge) bool {
	if c.isParcelFee() {
		return a.parcelFees[parcelKey{c.invoiceKey(), c.number()}] > MaxParcelFee
	}
	limit := a.Limits.FeeLimit()
	return c.Amount.Cents > limit || c.Invoice != nil && c.Invoice.Fees-a.repeatedOnAccount[accountSum{c.invoiceKey(), classFee}] > limit
}

// postFee posts a fee, a rounding line or a transfer. l is nil unless the line names a label.
func (a *audit) postFee(l *Label, c *Charge) {
	lines, amount := []*Charge{c}, c.Amount.Cents
	bucket, f := InvoiceLevel, aboutLine(InvoiceLevelCharge, Info, OfTheInvoice, *c).nothingExpected()
	if c.Kind == invoice.Rounding {
		bucket, f = Rounding, aboutLine(RoundedTotal, Info, CarrierRounds, *c).nothingExpected()
	}
	switch {
	case c.Kind == invoice.Transfer && (c.Unstated || amount <= 0):
		// A top-up is no cost. It counts only as a fee, on an invoice whose total asks for it.
		a.Placements = append(a.Placements, Placement{Charge: c, Bucket: bucket})
	case c.Kind == invoice.Rounding && magnitude(amount) <= MaxRounding, amount == 0:
		a.post(l, lines, bucket, f)
	case amount < 0:
		a.credit(l, lines, bucket, f)
	case a.exceedsFeeLimit(c) && (!a.precedesSince(c.InvoiceDate) || a.decided(f.ID)), len(a.repeated) > 0 && a.decided(f.ID):
		a.question(l, lines, bucket, aboutLine(InvoiceLevelCharge, Warning, AboveLimit, *c).nothingExpected())
	case l == nil && c.number() != "" && amount > MaxParcelFee && len(a.misses[c].labels) == 0 && !a.shippedBeforeSince(c):
		a.question(nil, lines, bucket, aboutUnmatched(lines, a.misses[c].why))
	default:
		a.post(l, lines, bucket, f)
	}
}
