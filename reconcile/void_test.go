package reconcile_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"waybill/reconcile"
)

func nothingToRefund(l *reconcile.Label) { l.NothingToRefund = true }

func TestAChargeForALabelWithNothingToRefundNeedsReview(t *testing.T) {
	t.Parallel()
	r := tolerating(nil)
	r.RefundDays = 35
	for _, tt := range [][2]string{
		{"freight 8.40", "0.00 8.40; voided_label_scanned I1 8.40"},
		{"freight 7.40, fuel 1, tax 1.68", "0.00 10.08; voided_label_scanned I1 10.08"},
		{"freight 8.40 | weight 1", "0.00 9.40; voided_label_scanned I1 8.40; voided_label_scanned I2 1.00"},

		// A credit of any kind settles the charge.
		{"freight 8.40 | void_credit -8.40", "0.00 0.00"},
		{"freight 8.40 | freight -8.40", "0.00 0.00"},
		{"freight 8.40 | service_credit -8.40", "0.00 0.00"},
		{"freight 8.40 | freight -8.40, freight 8", "0.00 8.00; voided_label_scanned I2 8.00"},
		{"freight 8.40 | void_credit -8.40 | freight 8.40", "0.00 8.40; voided_label_scanned I3 8.40"},
		{"freight 8.40 | adjustment -3", "0.00 5.40; voided_label_scanned I1 5.40"},

		// A repeat has its own finding, so that accepting the first charge does not approve it.
		{"freight 8.40 | freight 8.40", "0.00 16.80; voided_label_scanned I1 8.40; billed_twice I2 8.40"},
		{"freight 9 | freight 8.40", "0.00 17.40; voided_label_scanned I1 9.00; billed_twice I2 8.40"},
		{"freight 8.40, freight 8.40", "0.00 16.80; possible_duplicate_line I1 8.40; voided_label_scanned I1 8.40"},
		{"freight 8.40 | freight 8.40 | void_credit -8.40", "0.00 8.40; voided_label_scanned I1 8.40"},
	} {
		// The first day is before all invoices, and the second is after them.
		for _, voidedOn := range []string{"2026-03-03", "2026-03-30"} {
			for _, scanned := range []bool{false, true} {
				l := label(voided(voidedOn), nothingToRefund)
				l.Scanned = scanned
				v := r.Judge(reconcile.Group{Labels: []reconcile.Label{l}, Charges: statement(t, tt[0])})
				require.Equal(t, tt[1], outcome(v), "%s, voided on %s, scanned: %t", tt[0], voidedOn, scanned)
				require.Zero(t, moneyOf(v).accrued, tt[0])
			}
		}
	}
}

func TestAnUnbilledLabelWithNothingToRefundIsAccruedOnlyAfterAScan(t *testing.T) {
	t.Parallel()
	l := label(voided("2026-03-03"), nothingToRefund)
	moneyCase{label: l}.run(t)
	l.Scanned = true
	moneyCase{label: l, want: money{accrued: 8_40}, kinds: []reconcile.Kind{reconcile.VoidedLabelScanned, reconcile.NeverBilled}}.run(t)
}
