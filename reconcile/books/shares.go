package books

import (
	"maps"
	"math/big"
	"slices"

	"waybill/carrier/invoice"
	"waybill/reconcile"
	"waybill/reconcile/books/ledger"
)

// shares is an amount in minor units, divided by shop. The empty name is for amounts of no shop.
type shares map[string]int64

func (s shares) total() (cents int64) {
	for _, share := range s {
		cents += share
	}
	return cents
}

// plus returns the sum of s and sign times other.
func (s shares) plus(sign int64, other shares) shares {
	sum := shares{}
	maps.Copy(sum, s)
	for shop, cents := range other {
		sum[shop] += sign * cents
	}
	return sum
}

// scaled divides an amount in the proportions of s. Truncating the running total makes the parts add up.
func (s shares) scaled(cents int64) shares {
	total, parts := s.total(), shares{}
	if total == 0 {
		return shares{"": cents}
	}
	var running, given int64
	for _, shop := range slices.Sorted(maps.Keys(s)) {
		running += s[shop]
		product := new(big.Int).Mul(big.NewInt(cents), big.NewInt(running))
		parts[shop] = product.Quo(product, big.NewInt(total)).Int64() - given
		given += parts[shop]
	}
	return parts
}

// split divides the amount that has been settled on an invoice among its shops. It covers the approved charges
// first and the withheld ones next, each in proportion. An overpayment belongs to no shop.
func (i *invoiceBooks) split(cents int64) shares {
	billed := shares{}
	for e, share := range i.billed {
		billed[e.shop] += share
	}
	for e, share := range i.recorded {
		billed[e.shop] -= share
	}
	approved := billed.plus(-1, i.withheld)
	beyond := cents - approved.total()
	switch {
	case cents == billed.total():
		return billed
	case approved.total() > 0 && beyond < 0, approved.total() < 0 && beyond > 0:
		return approved.scaled(cents)
	}
	withheld := min(max(beyond, 0), i.withheld.total())
	return approved.plus(1, i.withheld.scaled(withheld)).plus(1, shares{"": beyond - withheld})
}

// addPayments posts each payment. With byShop, it divides the payment among the shops of its invoice, so that a
// shop's own payable account is zero once its invoices are settled.
//
// A credit note of one shop may reduce the payment for another. Such credit is posted between the shops as
// payments without a document, which add up to zero.
func (p position) addPayments(payables []reconcile.Payable, of func(reconcile.InvoiceKey) *invoiceBooks, byShop bool) {
	settled := make([]*reconcile.Payable, len(payables))
	for n, payable := range payables {
		payable.Held = of(payable.InvoiceKey).hold.Of(payable)
		settled[n] = &payable
	}
	reconcile.SettlePayables(settled)
	accountOf := func(payable *reconcile.Payable) [2]string {
		return [2]string{invoice.Canonical(payable.Account), payable.Currency}
	}
	hasPayments := make(map[[2]string]bool)
	for _, payable := range settled {
		if len(of(payable.InvoiceKey).payments) > 0 {
			hasPayments[accountOf(payable)] = true
		}
	}
	for _, payable := range settled {
		post := func(t EntryType, credit ledger.Account, d Document, amounts shares) {
			if !byShop {
				amounts = shares{"": amounts.total()}
			}
			for shop, cents := range amounts {
				p[Posting{t, payable.Carrier, payable.Account, shop, payable.Currency, owedTo(*payable), credit, d}] += cents
			}
		}
		i, paid := of(payable.InvoiceKey), shares{}
		for _, payment := range i.payments {
			t, credit := TypePayment, ledger.Cash
			if payment.Difference {
				t, credit = TypeDifference, ledger.Differences
			}
			after := i.split(paid.total() + payment.Cents)
			post(t, credit, Document{payable.InvoiceNo, payment.Reference, payment.PaidOn}, after.plus(-1, paid))
			paid = after
		}
		if byShop && hasPayments[accountOf(payable)] && !payable.Prepaid {
			post(TypePayment, ledger.Cash, Document{}, i.split(paid.total()+payable.CreditApplied-payable.Recorded).plus(-1, paid))
		}
	}
}
