package httpapi

import (
	"net/http"
	"time"

	"waybill/reconcile/store"
)

type invoiceFileBody struct {
	ID        string    `json:"file_id"`
	Name      string    `json:"name"`
	Format    string    `json:"format,omitzero"`
	Carriers  []string  `json:"carriers"`
	Received  string    `json:"received_on"`
	Lines     int64     `json:"lines"`
	Rejected  int64     `json:"rejected_rows"`
	Invoices  []string  `json:"invoice_nos"`
	Withdrawn bool      `json:"withdrawn"`
	ChangedAt time.Time `json:"changed_at,omitzero"`
	Actor     string    `json:"actor,omitzero"`
	Why       string    `json:"why,omitzero"`
}

func newInvoiceFileBody(f store.StoredFile) invoiceFileBody {
	return invoiceFileBody{
		ID: f.ID, Name: f.Name, Format: f.Format, Carriers: f.Carriers, Received: f.Received.String(), Lines: f.Lines, Rejected: f.Rejected,
		Invoices: f.Invoices, Withdrawn: f.Withdrawn, ChangedAt: value(f.ChangedAt).UTC(), Actor: f.Actor, Why: f.Why,
	}
}

// listInvoiceFiles is GET /v1/invoice-files.
func (a *api) listInvoiceFiles(w http.ResponseWriter, r *request) error {
	q, err := readQuery(r.URL, "files", "carrier", "name")
	if err != nil {
		return err
	}
	filter := store.FileFilter{Carrier: q.text("carrier", maxFinanceFilter), Name: q.text("name", maxFinanceFilter), Paging: q.financePaging()}
	if q.err != nil {
		return q.err
	}
	page, err := a.books.Files(r.Context(), filter)
	if err != nil {
		return financeError(err)
	}
	return writePage(w, "files", bodies(page.Items, newInvoiceFileBody), page.Next)
}
