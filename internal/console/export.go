package console

import (
	"cmp"
	"fmt"
	"io"
	"net/http"
	"os"
	"time"

	"waybill/reconcile/invoice"
	"waybill/reconcile/report"
)

func (c *Console) today() invoice.Date { return invoice.DateOf(c.Now(), time.UTC) }

// export spools a CSV file before sending it. A failure then never looks like a short file, and a slow
// download holds no database connection.
func (c *Console) export(r *request) error {
	spool, err := os.CreateTemp("", "waybill-export-")
	if err != nil {
		return err
	}
	defer func() { _, _ = spool.Close(), os.Remove(spool.Name()) }()
	name := r.PathValue("file")
	switch name {
	case "findings.csv":
		err = c.exportFindings(r, report.ExportFindings(spool, c.today()))
	case "disputes.csv":
		if r.field("carrier") == "" {
			return invalid("A dispute file goes to one carrier. Choose the carrier first.")
		}
		err = c.exportFindings(r, report.ExportDisputes(spool))
	case "accruals.csv":
		err = c.exportAccruals(r, spool)
	default:
		err = errNotFound
	}
	if err != nil {
		return err
	}
	r.w.Header().Set("Content-Type", "text/csv; charset=utf-8")
	r.w.Header().Set("Content-Disposition", fmt.Sprintf("attachment; filename=%q", name))
	http.ServeContent(r.w, r.Request, name, time.Time{}, spool)
	return nil
}

func (c *Console) exportFindings(r *request, out *report.Export) error {
	filter := r.findingFilter()
	filter.Cursor = ""
	return cmp.Or(c.Finance.EachFinding(r.Context(), filter, out.Add), out.Flush())
}

func (c *Console) exportAccruals(r *request, w io.Writer) error {
	if c.Evaluator == nil {
		return fail(http.StatusConflict, "Accruals need a direct database connection. Use the nightly report instead.")
	}
	asOf, dateErr := r.date("as_of")
	// Carriers with labels but no run are included, so that they cause an error and not a low total.
	entries, err := c.Finance.Entries(r.Context(), nil)
	if err := cmp.Or(dateErr, err); err != nil {
		return err
	}
	var names []string
	for _, e := range entries {
		if only := r.field("carrier"); only == "" || only == e.Name {
			names = append(names, e.Name)
		}
	}
	return c.Evaluator.Accruals(r.Context(), w, cmp.Or(asOf, c.today()), names...)
}
