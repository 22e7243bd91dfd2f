package reconcile

import (
	"cmp"
	"slices"

	"waybill/reconcile/invoice"
)

// isLevy is true of a charge that is a percentage of others.
func isLevy(c *Charge) bool { return c.Kind == invoice.Fuel || c.Kind == invoice.Tax }

// leviesFit reports whether each of an entry's lines like c is levied on charges of its own, at the parcel's rate. Equal fuel or
// tax is then no repeat. Tax on a repeated charge fits, because it is withheld with that charge.
func (s *subject) leviesFit(c *Charge, e *entry) bool {
	bases := []func(*Charge) bool{s.counts, s.countsIfPrintedFirst(e)}
	if c.Kind == invoice.Tax { // A repeat may be taxed or not.
		bases = append(bases, func(*Charge) bool { return true }, func(o *Charge) bool { return s.counts(o) || o.invoiceKey() == e.key })
	}
	return slices.ContainsFunc(bases, func(isBase func(*Charge) bool) bool { return s.leviesFitOn(c, e, isBase) })
}

// countsIfPrintedFirst is like counts, but takes the last of an entry's equal lines for the repeats. The line that is marked as
// the repeat identifies its finding, and need not be the one that is printed last.
func (s *subject) countsIfPrintedFirst(e *entry) func(*Charge) bool {
	type key struct {
		parcel, text string
		kind         invoice.Kind
		cents        int64
	}
	first := make(map[*Charge]bool)
	for _, equal := range groupBy(inPrintedOrder(e.all()), func(c *Charge) key { return key{s.parcelOf(c), c.Text, c.Kind, c.Amount.Cents} }) {
		for _, c := range equal[:count(equal, s.counts)] {
			first[c] = true
		}
	}
	return func(c *Charge) bool { return first[c] || c.invoiceKey() != e.key && s.counts(c) }
}

func (s *subject) leviesFitOn(c *Charge, e *entry, isBase func(*Charge) bool) bool {
	isTax := c.Kind == invoice.Tax
	var levies, bases []*Charge
	for _, o := range filter(s.entries, func(o *entry) bool { return o.key.Currency == e.key.Currency && o.date <= e.date }) {
		// The tax of all pieces may be printed under one number.
		own := func(l *Charge) bool {
			return s.parcelOf(l) == s.parcelOf(c) || isTax && s.counts(l) && !s.isTaxed(l, o)
		}
		found := filter(o.all(), func(l *Charge) bool { return own(l) && sameName(l, c) && s.counts(l) && l.Amount.Cents > 0 })
		levies = append(levies, found...)
		bases = append(bases, filter(o.taxable(), func(l *Charge) bool {
			return len(found) > 0 && own(l) && isBase(l) && (l.Amount.Cents > 0 || l.Kind == invoice.Accessorial && o.hasFreight()) &&
				(isTax || !isLevy(l) && classOf(l.Line) <= classCorrection)
		})...)
	}
	onInvoice := func(l *Charge) bool { return l.invoiceKey() == e.key }
	// Repeats divide the charges too, because the line that is marked as the repeat may be the one that is printed first.
	dividers := filter(e.all(), func(l *Charge) bool {
		return slices.Contains(levies, l) || sameName(l, c) && l.Amount == c.Amount && s.parcelOf(l) == s.parcelOf(c)
	})
	usual, printed := s.partitions(filter(bases, onInvoice), isTax), partsBetween(dividers, filter(bases, onInvoice))
	partitions := append(slices.Clone(usual), printed)
	// The equal lines cannot vouch for their own rate: a repeat on two similar charges looks like each one's levy at twice the rate.
	if count(levies, func(l *Charge) bool { return onInvoice(l) && l.Amount == c.Amount }) == len(levies) {
		switch once, each := s.possibleRates(c, bases, len(levies)); {
		case once && (!each || len(printed) < len(levies)): // If both rates are possible, the order of the lines decides.
			return false
		case !each:
			partitions = usual
		}
	} else if all, base := sum(levies).Cents, sum(bases).Cents; isTax && count(levies, onInvoice) == len(levies) &&
		c.invoiceHasRate(all-c.Amount.Cents, base) {
		// With the line, the tax may fit a higher rate by coincidence. Rates within three points cannot be told apart.
		if !c.invoiceHasRate(all, base) || len(printed) < len(levies) && 100*c.Amount.Cents > 3*base {
			return false
		}
	}
	return slices.ContainsFunc(partitions, func(units [][]*Charge) bool {
		for _, levy := range filter(levies, onInvoice) {
			i := slices.IndexFunc(units, func(unit []*Charge) bool {
				return isNear(levy, prorate(sum(levies).Cents, sum(unit).Cents, sum(bases).Cents))
			})
			if i < 0 {
				return false
			}
			units = slices.Delete(units, i, i+1)
		}
		return !isTax || sum(slices.Concat(units...)).Cents <= 0 // Some charges have no fuel, but all are taxed.
	})
}

// possibleRates weighs the two readings of n equal levies on some charges: that the levy is owed once for all the charges, and
// that each is owed for its share. The label's quote decides if it can, and otherwise the invoice's other parcels do.
func (s *subject) possibleRates(c *Charge, bases []*Charge, n int) (once, each bool) {
	base := sum(bases).Cents
	once, each = c.invoiceHasRate(c.Amount.Cents, base), c.invoiceHasRate(c.Amount.Cents*int64(n), base)
	corrections := sum(filter(bases, func(o *Charge) bool { return classOf(o.Line) == classCorrection })).Cents
	ownFuel := c.Kind == invoice.Fuel && corrections > 0 // The parcel's service may have a rate that no other parcel has.
	excess, known := s.excess()
	if !known || c.Amount.Cents < 0 || !slices.Contains(priceOf(s.prices), c) || 2*excess < c.Amount.Cents {
		return once, each || ownFuel
	}
	switch rest := excess - c.Amount.Cents; {
	case 10*(corrections+rest/int64(len(s.prices))) < 9*base/int64(n): // Fuel that was not quoted needs charges that were not quoted.
		return true, false
	case rest == 0:
		return false, true
	default: // The rest may show that the first line already includes the correction's fuel.
		return once, each || ownFuel && !isNear(c, prorate(rest, base, corrections))
	}
}

// invoiceHasRate reports whether other parcels on a levy's invoice pay it at about the rate cents/base.
func (c *Charge) invoiceHasRate(cents, base int64) bool {
	percent := prorate(cents, 100, base)
	if c.Invoice == nil || percent < 1 {
		return false
	}
	rates := c.Invoice.FuelRates
	if c.Kind == invoice.Tax {
		rates = c.Invoice.TaxRates
	}
	return rates>>(percent-1)&0b111 != 0 // Rounding can move a small charge's rate by one point.
}

// isTaxed reports whether an entry has tax under the number of a line.
func (s *subject) isTaxed(c *Charge, e *entry) bool {
	return slices.ContainsFunc(e.lines[classCustoms], func(o *Charge) bool { return o.Kind == invoice.Tax && s.parcelOf(o) == s.parcelOf(c) })
}

// partitions lists the ways in which carriers divide an invoice's charges before they add fuel or tax to each part.
func (s *subject) partitions(lines []*Charge, isTax bool) [][][]*Charge {
	type key struct {
		repeat  *repeat
		parcel  string
		isPrice bool
	}
	var printed [][]*Charge // Each part ends with its fuel, and a correction begins a new one.
	lines = inPrintedOrder(lines)
	for i, c := range lines {
		if i == 0 || isLevy(lines[i-1]) || isFreight(c) || !isLevy(c) && (!s.counts(c) && s.counts(lines[i-1]) || classOf(c.Line) != classPrice) {
			printed = append(printed, nil)
		}
		printed[len(printed)-1] = append(printed[len(printed)-1], c)
	}
	all := [][][]*Charge{
		{lines},
		printed,
		groupBy(lines, func(c *Charge) key { return key{s.repeatOf[c], s.parcelOf(c), classOf(c.Line) == classPrice} }),
	}
	if isTax {
		all = append(all, slices.Collect(slices.Chunk(lines, 1)), groupBy(lines, func(c *Charge) int { return c.Source.Row }))
	}
	return all
}

// partsBetween divides charges at the levies that are printed between them, whatever the charges are called.
func partsBetween(levies, charges []*Charge) [][]*Charge {
	return groupBy(charges, func(c *Charge) int {
		return count(levies, func(l *Charge) bool { return l.Source.Row < c.Source.Row })
	})
}

// inPrintedOrder sorts lines by row. Within a row, freight comes first and levies come last.
func inPrintedOrder(lines []*Charge) []*Charge {
	return slices.SortedStableFunc(slices.Values(lines), func(x, y *Charge) int {
		return cmp.Or(cmp.Compare(x.Source.Row, y.Source.Row), trueFirst(isFreight(x), isFreight(y)), trueFirst(!isLevy(x), !isLevy(y)))
	})
}

// isNear compares a levy with its expected amount. It allows for rounding, and for the weekly change of the fuel rate.
func isNear(levy *Charge, expected int64) bool {
	percent := int64(5)
	if levy.Kind == invoice.Tax {
		percent = 3
	}
	return magnitude(levy.Amount.Cents-expected) <= 1+levy.Amount.Cents*percent/100
}
