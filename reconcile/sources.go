package reconcile

import (
	"slices"

	"waybill/carrier/invoice"
)

// debitedAdjustments returns the lines of an undated report that the wallet's own transactions also have. The two share no
// transaction id, so a line matches one debit for its parcel, or the sum of them all. The debit counts, because it has the day
// on which the money moved.
func debitedAdjustments(lines []*Charge) (debited []*Charge) {
	for _, c := range lines {
		if c.Origin != invoice.UndatedFeed || c.Amount.Cents == 0 {
			continue
		}
		debits := filter(lines, func(d *Charge) bool {
			return d.Origin == invoice.Feed && classOf(d.Line) == classCorrection && bare(d.TrackingNo) == bare(c.TrackingNo) &&
				d.Amount.Currency == c.Amount.Currency
		})
		if at := slices.IndexFunc(debits, func(d *Charge) bool { return d.Amount == c.Amount }); at >= 0 {
			debits = debits[at : at+1]
		}
		if sum(debits).Cents == c.Amount.Cents {
			debited, lines = append(debited, c), without(lines, debits...)
		}
	}
	return debited
}

// checkSources warns of an adjustment that an undated report shares with an invoice or with another report. Unlike a
// wallet's debit, that may be a second charge, so a person decides.
func (a *audit) checkSources(l *Label, entries []*entry) {
	for _, e := range entries {
		corrections := e.lines[classCorrection]
		if sum(corrections).Cents == 0 || corrections[0].Origin != invoice.UndatedFeed {
			continue
		}
		if i := slices.IndexFunc(entries, func(o *entry) bool { return o != e && sum(o.lines[classCorrection]) == sum(corrections) }); i >= 0 {
			f := aboutLines(MixedSources, Warning, InTwoFeeds, corrections).naming(*l)
			f.OtherInvoiceNo = entries[i].key.InvoiceNo
			a.report(f)
		}
	}
}
