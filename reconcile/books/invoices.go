package books

import (
	"cmp"
	"context"
	"slices"

	"waybill/carrier/invoice"
	"waybill/reconcile"
	"waybill/reconcile/books/caveat"
	"waybill/reconcile/store"
)

// loadCaveats takes an account's id and number. Either may be empty, to match all.
func loadCaveats(ctx context.Context, s *store.Store, id, number string) (caveat.List, error) {
	facts, err := s.CaveatFacts(ctx, id)
	if err != nil || len(facts.Credits)+len(facts.Opening)+len(facts.Unread) == 0 {
		return nil, err
	}
	invoices, err := s.AllInvoices(ctx, store.InvoiceFilter{Carrier: id, Account: number})
	payables := make([]*reconcile.Payable, len(invoices))
	for n, i := range invoices {
		payables[n] = &reconcile.Payable{
			InvoiceKey: i.InvoiceKey, Date: i.Date, Prepaid: i.Prepaid, Total: i.TotalCents, Held: i.HoldCents, Paid: i.PaidCents,
			Recorded: i.RecordedCents, CreditApplied: i.CreditAppliedCents,
		}
	}
	return facts.Find(payables), err
}

// warningsOf converts a list's warnings to the type of the checklist.
func warningsOf(list []caveat.Warning) (warnings []Warning) {
	for _, w := range list {
		warnings = append(warnings, Warning(w))
	}
	return warnings
}

// InvoiceList is a list of invoices, newest first.
type InvoiceList struct {
	store.Page[store.Invoice]

	// Totals covers all pages. Only [Books.Invoices] sets it.
	Totals []store.InvoiceTotal
	// Caveats covers the filter's accounts and not only the listed invoices, because a credit can hide an open invoice.
	Caveats caveat.List
}

// Warnings returns the warnings about all the filter's accounts.
func (l InvoiceList) Warnings() []Warning { return warningsOf(l.Caveats.Warnings()) }

// WarningsFor returns the warnings about one invoice.
func (l InvoiceList) WarningsFor(i store.Invoice) []Warning {
	return warningsOf(l.Caveats.For(i.InvoiceKey, i.Prepaid).Warnings())
}

// Invoices returns a page of the invoices that match.
func (b Books) Invoices(ctx context.Context, f store.InvoiceFilter) (list InvoiceList, err error) {
	if list.Caveats, err = b.prepareList(ctx, &f); err == nil {
		list.Page, list.Totals, err = store.New(b.DB).Invoices(ctx, f)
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

// LaterInvoices returns the imported invoices that match, but that do not count yet because of their dates.
func (b Books) LaterInvoices(ctx context.Context, f store.InvoiceFilter) ([]store.LaterInvoice, error) {
	if err := b.resolve(ctx, &f.Carrier); err != nil {
		return nil, err
	}
	return store.New(b.DB).LaterInvoices(ctx, f)
}

// IsOverdue reports whether an invoice still has an amount to pay after its due date.
func IsOverdue(i store.Invoice, today invoice.Date) bool {
	return i.ToPayCents > 0 && i.Due != 0 && i.Due < today
}

// Overdue returns the overdue invoices, earliest due date first.
func (b Books) Overdue(ctx context.Context, today invoice.Date) ([]store.Invoice, error) {
	all, err := store.New(b.DB).AllInvoices(ctx, store.InvoiceFilter{})
	all = slices.DeleteFunc(all, func(i store.Invoice) bool { return !IsOverdue(i, today) })
	slices.SortFunc(all, func(x, y store.Invoice) int { return cmp.Compare(x.Due, y.Due) })
	return all, err
}

// prepareList resolves the filter's account, and returns its caveats.
func (b Books) prepareList(ctx context.Context, f *store.InvoiceFilter) (caveat.List, error) {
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
	return Balance{i, InvoiceList{Caveats: caveats}.WarningsFor(i)}, err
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
