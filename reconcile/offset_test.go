package reconcile_test

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"waybill/reconcile"
	"waybill/reconcile/invoice"
)

// TestFixedOffsetsNeverMove fixes all offsets, and then approves withheld amounts and adds an invoice.
func TestFixedOffsetsNeverMove(t *testing.T) {
	t.Parallel()
	rapid.Check(t, func(t *rapid.T) {
		draw := func(n int) *reconcile.Payable {
			p := &reconcile.Payable{
				InvoiceKey: reconcile.InvoiceKey{Carrier: "sim", Account: "A1", InvoiceNo: fmt.Sprint(n), Currency: "USD"},
				Date:       invoice.Date(rapid.Int32Range(1, 5).Draw(t, "date")), Total: rapid.Int64Range(-100, 100).Draw(t, "total"),
			}
			if p.Total > 0 {
				p.Held = rapid.Int64Range(0, p.Total).Draw(t, "held")
				p.Paid = rapid.Int64Range(0, p.Approved()).Draw(t, "paid")
			}
			return p
		}
		var all []*reconcile.Payable
		for n := range rapid.IntRange(2, 6).Draw(t, "invoices") {
			all = append(all, draw(n))
		}
		for _, o := range reconcile.Offsets(all) {
			o.From.Fixed, o.To.Fixed = o.From.Fixed-o.Cents, o.To.Fixed+o.Cents
		}
		require.Empty(t, reconcile.Offsets(all), "nothing is left to fix")
		for _, p := range all {
			require.Equal(t, p.Fixed, p.CreditApplied)
			p.Held = rapid.Int64Range(0, max(p.Total, 0)).Draw(t, "held later")
		}

		all = append(all, draw(len(all)))
		reconcile.SettlePayables(all)
		var sum int64
		for _, p := range all {
			if sum += p.CreditApplied; p.Total < 0 {
				require.True(t, p.Total <= p.CreditApplied && p.CreditApplied <= p.Fixed, "%+v", p)
			} else {
				require.True(t, p.Fixed <= p.CreditApplied && p.CreditApplied <= p.Total-p.Paid, "%+v", p)
			}
		}
		require.Zero(t, sum)
	})
}
