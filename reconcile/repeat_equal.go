package reconcile

import (
	"cmp"
	"slices"
	"strings"

	"waybill/carrier/invoice"
)

func sameName(a, b *Charge) bool {
	// An unfamiliar name counts as brokerage beside duty, so its copy in another row may have another kind.
	isUnfamiliar := func(c *Charge) bool {
		return c.Text != "" && (c.Kind == invoice.Unknown || c.Kind == invoice.Brokerage)
	}
	return (a.Kind == b.Kind || isUnfamiliar(a) && isUnfamiliar(b)) && strings.EqualFold(invoice.MaskAccents(a.Text), invoice.MaskAccents(b.Text))
}

// isLevy is true of a charge that is a percentage of others.
func isLevy(c *Charge) bool { return c.Kind == invoice.Fuel || isTax(c) }

func isTax(c *Charge) bool { return c.Kind == invoice.Tax }

// canRepeat is true of a charge, and of a discount, which is repeated together with its price.
func canRepeat(c *Charge) bool {
	switch {
	case c.Kind == invoice.Transfer && c.Unstated, c.Kind == invoice.Rounding && c.Amount.Cents <= MaxRounding:
		return false
	case c.Amount.Cents < 0:
		return classOf(c.Line) == classPrice
	}
	return c.Amount.Cents > 0
}

// findEqualCharges finds those of the selected lines that equal an earlier charge which no credit has reversed.
func (s *subject) findEqualCharges(selected func(*Charge) bool) {
	price := priceOf(s.prices)
	var standing []*Charge
	if s.labelled && !s.label.free() { // The price counts, even if another invoice has one of its surcharges earlier.
		standing = slices.Clone(price)
	}
	for _, e := range s.entries {
		standing = s.withoutReversed(append(standing, without(e.all(), standing...)...), e)
		for i, c := range standing {
			if !selected(c) || !canRepeat(c) || !s.counts(c) || c.invoiceKey() != e.key || c.Amount.Cents < 0 && !slices.Contains(price, c) {
				continue
			}
			if first := s.firstCharge(c, e, standing[:i]); first != nil {
				s.addEqual(c, first)
			}
		}
	}
}

// firstCharge returns the earlier charge that a line of an entry repeats, or nil.
func (s *subject) firstCharge(c *Charge, e *entry, earlier []*Charge) *Charge {
	earlier = filter(earlier, func(o *Charge) bool {
		return (o.CostKind() == c.CostKind() || o.Kind != c.Kind && sameName(o, c)) && s.counts(o) && s.parcelOf(o) == s.parcelOf(c) &&
			(s.directions[c] == 0 || s.sameDirection(o, c)) && (s.labelled || int(c.InvoiceDate-o.InvoiceDate) <= s.LateBy())
	})
	if len(earlier) == 0 {
		return nil
	}
	isEqual := func(o *Charge) bool { return sameName(o, c) && o.Amount == c.Amount }
	// A parcel clears customs once in each direction, so another invoice need not have the same name or amount.
	if classOf(c.Line) == classCustoms && (c.Kind != invoice.Tax || !e.leviesTax()) {
		onlyTax := !slices.ContainsFunc(e.lines[classCustoms], func(o *Charge) bool { return o.Kind != invoice.Tax })
		elsewhere := filter(earlier, func(o *Charge) bool {
			similar := sameName(o, c)
			if o.Kind == invoice.Tax && s.entryOf(o).leviesTax() {
				similar = onlyTax && len(e.taxable()) == 0
			}
			return o.invoiceKey() != e.key && o.Amount.Cents > 0 && (o.Amount == c.Amount || similar)
		})
		if len(elsewhere) > 0 {
			return elsewhere[max(slices.IndexFunc(elsewhere, isEqual), 0)]
		}
	}
	i := slices.IndexFunc(earlier, isEqual)
	if i < 0 && c.inReturnSection() && classOf(c.Line) != classCustoms &&
		(isReturnFreight(c) || slices.ContainsFunc(e.all(), func(o *Charge) bool { return isReturnFreight(o) && !s.counts(o) })) {
		// A second return has its own price, and its own surcharges.
		i = slices.IndexFunc(earlier, func(o *Charge) bool { return sameName(o, c) && o.Amount.Cents > 0 })
	}
	if i < 0 {
		return nil
	}
	if earlier[i].invoiceKey() == e.key && count(e.all(), func(o *Charge) bool { return s.counts(o) && sameName(o, c) }) <= s.piecesPerNumber() {
		return nil
	}
	return earlier[i]
}

func (s *subject) entryOf(c *Charge) *entry {
	return s.entries[slices.IndexFunc(s.entries, func(e *entry) bool { return e.key == c.invoiceKey() })]
}

// addEqual records a repeated line. The lines of a price or a correction that are repeated together form one repeat.
func (s *subject) addEqual(c, first *Charge) {
	class, kind := classOf(c.Line), PossibleDuplicateLine
	if s.labelled && (class == classCustoms && s.provesSecondClearance(c, first) ||
		class == classPrice && isFreight(c) && !s.hasOneNumber() && c.TrackingNo != "") {
		kind = BilledTwice
	}
	i := slices.IndexFunc(s.repeats, func(r *repeat) bool {
		if len(r.lines) == 0 || class > classCorrection || r.kind == BilledTwice && s.isFuelOnCorrection(c) {
			return false
		}
		o := r.lines[0]
		return classOf(o.Line) == class && o.invoiceKey() == c.invoiceKey() && r.first.invoiceKey() == first.invoiceKey() &&
			s.label.pieceOf(o) == s.label.pieceOf(c) && (class == classPrice || s.parcelOf(o) == s.parcelOf(c)) &&
			!slices.ContainsFunc(r.lines, func(o *Charge) bool { return sameName(o, c) && o.Amount == c.Amount && o.TrackingNo == c.TrackingNo })
	})
	if i < 0 {
		s.add(kind, first, c).renumbered = (class == classPrice || class == classCustoms) && s.isRenumbered(c, []*Charge{first})
		return
	}
	found := s.repeats[i]
	s.extend(found, c)
	if found.first = largest([]*Charge{found.first, first}); kind == BilledTwice {
		found.kind = kind
	}
}

// isFuelOnCorrection reports whether a fuel line is printed directly below a correction that is owed. It may then equal the
// parcel's fuel by chance.
func (s *subject) isFuelOnCorrection(c *Charge) bool {
	printed := inPrintedOrder(s.entryOf(c).taxable())
	i := slices.Index(printed, c)
	return c.Kind == invoice.Fuel && i > 0 && classOf(printed[i-1].Line) == classCorrection && s.counts(printed[i-1])
}

// provesSecondClearance reports whether a repeated customs charge can be claimed without review. Tax cannot, because it may be
// equal by chance. A decided finding keeps its kind.
func (s *subject) provesSecondClearance(c, first *Charge) bool {
	isCopy := sameName(c, first) && first.Amount == c.Amount && first.invoiceKey() != c.invoiceKey() && s.sameDirection(c, first)
	return isCopy && c.Kind != invoice.Tax || s.decided(aboutLine(BilledTwice, Error, OnAnotherInvoice, *c).ID)
}

// leaveTaxWithRepeats withdraws the repeats of tax that is levied on a repeated charge, at the rate of the first charge's invoice.
// Such tax is withheld with that charge, and must not be withheld a second time. It returns the lines of that tax.
func (s *subject) leaveTaxWithRepeats() (left []*Charge) {
	suspected := filter(s.repeats, func(r *repeat) bool { return len(r.lines) > 0 && isTax(r.lines[0]) && !s.decided(r.finding().ID) })
	slices.SortStableFunc(suspected, func(x, y *repeat) int { return cmp.Compare(sum(y.lines).Cents, sum(x.lines).Cents) })
	for _, r := range suspected {
		taxes, base := s.taxedWith(r.lines[0])
		firstTaxes, firstBase := s.taxedWith(r.first)
		repeated := sum(filter(base, func(c *Charge) bool { return !s.counts(c) })).Cents
		due := Prorate(sum(firstTaxes).Cents, repeated, sum(firstBase).Cents) + taxRounding*int64(len(firstTaxes)+1)
		if total := sum(filter(taxes, func(c *Charge) bool { return slices.Contains(left, c) })).Cents + sum(r.lines).Cents; repeated > 0 && total <= due {
			left = append(left, r.lines...)
			s.withdraw(r)
		}
	}
	return left
}

// taxedWith returns a parcel's tax on the invoice of a tax line, and the charges that it is levied on. These include the pieces
// that have no tax of their own, because the tax of all pieces may be printed under one number.
func (s *subject) taxedWith(tax *Charge) (taxes, base []*Charge) {
	e := s.entryOf(tax)
	taxOf := func(c *Charge) []*Charge {
		return filter(e.all(), func(o *Charge) bool { return isTax(o) && o.Amount.Cents > 0 && s.parcelOf(o) == s.parcelOf(c) })
	}
	return taxOf(tax), filter(e.taxable(), func(c *Charge) bool {
		return (c.Amount.Cents > 0 || c.Kind == invoice.Accessorial) && (s.parcelOf(c) == s.parcelOf(tax) || taxOf(c) == nil)
	})
}

// withoutReversed removes the charges that an entry's credits take back in full, so that a rebill is no repeat.
func (s *subject) withoutReversed(standing []*Charge, e *entry) []*Charge {
	for _, credits := range groupBy(filter(e.all(), func(c *Charge) bool { return c.Amount.Cents < 0 }), s.parcelOf) {
		var lump int64
		for _, credit := range credits {
			isDiscount := classOf(credit.Line) == classPrice && e.billsFreight()
			reversed := s.reversedBy(credit, -credit.Amount.Cents, filter(standing, func(o *Charge) bool { return !isDiscount || sameName(o, credit) }))
			if standing = without(standing, reversed...); reversed == nil && !isDiscount {
				lump -= credit.Amount.Cents
			}
		}
		if lump > 0 {
			standing = without(standing, s.reversedBy(credits[0], lump, standing)...)
		}
	}
	return standing
}

// reversedBy returns the nearest charges that add up to a credited amount: one line, or an invoice's lines of one class or of all.
func (s *subject) reversedBy(credit *Charge, cents int64, standing []*Charge) []*Charge {
	var candidates [][]*Charge
	for _, e := range entriesOf(filter(standing, func(o *Charge) bool {
		return o.Amount.Cents > 0 && o.Amount.Currency == credit.Amount.Currency && o.InvoiceDate <= credit.InvoiceDate && s.parcelOf(o) == s.parcelOf(credit)
	})) {
		candidates = slices.Concat(candidates, [][]*Charge{e.all()}, e.lines[:], slices.Collect(slices.Chunk(e.all(), 1)))
	}
	exact := nearestFirst(filter(candidates, func(lines []*Charge) bool { return sum(lines).Cents == cents }),
		credit.InvoiceDate, func(lines []*Charge) invoice.Date { return lines[0].InvoiceDate })
	if len(exact) == 0 {
		return nil
	}
	return exact[max(slices.IndexFunc(exact, func(lines []*Charge) bool { return lines[0].Kind == credit.Kind }), 0)]
}
