package report

import (
	"strings"

	"waybill/carrier"
	"waybill/reconcile"
)

// InvoicesName is the file with a row for each invoice: its stated total, a breakdown of its lines, and the difference
// between the two. The difference is 0.00 if the invoice states no total.
const InvoicesName = "invoices.csv"

// invoiceHeader is the columns of invoices.csv. One for each bucket stands before the sum.
func invoiceHeader() []string {
	names := []string{"carrier", "account", "invoice_no", "invoice_date", "currency", "stated_total"}
	for b := range reconcile.Buckets {
		names = append(names, b.String())
	}
	return append(names, "sum_of_buckets", "difference", "lines", "foots", "pay", "hold", "transfers",
		"paid", "credit_applied", "to_pay", "due_date", "prepaid", "approved_above_quotes", "warnings", "approved_without_quote")
}

// invoiceCells is an invoice as a row.
func invoiceCells(i *reconcile.Invoice, s summaryInvoice) []cell {
	money := func(cents int64) cell { return moneyCell(carrier.Money{Cents: cents, Currency: i.Currency}) }
	stated, foots := money(i.StatedCents), "yes"
	switch {
	case i.Unstated:
		stated, foots = noCell{}, "no_total_stated"
	case !i.Foots():
		foots = "no"
	}
	prepaid := "no"
	if s.Prepaid {
		prepaid = "yes"
	}
	cells := []cell{
		textCell(i.Carrier), textCell(i.Account), textCell(i.InvoiceNo), dateCell(i.Date), textCell(i.Currency), stated,
	}
	for _, sum := range i.Buckets {
		cells = append(cells, money(sum.Cents))
	}
	return append(cells, money(total(&i.Buckets).Cents), money(i.Difference()), wholeCell(i.Lines.Count), textCell(foots),
		money(s.Pay.Minor), money(s.Hold.Minor), money(s.Transfers.Minor),
		money(s.Paid.Minor), money(s.CreditApplied.Minor), money(s.ToPay.Minor), dateCell(s.due), textCell(prepaid),
		money(s.AboveQuotes.Minor), textCell(strings.Join(s.Warnings, " ")), money(s.WithoutQuote.Minor))
}

func (f *files) writeInvoices(invoices []*reconcile.Invoice, s *summary) error {
	t, err := f.createTable(InvoicesName, invoiceHeader())
	if err != nil {
		return err
	}
	for n, i := range invoices {
		if err := t.write(invoiceCells(i, s.Invoices[n])); err != nil {
			return err
		}
	}
	return t.close()
}
