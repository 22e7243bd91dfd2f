package httpapi

import (
	"net/http"

	"waybill/carrier/invoice"
	"waybill/reconcile"
	"waybill/reconcile/books"
	"waybill/reconcile/report"
	"waybill/reconcile/store"
)

type invoiceBody struct {
	ID                 string `json:"invoice_id"`
	Carrier            string `json:"carrier"`
	Account            string `json:"account"`
	InvoiceNo          string `json:"invoice_no"`
	Date               string `json:"invoice_date"`
	DueDate            string `json:"due_date,omitzero"`
	Currency           string `json:"currency"`
	Prepaid            bool   `json:"prepaid"`
	Status             string `json:"status"`
	StatedCents        *int64 `json:"stated_cents,omitzero"`
	Lines              int64  `json:"lines"`
	LineCents          int64  `json:"line_cents"`
	TransferCents      int64  `json:"transfer_cents"`
	Foots              bool   `json:"foots"`
	TotalCents         int64  `json:"total_cents"`
	PayCents           int64  `json:"pay_cents"`
	HoldCents          int64  `json:"hold_cents"`
	PaidCents          int64  `json:"paid_cents"`
	CreditAppliedCents int64  `json:"credit_applied_cents"`
	ToPayCents         int64  `json:"to_pay_cents"`

	Warnings []books.Warning `json:"warnings,omitempty"`
}

func newInvoiceBody(i store.Invoice, warnings []books.Warning) invoiceBody {
	return invoiceBody{
		ID: i.ID(), Carrier: i.Carrier, Account: i.Account, InvoiceNo: i.InvoiceNo, Date: i.Date.String(), DueDate: i.Due.String(),
		Currency: i.Currency, Prepaid: i.Prepaid, Status: books.InvoiceStatus(i),
		StatedCents: i.StatedCents, Lines: i.Lines, LineCents: i.LineCents, TransferCents: i.TransferCents, Foots: i.Foots,
		TotalCents: i.TotalCents, PayCents: i.PayCents, HoldCents: i.HoldCents,
		PaidCents: i.PaidCents, CreditAppliedCents: i.CreditAppliedCents, ToPayCents: i.ToPayCents, Warnings: warnings,
	}
}

type invoiceTotalBody struct {
	Currency   string `json:"currency"`
	Invoices   int64  `json:"invoices"`
	TotalCents int64  `json:"total_cents"`
	PayCents   int64  `json:"pay_cents"`
	HoldCents  int64  `json:"hold_cents"`
	PaidCents  int64  `json:"paid_cents"`
	ToPayCents int64  `json:"to_pay_cents"`

	CreditAppliedCents int64 `json:"-"`
}

var invoiceFilters = []string{"carrier", "account", "invoice_no", "from", "to", "open"}

func (q *params) invoiceFilter() store.InvoiceFilter {
	return store.InvoiceFilter{
		Carrier: q.text("carrier", maxFinanceFilter), Account: q.text("account", maxFinanceFilter),
		InvoiceNo: q.text("invoice_no", maxFinanceFilter), From: q.day("from"), To: q.day("to"), Open: q.flag("open"),
		Paging: q.financePaging(),
	}
}

// listInvoices is GET /v1/invoices.
func (a *api) listInvoices(w http.ResponseWriter, r *request) error {
	q, err := readQuery(r.URL, "invoices", invoiceFilters...)
	if err != nil {
		return err
	}
	filter := q.invoiceFilter()
	if q.err != nil {
		return q.err
	}
	list, err := a.books.Invoices(r.Context(), filter)
	if err != nil {
		return financeError(err)
	}
	return writeJSON(w, http.StatusOK, struct {
		Invoices []invoiceBody      `json:"invoices"`
		Totals   []invoiceTotalBody `json:"totals"`
		Warnings []books.Warning    `json:"warnings,omitempty"`
		Next     string             `json:"next_cursor,omitzero"`
	}{
		bodies(list.Items, func(i store.Invoice) invoiceBody { return newInvoiceBody(i, list.WarningsFor(i)) }),
		bodies(list.Totals, func(t store.InvoiceTotal) invoiceTotalBody { return invoiceTotalBody(t) }),
		list.Warnings(),
		list.Next,
	})
}

// exportInvoices is GET /v1/invoices.csv.
func (a *api) exportInvoices(w http.ResponseWriter, r *request) error {
	q, err := readParameters(r.URL, invoiceFilters...)
	if err != nil {
		return err
	}
	filter := q.invoiceFilter()
	if q.err != nil {
		return q.err
	}
	list, err := a.books.AllInvoices(r.Context(), filter)
	if err != nil {
		return financeError(err)
	}
	for _, code := range list.Caveats.Codes() {
		w.Header().Add("Waybill-Warning", code)
	}
	return download(w, csvType, "invoices.csv", func() error { return books.WriteInvoices(w, list) })
}

type bucketBody struct {
	Bucket string `json:"bucket"`
	Lines  int64  `json:"lines"`
	Cents  int64  `json:"cents"`
}

type causeBody struct {
	Cause        reconcile.Cause `json:"cause"`
	Title        string          `json:"title"`
	Count        int64           `json:"count"`
	Cents        int64           `json:"cents"`
	RoutineCount int64           `json:"routine_count"`
	RoutineCents int64           `json:"routine_cents"`
	FindingID    string          `json:"finding_id,omitzero"`
	HoldCents    int64           `json:"hold_cents"`
}

func newCauseBody(c reconcile.CauseTotal) causeBody {
	return causeBody{c.Cause, report.CauseTitle(c.Cause), c.Count, c.Cents, c.Routine.Count, c.Routine.Cents, c.FindingID, c.Withheld}
}

type invoiceDetailBody struct {
	Invoice       invoiceBody       `json:"invoice"`
	Buckets       []bucketBody      `json:"buckets"`
	RepeatedLines int64             `json:"repeated_lines"`
	RepeatedCents int64             `json:"repeated_cents"`
	Files         []invoiceFileBody `json:"files"`
	Holds         []findingBody     `json:"holds"`
	HoldCount     int               `json:"hold_count"`
	Payments      []paymentBody     `json:"payments"`
	QuotedCents   *int64            `json:"quoted_cents,omitzero"`
	Causes        []causeBody       `json:"causes"`
	AboveQuotes   int64             `json:"approved_above_quotes_cents"`
	WithoutQuote  int64             `json:"approved_without_quote_cents"`
}

// invoice is GET /v1/invoices/{invoice_id}.
func (a *api) invoice(w http.ResponseWriter, r *request) error {
	d, err := a.books.InvoiceDetail(r.Context(), r.PathValue("invoice_id"), maxLimit)
	if err != nil {
		return financeError(err)
	}
	aboveQuotes, withoutQuote := reconcile.ApprovedUnquoted(d.Content.Causes)
	return writeJSON(w, http.StatusOK, invoiceDetailBody{
		Invoice:       newInvoiceBody(d.Invoice, d.Warnings),
		Buckets:       bodies(d.Content.Buckets, func(b store.BucketTotal) bucketBody { return bucketBody{b.Bucket, b.Count, b.Cents} }),
		RepeatedLines: d.Content.Repeated.Count, RepeatedCents: d.Content.Repeated.Cents,
		Files: bodies(d.Content.Files, newInvoiceFileBody), Payments: bodies(d.Payments, newPaymentBody),
		Holds: bodies(d.Holds.Findings, newFindingBody), HoldCount: len(d.Holds.Findings) + d.Holds.More,
		QuotedCents: d.QuotedCents(), Causes: bodies(d.Content.Causes, newCauseBody), AboveQuotes: aboveQuotes, WithoutQuote: withoutQuote,
	})
}

type invoiceLineBody struct {
	File       string       `json:"file"`
	Row        int          `json:"row"`
	LineNo     string       `json:"line_no"`
	Kind       invoice.Kind `json:"kind"`
	TrackingNo string       `json:"tracking_no,omitzero"`
	ShipDate   string       `json:"ship_date,omitzero"`
	ChargeText string       `json:"charge_text,omitzero"`
	Amount     amountBody   `json:"amount"`
}

// listInvoiceLines is GET /v1/invoices/{invoice_id}/lines.
func (a *api) listInvoiceLines(w http.ResponseWriter, r *request) error {
	q, err := readQuery(r.URL, "lines")
	if err != nil {
		return err
	}
	paging := q.financePaging()
	if q.err != nil {
		return q.err
	}
	i, err := a.books.Invoice(r.Context(), r.PathValue("invoice_id"))
	if err != nil {
		return financeError(err)
	}
	page, err := a.books.View().InvoiceLines(r.Context(), i, paging)
	if err != nil {
		return financeError(err)
	}
	return writePage(w, "lines", bodies(page.Items, func(l store.Line) invoiceLineBody {
		return invoiceLineBody{l.File, l.Row, l.LineNo, l.Kind, l.TrackingNo, l.ShipDate.String(), l.Text, amountBody{l.Cents, i.Currency}}
	}), page.Next)
}

// exportInvoiceLines is GET /v1/invoices/{invoice_id}/lines.csv.
func (a *api) exportInvoiceLines(w http.ResponseWriter, r *request) error {
	i, err := a.books.Invoice(r.Context(), r.PathValue("invoice_id"))
	if err != nil {
		return financeError(err)
	}
	return download(w, csvType, "lines-"+i.ID()+".csv", func() error { return a.books.WriteLines(r.Context(), w, i) })
}
