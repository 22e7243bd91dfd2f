package reconcile

import (
	"cmp"
	"slices"

	"waybill/reconcile/invoice"
)

// Offset is the part of a credit note or an overpayment that is deducted from another invoice, in minor units.
type Offset struct {
	From, To *Payable
	Cents    int64
}

// SettlePayables counts prepaid invoices as paid, and applies credit notes and overpayments within
// each account and currency. No invoice is then left to pay while its account has unused credit. It needs all
// invoices of an account.
//
// Credit goes first to where [Payable.Fixed] keeps it. It then goes to the invoices whose charges were credited,
// and finally to the nearest open ones.
func SettlePayables(all []*Payable) { Offsets(all) }

// Offsets is [SettlePayables], and returns the offsets that nothing has fixed yet.
func Offsets(all []*Payable) (movable []Offset) {
	all = slices.SortedFunc(slices.Values(all), func(a, b *Payable) int {
		return cmp.Or(cmp.Compare(a.Date, b.Date), a.compare(b.InvoiceKey))
	})
	for _, p := range all {
		if p.CreditApplied = p.Recorded; p.Prepaid {
			p.Paid = p.Approved() - p.Recorded
		}
	}
	for _, account := range groupBy(all, func(p *Payable) InvoiceKey { return InvoiceKey{p.Carrier, bare(p.Account), "", p.Currency} }) {
		applyFixed(account)
		movable = append(movable, applyMovable(account)...)
	}
	return movable
}

// applyFixed keeps credit on an invoice even if an amount is withheld from it later, as a payment would stay.
func applyFixed(account []*Payable) {
	unapplied := func(p *Payable) int64 { return p.Fixed - (p.CreditApplied - p.Recorded) }
	targets := filter(account, func(p *Payable) bool { return p.Fixed > 0 })
	for _, credit := range filter(account, func(p *Payable) bool { return p.Fixed < 0 }) {
		for _, p := range targets {
			offset(credit, p, min(-unapplied(credit), unapplied(p), p.Total-p.Paid-p.CreditApplied))
		}
	}
}

func applyMovable(account []*Payable) (offsets []Offset) {
	apply := func(credit, p *Payable, limit int64) {
		if cents := offset(credit, p, min(limit, p.ToPay())); cents > 0 {
			offsets = append(offsets, Offset{credit, p, cents})
		}
	}
	open := filter(account, func(p *Payable) bool { return p.ToPay() > 0 })
	credits := filter(account, func(p *Payable) bool { return p.unusedCredit() > 0 })
	for _, credit := range credits {
		for _, p := range filter(open, func(p *Payable) bool { return p.Credited > 0 && p.Date <= credit.Date }) {
			apply(credit, p, p.Credited-p.CreditApplied)
		}
	}
	for _, credit := range credits {
		for _, p := range nearestFirst(open, credit.Date, func(p *Payable) invoice.Date { return p.Date }) {
			apply(credit, p, p.ToPay())
		}
	}
	return offsets
}

// offset moves up to limit of a negative balance to another invoice, and returns how much that was.
func offset(credit, to *Payable, limit int64) int64 {
	cents := max(min(credit.unusedCredit(), limit), 0)
	credit.CreditApplied, to.CreditApplied = credit.CreditApplied-cents, to.CreditApplied+cents
	return cents
}

// unusedCredit returns what the invoice can give to others. That excludes a payment for an amount that is now
// held, because the carrier has granted no credit for it.
func (p Payable) unusedCredit() int64 {
	settled := p.Paid + max(p.CreditApplied, 0)
	return -p.ToPay() - min(p.Held, max(settled-max(p.Approved(), 0), 0))
}
