package finance

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"waybill/reconcile"
	"waybill/reconcile/store"
)

// UnallocatedCredits is the code of the warning that a credit is waiting to be allocated.
const UnallocatedCredits = "unallocated_credits" //nolint:gosec // G101: these are not credentials.

// Caveats are the unallocated credits that may be for a charge which is still withheld, or whose credit has been
// recorded without a line. Until such a credit is allocated, it lowers the amount to pay twice.
type Caveats []caveat

type caveat struct {
	store.AccountCredit
	// name is the current name of the credit's account.
	name string
}

// For returns the caveats that affect an invoice's amount to pay.
func (c Caveats) For(i store.Invoice) Caveats {
	return slices.DeleteFunc(slices.Clone(c), func(credit caveat) bool { return i.Prepaid || !credit.SharesAccount(i.InvoiceKey) })
}

// Warnings returns one warning for each account and currency.
func (c Caveats) Warnings() (warnings []Warning) {
	var order []reconcile.InvoiceKey
	count, cents := make(map[reconcile.InvoiceKey]int), make(map[reconcile.InvoiceKey]int64)
	for _, credit := range c {
		key := reconcile.InvoiceKey{Carrier: credit.name, Currency: credit.Currency}
		if count[key]++; count[key] == 1 {
			order = append(order, key)
		}
		cents[key] += credit.Unallocated()
	}
	for _, key := range order {
		warnings = append(warnings, Warning{
			Code: UnallocatedCredits,
			Problem: fmt.Sprintf("The amount to pay may be up to %s too low, because the account %s has %s.",
				amount(cents[key], key.Currency), key.Carrier, counted(count[key], "unallocated credit", "unallocated credits")),
			Advice: "Allocate each credit to the findings that it refunds, or keep it as a rebate. Then check the amount again.",
		})
	}
	return warnings
}

// loadCaveats takes an account's id and number. Either may be empty, to match all.
func loadCaveats(ctx context.Context, s *store.Store, id, number string) (caveats Caveats, err error) {
	credits, err := s.Credits(ctx, store.CreditFilter{Carrier: id, Unallocated: true})
	if err != nil || len(credits) == 0 {
		return nil, err
	}
	invoices, err := s.AllInvoices(ctx, store.InvoiceFilter{Carrier: id, Account: number})
	names, namesErr := s.Names(ctx)
	for _, c := range credits {
		if slices.ContainsFunc(invoices, func(i store.Invoice) bool {
			return !i.Prepaid && (i.HoldCents > 0 || i.RecordedCents > 0) && i.Date <= c.Date && c.SharesAccount(i.InvoiceKey)
		}) {
			caveats = append(caveats, caveat{c, names.Name(c.Carrier)})
		}
	}
	return caveats, cmp.Or(err, namesErr)
}

// InvoiceList is a list of invoices, newest first.
type InvoiceList struct {
	store.Page[store.Invoice]

	// Totals covers all pages. Only [Books.Invoices] sets it.
	Totals []store.InvoiceTotal
	// Caveats covers the filter's accounts and not only the listed invoices, because a credit can hide an open invoice.
	Caveats Caveats
}

// Invoices returns a page of the invoices that match.
func (b Books) Invoices(ctx context.Context, f store.InvoiceFilter) (list InvoiceList, err error) {
	if list.Caveats, err = b.prepareList(ctx, &f); err == nil {
		list.Page, list.Totals, err = store.New(b.DB).InvoicesWithTotals(ctx, f)
	}
	return list, err
}

// AllInvoices is [Books.Invoices] without pages.
func (b Books) AllInvoices(ctx context.Context, f store.InvoiceFilter) (list InvoiceList, err error) {
	if list.Caveats, err = b.prepareList(ctx, &f); err == nil {
		list.Items, err = store.New(b.DB).AllInvoices(ctx, f)
	}
	return list, err
}

// prepareList resolves the filter's account, and returns its caveats.
func (b Books) prepareList(ctx context.Context, f *store.InvoiceFilter) (Caveats, error) {
	if err := b.resolve(ctx, &f.Carrier); err != nil {
		return nil, err
	}
	return loadCaveats(ctx, store.New(b.DB), f.Carrier, f.Account)
}

// Balance is an invoice with the warnings about its amount to pay.
type Balance struct {
	store.Invoice

	Warnings []Warning
}

// Balance returns an invoice for showing what is left to pay.
func (b Books) Balance(ctx context.Context, id string) (Balance, error) {
	i, err := b.Invoice(ctx, id)
	if err != nil {
		return Balance{}, err
	}
	caveats, err := loadCaveats(ctx, store.New(b.DB), i.Carrier, "")
	return Balance{i, caveats.For(i).Warnings()}, err
}

// InvoiceDetail is an invoice with everything that explains its balance.
type InvoiceDetail struct {
	Balance

	Content  store.InvoiceContent
	Holds    store.Holds
	Payments []Payment
}

// DifferenceCents returns the invoice's total less the quoted prices of its labels.
func (d InvoiceDetail) DifferenceCents() (cents int64) {
	for _, c := range d.Content.Causes {
		cents += c.Cents
	}
	return cents
}

// QuotedCents returns the quoted prices of the invoice's labels. It is nil if no causes explain the lines that match no
// price, as between an upgrade and the next run.
func (d InvoiceDetail) QuotedCents() *int64 {
	buckets := d.Content.Buckets
	if len(d.Content.Causes) == 0 && (len(buckets) != 1 || buckets[0].Bucket != reconcile.Matched.String()) {
		return nil
	}
	return new(d.TotalCents - d.DifferenceCents())
}

// InvoiceDetail lists at most maxHolds of the findings that withhold an amount.
func (b Books) InvoiceDetail(ctx context.Context, id string, maxHolds int) (d InvoiceDetail, err error) {
	if d.Balance, err = b.Balance(ctx, id); err != nil {
		return d, err
	}
	var contentErr, holdsErr error
	d.Content, contentErr = store.New(b.DB).InvoiceContent(ctx, d.Invoice)
	d.Holds, holdsErr = store.New(b.DB).InvoiceHolds(ctx, d.Invoice, maxHolds)
	d.Payments, err = b.Payments(ctx, d.InvoiceKey)
	return d, cmp.Or(contentErr, holdsErr, err)
}
