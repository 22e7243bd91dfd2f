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
	if s.isSurplusFuel(c, e) {
		return false
	}
	bases := []func(*Charge) bool{s.counts}
	if c.Kind == invoice.Tax { // A repeat may be taxed or not.
		bases = append(bases, func(*Charge) bool { return true }, func(o *Charge) bool { return s.counts(o) || o.invoiceKey() == e.key })
	}
	return slices.ContainsFunc(bases, func(isBase func(*Charge) bool) bool { return s.leviesFitOn(c, e, isBase) })
}

// isSurplusFuel reports whether a price is exactly as quoted without a line, or has repeated freight that still lacks its fuel.
// The rate cannot show that if two charges are about equal, because each then seems to have its own fuel at twice the rate.
func (s *subject) isSurplusFuel(c *Charge, e *entry) bool {
	if !slices.Contains(priceOf(s.prices), c) || len(e.lines[classCorrection]) > 0 { // A correction may have equal fuel.
		return false
	}
	repeated := filter(e.price(), func(o *Charge) bool { return !s.counts(o) && s.parcelOf(o) == s.parcelOf(c) })
	excess, known := s.excess()
	return known && excess == c.Amount.Cents || count(repeated, isPaidFreight) > count(repeated, isLevy)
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
	return slices.ContainsFunc(s.partitions(filter(bases, onInvoice), isTax), func(units [][]*Charge) bool {
		for _, levy := range filter(levies, onInvoice) {
			i := slices.IndexFunc(units, func(unit []*Charge) bool {
				return isNear(levy, prorate(sum(levies).Cents, sum(unit).Cents, sum(bases).Cents))
			})
			if i < 0 {
				return false
			}
			units = slices.Delete(units, i, i+1)
		}
		return true
	})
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
		if i == 0 || isLevy(lines[i-1]) || isFreight(c) || !isLevy(c) && (!s.counts(c) && s.counts(lines[i-1]) || classOf(c.Line) != classPrice || c.Kind == invoice.Unknown) {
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
