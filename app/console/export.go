package console

import (
	"cmp"
	"fmt"
	"io"
	"net/http"
	"slices"
	"time"

	"waybill/carrier/invoice"
	"waybill/reconcile/books"
	"waybill/reconcile/report"
)

// download spools a CSV file before sending it. A failure then never looks like a short file, and a slow
// download holds no database connection.
func (r *request) download(name string, write func(io.Writer) error) error {
	spool, err := r.tempFile()
	if err != nil {
		return err
	}
	if err := write(spool); err != nil {
		return err
	}
	r.w.Header().Set("Content-Type", "text/csv; charset=utf-8")
	r.w.Header().Set("Content-Disposition", fmt.Sprintf("attachment; filename=%q", name))
	http.ServeContent(r.w, r.Request, name, time.Time{}, spool)
	return nil
}

func (c *Console) export(r *request) error {
	name := r.PathValue("file")
	write, ok := map[string]func(*request, io.Writer) error{
		"findings.csv": c.exportFindings, "disputes.csv": c.exportDisputes, "invoices.csv": c.exportInvoices, "accruals.csv": c.exportAccruals,
		"payments.csv": c.exportPayments, "prepaid.csv": c.exportPrepaid,
	}[name]
	if !ok {
		return errNotFound
	}
	return r.download(name, func(w io.Writer) error { return write(r, w) })
}

func (c *Console) exportFindings(r *request, w io.Writer) error {
	filter, out := findingFilter(r.Form), report.ExportFindings(w, r.today())
	filter.Cursor = ""
	return cmp.Or(c.Books.EachFinding(r.Context(), filter, out.Add), out.Flush())
}

func (c *Console) exportInvoices(r *request, w io.Writer) error {
	filter, err := r.invoiceFilter()
	if err != nil {
		return err
	}
	list, err := c.Books.AllInvoices(r.Context(), filter)
	if err != nil {
		return err
	}
	return books.WriteInvoices(w, list)
}

// accrualForm is the input of the "accruals" template.
type accrualForm struct {
	Carriers []string
	// Zones lists the carriers by the time zone in which their day ends.
	Zones map[string][]string
	AsOf  invoice.Date
}

// accrualForm proposes the last month end that has passed for the user and for every carrier.
func (c *Console) accrualForm(r *request) (accrualForm, error) {
	names, namesErr := c.Books.View().Billers(r.Context())
	zones, err := c.Records.TimeZones(r.Context())
	form := accrualForm{Carriers: names, Zones: make(map[string][]string)}
	today := r.today()
	for _, name := range names {
		zone := loadZone(zones[name])
		form.Zones[zone.String()] = append(form.Zones[zone.String()], name)
		today = min(today, invoice.DateOf(r.now, zone))
	}
	form.AsOf = monthBefore(today).LastDay()
	return form, cmp.Or(namesErr, err)
}

func (c *Console) exportAccruals(r *request, w io.Writer) error {
	asOf, dateErr := r.date("as_of")
	form, err := c.accrualForm(r)
	switch only := r.field("carrier"); {
	case dateErr != nil || err != nil:
		return cmp.Or(dateErr, err)
	case slices.Contains(form.Carriers, only):
		form.Carriers = []string{only}
	case only != "":
		return invalid("This account has no labels or invoices, or reconciliation skips it. Choose another account.")
	}
	return c.Books.WriteAccruals(r.Context(), w, cmp.Or(asOf, form.AsOf), form.Carriers...)
}
