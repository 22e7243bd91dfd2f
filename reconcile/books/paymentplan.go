package books

import (
	"cmp"
	"errors"
	"fmt"
	"slices"

	"waybill/internal/errdetail"
	"waybill/reconcile"
	"waybill/reconcile/store"
)

// inOrder returns the rows in the order in which they are checked and written: reversed rows, refunds,
// payments and then differences. The result of an import therefore does not depend on how its file is sorted.
func (im PaymentImport) inOrder() []*PaymentRow {
	rank := func(row *PaymentRow) int {
		if row.Reversal != nil {
			return -1
		}
		return slices.Index([]string{"refund", "payment", "difference"}, row.Type())
	}
	rows := make([]*PaymentRow, len(im.Rows))
	for n := range rows {
		rows[n] = &im.Rows[n]
	}
	slices.SortStableFunc(rows, func(a, b *PaymentRow) int { return cmp.Compare(rank(a), rank(b)) })
	return rows
}

// planImport sets the outcome of each row, and adds a problem for each new row that does not suit its invoice.
func planImport(im *PaymentImport, invoices invoiceIndex, stored []Payment) {
	rows := im.inOrder()
	taken := make(map[string][]PaymentRow) // The payments of each invoice, whose references are in use.
	for _, p := range matchPayments(rows, stored) {
		taken[p.InvoiceKey.ID()] = append(taken[p.InvoiceKey.ID()], PaymentRow{Payment: p})
	}
	for _, row := range rows {
		if id := row.InvoiceKey.ID(); row.Outcome == RowKnown {
			taken[id] = append(taken[id], *row)
		}
	}
	balances := runningBalances{returned: make(map[reconcile.InvoiceKey]int64)}
	for _, row := range rows {
		id := row.InvoiceKey.ID()
		i := cmp.Or(invoices.byID[id], &store.Invoice{Withdrawn: true})
		row.NoInvoice = i.Withdrawn
		if row.Outcome == RowReverses {
			*i = i.After(-row.Cents, 0)
		}
		if row.Outcome != RowNew || row.Reversal != nil {
			continue
		}
		err := row.checkReference(taken[id])
		if err == nil {
			err = balances.pay(i, *row)
		}
		if taken[id] = append(taken[id], *row); err != nil {
			needs := Confirmations{Overpay: errors.Is(err, ErrOverpayment), Early: errors.Is(err, ErrEarlyPayment)}
			im.Problems = append(im.Problems, RowProblem{Row: row.No, Message: errdetail.Of(err), Needs: needs})
		}
	}
	slices.SortStableFunc(im.Problems, func(a, b RowProblem) int { return cmp.Compare(a.Row, b.Row) })
}

// matchPayments pairs each row with at most one equal stored payment, preferably in the same state, and returns
// the payments that no row matches. Equal payments exist when one was reversed and then recorded again.
func matchPayments(rows []*PaymentRow, stored []Payment) (unmatched []Payment) {
	equal := make(map[string][]Payment)
	for _, p := range stored {
		equal[p.identity()] = append(equal[p.identity()], p)
	}
	for _, row := range rows {
		key := row.identity()
		if row.Outcome = RowNew; len(equal[key]) == 0 {
			continue
		}
		at := max(slices.IndexFunc(equal[key], func(p Payment) bool { return p.State() == row.State() }), 0)
		switch p := equal[key][at]; {
		case p.State() == row.State():
			row.ID, row.Outcome = p.ID, RowKnown
		case p.Reversal == nil:
			row.ID, row.Reference, row.Outcome = p.ID, p.Reference, RowReverses
		default:
			row.ID, row.Outcome = p.ID, RowReversedSince
		}
		equal[key] = slices.Delete(equal[key], at, at+1)
	}
	for _, p := range stored {
		if slices.ContainsFunc(equal[p.identity()], func(o Payment) bool { return o.ID == p.ID }) {
			unmatched = append(unmatched, p)
		}
	}
	return unmatched
}

// checkReference refuses a row whose reference another payment of its invoice has. Two exported rows may share
// one, because opening balances all have the same.
func (row PaymentRow) checkReference(others []PaymentRow) error {
	for _, o := range others {
		switch {
		case !row.sharesReference(o.Payment), row.Exported && o.Exported:
		case o.No == 0:
			return referenceTaken(o.Payment)
		default:
			return fmt.Errorf("row %d has the same invoice and reference: remove one row, or add their amounts", o.No)
		}
	}
	return nil
}

// runningBalances follows the invoices' balances through the rows of a file.
type runningBalances struct {
	// returned is the credit that negative rows have taken back from other invoices, by account and currency.
	// It lets a remittance list an invoice in full and its credit note as a negative row.
	returned map[reconcile.InvoiceKey]int64
}

// pay checks a row against its invoice, and deducts it from the invoice's balance.
func (b runningBalances) pay(i *store.Invoice, row PaymentRow) (err error) {
	account := reconcile.InvoiceKey{Carrier: i.Carrier, Account: i.Account, Currency: i.Currency}.Canonical()
	// Credit that moves back is positive on the invoice that loses it, and negative on the one that gave it.
	var back int64
	switch excess := row.Cents - i.ToPayCents; {
	case row.Cents > 0:
		back = max(min(excess, i.CreditAppliedCents, b.returned[account]), 0)
	case !row.Difference:
		back = min(max(excess, i.CreditAppliedCents), 0)
	}
	b.returned[account] -= back
	*i = i.After(0, -back)
	if !row.Exported {
		err = row.check(*i, Confirmations{})
	}
	*i = i.After(row.Cents, 0)
	return err
}
