package neutral

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"waybill/carrier/invoice"
	"waybill/carrier/sheet"
)

// furtherAmount is a column of [Map.Amounts].
type furtherAmount struct {
	sheet.Col
	heading string
	kind    invoice.Kind
}

func (m Map) checkAmounts() error {
	for _, heading := range slices.Sorted(maps.Keys(m.Amounts)) {
		switch kind := m.Amounts[heading]; {
		case !slices.Contains(kindNames, kind):
			return fmt.Errorf("amounts.%s is %q: use one of %s", heading, kind, strings.Join(kindNames, ", "))
		case strings.TrimSpace(heading) == "":
			return fmt.Errorf("amounts has a column without a name for the kind %s", kind)
		case sheet.NewHeader(append(slices.DeleteFunc(slices.Collect(maps.Keys(m.Amounts)), func(h string) bool { return h == heading }),
			m.Columns["amount"])).Has(heading):
			return fmt.Errorf("amounts.%s is already mapped as an amount, and would count twice: remove it", heading)
		}
	}
	return nil
}

func (f finder) furtherAmounts() (further []furtherAmount) {
	for _, heading := range slices.Sorted(maps.Keys(f.Amounts)) {
		further = append(further, furtherAmount{f.header.Need(heading), heading, invoice.Kind(f.Amounts[heading])})
	}
	return further
}

// readAmounts gives the row's line its sign, and adds a line for each further amount that is not zero. If the row
// has a further amount, its main amount may be empty.
func (c columns) readAmounts(r *sheet.Row, line invoice.Line) (lines []invoice.Line) {
	currency, keys := line.Amount.Currency, []string{r.Text(c.kind), string(line.Kind), "default"}
	printed := line.Amount.Cents
	line.Amount.Cents = c.mapping.signed(printed, keys...)
	for _, f := range c.further {
		part := line
		part.LineNo, part.Text, part.Amount = line.LineNo+":"+f.number(), f.heading, r.Money(f.Col, currency)
		// The parts of a refund or a correction are not a new price.
		if line.Kind.InPrice() || !f.kind.InPrice() {
			part.Kind = f.kind
		}
		switch {
		case lookup(c.mapping.Signs, f.heading) != "":
			part.Amount.Cents = c.mapping.signed(part.Amount.Cents, f.heading)
			if line.Amount.Cents < 0 {
				part.Amount.Cents = -part.Amount.Cents // A refund also takes back the discount.
			}
		case printed == 0:
			part.Amount.Cents = c.mapping.signed(part.Amount.Cents, keys...)
		case printed != line.Amount.Cents:
			part.Amount.Cents = -part.Amount.Cents
		}
		if part.Amount.Cents > 0 && part.Kind != f.kind && isCredit(part.Kind) {
			part.Kind = invoice.Adjustment
		}
		if part.Amount.Cents != 0 {
			lines = append(lines, part)
		}
	}
	// Tax on a parcel implies a charge, so an empty amount beside it has been lost.
	if !slices.ContainsFunc(lines, func(l invoice.Line) bool { return l.Kind != invoice.Tax || l.TrackingNo == "" }) {
		r.NeedText(c.amount)
	}
	if printed == 0 && len(lines) > 0 {
		return lines
	}
	return slices.Insert(lines, 0, line)
}

// number tells the lines of one row apart. It has no slash, because the rules read what follows one as a charge code.
func (f furtherAmount) number() string {
	return strings.ToLower(strings.Join(strings.Fields(strings.ReplaceAll(f.heading, "/", " ")), "-"))
}

func isCredit(k invoice.Kind) bool { return k == invoice.VoidCredit || k == invoice.ServiceCredit }
