package console

import (
	"cmp"
	"errors"
	"io"
	"net/http"
	"net/url"
	"slices"

	"waybill/order/records"
	"waybill/reconcile"
	"waybill/reconcile/store"
)

// invoiceRoutes are the pages for invoices, payments, disputes and reports.
func (c *Console) invoiceRoutes() []route {
	return []route{
		{get, "/disputes", viewer, c.showDisputes, false},
		{post, "/disputes", finance, c.once(c.createDisputeFile), true},
		{get, "/invoices", viewer, c.listInvoices, false},
		{get, "/invoices/{id}", viewer, c.showInvoice, false},
		{post, "/invoices/{id}", finance, correctableBy(c.renderInvoice, c.once(c.recordPayment)), false},
		{get, "/invoices/{id}/lines.csv", finance, c.exportLines, true},
		{get, "/payments", viewer, c.listPayments, false},
		{get, "/payments/import", finance, c.showPaymentUpload, false},
		{post, "/payments/import", finance, c.receivePayments, true},
		{get, "/payments/import/{id}/preview", finance, c.previewPayments, true},
		{post, "/payments/import/{id}/preview", finance, correctableOn(c.previewPayments, c.once(c.importPayments)), true},
		{post, "/payments/{id}/reverse", finance, c.once(c.reversePayment), false},
		{get, "/prepaid", viewer, c.showPrepaid, false},
		{get, "/runs", viewer, c.listRuns, false},
		{get, "/runs/{id}/report.html", viewer, c.serveReport, false},
		{get, "/runs/{id}/{file}", finance, c.serveReportFile, false},
		{get, "/exports/{file}", finance, c.export, true},
	}
}

// pageOf returns the requested page of a list that is in memory. The cursor is the key of the page's first item.
func pageOf[T any](r *request, items []T, key func(T) string) (store.Page[T], error) {
	if cursor := r.field("cursor"); cursor != "" {
		at := slices.IndexFunc(items, func(item T) bool { return key(item) == cursor })
		if at < 0 {
			return store.Page[T]{}, invalid("This page link is out of date. Open the list again.")
		}
		items = items[at:]
	}
	if len(items) <= records.PageSize {
		return store.Page[T]{Items: items}, nil
	}
	return store.Page[T]{Items: items[:records.PageSize], Next: key(items[records.PageSize])}, nil
}

func (r *request) invoiceFilter() (store.InvoiceFilter, error) {
	from, fromErr := r.date("from")
	to, toErr := r.date("to")
	return store.InvoiceFilter{
		Carrier: r.field("carrier"), InvoiceNo: r.field("invoice"), From: from, To: to, Open: r.field("open") != "", Paging: r.paging(),
	}, cmp.Or(fromErr, toErr)
}

func (c *Console) listInvoices(r *request) error {
	filter, filterErr := r.invoiceFilter()
	billers, billersErr := c.Books.View().Carriers(r.Context())
	accruals, err := c.accrualForm(r)
	if err := cmp.Or(filterErr, billersErr, err); err != nil {
		return err
	}
	later, laterErr := c.Books.LaterInvoices(r.Context(), filter)
	list, err := c.Books.Invoices(r.Context(), filter)
	if err := cmp.Or(laterErr, err); err != nil {
		return err
	}
	return c.render(r, "invoices", "Invoices", data{
		"Page": list.Page, "Totals": list.Totals, "Warnings": list.Warnings(), "Billers": billers, "Accruals": accruals,
		"List": list, "Later": later[:min(len(later), records.PageSize)], "LaterCount": len(later),
	})
}

// invoice returns the invoice that the path names.
func (c *Console) invoice(r *request) (store.Invoice, error) {
	i, err := c.Books.Invoice(r.Context(), r.PathValue("id"))
	return i, invoiceError(err)
}

func invoiceError(err error) error {
	if errors.Is(err, store.ErrNotFound) {
		return fail(http.StatusNotFound, "Invoice not found. Its file may have been withdrawn, or may not have been reconciled yet.")
	}
	return err
}

func (c *Console) showInvoice(r *request) error { return c.renderInvoice(r, nil) }

// renderInvoice takes the reason why the submitted payment was refused, or nil.
func (c *Console) renderInvoice(r *request, refusal error) error {
	d, err := c.Books.InvoiceDetail(r.Context(), r.PathValue("id"), 0)
	if err != nil {
		return invoiceError(err)
	}
	lines, linesErr := c.Books.View().InvoiceLines(r.Context(), d.Invoice, r.paging())
	marked, err := c.Books.View().MarkLines(r.Context(), d.Invoice, lines.Items)
	inState := func(state string) url.Values {
		return url.Values{"carrier": {d.Carrier}, "account": {d.Account}, "invoice": {d.InvoiceNo}, "currency": {d.Currency}, "state": {state}}
	}
	waiting, waitingErr := c.review(r, inState(""))
	disputed, disputedErr := c.review(r, inState("disputed"))
	applied, unapplied, creditsErr := c.Books.View().InvoiceCredits(r.Context(), d.Invoice)
	if err := cmp.Or(linesErr, err, creditsErr, waitingErr, disputedErr); err != nil {
		return err
	}
	aboveQuotes, withoutQuote := reconcile.ApprovedUnquoted(d.Content.Causes)
	return c.render(r, "invoice", "Invoice "+d.InvoiceNo, data{
		"I": d.Invoice, "Content": d.Content, "Page": store.Page[store.MarkedLine]{Items: marked, Next: lines.Next},
		"Payments": d.Payments, "Holds": d.Holds, "Warnings": d.Warnings, "Payment": c.paymentForm(r, d.Invoice, refusal),
		"R": waiting, "Disputed": disputed, "Causes": causeBars(d.Content.Causes), "AboveQuotes": aboveQuotes, "WithoutQuote": withoutQuote,
		"Difference": d.DifferenceCents(), "Quoted": d.QuotedCents(), "Applied": applied, "Unapplied": unapplied,
	})
}

func (c *Console) exportLines(r *request) error {
	i, err := c.invoice(r)
	if err != nil {
		return err
	}
	return r.download("lines-"+i.ID()+".csv", func(w io.Writer) error { return c.Books.WriteLines(r.Context(), w, i) })
}
