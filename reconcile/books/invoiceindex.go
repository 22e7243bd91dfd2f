package books

import (
	"context"
	"fmt"
	"strings"

	"github.com/jackc/pgx/v5"

	"waybill/carrier/invoice"
	"waybill/reconcile/store"
)

// InvoiceQuery names an invoice as a person does.
type InvoiceQuery struct {
	// Invoice is the invoice's number or its id.
	Invoice string
	// Carrier, Account and Currency are optional. They choose among invoices with the same number.
	Carrier, Account, Currency string
}

func (q InvoiceQuery) matches(i *store.Invoice) bool {
	return (q.Carrier == "" || strings.EqualFold(q.Carrier, i.Carrier)) && (q.Currency == "" || strings.EqualFold(q.Currency, i.Currency)) &&
		(q.Account == "" || invoice.Canonical(q.Account) == invoice.Canonical(i.Account))
}

// invoiceIndex finds invoices without reading them again.
type invoiceIndex struct {
	byID     map[string]*store.Invoice
	byNumber map[string][]*store.Invoice
}

// indexInvoices reads all invoices. It includes withdrawn invoices whose payments add up to zero, which lists
// leave out, because those payments can still be viewed, repeated and reversed.
func (b Books) indexInvoices(ctx context.Context) (invoiceIndex, error) {
	index := invoiceIndex{make(map[string]*store.Invoice), make(map[string][]*store.Invoice)}
	all, err := store.New(b.DB).AllInvoices(ctx, store.InvoiceFilter{})
	if err != nil {
		return index, err
	}
	rows, _ := b.DB.Query(ctx, `
		SELECT carrier, min(account), min(invoice_no), currency, min(paid_on) - date '1970-01-01' FROM invoice_payments
		GROUP BY carrier, reconcile_key(account), reconcile_key(invoice_no), currency HAVING sum(cents) = 0`)
	all, err = pgx.AppendRows(all, rows, func(row pgx.CollectableRow) (store.Invoice, error) {
		i := store.Invoice{Foots: true, Withdrawn: true}
		err := row.Scan(&i.Carrier, &i.Account, &i.InvoiceNo, &i.Currency, &i.Date)
		return i, err
	})
	for n := range all {
		i := &all[n]
		if id, number := i.ID(), invoice.Canonical(i.InvoiceNo); index.byID[id] == nil {
			index.byID[id], index.byNumber[number] = i, append(index.byNumber[number], i)
		}
	}
	return index, err
}

// maxChoices limits the invoices that the error for an ambiguous number lists.
const maxChoices = 10

func (x invoiceIndex) find(q InvoiceQuery) (*store.Invoice, error) {
	candidates := x.byNumber[invoice.Canonical(q.Invoice)]
	if i := x.byID[q.Invoice]; i != nil {
		candidates = []*store.Invoice{i}
	}
	var counting, withdrawn []*store.Invoice
	for _, i := range candidates {
		switch {
		case !q.matches(i):
		case i.Withdrawn && i.PaidCents == 0:
			withdrawn = append(withdrawn, i)
		default:
			counting = append(counting, i)
		}
	}
	if len(counting) == 0 {
		counting = withdrawn
	}
	switch {
	case len(counting) == 1:
		return counting[0], nil
	case len(counting) > 1:
		return nil, invalid("several invoices have this number, so give an id: %s", describeInvoices(counting))
	case len(candidates) > 0:
		return nil, fmt.Errorf("%w for this carrier, account and currency; there is %s", invoiceNotFound(q), describeInvoices(candidates))
	}
	return nil, invoiceNotFound(q)
}

func invoiceNotFound(q InvoiceQuery) error {
	return store.NotFound(fmt.Sprintf("invoice %.60q", q.Invoice))
}

func describeInvoices(invoices []*store.Invoice) string {
	var choices []string
	for _, i := range invoices[:min(len(invoices), maxChoices)] {
		choices = append(choices, fmt.Sprintf("%s (%s, account %s, %s)", i.ID(), i.Carrier, i.Account, i.Currency))
	}
	return strings.Join(choices, ", ")
}

// Invoice is [store.Store.Invoice], but also finds a withdrawn invoice whose payments have been refunded or reversed.
// To show its amount to pay, use [Books.Balance].
func (b Books) Invoice(ctx context.Context, id string) (store.Invoice, error) {
	index, err := b.indexInvoices(ctx)
	switch {
	case err != nil:
		return store.Invoice{}, err
	case index.byID[id] == nil:
		return store.Invoice{}, store.NotFound("invoice")
	}
	return *index.byID[id], nil
}

// FindInvoice returns the only invoice that matches. If several match, the error lists them.
func (b Books) FindInvoice(ctx context.Context, q InvoiceQuery) (store.Invoice, error) {
	if err := b.resolve(ctx, &q.Carrier); err != nil {
		return store.Invoice{}, err
	}
	index, err := b.indexInvoices(ctx)
	if err != nil {
		return store.Invoice{}, err
	}
	i, err := index.find(q)
	if err != nil {
		return store.Invoice{}, err
	}
	return *i, nil
}
