package reconcile

import (
	"slices"

	"waybill/carrier"
	"waybill/carrier/invoice"
)

// findFreightOnOtherInvoices takes the entries of one piece. Only one of them may bill its freight.
func (s *subject) findFreightOnOtherInvoices(entries []*entry) {
	first := s.firstEntry(entries)
	if first == nil {
		return
	}
	s.prices = append(s.prices, first)
	original := largest(first.price())
	for _, e := range filter(entries, func(e *entry) bool { return e != first && e.billsAgain() && e.hasPaidFreight() }) {
		again, price := sum(e.price()).Cents, sum(first.price()).Cents
		isWhole := e.key.Currency != first.key.Currency || 2*again >= price || s.decided(billedTwiceID(e))
		kind := PossibleDuplicateLine
		switch {
		case (!s.labelled || s.label.free()) && e.date < first.date, !s.labelled && int(e.date-first.date) > s.LateBy():
			continue // It was credited before the rebill, or the carrier has reused the number.
		case isWhole && s.labelled && (!refundedBefore(e, entries) && !mayBeWayBack(e) || s.decided(billedTwiceID(e))):
			kind = BilledTwice
		case !isWhole && (s.label.Pieces == "" && price+again <= s.label.Cost.Cents || s.mayBeSurcharge(largest(e.price()), original)):
			continue
		}
		s.add(kind, original, s.repeatedPrice(e, first)...).renumbered = s.isRenumbered(e.price()[0], first.price())
	}
}

// refundedBefore reports whether a service credit has refunded any of the price by the day of an entry. Only a person can tell
// whether the carrier may take that back.
func refundedBefore(e *entry, entries []*entry) bool {
	return slices.ContainsFunc(entries, func(o *entry) bool { return o.date <= e.date && sum(o.lines[classServiceCredit]).Cents < 0 })
}

func billedTwiceID(e *entry) string {
	return aboutLines(BilledTwice, Error, OnAnotherInvoice, e.price()).ID
}

// firstEntry is [primaryEntry], unless that only copies lines from an earlier invoice, whose further charges may well be owed.
func (s *subject) firstEntry(entries []*entry) *entry {
	if s.label.NothingToRefund { // No price is expected, so a later charge is the repeat even if it equals the cost.
		return primaryEntry(entries, carrier.Money{})
	}
	primary := primaryEntry(entries, s.label.Cost)
	for _, e := range entries[:max(slices.Index(entries, primary), 0)] {
		copied := includes(e.price(), primary.price()) && !includes(primary.price(), filter(e.price(), func(c *Charge) bool { return !isFreight(c) }))
		if copied && e.reversed == 0 && e.billsAgain() && !creditedInFull(entries)[e] && !s.decided(billedTwiceID(e)) {
			return e
		}
	}
	return primary
}

// includes reports whether each of some lines has an equal of its own among all.
func includes(all, some []*Charge) bool {
	return !slices.ContainsFunc(some, func(c *Charge) bool {
		equal := func(o *Charge) bool { return sameName(o, c) && o.Amount == c.Amount }
		return count(all, equal) < count(some, equal)
	})
}

// repeatedPrice returns an entry's price without the charges that may be owed: the way back, new surcharges that are not printed
// below the freight, and corrections that are printed like surcharges, with their fuel.
func (s *subject) repeatedPrice(e, first *entry) []*Charge {
	lines, printed := e.price(), inPrintedOrder(e.taxable())
	fuel := sum(filter(first.price(), isLevy)).Cents
	base := sum(filter(first.taxable(), func(c *Charge) bool { return !isLevy(c) && classOf(c.Line) <= classCorrection })).Cents
	var belowFreight bool
	for i, c := range printed {
		known := slices.ContainsFunc(first.price(), func(o *Charge) bool { return sameName(o, c) })
		if isFreight(c) {
			belowFreight = isPaidFreight(c)
		}
		if s.directions[c] == wayBack || !belowFreight && !known && c.Amount.Cents >= 0 {
			lines = without(lines, c)
		}
		if isLevy(c) || isFreight(c) || known || c.Amount.Cents <= 0 || i+1 == len(printed) || !isLevy(printed[i+1]) {
			continue
		}
		// The margin allows for rounding, and for the weekly change of the fuel rate.
		if own := printed[i+1]; magnitude(own.Amount.Cents-Prorate(fuel, c.Amount.Cents, base)) <= 1+own.Amount.Cents/20 {
			lines = without(lines, c, own)
		}
	}
	if id := billedTwiceID(e); len(lines) == 0 || s.decided(id) && (lines[0] != e.price()[0] || s.Stored[id] > sum(lines).Cents) {
		return e.price()
	}
	return lines
}

func (s *subject) isRenumbered(c *Charge, first []*Charge) bool {
	return s.labelled && s.label.hasNumber(c.OriginalTrackingNo) &&
		!slices.ContainsFunc(first, func(o *Charge) bool { return bare(o.TrackingNo) == bare(c.TrackingNo) })
}

// mayBeSurcharge reports whether a small line is freight only by its kind. A column map can give that kind to every row, and
// a tolerance for freight says that the carrier prints its corrections so.
func (s *subject) mayBeSurcharge(c, first *Charge) bool {
	isMapped := c.LineNo == string(invoice.Freight)
	return 2*c.Amount.Cents < first.Amount.Cents && (isMapped && !sameName(c, first) || s.tolerates(invoice.Freight, c.Amount.Cents, s.label.Cost))
}

// excess returns how far the price, without repeats and returns, exceeds the label's cost. ok is false if the two cannot be
// compared, as while some pieces are unbilled.
func (s *subject) excess() (cents int64, ok bool) {
	price := sum(filter(priceOf(s.prices), func(c *Charge) bool { return s.counts(c) && !isReturnToSender(c) }))
	complete := len(s.prices) == len(s.label.numbers()) || s.hasOneNumber()
	return price.Cents - s.label.Cost.Cents, complete && !s.label.CostUnknown && price.Currency == s.label.Cost.Currency
}

// hasOneNumber reports whether all freight has the number of the first piece. Some carriers print it on the line of every piece.
func (s *subject) hasOneNumber() bool {
	return len(s.prices) == 1 && s.label.pieceOf(s.prices[0].price()[0]) == bare(s.label.TrackingNo)
}

// piecesPerNumber returns how many pieces are billed under one number, each of which may have the same charges.
func (s *subject) piecesPerNumber() int {
	if s.label.Pieces == "" || !s.hasOneNumber() {
		return 1
	}
	price := s.prices[0].price()
	lines := count(price, isPaidFreight)
	withinCost := int(Prorate(int64(lines), s.label.Cost.Cents, sum(price).Cents))
	return max(min(lines, withinCost, len(s.label.numbers())), 1)
}

func isPaidFreight(c *Charge) bool { return isFreight(c) && c.Amount.Cents > 0 }

// findFreightInPrices finds a parcel's further freight on the invoice that has its price, whatever the name and the amount.
func (s *subject) findFreightInPrices() {
	for _, lines := range groupBy(priceOf(s.prices), s.parcelOf) {
		for more := true; more; {
			more = s.findFreightIn(filter(lines, s.counts))
		}
	}
}

// findFreightIn finds the freight that best explains the excess of a price, and reports whether there is any.
func (s *subject) findFreightIn(price []*Charge) bool {
	freight := filter(price, isPaidFreight)
	if len(freight) <= s.piecesPerNumber() {
		return false
	}
	excess, known := s.excess()
	var best []*Charge
	for _, c := range inPrintedOrder(freight) {
		first, lines := largest(without(freight, c)), withSurcharges(c, price)
		fits := 2*c.Amount.Cents >= first.Amount.Cents
		if known {
			fits = magnitude(excess-sum(lines).Cents) <= magnitude(excess-sum(best).Cents)
		}
		if slices.ContainsFunc(s.prices, func(e *entry) bool { return e.reversed > 0 && e.reversed != sum(lines).Cents }) {
			fits = known && sum(lines).Cents == excess // The carrier has taken back other freight.
		}
		if fits && !s.mayBeSurcharge(c, first) {
			best = lines
		}
	}
	if best != nil {
		rest := without(freight, best[0])
		s.add(PossibleDuplicateLine, largest(rest), best...).renumbered = s.isRenumbered(best[0], rest)
	}
	return best != nil
}

// withSurcharges returns a freight line and the surcharges that are printed below it, if the price has another of their kind.
func withSurcharges(freight *Charge, price []*Charge) []*Charge {
	lines := []*Charge{freight}
	for _, c := range slices.Backward(price) {
		below := c.Source.Row >= freight.Source.Row && !slices.ContainsFunc(price, func(o *Charge) bool {
			return isPaidFreight(o) && freight.Source.Row < o.Source.Row && o.Source.Row <= c.Source.Row
		})
		if below && !isFreight(c) && slices.ContainsFunc(without(price, lines...), func(o *Charge) bool { return o != c && o.Kind == c.Kind }) {
			lines = append(lines, c)
		}
	}
	return lines
}

// keepPartsOfPrice withdraws the suspected repeats without which the price would fall short of the cost by exactly their amount.
func (s *subject) keepPartsOfPrice(suspected []*repeat) {
	excess, known := s.excess()
	suspected = filter(suspected, func(r *repeat) bool { return classOf(r.lines[0].Line) == classPrice })
	for i, r := range suspected {
		if excess += sum(r.lines).Cents; excess != 0 || !known {
			continue
		}
		for _, part := range suspected[:i+1] {
			s.withdraw(part)
		}
		return
	}
}
