package reconcile

import (
	"cmp"
	"slices"

	"waybill/carrier/invoice"
)

// separateReversals finds negative freight lines that mirror a charge, and takes them out of their
// entry's price together with the surcharges that they reverse. Otherwise an invoice that reverses
// 9.00 and bills 8.40 would look like a price of -0.60. It returns the charges that their own invoice cancels, each
// with its reversal.
func separateReversals(entries []*entry) (cancelled [][]*Charge) {
	type line struct {
		*Charge
		entry *entry
	}
	var negatives []line
	for _, e := range entries {
		for _, c := range e.price() {
			if c.Kind == invoice.Freight && c.Amount.Cents < 0 {
				negatives = append(negatives, line{c, e})
			}
		}
	}
	// The largest goes first, because a discount may also be printed as negative freight.
	slices.SortStableFunc(negatives, func(x, y line) int { return cmp.Compare(x.Amount.Cents, y.Amount.Cents) })
	paired := make(map[*Charge]bool)
	for _, n := range negatives {
		for _, target := range nearestFirst(entries, n.entry.date, func(e *entry) invoice.Date { return e.date }) {
			if mirror(n.Charge, target, paired) != nil {
				cancelled = append(cancelled, reverse(n.Charge, n.entry, target, entries, paired))
			}
		}
	}
	return filter(cancelled, func(lines []*Charge) bool { return lines != nil })
}

// postCancelled separates the reversals of entries, and approves the charges that their own invoice cancels.
func (a *audit) postCancelled(l *Label, entries []*entry) {
	for _, lines := range separateReversals(entries) {
		if lines = filter(lines, a.counts); len(lines) > 0 {
			a.approve(l, lines, Cancelled)
		}
	}
}

// mirror returns the last unpaired price line of an entry that is the opposite of c, or nil.
func mirror(c *Charge, in *entry, paired map[*Charge]bool) *Charge {
	for _, o := range slices.Backward(in.price()) {
		if !paired[c] && !paired[o] && o != c && o.Kind == c.Kind && o.Amount.Currency == c.Amount.Currency &&
			o.Amount.Cents == -c.Amount.Cents {
			return o
		}
	}
	return nil
}

// reverse pairs a negative freight line of e, and e's other lines, with their mirrors in target.
func reverse(freight *Charge, e, target *entry, all []*entry, paired map[*Charge]bool) (cancelled []*Charge) {
	var reversal, reversed []*Charge
	for _, c := range slices.Concat([]*Charge{freight}, e.price()) {
		// A positive line reverses a discount, unless it is the new freight.
		if o := mirror(c, target, paired); o != nil && c.Amount.Cents != 0 && (!isFreight(c) || c.Text != freight.Text) {
			paired[c], paired[o] = true, true
			reversal, reversed = append(reversal, c), append(reversed, o)
		}
	}
	e.lines[classPrice] = without(e.price(), reversal...)
	if target == e && slices.ContainsFunc(all, func(o *entry) bool { return slices.ContainsFunc(without(o.price(), reversed...), isFreight) }) {
		// The invoice withdraws an extra charge of its own, which was therefore never asked for.
		e.lines[classPrice] = without(e.price(), reversed...)
		return slices.Concat(reversed, reversal)
	}
	e.reversals = append(e.reversals, reversal)
	target.reversed += sum(reversed).Cents
	return nil
}

// nearestFirst orders charges by how likely a credit of a day refers to them: earlier days, latest
// first, then the same day, then later days. A charge on the day of a credit is usually the new one.
func nearestFirst[T any](chronological []T, day invoice.Date, date func(T) invoice.Date) []T {
	var before, same, after []T
	for _, item := range slices.Backward(chronological) {
		switch d := date(item); {
		case d < day:
			before = append(before, item)
		case d == day:
			same = append(same, item)
		default:
			after = append(after, item)
		}
	}
	slices.Reverse(after)
	return slices.Concat(before, same, after)
}

// creditedInFull returns the freight entries whose whole price a later invoice credits. Another
// entry, if there is one, is then the label's charge.
func creditedInFull(entries []*entry) map[*entry]bool {
	credited := make(map[*entry]bool)
	freight := filter(entries, (*entry).billsFreight)
	for _, e := range entries {
		due := filter(freight, func(f *entry) bool { return f.date <= e.date })
		match := func(candidates []*entry, credit ...*Charge) bool {
			amount := sum(credit)
			amount.Cents = -amount.Cents
			for _, f := range nearestFirst(candidates, e.date, func(f *entry) invoice.Date { return f.date }) {
				if !credited[f] && amount.Cents > 0 && sum(f.price()) == amount {
					credited[f] = true
					return true
				}
			}
			return false
		}
		for _, reversal := range e.reversals {
			match(freight, reversal...)
		}
		if !match(due, e.lines[classRefund]...) {
			for _, c := range e.lines[classRefund] {
				match(due, c)
			}
		}
		match(due, e.lines[classCorrection]...)
		if !e.billsFreight() {
			match(due, e.price()...)
		}
		// A service credit on the only earlier charge is a discount: the label has still been billed.
		if count(due, func(f *entry) bool { return f.date < e.date }) > 1 {
			match(due, e.lines[classServiceCredit]...)
		}
	}
	for _, f := range freight { // Several reversals may each take back one of an entry's charges.
		credited[f] = credited[f] || f.reversed > 0 && f.reversed == sum(f.price()).Cents
	}
	return credited
}
