package httpapi

import (
	"fmt"
	"net/http"
	"time"

	"waybill/reconcile/store"
)

type runBody struct {
	ID         int64     `json:"run_id"`
	Carrier    string    `json:"carrier"`
	AsOf       string    `json:"as_of,omitzero"`
	FinishedAt time.Time `json:"finished_at"`
	ExitStatus int       `json:"exit_status"`
	Files      int       `json:"files"`
	ToReview   int64     `json:"to_review"`
	Error      string    `json:"error,omitzero"`
	Report     string    `json:"report,omitzero"`
}

func newRunBody(r store.Run) runBody {
	body := runBody{
		ID: r.ID, Carrier: r.Carrier, AsOf: r.AsOf.String(), FinishedAt: r.FinishedAt.UTC(), ExitStatus: r.ExitStatus,
		Files: r.Files, ToReview: r.ToReview, Error: r.Error,
	}
	if r.HasReport {
		body.Report = fmt.Sprintf("%s/%d/report", runsPath, r.ID)
	}
	return body
}

// listRuns is GET /v1/reconciliation-runs.
func (a *api) listRuns(w http.ResponseWriter, r *request) error {
	q, err := readQuery(r.URL, "runs", "carrier")
	if err != nil {
		return err
	}
	name, paging := q.text("carrier", maxFinanceFilter), q.financePaging()
	if q.err != nil {
		return q.err
	}
	page, err := a.books.Runs(r.Context(), name, paging)
	if err != nil {
		return financeError(err)
	}
	return writeJSON(w, http.StatusOK, struct {
		Runs []runBody `json:"runs"`
		Next string    `json:"next_cursor,omitzero"`
	}{bodies(page.Items, newRunBody), page.Next})
}

// runReport is GET /v1/reconciliation-runs/{run_id}/report.
func (a *api) runReport(w http.ResponseWriter, r *request) error {
	id := r.pathNumber("run_id")
	page, err := a.books.View().RunReport(r.Context(), id)
	if err != nil {
		return financeError(err)
	}
	return download(w, "text/html; charset=utf-8", fmt.Sprintf("report-%d.html", id), func() error {
		_, err := w.Write(page)
		return err
	})
}
