package reconcile

import (
	"slices"

	"waybill/carrier"
	"waybill/reconcile/invoice"
)

// postLive posts the entries of a label that is not void. One of them is compared with its cost.
func (a *audit) postLive(l *Label, entries []*entry, contested bool) func() LabelState {
	primary := primaryEntry(entries, l.Cost)
	var price *posting
	if primary != nil {
		completePrice(primary, entries, l.Cost)
		if l.Discarded {
			a.report(aboutLines(BilledDiscarded, Warning, NotVoided, primary.price()).naming(*l))
		}
		price = a.postPrice(l, primary.price(), l.Cost)
	}
	a.postAfterPrice(l, entries, primary)
	switch {
	case price != nil:
		return func() LabelState { return a.billedOrRefunded(price) }
	case contested:
		return always(Contested)
	case l.Exempt:
		return always(BilledBefore)
	}
	return always(a.reportUnbilled(l))
}

// primaryEntry picks the entry that is the label's charge, or nil if no freight was billed.
func primaryEntry(entries []*entry, cost carrier.Money) *entry {
	credited := creditedInFull(entries)
	var best *entry
	var bestRank []int
	for _, e := range filter(entries, (*entry).billsFreight) {
		total := sum(e.price())
		rank := ranks(!credited[e], total == cost, total.Cents > 0, total.Currency == cost.Currency)
		if slices.Compare(rank, bestRank) > 0 {
			best, bestRank = e, rank
		}
	}
	if best != nil {
		return best
	}
	// Carriers print a parcel that they forgot to bill among their adjustments.
	for _, e := range entries {
		if corrections := slices.Concat(e.lines[classCorrection], e.price()); sum(corrections) == cost && slices.ContainsFunc(corrections, isFreight) {
			e.lines[classPrice], e.lines[classCorrection] = corrections, nil
			return e
		}
	}
	return nil
}

func ranks(preferences ...bool) []int {
	rank := make([]int, len(preferences))
	for i, holds := range preferences {
		if holds {
			rank[i] = 1
		}
	}
	return rank
}

// completePrice adds the surcharges of other invoices to an incomplete price, if they make it equal the cost.
func completePrice(primary *entry, entries []*entry, cost carrier.Money) {
	others := filter(entries, func(e *entry) bool {
		return !e.hasFreight() && sum(e.price()).Cents > 0 && e.key.Currency == cost.Currency
	})
	whole := primary.price()
	for _, e := range others {
		whole = slices.Concat(whole, e.price())
	}
	if primary.key.Currency == cost.Currency && sum(whole) == cost {
		primary.lines[classPrice] = whole
		for _, e := range others {
			e.lines[classPrice] = nil
		}
	}
}

// postPrice compares the lines of a price with a cost.
func (a *audit) postPrice(l *Label, price []*Charge, cost carrier.Money) *posting {
	// Two equal surcharges can be real, so they are questioned only if the sum is wrong.
	if sum(price) != cost {
		for _, repeat := range filter(repeatedLines(price), func(lines []*Charge) bool { return sum(lines).Cents > 0 }) {
			f := aboutLines(PossibleDuplicateLine, Error, TwiceOnOneInvoice, repeat).nothingExpected()
			f.OtherInvoiceNo = repeat[0].InvoiceNo
			a.question(l, repeat, Duplicate, f, 0)
			price = without(price, repeat...)
		}
	}
	differs := func(kind Kind, severity Severity, why Reason) Finding {
		return aboutLines(kind, severity, why, price).expecting(cost)
	}
	switch total := sum(price); {
	case l.CostUnknown && total.Cents > a.Limits.unpriced():
		return a.question(l, price, Unknown, aboutLines(PriceUnknown, Warning, AboveLimit, price).nothingExpected(), 0)
	case l.CostUnknown && total.Cents != 0:
		return a.post(l, price, Unknown, aboutLines(PriceUnknown, Info, NoPrice, price))
	case total == cost:
		return a.approve(l, price, Matched)
	case total.Currency != cost.Currency:
		return a.question(l, price, Differs, differs(CurrencyMismatch, Error, OtherCurrency), 0)
	case a.tolerates(Price, total.Cents-cost.Cents, cost):
		return a.post(l, price, Tolerated, differs(WithinTolerance, Info, InsideTolerance))
	case total.Cents < cost.Cents:
		return a.post(l, price, Differs, differs(UnderBilled, Warning, BelowCost))
	}
	return a.question(l, price, Differs, differs(OverBilled, Error, AboveCost), cost.Cents)
}

// billedOrRefunded is called after credits have been applied. A refund that is left over may cancel the price.
func (a *audit) billedOrRefunded(price *posting) LabelState {
	for _, p := range a.postings {
		if p.isCredit && p.label == price.label && p.finding.Why == CreditWithoutVoid && p.open > 0 &&
			p.balanceKey() == price.balanceKey() && p.amount == -price.amount && p.open == price.amount-price.questioned {
			price.cancel(p)
			return Refunded
		}
	}
	return Billed
}

// reportUnbilled reports a label whose freight is on no invoice. Its finding carries the accrual.
func (a *audit) reportUnbilled(l *Label) LabelState {
	kind, severity, why, state := NeverBilled, Warning, PastGrace, Unbilled
	if int(a.AsOf-invoice.DateOf(l.BoughtAt, a.Zone)) < a.GraceDays {
		kind, severity, why, state = Pending, Info, InsideGrace, Waiting
	}
	if l.BilledOnUse {
		kind, severity, why, state = Pending, Info, AwaitingUse, Waiting
	}
	f := aboutLabel(kind, severity, why, *l)
	if !l.CostUnknown {
		f = f.expecting(l.Cost)
	}
	a.report(f)
	return state
}
