package reconcile

import (
	"cmp"
	"slices"

	"waybill/carrier/invoice"
)

// Offset is the part of a credit note or an overpayment that is deducted from another invoice, in minor units.
type Offset struct {
	From, To *Payable
	Cents    int64
}

// FixedOffset is an offset that a payment or a close relies on. From and To are invoice ids.
type FixedOffset struct {
	From, To string
	Cents    int64
}

// FixedOffsets lists fixed offsets, oldest first. Each payment and each close has its own entry for a pair of
// invoices, so that undoing one leaves the others in force. The largest entry of a pair counts.
type FixedOffsets []FixedOffset

// SettlePayables counts prepaid invoices as paid, and applies credit notes and overpayments within
// each account and currency. No invoice is then left to pay while its account has unused credit. It needs all
// invoices of an account.
//
// Credit goes first to where [Payable.Fixed] keeps it. It then goes to the invoices whose charges it settles, to others
// whose charges were credited, and finally to the nearest open ones.
//
// It returns what each invoice gives to each other invoice.
func SettlePayables(all []*Payable) []Offset {
	all = slices.SortedFunc(slices.Values(all), func(a, b *Payable) int {
		return cmp.Or(cmp.Compare(a.Date, b.Date), a.compare(b.InvoiceKey))
	})
	for _, p := range all {
		if p.CreditApplied = p.Recorded; p.Prepaid {
			p.Paid = p.Approved() - p.Recorded
		}
	}
	made := offsets{index: make(map[[2]*Payable]int)}
	for _, account := range groupBy(all, func(p *Payable) InvoiceKey { return InvoiceKey{p.Carrier, bare(p.Account), "", p.Currency} }) {
		made.applyFixed(account)
		made.applyMovable(account)
	}
	return made.list
}

// offsets has one entry for each pair of invoices.
type offsets struct {
	list  []Offset
	index map[[2]*Payable]int
}

// applyFixed keeps credit on an invoice even if an amount is withheld from it later, as a payment would stay.
func (o *offsets) applyFixed(account []*Payable) {
	fixed := account[0].Fixed
	if fixed == nil || len(*fixed) == 0 {
		return
	}
	byID := make(map[string]*Payable, len(account))
	for _, p := range account {
		byID[p.ID()] = p
	}
	for _, f := range *fixed {
		if from, to := byID[f.From], byID[f.To]; from != nil && to != nil {
			o.add(from, to, min(f.Cents-o.given(from, to), to.Total-to.Paid-to.CreditApplied))
		}
	}
}

func (o *offsets) applyMovable(account []*Payable) {
	apply := func(credit, p *Payable, limit int64) { o.add(credit, p, min(limit, p.ToPay())) }
	open := filter(account, func(p *Payable) bool { return p.ToPay() > 0 })
	credits := filter(account, func(p *Payable) bool { return p.Owed() < 0 })
	for _, credit := range filter(credits, func(p *Payable) bool { return p.Refunds != nil }) {
		for _, p := range open {
			id := p.ID()
			if i := slices.IndexFunc(*credit.Refunds, func(r FixedOffset) bool { return r.To == id }); i >= 0 {
				apply(credit, p, (*credit.Refunds)[i].Cents-o.given(credit, p))
			}
		}
	}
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
}

func (o *offsets) given(from, to *Payable) int64 {
	if i, ok := o.index[[2]*Payable{from, to}]; ok {
		return o.list[i].Cents
	}
	return 0
}

// add moves up to limit of a negative balance to another invoice.
func (o *offsets) add(credit, to *Payable, limit int64) {
	cents, pair := min(-credit.Owed(), limit), [2]*Payable{credit, to}
	if cents <= 0 {
		return
	}
	if _, ok := o.index[pair]; !ok {
		o.index[pair], o.list = len(o.list), append(o.list, Offset{From: credit, To: to})
	}
	o.list[o.index[pair]].Cents += cents
	credit.CreditApplied, to.CreditApplied = credit.CreditApplied-cents, to.CreditApplied+cents
}

// Owed returns the remaining balance. Unlike [Payable.ToPay], it is not negative for a withheld amount that has been paid,
// because the carrier owes nothing until it grants a credit.
func (p Payable) Owed() int64 {
	if p.Paid > 0 && p.Paid >= p.Total-p.Recorded {
		return p.ToPay() + p.Held // It is paid in full, even if more than its total is withheld.
	}
	settled := p.Paid + max(p.CreditApplied-p.Recorded, 0)
	return p.ToPay() + min(p.Held, max(settled-max(p.Approved()-p.Recorded, 0), 0))
}
