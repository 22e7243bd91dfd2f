package reconcile_test

import (
	"testing"

	"waybill/carrier/invoice"
	"waybill/reconcile"
)

func TestAReturnToSenderIsReviewed(t *testing.T) {
	t.Parallel()
	type charges = []reconcile.Charge
	type kinds = []reconcile.Kind
	back := charge(lineNo(2), kind(invoice.Return), amount(300))
	fee := charge(lineNo(2), kind(invoice.Return), amount(100), func(c *reconcile.Charge) { c.Text = "Print Return Label" })
	for name, c := range map[string]moneyCase{
		"WithTheFreight":     {label(), charges{charge(), back}, money{840, 300, 0}, kinds{reconcile.Adjustment}},
		"WithItsFuel":        {label(), charges{charge(), back, charge(lineNo(3), kind(invoice.Fuel), amount(45))}, money{840, 345, 0}, kinds{reconcile.Adjustment}},
		"BesideAnOvercharge": {label(), charges{charge(amount(900)), back}, money{840, 360, 0}, kinds{reconcile.Adjustment, reconcile.OverBilled}},
		"OfOnePiece": {
			label(threePieces), charges{piece("T1", 1000), back}, money{1000, 300, 2000}, kinds{reconcile.Adjustment, reconcile.NeverBilled},
		},
		"ReturnLabel":           {label(), charges{charge(amount(540)), back}, money{approved: 840}, nil},
		"ReturnLabelOverbilled": {label(), charges{charge(amount(900)), fee}, money{840, 160, 0}, kinds{reconcile.OverBilled}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			c.run(t)
		})
	}
}
