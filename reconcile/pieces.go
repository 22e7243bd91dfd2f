package reconcile

import (
	"slices"
	"strings"
)

// hasNumber reports whether a tracking number is that of the label or of one of its pieces.
func (l *Label) hasNumber(number string) bool { return l.pieceOf(number) >= 0 }

func (l *Label) numbers() []string {
	return append([]string{l.TrackingNo}, strings.Fields(l.Pieces)...)
}

// pieceOf returns the index of the piece that has a tracking number, or -1.
func (l *Label) pieceOf(number string) int {
	if bare(number) == bare(l.TrackingNo) {
		return 0
	}
	if l.Pieces == "" {
		return -1
	}
	return slices.IndexFunc(l.numbers(), func(own string) bool { return bare(own) == bare(number) })
}

// part is the pieces of a shipment whose freight one invoice bills first, or that no invoice bills yet.
type part struct {
	label *Label
	lines []*Charge
}

// partsOf splits a live label whose pieces are billed at different times. Each part is a copy of the label
// with a share of its cost, and is posted like a label of its own. The shipment has only one price, so an
// early part costs what it was billed, and the last costs the rest.
func (a *audit) partsOf(l *Label, charges []*Charge) []part {
	whole := []part{{l, charges}}
	if l.Pieces == "" || l.CostUnknown {
		return whole
	}
	// A line that names only the shipment, or a replaced number, belongs to the first piece.
	pieceOf := func(c *Charge) int { return max(0, l.pieceOf(c.TrackingNo), l.pieceOf(c.OriginalTrackingNo)) }
	var parts []part
	partOf, rest := make(map[int]int), l.Cost.Cents
	share := func(cents int64) {
		label := *l
		label.Cost.Cents, rest = cents, rest-cents
		parts = append(parts, part{label: &label})
	}
	for _, e := range filter(entriesOf(charges), (*entry).billsFreight) {
		known := len(partOf)
		for _, c := range filter(e.price(), isFreight) {
			if _, billed := partOf[pieceOf(c)]; !billed {
				partOf[pieceOf(c)] = len(parts)
			}
		}
		if len(partOf) > known {
			own := filter(e.price(), func(c *Charge) bool { i, billed := partOf[pieceOf(c)]; return billed && i == len(parts) })
			share(min(max(sum(own).Cents, 0), rest))
		}
	}
	if len(parts) == 0 {
		return whole
	}
	if len(partOf) == len(l.numbers()) || rest == 0 || a.tolerates(Price, -rest, l.Cost) {
		parts[len(parts)-1].label.Cost.Cents += rest
	} else {
		share(rest)
	}
	if len(parts) == 1 {
		return whole
	}
	for _, c := range charges {
		i, billed := partOf[pieceOf(c)]
		if !billed {
			i = len(parts) - 1
		}
		parts[i].lines, a.labelOf[c] = append(parts[i].lines, c), parts[i].label
	}
	return parts
}
