package books

// scenario is what happens to a label after its purchase. Every account plays each scenario twice.
type scenario struct {
	play    func(*generator, *balance)
	prepaid bool // prepaid accounts play it too
}

var scenarios = []scenario{
	{(*generator).billedCorrectly, true},
	{(*generator).neverBilled, true},
	{(*generator).billedLate, true},
	{(*generator).overcharged, true},
	{(*generator).billedTwice, true},
	{(*generator).voidedUnbilled, true},
	{(*generator).voidedAfterCharge, true},
	{(*generator).voidedOnPurchase, true},
	{(*generator).foreignParcel, true},
	{(*generator).smallCorrection, true},
	{(*generator).largeCorrection, true},
	{(*generator).laterCharge, true},
	{(*generator).excessesAddUp, true},
	{(*generator).twoWrongCharges, true},
	{(*generator).creditBeforeWrongCharge, true},
	{(*generator).creditedTwice, true},
	{(*generator).lostParcel, false},
	{(*generator).piecesApart, false},
	{(*generator).dutyOnce, false},
	{(*generator).repeatedDuty, false},
	{(*generator).largeDuty, false},
	{(*generator).foreignDuty, false},
	{(*generator).voidedWithoutRefund, false},
}

func (g *generator) billedCorrectly(b *balance) {
	l := g.freight(b, 0)
	if !b.account.prepaid {
		fuel := g.cents(5, 200)
		g.post(b, l.invoice, "fuel", fuel)
		b.label.cost += fuel
	}
}

func (*generator) neverBilled(*balance) {}

func (g *generator) billedLate(b *balance) {
	g.post(b, g.invoice(b.account, regular, b.label.bought+g.dayIn(15, 45)), "freight", b.label.cost)
}

// excess returns an amount that is mostly above the parcel's allowance.
func (g *generator) excess(b *balance) int64 {
	limit := allowance(b.label.cost)
	if g.oneIn(5) {
		return g.cents(20, limit)
	}
	return g.cents(limit+1, limit+2000)
}

// excessesAddUp bills three amounts that each fit the allowance. The second is too much after the first, but the third is not.
func (g *generator) excessesAddUp(b *balance) {
	limit := allowance(b.label.cost) / 5 * 5
	extra := g.cents(20, limit-20)
	second := g.post(b, g.later(g.freight(b, extra)), "address_correction", limit-extra+5)
	g.post(b, g.later(second), "unknown", limit-extra)
}

func (g *generator) overcharged(b *balance) {
	extra := g.excess(b)
	g.maybeCredit(g.freight(b, extra), extra)
}

func (g *generator) billedTwice(b *balance) {
	on := g.freight(b, 0).invoice
	if !g.oneIn(3) {
		on = g.later(b.lines[0])
	}
	g.maybeCredit(g.post(b, on, "freight", b.label.cost), b.label.cost)
}

func (g *generator) voidedUnbilled(b *balance) { b.label.voided = b.label.bought + g.dayIn(0, 25) }

func (g *generator) voidedAfterCharge(b *balance) {
	l := g.freight(b, 0)
	b.label.voided = l.invoice.date + g.dayIn(1, 10)
	g.maybeCredit(l, l.net)
}

// voidedOnPurchase is a reprint. A feed charges it before the void, and an invoice after it.
func (g *generator) voidedOnPurchase(b *balance) {
	b.label.voided = b.label.bought
	g.maybeCredit(g.freight(b, 0), b.label.cost)
}

// voidedWithoutRefund is a void at a carrier that bills on a scan. Most of these labels are billed anyway, before or after the void.
func (g *generator) voidedWithoutRefund(b *balance) {
	b.label.voided, b.label.nothingToRefund = b.label.bought+g.dayIn(0, 15), true
	if !g.oneIn(3) {
		g.maybeCredit(g.freight(b, 0), b.label.cost)
	}
}

func (g *generator) foreignParcel(b *balance) {
	l := g.post(g.open(b.account), g.freight(b, 0).invoice, "freight", g.cents(500, 9000))
	g.maybeCredit(l, l.net)
}

func (g *generator) smallCorrection(b *balance) {
	limit := allowance(b.label.cost) / 5 * 5
	g.post(b, g.freight(b, 0).invoice, "weight", min(limit, g.cents(5, 2*limit)))
}

func (g *generator) largeCorrection(b *balance) {
	above := allowance(b.label.cost)/5*5 + 5
	l := g.post(b, g.freight(b, 0).invoice, "weight", max(above, g.cents(5, 2*above)))
	g.maybeCredit(l, l.net)
}

func (g *generator) laterCharge(b *balance) {
	kind := []string{"address_correction", "chargeback", "unknown"}[g.laterCharges%3]
	g.laterCharges++
	l := g.post(b, g.later(g.freight(b, 0)), kind, g.excess(b))
	g.maybeCredit(l, l.net)
}

// twoWrongCharges credits only the later charge, which the amount identifies.
func (g *generator) twoWrongCharges(b *balance) {
	extra := g.excess(b)
	l := g.post(b, g.later(g.freight(b, extra)), "chargeback", extra+g.cents(5, 2200))
	g.credit(l, l, l.net)
}

// creditBeforeWrongCharge refunds part of a correct charge. That must not release a later, wrong one.
func (g *generator) creditBeforeWrongCharge(b *balance) {
	l := g.freight(b, 0)
	g.post(b, g.later(g.credit(l, l, g.cents(50, 300))), "chargeback", g.cents(50, 2500))
}

func (g *generator) creditedTwice(b *balance) {
	l := g.freight(b, 0)
	b.label.voided = l.invoice.date + 1
	g.credit(l, g.credit(l, l, l.net), l.net)
}

// lostParcel is billed at its price, which the carrier may refund.
func (g *generator) lostParcel(b *balance) {
	l := g.freight(b, 0)
	l.lost = true
	g.maybeCredit(l, l.net)
}

// piecesApart bills each of three pieces on its own invoice: correctly, with one piece twice, or with too much for the last.
func (g *generator) piecesApart(b *balance) {
	last := g.freight(b, 0)
	for piece := 1; piece < 3; piece++ {
		last = g.post(b, g.later(last), "freight", last.net+g.cents(5, 500))
		last.piece = piece
		b.label.cost += last.net
	}
	b.label.pieces = len(b.lines)
	switch g.shipments++; g.shipments % 3 {
	case 1:
		repeated := b.lines[g.rng.IntN(len(b.lines))]
		again := g.post(b, g.later(last), "freight", repeated.net)
		again.piece = repeated.piece
		g.maybeCredit(again, again.net)
	case 2:
		extra := g.excess(b)
		last.net, last.tax = last.net+extra, last.tax+last.tax*extra/last.net
		g.maybeCredit(last, extra)
	}
}

func (g *generator) duty(b *balance, from day, net int64) *line {
	return g.post(b, g.invoice(b.account, customs, from), "duty", net)
}

func (g *generator) dutyOnce(b *balance) {
	g.freight(b, 0)
	l := g.duty(b, b.label.bought+g.dayIn(0, 10), g.cents(500, dutyLimit-3000))
	g.post(b, l.invoice, "brokerage", g.cents(500, 3000))
}

func (g *generator) repeatedDuty(b *balance) {
	l := g.duty(b, g.freight(b, 0).invoice.date, g.cents(500, dutyLimit))
	g.maybeCredit(g.duty(b, l.invoice.date+1, l.net), l.net)
}

func (g *generator) largeDuty(b *balance) {
	l := g.duty(b, g.freight(b, 0).invoice.date, dutyLimit+g.cents(5, dutyLimit))
	g.maybeCredit(l, l.net)
}

func (g *generator) foreignDuty(b *balance) {
	l := g.duty(g.open(b.account), g.freight(b, 0).invoice.date, g.cents(500, dutyLimit))
	g.maybeCredit(l, l.net)
}
