package reconcile_test

import (
	"fmt"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"waybill/carrier/invoice"
	"waybill/reconcile"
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
		offsets, fixed := reconcile.SettlePayables(all), new(reconcile.FixedOffsets)
		for _, o := range slices.Concat(offsets, offsets) { // A payment and a close rely on each.
			*fixed = append(*fixed, reconcile.FixedOffset{From: o.From.ID(), To: o.To.ID(), Cents: o.Cents})
		}
		before := make(map[*reconcile.Payable]int64)
		for _, p := range all {
			p.Fixed, before[p] = fixed, p.CreditApplied
		}
		require.Equal(t, offsets, reconcile.SettlePayables(all), "fixing changes nothing")
		for _, p := range all {
			require.Equal(t, before[p], p.CreditApplied)
			p.Held = rapid.Int64Range(0, max(p.Total, 0)).Draw(t, "held later")
		}

		all = append(all, draw(len(all)))
		all[len(all)-1].Fixed = fixed
		reconcile.SettlePayables(all)
		var sum int64
		for _, p := range all {
			if sum += p.CreditApplied; p.Total < 0 {
				require.True(t, p.Total <= p.CreditApplied && p.CreditApplied <= before[p], "%+v", p)
			} else {
				require.True(t, before[p] <= p.CreditApplied && p.CreditApplied <= p.Total-p.Paid, "%+v", p)
			}
		}
		require.Zero(t, sum)
	})
}
