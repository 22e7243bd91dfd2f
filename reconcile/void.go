package reconcile

import (
	"cmp"
	"slices"

	"waybill/carrier/invoice"
)

// postVoid posts the entries of a void label. Nothing is expected, so every credit counts against
// every charge, whatever their order.
func (a *audit) postVoid(l *Label, entries []*entry) func() LabelState {
	charges := filter(a.postings, func(p *posting) bool { return p.isRepeat && p.label == l })
	for _, e := range entries {
		for _, lines := range append([][]*Charge{
			slices.Concat(e.price(), e.lines[classCorrection], e.lines[classChargeback]), e.lines[classCustoms],
			e.lines[classRefund], e.lines[classServiceCredit],
		}, e.reversals...) {
			switch {
			case len(lines) == 0:
			case sum(lines).Cents > 0:
				charges = append(charges, a.question(l, lines, VoidCharged, a.aboutVoidCharge(l, lines)))
			default:
				a.credit(l, lines, VoidCharged, Finding{}).anyDate = true
			}
		}
	}
	return func() LabelState {
		if slices.ContainsFunc(charges, func(p *posting) bool { return p.open+p.openTax > 0 }) {
			return VoidedBilled
		}
		return VoidedClean
	}
}

// aboutVoidCharge explains a charge for a void label. One that was made before the void is approved
// for the grace period, in which its credit should arrive.
func (a *audit) aboutVoidCharge(l *Label, lines []*Charge) Finding {
	if l.NothingToRefund { // This carrier bills only after a scan, so the parcel was probably shipped.
		return aboutLines(VoidedLabelScanned, Warning, billedWithNothingToRefund, lines).nothingExpected()
	}
	voided := invoice.DateOf(l.VoidedAt, a.Zone)
	if a.followsVoid(l, lines[0]) {
		return aboutLines(BilledVoided, Error, InvoicedAfterVoid, lines).nothingExpected()
	}
	f := aboutLines(VoidCreditMissing, Warning, InvoicedBeforeVoid, lines).nothingExpected()
	days := cmp.Or(a.RefundDays, a.GraceDays)
	if a.Decided[a.decidedID(f, *lines[0])] {
		days = a.GraceDays // A refund that a person has already claimed stays overdue.
	}
	if int(a.AsOf-voided) < days {
		f.Severity = Info
	}
	return f
}

// followsVoid reports whether the carrier made a charge after its label's void.
func (r Rules) followsVoid(l *Label, c *Charge) bool {
	voided := invoice.DateOf(l.VoidedAt, r.Zone)
	if c.prepaid() {
		// Postage is debited at purchase. The feed's day may be ahead of ours.
		return c.InvoiceDate > max(voided, invoice.DateOf(l.BoughtAt, r.Zone)+1)
	}
	return c.InvoiceDate >= voided
}

func (c *Charge) prepaid() bool { return c.Origin != "" || c.Invoice != nil && c.Invoice.Prepaid }
