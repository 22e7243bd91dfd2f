package books

import (
	"cmp"
	"maps"
	"slices"
)

// PaymentTotal sums the payments in one currency that count, in minor units.
type PaymentTotal struct {
	Currency string
	// PaidCents is payments less refunds, which is the money that left the bank.
	PaidCents, DifferenceCents int64
}

// SumPayments returns the totals by currency. It leaves out reversed payments.
func SumPayments(payments []Payment) []PaymentTotal {
	byCurrency := make(map[string]PaymentTotal)
	for _, p := range payments {
		t := byCurrency[p.Currency]
		switch t.Currency = p.Currency; {
		case p.Reversal != nil:
			continue
		case p.Difference:
			t.DifferenceCents += p.Cents
		default:
			t.PaidCents += p.Cents
		}
		byCurrency[p.Currency] = t
	}
	return slices.SortedFunc(maps.Values(byCurrency), func(a, b PaymentTotal) int { return cmp.Compare(a.Currency, b.Currency) })
}
