package reconcile_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"waybill/carrier/invoice"
	"waybill/reconcile"
)

// threePieces makes the label a shipment of T1, T2 and T3 that costs 30.00.
func threePieces(l *reconcile.Label) { l.Pieces, l.Cost = "T2 T3", usd(3000) }

func piece(number string, cents int64, change ...func(*reconcile.Charge)) reconcile.Charge {
	c := charge(append(change, amount(cents))...)
	c.TrackingNo, c.LineNo = number, number+c.LineNo
	return c
}

// money is what a verdict approves, holds and accrues.
type money struct{ approved, held, accrued int64 }

func moneyOf(v reconcile.Verdict) (m money) {
	for _, b := range v.Balances {
		m.approved, m.held = m.approved+b.Approved, m.held+b.Held
	}
	for _, f := range v.Findings {
		m.accrued += f.Accrued()
	}
	return m
}

type moneyCase struct {
	label   reconcile.Label
	charges []reconcile.Charge
	want    money
	kinds   []reconcile.Kind
}

func (c moneyCase) run(t *testing.T) {
	t.Helper()
	v := rules.Judge(reconcile.Group{TrackingNo: "T1", Labels: []reconcile.Label{c.label}, Charges: c.charges})
	var kinds []reconcile.Kind
	for _, f := range v.Findings {
		kinds = append(kinds, f.Kind)
	}
	require.Equal(t, c.want, moneyOf(v))
	require.ElementsMatch(t, c.kinds, kinds)
	require.Len(t, v.Placements, len(c.charges))
	require.Len(t, v.Standings, 1)
}

func TestAShipmentIsJudgedAsAWhole(t *testing.T) {
	t.Parallel()
	type charges = []reconcile.Charge
	type kinds = []reconcile.Kind
	live, void := label(threePieces), label(threePieces, voided("2026-03-02"))
	second, third, refund := on("INV2", "2026-03-14"), on("INV3", "2026-03-21"), kind(invoice.VoidCredit)
	all := charges{piece("T1", 1000), piece("T2", 1000), piece("T3", 1000)}
	for name, c := range map[string]moneyCase{
		"ByPiece":           {live, all, money{approved: 3000}, nil},
		"AtTheFirstPiece":   {live, charges{piece("T1", 3000)}, money{approved: 3000}, nil},
		"AtAnotherPiece":    {live, charges{piece("T3", 3000), piece("T1", 0)}, money{approved: 3000}, nil},
		"NotBilled":         {live, nil, money{accrued: 3000}, kinds{reconcile.NeverBilled}},
		"PartlyBilled":      {live, charges{piece("T2", 1200)}, money{approved: 1200, accrued: 1800}, kinds{reconcile.NeverBilled}},
		"OnThreeInvoices":   {live, charges{piece("T2", 1200), piece("T1", 900, second), piece("T3", 900, third)}, money{approved: 3000}, nil},
		"LastPieceTooDear":  {live, charges{piece("T1", 1000), piece("T2", 1000), piece("T3", 1500, second)}, money{3000, 500, 0}, kinds{reconcile.OverBilled}},
		"Cheaper":           {live, charges{piece("T1", 900), piece("T2", 900), piece("T3", 900, second)}, money{approved: 2700}, kinds{reconcile.UnderBilled}},
		"TotalOnEveryPiece": {live, charges{piece("T1", 3000), piece("T2", 3000), piece("T3", 3000)}, money{3000, 6000, 0}, kinds{reconcile.OverBilled}},
		"TotalAndThenPiece": {live, charges{piece("T1", 3000), piece("T2", 1000, second)}, money{3000, 1000, 0}, kinds{reconcile.OverBilled}},
		"PieceTwice":        {live, append(all[:3:3], piece("T2", 1000, second)), money{3000, 1000, 0}, kinds{reconcile.BilledTwice}},
		"PieceTwiceBesideANewOne": {
			live,
			charges{piece("T1", 1000), piece("T2", 1000), piece("T2", 1000, second), piece("T3", 1000, second)},
			money{3000, 1000, 0},
			kinds{reconcile.BilledTwice},
		},
		"DuplicateCredited": {live, append(all[:3:3], piece("T2", 1000, second), piece("T2", -1000, third, refund)), money{approved: 3000}, nil},
		"Void":              {void, all, money{held: 3000}, kinds{reconcile.BilledVoided}},
		"VoidCreditedAsOne": {void, append(all[:3:3], piece("T1", -3000, second, refund)), money{}, nil},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			c.run(t)
		})
	}
}

func TestAVoidLabelThatWasScannedIsNotClaimed(t *testing.T) {
	t.Parallel()
	type charges = []reconcile.Charge
	used := label(voided("2026-03-02"), func(l *reconcile.Label) { l.Scanned = true })
	refund := charge(on("INV2", "2026-03-14"), kind(invoice.VoidCredit), amount(-840))
	third := on("INV3", "2026-03-21")
	scanned := func(others ...reconcile.Kind) []reconcile.Kind { return append(others, reconcile.VoidedLabelScanned) }
	for name, c := range map[string]moneyCase{
		"Billed":              {used, charges{charge()}, money{approved: 840}, scanned()},
		"NotYetBilled":        {used, nil, money{accrued: 840}, scanned(reconcile.NeverBilled)},
		"Refunded":            {used, charges{charge(), refund}, money{}, scanned()},
		"RefundChargedBack":   {used, charges{charge(), refund, charge(third, kind(invoice.Chargeback))}, money{approved: 840}, scanned()},
		"RefundBilledAgain":   {used, charges{charge(), refund, charge(third)}, money{approved: 840}, scanned()},
		"AboveItsPrice":       {used, charges{charge(amount(1840))}, money{840, 1000, 0}, scanned(reconcile.OverBilled)},
		"ScannedButNeverVoid": {label(func(l *reconcile.Label) { l.Scanned = true }), charges{charge()}, money{approved: 840}, nil},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			c.run(t)
		})
	}
}
