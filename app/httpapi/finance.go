package httpapi

import (
	"errors"
	"fmt"
	"net/http"
	"strconv"
	"strings"
	"time"

	"waybill/app/caller"
	"waybill/carrier/invoice"
	"waybill/outbox/problem"
	"waybill/outbox/strictjson"
	"waybill/reconcile/books"
	"waybill/reconcile/store"
)

const (
	findingsPath = "/v1/findings"
	invoicesPath = "/v1/invoices"
	paymentsPath = invoicesPath + "/{invoice_id}/payments"
	reversalPath = "/v1/payments/{payment_id}/reversal"
	creditsPath  = "/v1/credits"
	runsPath     = "/v1/reconciliation-runs"
	monthsPath   = "/v1/months"
	closePath    = monthsPath + "/{month}/close"
	reopenPath   = monthsPath + "/{month}/reopening"

	// maxFinanceFilter limits the length of a filter value.
	maxFinanceFilter = 255

	csvType = "text/csv; charset=utf-8"
)

func (a *api) financeRoutes() []route {
	read := func(path string, h handler) route {
		return route{http.MethodGet, path, caller.FinanceRead, slow(h), nil}
	}
	write := func(path string, h handler) route {
		return route{http.MethodPut, path, caller.FinanceWrite, a.limited(h), nil}
	}
	return []route{
		read(findingsPath, a.listFindings),
		read(findingsPath+"/{finding_id}", a.finding),
		write("/v1/finding-decisions", a.decideFindings),
		read(findingsPath+"/{finding_id}/parcels.csv", a.exportParcels),
		read("/v1/finding-groups", a.listFindingGroups),
		write("/v1/finding-groups/decision", a.decideFindingGroups),
		read("/v1/disputes", a.listDisputes),
		write(invoicesPath+"/{invoice_id}/disputes", a.disputeCharge),
		read(creditsPath, a.listCredits),
		read(creditsPath+"/{credit_id}", a.credit),
		write(creditsPath+"/{credit_id}/allocations", a.allocateCredit),
		write(creditsPath+"/{credit_id}/reversal", a.undoCredit),
		write(findingsPath+"/{finding_id}/credits", a.recordCredit),
		read(invoicesPath, a.listInvoices),
		read(invoicesPath+".csv", a.exportInvoices),
		read(invoicesPath+"/{invoice_id}", a.invoice),
		read(invoicesPath+"/{invoice_id}/lines", a.listInvoiceLines),
		read(invoicesPath+"/{invoice_id}/lines.csv", a.exportInvoiceLines),
		write(paymentsPath, a.recordPayment),
		write(reversalPath, a.reversePayment),
		read("/v1/invoice-files", a.listInvoiceFiles),
		read(runsPath, a.listRuns),
		read(runsPath+"/{run_id}/report", a.runReport),
		read(monthsPath, a.listMonths),
		read(monthsPath+"/{month}", a.month),
		read(monthsPath+"/{month}/journal.csv", a.exportJournal),
		write(closePath, a.closeMonth),
		write(reopenPath, a.reopenMonth),
	}
}

// signature records the person that a request names after the id of its caller.
func (r *request) signature(actor, why *string) books.Signature {
	return books.Signature{Actor: r.caller.ID + "/" + value(actor), Why: value(why)}
}

// pathNumber reads a numeric id from the path. It returns 0, which no record has, for any other text.
func (r *request) pathNumber(name string) int64 {
	n, err := strconv.ParseInt(r.PathValue(name), 10, 64)
	if err != nil {
		return 0
	}
	return n
}

func (q *params) financePaging() store.Paging {
	return store.Paging{Limit: q.limit(), Cursor: q.values.Get("cursor")}
}

func (q *params) day(name string) invoice.Date {
	day, err := invoice.ParseDate(q.values.Get(name))
	if err != nil && q.values.Has(name) {
		q.refuse(name + " must be a date such as 2026-03-31.")
	}
	return day
}

func (q *params) flag(name string) bool { return q.oneOf(name, "a boolean", "true", "false") == "true" }

func financeError(err error) error {
	switch {
	case errors.Is(err, store.ErrNotFound):
		return problem.Refuse(problem.NotFound, sentence(err))
	case errors.Is(err, store.ErrInvalid), errors.Is(err, store.ErrConflict):
		return problem.Refuse(problem.InvalidRequest, sentence(err))
	}
	return err
}

func sentence(err error) string { return strings.ToUpper(err.Error()[:1]) + err.Error()[1:] + "." }

// bodies converts records to their JSON form.
func bodies[T, B any](records []T, convert func(T) B) []B {
	converted := make([]B, len(records))
	for i, record := range records {
		converted[i] = convert(record)
	}
	return converted
}

// download sends what write produces as an attachment. The name must not come from the request or a file.
func download(w http.ResponseWriter, contentType, name string, write func() error) error {
	w.Header().Set("Content-Type", contentType)
	w.Header().Set("Content-Disposition", fmt.Sprintf(`attachment; filename=%q`, name))
	w.WriteHeader(http.StatusOK)
	err := write()
	if err != nil {
		// Break the response, so that the client cannot take a partial file for a whole one.
		_ = http.NewResponseController(w).SetWriteDeadline(time.Unix(1, 0))
	}
	return err
}

// requireNote checks the reason for a change to the books, so that the error can point to its field.
func requireNote(found *strictjson.Errors, why *string) {
	if books.CheckWhy(value(why)) != nil {
		found.Add("/why", fmt.Sprintf("must be 1 to %d characters", books.MaxWhy))
	}
}
