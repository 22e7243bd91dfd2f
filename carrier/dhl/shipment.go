package dhl

import (
	"cmp"
	"fmt"
	"strings"

	"waybill/carrier"
	"waybill/carrier/invoice"
	"waybill/carrier/sheet"
)

// shipment makes the lines of a shipment's charges. They add up to the row's total, tax included.
func (b *book) shipment(r *sheet.Row, key billKey, base invoice.Line, total carrier.Money) []invoice.Line {
	base.TrackingNo = r.ID(b.shipmentNo)
	base.ShipDate = r.Date(b.shipmentDate)
	base.Reference = r.OurReference(b.references...)
	of := b.bills[key]
	if of == nil {
		of = &bill{absent: true}
	}
	base.Unstated, base.StatedCents = of.absent, of.line.StatedCents
	base.DueDate = cmp.Or(base.DueDate, of.line.DueDate)
	s := charges{base: base}
	s.add(invoice.Freight, "weight", "Weight charge "+r.Remark(b.product), r.Money(b.weightCharge, key.currency))
	for i, c := range b.discounts {
		s.add(invoice.Accessorial, fmt.Sprintf("discount-%d", i+1), "Discount", r.Money(c, key.currency))
	}
	for i, p := range b.others {
		name := extraName(r, "", p.Label)
		s.add(extraKind("", name), fmt.Sprintf("other-%d", i+1), name, r.Money(p.Amount, key.currency))
	}
	for _, x := range b.extras {
		code := r.ID(x.code)
		name := extraName(r, code, x.name)
		s.add(extraKind(code, name), "xc-"+code[:min(len(code), 16)], name, x.net(r, key.currency))
	}
	s.add(invoice.Tax, "tax", "Tax", r.Money(b.tax, key.currency))
	invoice.MarkBrokerage(s.lines, r.Text(b.invoiceType))
	s.balance(total)
	of.shipments++
	switch {
	case r.Rejected():
		// It is a shipment all the same: nothing is made up for what it would have said.
	case of.absent:
		// An invoice's row that comes later must not state a total for what was read without one.
		b.bills[key] = of
	default:
		of.sum += total.Cents
	}
	return s.lines
}

// charges are the lines of one shipment.
type charges struct {
	base  invoice.Line
	lines []invoice.Line
	sum   int64
}

// add makes a line of a charge. An empty group is no charge, whatever stands in for its name.
func (s *charges) add(kind invoice.Kind, number, text string, amount carrier.Money) {
	if amount.Cents == 0 {
		return
	}
	line := s.base
	line.Kind, line.LineNo, line.Text, line.Amount = kind, number, strings.TrimSpace(text), amount
	if !kind.InPrice() {
		line.Correction = false
	}
	s.sum += amount.Cents
	s.lines = append(s.lines, line)
}

// balance makes a line of what the row's total says and its charges do not.
func (s *charges) balance(total carrier.Money) {
	rest := carrier.Money{Cents: total.Cents - s.sum, Currency: total.Currency}
	if rest.Cents == 1 || rest.Cents == -1 {
		s.add(invoice.Rounding, "rounding", "Rounding", rest)
	} else {
		s.add(invoice.Unknown, "rest", "Not itemised", rest)
	}
	if len(s.lines) == 0 {
		// A shipment that costs nothing was still billed.
		line := s.base
		line.Kind, line.LineNo, line.Text, line.Amount = invoice.Freight, "weight", "Weight charge", total
		s.lines = append(s.lines, line)
	}
}

// net is an extra charge after its discount and before its tax. The group's total decides, also where it is zero:
// then the charge was waived. In some countries it holds the tax, which has a line of its own.
func (x extra) net(r *sheet.Row, currency string) carrier.Money {
	charge, tax, discount := r.Money(x.charge, currency), r.Money(x.tax, currency), r.Money(x.discount, currency)
	if r.Text(x.total) == "" {
		charge.Cents += discount.Cents
		return charge
	}
	total := r.Money(x.total, currency)
	for _, before := range []int64{charge.Cents + discount.Cents, charge.Cents - discount.Cents} {
		if tax.Cents != 0 && total.Cents == before+tax.Cents {
			total.Cents -= tax.Cents
			break
		}
	}
	return total
}
