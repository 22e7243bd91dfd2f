package reconcile

import (
	"cmp"
	"slices"
	"strings"

	"waybill/carrier"
)

func (l *Label) numbers() []string {
	return append([]string{l.TrackingNo}, strings.Fields(l.Pieces)...)
}

// hasNumber reports whether a tracking number is that of the label or of one of its pieces.
func (l *Label) hasNumber(number string) bool {
	return bare(number) == bare(l.TrackingNo) ||
		l.Pieces != "" && slices.ContainsFunc(l.numbers(), func(own string) bool { return bare(own) == bare(number) })
}

// pieceOf returns the canonical tracking number of the piece that a line of the label bills. A line that
// names only the shipment belongs to the first piece.
func (l *Label) pieceOf(c *Charge) string {
	switch {
	case l.Pieces == "":
		return bare(l.TrackingNo)
	case !l.hasNumber(c.TrackingNo) && l.hasNumber(c.OriginalTrackingNo):
		return bare(c.OriginalTrackingNo)
	}
	return bare(cmp.Or(c.TrackingNo, l.TrackingNo))
}

// awaitsPieces reports whether the entries lack the freight of some of the label's pieces.
func (l *Label) awaitsPieces(priced []*entry) bool {
	return len(groupBy(filter(priceOf(priced), isFreight), l.pieceOf)) < len(l.numbers())
}

// postPieceReversals posts the reversals of each piece of a label, and returns the other lines that count. Those are compared
// with the label's cost, because pieces have no price of their own.
func (a *audit) postPieceReversals(l *Label, charges []*Charge) []*Charge {
	if l.Pieces == "" {
		return charges
	}
	posted := len(a.postings)
	for _, lines := range groupBy(charges, l.pieceOf) {
		entries := entriesOf(lines)
		a.postCancelled(l, entries)
		for _, e := range entries {
			a.postReversals(l, e)
		}
	}
	for _, p := range a.postings[posted:] {
		charges = without(charges, p.lines...)
	}
	return filter(charges, a.counts)
}

// shareCost divides a label's cost among the entries that bill its price, which are in order of date. Each
// gets what it bills until the cost is used up, so that a later invoice does not reopen an approved one. The
// exception is an overcharge that the carrier had already credited: it stays with the invoice that had it.
//
// unbilled is the part of the cost that remains for pieces that are on no invoice yet.
func (a *audit) shareCost(l *Label, priced, entries []*entry) (shares map[*entry]carrier.Money, unbilled int64) {
	shares = make(map[*entry]carrier.Money)
	for _, e := range priced {
		if shares[e] = sum(e.price()); l.CostUnknown || e.key.Currency != l.Cost.Currency {
			shares[e] = l.Cost
		}
	}
	same := filter(priced, func(e *entry) bool { return e.key.Currency == l.Cost.Currency })
	if l.CostUnknown || len(same) == 0 {
		return shares, 0
	}
	last, excess := same[len(same)-1], sum(priceOf(same)).Cents-l.Cost.Cents
	reduce := func(e *entry, limit int64) (by int64) {
		by = min(excess, limit, shares[e].Cents)
		shares[e], excess = carrier.Money{Cents: shares[e].Cents - by, Currency: l.Cost.Currency}, excess-by
		return by
	}
	if excess < 0 {
		switch {
		case l.awaitsPieces(priced) && !a.tolerates(Price, excess, l.Cost) && !last.sharesSurcharge():
			return shares, -excess
		case len(same) == len(priced):
			reduce(last, excess)
		}
		return shares, 0
	}
	for _, c := range creditsBefore(last, entries) {
		open := -c.Amount.Cents
		for _, e := range l.likelyTargets(c, same) {
			open -= reduce(e, open)
		}
	}
	for _, e := range slices.Backward(same) {
		reduce(e, excess)
	}
	return shares, 0
}

// creditsBefore returns the credits of the price, in the currency of an entry, that are dated before it.
func creditsBefore(last *entry, entries []*entry) (credits []*Charge) {
	for _, e := range filter(entries, func(e *entry) bool { return e.date < last.date && e.key.Currency == last.key.Currency }) {
		for _, lines := range [][]*Charge{e.lines[classCorrection], e.lines[classRefund], e.price()} {
			if sum(lines).Cents < 0 {
				credits = append(credits, filter(lines, func(c *Charge) bool { return c.Amount.Cents < 0 })...)
			}
		}
	}
	return credits
}

// likelyTargets returns the entries that a credit can refer to, starting with the one that bills its piece.
func (l *Label) likelyTargets(credit *Charge, priced []*entry) []*entry {
	billsPiece := func(e *entry) bool {
		return slices.ContainsFunc(e.price(), func(c *Charge) bool { return isFreight(c) && l.pieceOf(c) == l.pieceOf(credit) })
	}
	targets := filter(priced, func(e *entry) bool { return e.date <= credit.InvoiceDate })
	slices.SortStableFunc(targets, func(x, y *entry) int { return trueFirst(billsPiece(x), billsPiece(y)) })
	return targets
}
