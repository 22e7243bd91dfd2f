package reconcile

import (
	"slices"
	"strings"

	"waybill/reconcile/invoice"
)

func sameName(a, b *Charge) bool { return a.Kind == b.Kind && strings.EqualFold(a.Text, b.Text) }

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
		return o.CostKind() == c.CostKind() && s.counts(o) && s.parcelOf(o) == s.parcelOf(c) && (s.labelled || int(c.InvoiceDate-o.InvoiceDate) <= s.LateBy())
	})
	if len(earlier) == 0 {
		return nil
	}
	// A parcel clears customs once, so another invoice need not have the same name or amount.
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
			return elsewhere[max(slices.IndexFunc(elsewhere, func(o *Charge) bool { return o.Amount == c.Amount }), 0)]
		}
	}
	i := slices.IndexFunc(earlier, func(o *Charge) bool { return sameName(o, c) && o.Amount == c.Amount })
	if i < 0 || isLevy(c) && s.leviesFit(c, e) {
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
	if s.labelled && (class == classCustoms && first.Amount == c.Amount && first.invoiceKey() != c.invoiceKey() ||
		class == classPrice && isFreight(c) && !s.hasOneNumber() && c.TrackingNo != "") {
		kind = BilledTwice
	}
	i := slices.IndexFunc(s.repeats, func(r *repeat) bool {
		if len(r.lines) == 0 || class > classCorrection {
			return false
		}
		o := r.lines[0]
		return classOf(o.Line) == class && o.invoiceKey() == c.invoiceKey() && r.first.invoiceKey() == first.invoiceKey() &&
			s.label.pieceOf(o) == s.label.pieceOf(c) && (class == classPrice || s.parcelOf(o) == s.parcelOf(c)) &&
			!slices.ContainsFunc(r.lines, func(o *Charge) bool { return sameName(o, c) && o.Amount == c.Amount && o.TrackingNo == c.TrackingNo })
	})
	if i < 0 {
		s.add(kind, first, c).renumbered = class == classPrice && s.isRenumbered(c, []*Charge{first})
		return
	}
	found := s.repeats[i]
	s.extend(found, c)
	if found.first = largest([]*Charge{found.first, first}); kind == BilledTwice {
		found.kind = kind
	}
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
