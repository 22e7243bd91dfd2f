package console

import (
	"cmp"
	"errors"
	"fmt"
	"html"
	"io/fs"
	"net/http"
	"net/url"
	"path"

	"waybill/reconcile/report"
	"waybill/reconcile/store"
)

// reportPolicy gives a stored report its own origin, and allows nothing but its inline styles and its downloads.
const reportPolicy = "sandbox allow-downloads; default-src 'none'; script-src 'none'; style-src 'unsafe-inline'; " +
	"form-action 'none'; base-uri 'none'; frame-ancestors 'none'"

func (c *Console) listRuns(r *request) error {
	page, err := c.Books.Runs(r.Context(), "", r.paging())
	if err != nil {
		return err
	}
	return c.render(r, "runs", "Reconciliation runs", data{"Page": page})
}

// serveReport shows a stored report with only those links that work for the user.
func (c *Console) serveReport(r *request) error {
	page, pageErr := c.Books.View().RunReport(r.Context(), r.pathNumber("id"))
	files, err := c.Books.View().RunFiles(r.Context(), r.pathNumber("id"))
	if err := cmp.Or(pageErr, err); err != nil {
		return err
	}
	r.w.Header().Set("Content-Security-Policy", reportPolicy)
	r.w.Header().Set("Content-Type", "text/html; charset=utf-8")
	_, _ = r.w.Write(report.ReplaceLinks(page, func(name string) string { return r.reportLink(files, name) })) // The browser may have gone.
	return nil
}

// reportLink returns the HTML that stands for one of a report's files.
func (r *request) reportLink(files fs.FS, name string) string {
	link := func(target, text string) string {
		return fmt.Sprintf(`<a href="%s">%s</a>`, html.EscapeString(target), html.EscapeString(text))
	}
	if carrierName, ok := report.DisputeCarrier(name); ok {
		return link(disputesPage(carrierName), "Disputes page")
	}
	if _, err := fs.Stat(files, name); err != nil {
		return html.EscapeString(name) + " (only in the run's output folder)"
	}
	if !r.role.has(finance) {
		return html.EscapeString(name) + " (needs the finance role)"
	}
	return link(url.PathEscape(name), name)
}

var reportFileTypes = map[string]string{
	".csv": "text/csv; charset=utf-8", ".json": "application/json",
	".xlsx": "application/vnd.openxmlformats-officedocument.spreadsheetml.sheet",
}

func (c *Console) serveReportFile(r *request) error {
	files, err := c.Books.View().RunFiles(r.Context(), r.pathNumber("id"))
	if err != nil {
		return err
	}
	name := r.PathValue("file")
	if _, err := fs.Stat(files, name); errors.Is(err, fs.ErrNotExist) || errors.Is(err, fs.ErrInvalid) || name == "." {
		return fail(http.StatusNotFound, "This file is only in the run's output folder. The console keeps files of up to %d MiB for an account's latest %d runs.",
			report.MaxKeptBytes>>20, store.RunsWithFiles)
	}
	content, err := fs.ReadFile(files, name)
	if err != nil {
		return err
	}
	r.w.Header().Set("Content-Type", reportFileTypes[path.Ext(name)])
	r.w.Header().Set("Content-Disposition", fmt.Sprintf("attachment; filename=%q", name))
	_, _ = r.w.Write(content) // The browser may have gone.
	return nil
}
