package books

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"slices"
)

// series is a kind of weekly invoice. Its value is its weekday, counted from the account's first.
type series int

const (
	regular     series = 0
	customs     series = 2 // untaxed
	raised      series = 3 // with higher rates for all parcels
	creditNotes series = 4 // taxed, or not, as a whole
	mistaken    series = 5
)

// generator plans what the shops buy and what the carriers bill.
type generator struct {
	world
	rng          *rand.Rand
	weekday      map[account]int
	lastID       int
	laterCharges int // makes their kinds take turns
	shipments    int // makes the faults of multi-piece shipments take turns
}

func generate(rng *rand.Rand) *world {
	g := &generator{rng: rng, weekday: map[account]int{}}
	for _, a := range accounts {
		g.weekday[a] = rng.IntN(7)
		for _, s := range scenarios {
			for range 2 {
				if s.prepaid || !a.prepaid {
					s.play(g, g.buy(a, g.dayIn(1, 88)))
				}
			}
		}
		if !a.prepaid {
			g.lumpCredits(g.accountFees(a))
			g.raiseRates(a)
			g.wrongFile(a)
			g.misstateTotal(a)
		}
	}
	slices.SortStableFunc(g.invoices, func(a, b *bill) int { return cmp.Compare(a.date, b.date) })
	// One invoice arrives on the last day, when its month is closed.
	february := only(g.invoices, func(b *bill) bool { return b.date <= months[1].end && !b.account.prepaid && !b.wrong })
	february[len(february)-1].arrives = lastDay
	for _, b := range g.balances {
		slices.SortStableFunc(b.lines, func(a, b *line) int { return cmp.Compare(a.invoice.date, b.invoice.date) })
	}
	return &g.world
}

func (g *generator) dayIn(from, to day) day { return from + day(g.rng.IntN(int(to-from)+1)) }

func (g *generator) oneIn(n int) bool { return g.rng.IntN(n) == 0 }

// cents returns a multiple of 5, so that 20% tax needs no rounding.
func (g *generator) cents(from, to int64) int64 {
	return (from + 4 + g.rng.Int64N(max(1, to-from-3))) / 5 * 5
}

func (g *generator) open(a account) *balance {
	b := &balance{account: a, tracking: fmt.Sprintf("TRK%06d", len(g.balances)+1)}
	g.balances = append(g.balances, b)
	return b
}

func (g *generator) buy(a account, on day) *balance {
	b := g.open(a)
	b.label = &label{
		n: len(g.balances), shop: shops[g.rng.IntN(len(shops))], cost: g.cents(400, 4000), bought: on, hour: g.rng.IntN(23),
	}
	if g.oneIn(4) {
		b.label.cost = g.cents(4000, 30000)
	}
	return b
}

// invoice returns the account's first invoice of a series that is dated on or after a day.
func (g *generator) invoice(a account, s series, from day) *bill {
	date := from
	for !a.prepaid && int(date)%7 != (g.weekday[a]+int(s))%7 {
		date++
	}
	for _, b := range g.invoices {
		if b.account == a && b.date == date {
			return b
		}
	}
	b := &bill{account: a, date: date, arrives: date, wrong: s == mistaken}
	switch {
	case a.prepaid:
	case g.oneIn(5):
		b.arrives += g.dayIn(8, 25)
	default:
		b.arrives += g.dayIn(0, 2)
	}
	g.invoices = append(g.invoices, b)
	return b
}

func (g *generator) post(b *balance, on *bill, kind string, net int64) *line {
	g.lastID++
	l := &line{id: g.lastID, balance: b, invoice: on, kind: kind, net: net, decided: map[string]*decision{}}
	if b.account.tax != untaxed && !isDuty(kind) {
		l.tax = net / 5
	}
	b.lines, on.lines = append(b.lines, l), append(on.lines, l)
	return l
}

// freight bills a label on the next invoice, with an overcharge.
func (g *generator) freight(b *balance, extra int64) *line {
	return g.post(b, g.invoice(b.account, regular, b.label.bought), "freight", b.label.cost+extra)
}

// later returns a regular invoice after the line's.
func (g *generator) later(l *line) *bill {
	return g.invoice(l.balance.account, regular, l.invoice.date+g.dayIn(1, 14))
}

// credit refunds part of a charge, after the line that precedes it.
func (g *generator) credit(charge, after *line, net int64) *line {
	b := charge.balance
	from := after.invoice.date + g.dayIn(1, 20)
	kind := []string{"service_credit", "adjustment", charge.kind}[g.rng.IntN(3)]
	if b.label != nil && b.label.voided != 0 {
		from, kind = max(from, b.label.voided), "void_credit"
	}
	// The credit names its kind where nothing else would show the ledger account.
	if b.tracking == "" || isDuty(charge.kind) && charge != first(b.lines, charge.kind) {
		kind = charge.kind
	}
	s := []series{regular, creditNotes}[g.rng.IntN(2)]
	if isDuty(charge.kind) {
		s = customs
	}
	l := g.postCredit(b, s, from, kind, net)
	l.refunds, l.piece = charge, charge.piece
	return l
}

func (g *generator) postCredit(b *balance, s series, from day, kind string, net int64) *line {
	l := g.post(b, g.invoice(b.account, s, from), kind, -net)
	// Customs invoices have no tax, and every other credit note omits it.
	if s == customs || s == creditNotes && l.invoice.date/7%2 == 1 {
		l.tax = 0
	}
	return l
}

// maybeCredit refunds a wrong amount fully, partly, in two parts or not at all.
func (g *generator) maybeCredit(charge *line, wrong int64) {
	part := g.cents(5, wrong-5)
	switch g.rng.IntN(5) {
	case 0:
		g.credit(charge, charge, wrong)
	case 1:
		g.credit(charge, charge, part)
	case 2:
		g.credit(charge, g.credit(charge, charge, part), wrong-part)
	}
}

// accountFees bills a fee about every other week. Some are at the limit, and some above it.
func (g *generator) accountFees(a account) *balance {
	b := g.open(a)
	b.tracking = ""
	for d := g.dayIn(1, 7); d < lastDay; d += 14 {
		net := []int64{g.cents(100, feeLimit), feeLimit, g.cents(feeLimit+5, 4*feeLimit)}[g.rng.IntN(3)]
		fee := g.post(b, g.invoice(a, regular, d), "invoice_level", net)
		if net > feeLimit && g.oneIn(2) {
			g.credit(fee, fee, net)
		}
	}
	return b
}

// lumpCredits gives a credit without a tracking number about every three weeks. Only the clerk learns what it is for.
func (g *generator) lumpCredits(fees *balance) {
	for d := g.dayIn(10, 25); d < 85; d += 21 {
		kind := []string{"service_credit", "adjustment", "invoice_level"}[g.rng.IntN(3)]
		g.postCredit(fees, []series{regular, creditNotes}[g.rng.IntN(2)], d, kind, g.cents(500, 9000))
	}
}

// misstateTotal makes the stated total of one regular invoice differ from the sum of its lines.
func (g *generator) misstateTotal(a account) {
	g.freight(g.buy(a, g.dayIn(10, 75)), 0).invoice.misstated = []int64{2, -2, g.cents(100, 3000)}[g.rng.IntN(3)]
}

// raiseRates overbills five parcels on an invoice of their own, each within its allowance. The carrier may refund two.
func (g *generator) raiseRates(a account) {
	on := g.invoice(a, raised, g.dayIn(5, 60))
	on.differences = &line{balance: &balance{account: a}, invoice: on, kind: "freight", decided: map[string]*decision{}}
	for i := range 5 {
		b, extra := g.buy(a, on.date-g.dayIn(0, 4)), g.cents(20, 5_00)
		if l := g.post(b, on, "freight", b.label.cost+extra); i < 2 {
			g.maybeCredit(l, extra)
		}
	}
}

// wrongFile bills a label before or after its real invoice does, and another company's parcel.
func (g *generator) wrongFile(a account) {
	b := g.buy(a, g.dayIn(1, 70))
	g.freight(b, 0)
	on := g.invoice(a, mistaken, b.label.bought)
	g.post(b, on, "freight", b.label.cost)
	g.post(g.open(a), on, "freight", g.cents(1000, 50000))
}
