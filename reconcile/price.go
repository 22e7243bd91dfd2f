package reconcile

import (
	"slices"

	"waybill/carrier"
	"waybill/carrier/invoice"
)

// postLive posts the entries of a label that is not void. Those that bill its price are compared with its cost.
func (a *audit) postLive(l *Label, entries []*entry, contested bool) func() LabelState {
	priced := pricedEntries(l, entries)
	var prices []*posting
	var unbilled int64
	if len(priced) > 0 {
		prices, unbilled = a.postPriced(l, priced, entries)
	}
	a.postAfterPrice(l, entries, priced)
	rest := *l
	switch {
	case unbilled > 0:
		rest.Cost.Cents = unbilled
	case len(prices) == 1:
		return func() LabelState { return a.billedOrRefunded(prices[0]) }
	case len(prices) > 1:
		return always(Billed)
	}
	switch {
	case contested:
		return always(Contested)
	case l.Exempt:
		return always(BilledBefore)
	}
	return always(a.reportUnbilled(&rest))
}

// pricedEntries returns the entries that bill a label's price. Only pieces can be on several.
func pricedEntries(l *Label, entries []*entry) []*entry {
	if billed := filter(entries, (*entry).billsFreight); l.Pieces != "" && len(billed) > 0 {
		return billed
	}
	if primary := primaryEntry(entries, l.Cost); primary != nil {
		return []*entry{primary}
	}
	return nil
}

// postPriced posts the price of each priced entry. It also returns the cost of the pieces that are not billed yet.
func (a *audit) postPriced(l *Label, priced, entries []*entry) (prices []*posting, unbilled int64) {
	completePrice(priced, entries, l.Cost)
	a.postReturns(l, priced, l.Cost.Cents)
	if l.Discarded {
		a.report(aboutLines(BilledDiscarded, Warning, NotVoided, priced[0].price()).naming(*l))
	}
	shares, unbilled := a.shareCost(l, priced, entries)
	for _, e := range priced {
		prices = append(prices, a.postPrice(l, e.price(), shares[e]))
	}
	return prices, unbilled
}

// primaryEntry picks the entry that is the label's charge, or nil if no freight was billed.
func primaryEntry(entries []*entry, cost carrier.Money) *entry {
	credited := creditedInFull(entries)
	var best *entry
	var bestRank []int
	for _, e := range filter(entries, (*entry).billsFreight) {
		total := sum(e.price())
		rank := ranks(!credited[e], total == cost || e.sharesSurcharge() && total.Cents < cost.Cents, total.Cents > 0, total.Currency == cost.Currency)
		if slices.Compare(rank, bestRank) > 0 {
			best, bestRank = e, rank
		}
	}
	if best != nil {
		return best
	}
	// Carriers print a parcel that they forgot to bill among their adjustments. The freight may also have an unfamiliar name.
	for _, e := range entries {
		corrections := slices.Concat(e.lines[classCorrection], e.price())
		if sum(corrections) == cost && slices.ContainsFunc(corrections, func(c *Charge) bool { return isFreight(c) || c.Kind == invoice.Unknown }) {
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
func completePrice(priced, entries []*entry, cost carrier.Money) {
	others := filter(entries, func(e *entry) bool {
		return !e.hasFreight() && sum(e.price()).Cents > 0 && e.key.Currency == cost.Currency
	})
	last := priced[len(priced)-1]
	if last.key.Currency == cost.Currency && !last.sharesSurcharge() && sum(priceOf(slices.Concat(priced, others))) == cost {
		last.lines[classPrice] = slices.Concat(last.price(), priceOf(others))
		for _, e := range others {
			e.lines[classPrice] = nil
		}
	}
}

// postPrice compares the lines of a price with a cost.
func (a *audit) postPrice(l *Label, price []*Charge, cost carrier.Money) *posting {
	above := AboveCost
	if cost.Cents < l.Cost.Cents { // The cost is one invoice's share of a label with several pieces.
		above = AboveShipmentCost
	}
	if l.PriceHasTax {
		cost = a.withoutTax(cost, price)
	}
	if total := sum(price); total.Currency == cost.Currency && total.Cents < cost.Cents && sharesSurcharge(price) {
		a.Shortfalls = append(a.Shortfalls, Difference{Line: price[0], Cents: cost.Cents - total.Cents})
		cost = total
	}
	differs := func(kind Kind, severity Severity, why Reason) Finding {
		return aboutLines(kind, severity, why, price).expecting(cost)
	}
	switch total := sum(price); {
	case l.CostUnknown && total.Cents > a.Limits.unpriced(total.Currency):
		return a.question(l, price, Unknown, aboutLines(PriceUnknown, Warning, AboveLimit, price).nothingExpected())
	case l.CostUnknown && total.Cents != 0:
		return a.post(l, price, Unknown, aboutLines(PriceUnknown, Info, NoPrice, price)).leaveToInvoice()
	case total == cost:
		return a.approve(l, price, Matched)
	case total.Currency != cost.Currency:
		return a.question(l, price, Differs, differs(CurrencyMismatch, Error, OtherCurrency))
	case total.Cents < cost.Cents:
		return a.postExcess(l, price, Differs, differs(UnderBilled, Warning, BelowCost))
	}
	f := differs(OverBilled, Error, above)
	shares := causesInPrice(price, f.Difference.Cents)
	f.Cause, f.Text, f.LineNo = shares[0].cause, shares[0].line.Text, shares[0].line.LineNo
	p := a.postExcess(l, price, Differs, f)
	p.shares = shares
	return p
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

// AboutWaiting returns one [Pending] finding for several labels of one account number, shop and currency. like describes
// them, and its Cost is their sum.
func AboutWaiting(like Label, labels int64) Finding {
	why := InsideGrace
	if like.BilledOnUse {
		why = AwaitingUse
	}
	f := aboutLabel(Pending, Info, why, like)
	if !like.CostUnknown {
		f = f.expecting(like.Cost)
	}
	f.ID, f.Parcels = findingID(Pending, like.Carrier, like.Account, like.Shop, f.Expected.Currency, string(why)), labels
	return f
}

// Count returns the number of labels if the finding is a total of waiting labels, and otherwise 1.
func (f Finding) Count() int64 {
	if f.Kind == Pending {
		return max(f.Parcels, 1)
	}
	return 1
}
