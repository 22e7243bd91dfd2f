package reconcile

import (
	"slices"

	"waybill/carrier/invoice"
)

// unmatchedLine is a line that matches no label, or several.
type unmatchedLine struct {
	*Charge
	match match
}

// postUnmatched questions lines that no single label explains. One finding covers an invoice's
// charges for one number. Lines without a number are unrelated, so each has its own.
func (a *audit) postUnmatched(lines []unmatchedLine) {
	type key struct {
		InvoiceKey
		number string
		line   *Charge
		why    Reason
		class  class
	}
	for _, u := range filter(lines, unmatchedLine.isSharedSurcharge) {
		a.approve(nil, []*Charge{u.Charge}, Matched)
	}
	lines = slices.DeleteFunc(lines, unmatchedLine.isSharedSurcharge)
	for _, group := range groupBy(lines, func(u unmatchedLine) key {
		k := key{InvoiceKey: u.invoiceKey(), number: u.TrackingNo, why: u.match.why}
		if class := classOf(u.Line); class == classChargeback || class == classCustoms {
			k.class = class
		}
		if u.number() == "" {
			k.line = u.Charge
		}
		return k
	}) {
		charges := make([]*Charge, len(group))
		for i, u := range group {
			charges[i] = u.Charge
		}
		bucket, f := NoLabel, aboutUnmatched(charges, group[0].match.why)
		if len(group[0].match.labels) > 0 {
			bucket, f = Ambiguous, aboutLines(AmbiguousMatch, Error, group[0].match.why, charges)
		}
		if bucket == NoLabel && f.IntentID == "" && count(charges, a.shippedBeforeSince) == len(charges) && !a.decided(f.ID) {
			a.postBeforeSince(charges, f)
			continue
		}
		if c := charges[0]; f.Why == NoSuchTracking && c.Date() < a.Since && !a.shippedBeforeSince(c) {
			f.Advice = "The charge is dated " + c.Date().String() + ", which is too long ago to approve it without a label. Check the dates in the file."
		}
		if !slices.ContainsFunc(charges, func(c *Charge) bool { return c.Amount.Cents != 0 || classOf(c.Line) == classCustoms }) {
			a.post(nil, charges, bucket, f) // A free label is still one that Waybill does not know.
			continue
		}
		a.questionOrCredit(nil, charges, bucket, f).anyDate = charges[0].number() != ""
	}
}

// shippedBeforeSince reports whether a line belongs to a parcel from before [Rules.Since]. A correction or a credit may have
// only its own date, so the parcel's other lines count too. A line whose number has a label is misdated instead.
func (a *audit) shippedBeforeSince(c *Charge) bool {
	if why := a.misses[c].why; why != NoSuchTracking && why != NoTracking {
		return false
	}
	isEarly := func(o Charge) bool { return a.precedesSince(o.Date()) && int(c.InvoiceDate-o.Date()) <= a.LateBy() }
	isFollowUp := c.number() != "" && classOf(c.Line) != classPrice
	return isEarly(*c) || isFollowUp && slices.ContainsFunc(a.group.Charges, isEarly)
}

// maxHistoryDays bounds the history before [Rules.Since]. An older date probably has its day and year swapped.
const maxHistoryDays = 5 * 365

func (r Rules) precedesSince(day invoice.Date) bool {
	return day < r.Since && r.Since-day <= maxHistoryDays
}

// postBeforeSince posts the lines of a parcel from before [Rules.Since], like those of a label without a price or a known order.
func (a *audit) postBeforeSince(charges []*Charge, f Finding) {
	total, isCustoms := sum(charges), classOf(charges[0].Line) == classCustoms
	limit := a.Limits.unpriced(total.Currency)
	if isCustoms {
		limit = a.Limits.customs(total.Currency)
	}
	if total.Cents > limit {
		f.Why = AboveLimit
		a.question(nil, charges, NoLabel, f)
		return
	}
	f.Severity, f.Why, f.Cause = Info, BeforeSince, CauseBeforeSince
	switch {
	case total.Cents < 0:
		a.credit(nil, charges, NoLabel, f).anyDate = charges[0].number() != ""
	case isCustoms:
		a.leaveCustomsToInvoice(a.post(nil, charges, NoLabel, f))
	case total.Cents > worth(maxResellerFee, total.Currency) && slices.ContainsFunc(charges, isPaidFreight), total.Cents == 0:
		a.post(nil, charges, NoLabel, f).leaveToInvoice()
	default:
		a.post(nil, charges, NoLabel, f).leaveToInvoice().cause = CauseEarlyExtras
	}
}

// aboutUnmatched explains charges for a parcel that Waybill did not buy. Their reference only suggests an order.
func aboutUnmatched(charges []*Charge, why Reason) Finding {
	kind, severity := BilledNoLabel, Error
	switch {
	case sum(charges).Cents <= 0:
		severity = Warning
	case classOf(charges[0].Line) == classChargeback:
		kind = Chargeback
	}
	f := aboutLines(kind, severity, why, charges).nothingExpected()
	if i := slices.IndexFunc(charges, func(c *Charge) bool { return c.Hint != nil }); i >= 0 {
		h := charges[i].Hint
		switch {
		case h.Risked && kind == BilledNoLabel && severity == Error:
			f = aboutLines(BilledRisked, Error, ReferenceOfRisk, charges).nothingExpected()
		case h.Labelled:
			f.Why = ReferenceOfLabel
		default:
			f.Why = ReferenceOfIntent
		}
		f.IntentID, f.CallerID, f.Shop, f.OrderText = h.IntentID, h.CallerID, h.Shop, h.OrderText
		f.OrderID, f.ParcelNo, f.LabelVersion = h.OrderID, h.ParcelNo, h.LabelVersion
	}
	return f
}
