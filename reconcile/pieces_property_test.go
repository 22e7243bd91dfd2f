package reconcile_test

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"waybill/carrier/invoice"
	"waybill/reconcile"
)

// week puts a line on the invoice of a week, counted from 0.
func week(n int) func(*reconcile.Charge) {
	return on(fmt.Sprint("W", n), (day("2026-03-02") + invoice.Date(7*n)).String())
}

// TestPiecesOnAnyInvoices bills the pieces of a shipment in random weeks. Whatever the order, the shipment's price
// and each piece's duty are approved, and exactly the duplicates that were not credited are held.
func TestPiecesOnAnyInvoices(t *testing.T) {
	t.Parallel()
	for seed := range uint64(3000) {
		chance := rand.New(rand.NewPCG(seed, 1))
		var charges []reconcile.Charge
		var numbers, duplicates []string
		var want money
		var cost int64
		add := func(number string, cents int64, change ...func(*reconcile.Charge)) {
			charges = append(charges, piece(number, cents, append(change, lineNo(len(charges)))...))
		}
		for n := range 2 + chance.IntN(3) {
			number, price, first := fmt.Sprint("T", n+1), 1000*(1+chance.Int64N(3)), chance.IntN(4)
			numbers, cost = append(numbers, number), cost+price
			switch again := first + chance.IntN(3); chance.IntN(8) {
			case 0: // Billed twice, on the same invoice or a later one.
				add(number, price, week(first))
				add(number, price, week(again))
				want.held, duplicates = want.held+price, append(duplicates, number)
			case 1: // Billed twice and credited.
				add(number, price, week(first))
				add(number, price, week(again))
				add(number, -price, week(again+chance.IntN(2)), kind([]invoice.Kind{invoice.Freight, invoice.VoidCredit}[chance.IntN(2)]))
			case 2: // Overbilled and credited.
				add(number, price+150+int64(n), week(first))
				add(number, -150-int64(n), week(again), kind(invoice.Adjustment))
			case 3: // Reversed and billed again.
				add(number, price+70, week(first))
				add(number, -price-70, week(again+1))
				add(number, price, week(again+1))
			default:
				add(number, price, week(first))
			}
			if chance.IntN(2) == 0 {
				add(number, 2000, week(chance.IntN(6)), kind(invoice.Duty))
				want.approved += 2000
			}
		}
		want.approved += cost
		l := label(func(l *reconcile.Label) { l.Pieces, l.Cost = strings.Join(numbers[1:], " "), usd(cost) })
		v := rules.Judge(reconcile.Group{TrackingNo: "T1", Labels: []reconcile.Label{l}, Charges: charges})
		var claimed []string
		for _, f := range v.Findings {
			if f.Hold() > 0 {
				require.Equal(t, reconcile.BilledTwice, f.Kind, "seed %d", seed)
				claimed = append(claimed, f.TrackingNo)
			}
		}
		require.Equal(t, want, moneyOf(v), "seed %d", seed)
		require.ElementsMatch(t, duplicates, claimed, "seed %d", seed)
		require.Len(t, v.Placements, len(charges), "seed %d", seed)
	}
}

func TestPiecesAreMatchedOneByOne(t *testing.T) {
	t.Parallel()
	type charges = []reconcile.Charge
	type kinds = []reconcile.Kind
	live := label(threePieces)
	unpriced := label(threePieces, func(l *reconcile.Label) { l.Cost.Cents, l.CostUnknown = 0, true })
	duty, fuel := kind(invoice.Duty), kind(invoice.Fuel)
	for name, c := range map[string]moneyCase{
		"TwiceBeforeTheLastPiece": {
			live, charges{piece("T1", 1000), piece("T2", 1000), piece("T2", 1000)}, money{2000, 1000, 1000}, kinds{reconcile.BilledTwice, reconcile.NeverBilled},
		},
		"AllUnderTheFirstNumber": {live, charges{piece("T1", 1000), piece("T1", 1000), piece("T1", 1000)}, money{approved: 3000}, nil},
		"EqualHalves":            {live, charges{piece("T1", 1000), piece("T2", 500), piece("T2", 500), piece("T3", 1000)}, money{approved: 3000}, nil},
		"SurchargeTwice": {
			live,
			charges{piece("T1", 1000), piece("T2", 900), piece("T2", 100, fuel), piece("T2", 100, fuel), piece("T3", 1000, week(2))},
			money{3000, 100, 0},
			kinds{reconcile.PossibleDuplicateLine},
		},
		"DiscountIsNoOvercharge": {
			live,
			charges{piece("T1", 1000), piece("T1", -300, week(1), kind(invoice.Weight)), piece("T2", 1000, week(2)), piece("T3", 1000, week(2))},
			money{approved: 2700},
			kinds{reconcile.LateAdjustment},
		},
		"WithoutAPrice": {unpriced, charges{piece("T1", 1000), piece("T2", 1000, week(2))}, money{approved: 2000}, kinds{reconcile.PriceUnknown, reconcile.PriceUnknown}},
		"DutyTwice":     {live, charges{piece("T1", 3000), piece("T2", 500, duty), piece("T2", 500, duty, week(2))}, money{3500, 500, 0}, kinds{reconcile.BilledTwice}},
		"DutyLimitIsForTheLabel": {
			live, charges{piece("T1", 3000), piece("T1", 60_000, duty), piece("T2", 60_000, duty, week(2))}, money{63_000, 60_000, 0}, kinds{reconcile.TaxOrDuty},
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			c.run(t)
		})
	}
}

func TestParcelsPricedTogetherOnSeveralInvoices(t *testing.T) {
	t.Parallel()
	second := label(func(l *reconcile.Label) { l.LabelID, l.TrackingNo = "L2", "T2" })
	master, duty := func(c *reconcile.Charge) { c.MasterTrackingNo = "T1" }, kind(invoice.Duty)
	v := rules.Judge(reconcile.Group{TrackingNo: "T1", Labels: []reconcile.Label{label(), second}, Charges: []reconcile.Charge{
		piece("T1", 1000), piece("T1", 200, duty), piece("T2", 680, master, week(2)), piece("T2", 200, master, duty, week(2)), piece("T2", 680, master, week(3)),
	}})
	require.Equal(t, money{approved: 2080, held: 680}, moneyOf(v))
	require.Equal(t, []string{"error billed_twice charged_on_another_invoice_too 6.80"}, tell(v).found)
}
