package books

import (
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"waybill/carrier/invoice"
	"waybill/test/testdb"
)

// market is where a shipper is. dollar is the worth of a US dollar in minor units, and taxRate the highest lawful one in basis points.
type market struct {
	country, currency string
	dollar, taxRate   int64
}

var markets = []market{{"US", "USD", 1_00, 725}, {"GB", "GBP", 1_00, 2000}, {"IN", "INR", 100_00, 1800}, {"SE", "SEK", 10_00, 2500}}

// target is a shipper with correct invoices, to which an attack adds lines.
type target struct {
	*shipper
	market
	rng *rand.Rand
	// parcels has the tracking numbers of each sort of parcel. An empty number stands for the account.
	parcels map[string][]string
	// quoted is the sum of the quotes. mayCost is what the manual lets the parcels cost without a quote, before tax.
	quoted, mayCost int64
	// taxRate is the highest that any of the parcels can lawfully have.
	taxRate int64
	attack  string
}

// parcelSorts lists what an attack can charge.
var parcelSorts = []string{"domestic", "voided", "export", "unknown order", "unpriced", "early", "account"}

func newTarget(rng *rand.Rand, n int, sort string) *target {
	const many = 15
	m := markets[rng.IntN(len(markets))]
	g := &target{shipper: newShipper(n, m.currency), market: m, rng: rng, parcels: map[string][]string{}, taxRate: m.taxRate}
	price := m.dollar * (4 + rng.Int64N([]int64{20, 240}[rng.IntN(2)]))
	home, priced := order{from: m.country}, int64(many)
	g.ship(5, price, home)
	switch sort {
	case "domestic", "voided":
		g.parcels[sort] = g.ship(many, price, home)
	case "export":
		g.parcels[sort] = g.ship(many, price, order{from: m.country, to: "CH", declared: 30_00})
		g.mayCost = many * (80*m.dollar + prorate(price, 27, 100) + m.dollar/100)
	case "unknown order":
		g.parcels[sort], g.taxRate = g.ship(many, price, order{}), 2700
	case "unpriced":
		g.parcels[sort], priced, g.mayCost = g.buy(many, 0, home), 0, many*price*5/4
		g.bill(0, "freight", price, g.parcels[sort]...)
	case "early":
		g.parcels[sort], priced, g.taxRate = g.shipEarly(many, price), 0, 2700
		g.mayCost = 2 * many * price * 5 / 4 // Without a label, nothing shows which invoice has the parcel's freight.
	case "account":
		g.parcels[sort], priced, g.taxRate = make([]string, many), 0, 2700
	}
	g.quoted = (5 + priced) * price
	return g
}

// charge adds a line of one kind to the parcels, on either invoice. Its amount is between a cent and 2,000 dollars, and often a limit.
func (g *target) charge(kind invoice.Kind, numbers []string) {
	dollars := math.Pow(10, g.rng.Float64()*5.3-2)
	if g.rng.IntN(3) > 0 {
		dollars = []float64{0.05, 5, 5, 49, 200, 999}[g.rng.IntN(6)]
	}
	n, cents := g.rng.IntN(2), max(int64(dollars*float64(g.dollar)), 1)
	for i, number := range numbers {
		if number == "" {
			cents = max(cents-int64(i%2), 1) + int64(i%3) // Equal fees would be repeats.
		}
		at := slices.IndexFunc(g.invoices[0], func(l billed) bool { return l.kind == "freight" && l.tracking == number })
		if kind == invoice.Freight && at >= 0 && n == 0 {
			g.invoices[0][at].cents += cents
		} else {
			g.bill(n, string(kind), cents, number)
		}
	}
	g.attack += fmt.Sprintf(", %s %s on invoice %d", kind, decimal(cents), n)
}

// TestHostileInvoices adds every kind of line to every sort of parcel, and checks the manual's bound on what the rules approve.
// The bound holds for each invoice, and so for a clean night.
func TestHostileInvoices(t *testing.T) {
	t.Parallel()
	for seed := *firstSeed; seed < *firstSeed+*seedCount; seed++ {
		for i, sort := range parcelSorts {
			t.Run(fmt.Sprint("seed ", seed, " ", sort), func(t *testing.T) {
				t.Parallel()
				attackParcels(t, rand.New(rand.NewPCG(seed, uint64(i))), sort)
			})
		}
	}
}

func attackParcels(t *testing.T, rng *rand.Rand, sort string) {
	t.Helper()
	kinds := slices.DeleteFunc(invoice.Kinds(), func(k invoice.Kind) bool {
		return k == invoice.VoidCredit || k == invoice.ServiceCredit // A positive amount makes the row invalid.
	})
	targets := []*target{newTarget(rng, 0, sort)}
	for n, kind := range kinds {
		g := newTarget(rng, n+1, sort)
		g.charge(kind, g.parcels[sort])
		if rng.IntN(3) == 0 {
			g.charge(kinds[rng.IntN(len(kinds))], g.parcels[sort])
		}
		targets = append(targets, g)
	}
	var shippers []*shipper
	var voided []string
	for _, g := range targets {
		shippers, voided = append(shippers, g.shipper), append(voided, g.parcels["voided"]...)
	}
	w := reconcileShippers(t, shippers...)
	const asOf = march + 19
	testdb.Exec(t, w.pool, `UPDATE labels SET void_state = 'voided', voided_at = $1 WHERE tracking_no = ANY ($2)`, asOf.at(12, w.zone), voided)
	w.nightly(asOf)
	invoices := w.rowsByInvoice(asOf, "invoices.csv")
	require.Empty(t, w.toReviewOn(asOf)[targets[0].account], "the correct invoice")
	for _, g := range targets {
		g.checkBound(t, slices.Concat(invoices[g.account+" "+(march+9).String()], invoices[g.account+" "+(march+16).String()]))
	}
	w.nightly(asOf, "--full")
	require.Equal(t, invoices, w.rowsByInvoice(asOf, "invoices.csv"), "a full evaluation")
}

func (g *target) checkBound(t *testing.T, invoices []row) {
	t.Helper()
	about := g.market.currency + g.attack
	var paid, stated, lines int64
	for _, r := range invoices {
		require.LessOrEqual(t, r.cents("approved_above_quotes"), 500*g.dollar, about)
		require.GreaterOrEqual(t, r.cents("pay"), int64(0), about)
		paid, stated = paid+r.cents("pay"), stated+r.cents("approved_above_quotes")+r.cents("approved_without_quote")
	}
	var taxRate int64
	for _, l := range slices.Concat(g.invoices...) {
		if l.kind == "tax" {
			taxRate, lines = g.taxRate, lines+1
		}
	}
	withTax := func(cents int64) int64 { return cents + prorate(cents, taxRate, 100_00) + 2*lines }
	require.LessOrEqual(t, paid, withTax(g.quoted+g.mayCost+int64(len(invoices))*500*g.dollar), about)
	require.LessOrEqual(t, paid, withTax(g.quoted+stated), "%s: the report does not state all that is approved", about)
}
