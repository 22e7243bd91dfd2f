package httpapi

import (
	"net/http"

	"waybill/reconcile/invoice"
	"waybill/reconcile/store"
)

type invoiceBody struct {
	Carrier       string `json:"carrier"`
	Account       string `json:"account"`
	InvoiceNo     string `json:"invoice_no"`
	Date          string `json:"invoice_date"`
	Currency      string `json:"currency"`
	StatedCents   *int64 `json:"stated_cents,omitzero"`
	Lines         int64  `json:"lines"`
	LineCents     int64  `json:"line_cents"`
	TransferCents int64  `json:"transfer_cents"`
	Foots         bool   `json:"foots"`
	TotalCents    int64  `json:"total_cents"`
	PayCents      int64  `json:"pay_cents"`
	HoldCents     int64  `json:"hold_cents"`
}

// listInvoices is GET /v1/invoices.
func (a *api) listInvoices(w http.ResponseWriter, r *request) error {
	q, err := readQuery(r.URL, "invoices", "carrier", "account", "invoice_no", "from", "to")
	if err != nil {
		return err
	}
	filter := store.InvoiceFilter{
		Carrier: q.text("carrier", maxFinanceFilter), Account: q.text("account", maxFinanceFilter),
		InvoiceNo: q.text("invoice_no", maxFinanceFilter), From: q.day("from"), To: q.day("to"), Paging: q.financePaging(),
	}
	if q.err != nil {
		return q.err
	}
	page, err := a.finance.Invoices(r.Context(), filter)
	if err != nil {
		return financeError(err)
	}
	body := struct {
		Invoices []invoiceBody `json:"invoices"`
		Next     string        `json:"next_cursor,omitzero"`
	}{Next: page.Next}
	for _, i := range page.Items {
		body.Invoices = append(body.Invoices, invoiceBody{
			Carrier: i.Carrier, Account: i.Account, InvoiceNo: i.InvoiceNo, Date: i.Date.String(), Currency: i.Currency,
			StatedCents: i.StatedCents, Lines: i.Lines, LineCents: i.LineCents, TransferCents: i.TransferCents, Foots: i.Foots,
			TotalCents: i.TotalCents, PayCents: i.PayCents, HoldCents: i.HoldCents,
		})
	}
	return writeJSON(w, http.StatusOK, body)
}

func (q *query) day(name string) invoice.Date {
	day, err := invoice.ParseDate(q.values.Get(name))
	if err != nil && q.values.Has(name) {
		q.refuse(name + " must be a date such as 2026-03-31.")
	}
	return day
}
