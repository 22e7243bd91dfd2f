package reconcile

import (
	"cmp"
	"regexp"
	"slices"
	"strings"

	"waybill/carrier/invoice"
)

// direction is the journey of a parcel that a line bills. The zero value means that the invoice does not show it.
type direction int

const (
	wayOut direction = iota + 1
	// wayBack is a return to sender, or the journey after an intercept.
	wayBack
)

// upsCodes returns the section and the class of a line of UPS Billing Data, such as "RTN/RTS" and "FRT". The reader stores these
// codes as the line number. Other formats have none.
func (c *Charge) upsCodes() (section, class string) {
	codes := strings.SplitN(c.LineNo, "/", 4)
	if len(codes) < 4 {
		return "", ""
	}
	return codes[0] + "/" + codes[1], codes[2]
}

func (c *Charge) inReturnSection() bool {
	section, _ := c.upsCodes()
	return section == "RTN/RTS" || section == "ADJ/DIN"
}

func isReturnFreight(c *Charge) bool {
	_, class := c.upsCodes()
	return class == "FRT" && c.inReturnSection()
}

var wayBackName = regexp.MustCompile(`(?i)undeliverable|return to s|intercept|reroute`)

// statedDirection returns the direction that a line shows by its section, kind or name. Surcharges and tax usually show none.
func statedDirection(c *Charge) direction {
	switch section, _ := c.upsCodes(); {
	case isPaidFreight(c) && !c.Correction, strings.HasPrefix(section, "SHP/"):
		return wayOut
	case c.inReturnSection(), isReturnToSender(c), wayBackName.MatchString(c.Text):
		return wayBack
	case c.Kind == invoice.Weight, c.Kind == invoice.AddressCorrection, c.Kind == invoice.Adjustment:
		return wayOut
	}
	return 0
}

// mayBeWayBack reports whether the row of an entry's freight names a return or an intercept. A format without sections shows
// the direction in no other way.
func mayBeWayBack(e *entry) bool {
	return slices.ContainsFunc(e.all(), func(c *Charge) bool {
		return wayBackName.MatchString(c.Text) && slices.ContainsFunc(e.price(), func(o *Charge) bool { return isPaidFreight(o) && o.Source == c.Source })
	})
}

// directionsOf returns the direction of each line. A line that states none takes that of its row, or of the rows above it for
// the same parcel. The way back takes only one amount of each name, because a second one may repeat the way out.
func (s *subject) directionsOf(lines []*Charge) map[*Charge]direction {
	type key struct {
		InvoiceKey
		parcel, section string
	}
	directions := make(map[*Charge]direction, len(lines))
	for _, part := range groupBy(inPrintedOrder(lines), func(c *Charge) key {
		section, _ := c.upsCodes()
		return key{c.invoiceKey(), s.parcelOf(c), section}
	}) {
		var current direction
		for i, c := range part {
			stated := statedDirection(c)
			if !slices.ContainsFunc(part[:i], func(o *Charge) bool { return isPaidFreight(o) && o.Source.Row == c.Source.Row }) {
				current = cmp.Or(stated, current)
			}
			isSecond := current == wayBack && slices.ContainsFunc(part[:i], func(o *Charge) bool {
				return directions[o] == wayBack && sameName(o, c) && o.Amount != c.Amount
			})
			if stated != 0 || !isSecond {
				directions[c] = cmp.Or(stated, current)
			}
		}
	}
	return directions
}

// sameDirection reports whether two lines are both for the way back, or both not.
func (s *subject) sameDirection(a, b *Charge) bool {
	return (s.directions[a] == wayBack) == (s.directions[b] == wayBack)
}

// inPrintedOrder sorts lines by row. Within a row, freight comes first, then the way back, and levies come last.
func inPrintedOrder(lines []*Charge) []*Charge {
	return slices.SortedStableFunc(slices.Values(lines), func(x, y *Charge) int {
		if x.Source.Row != y.Source.Row {
			return cmp.Compare(x.Source.Row, y.Source.Row)
		}
		return cmp.Or(trueFirst(isFreight(x), isFreight(y)),
			trueFirst(statedDirection(x) == wayBack, statedDirection(y) == wayBack), trueFirst(!isLevy(x), !isLevy(y)))
	})
}
