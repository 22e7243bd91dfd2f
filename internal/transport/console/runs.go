package console

// reportPolicy gives a stored report its own origin, and allows nothing but its inline styles.
const reportPolicy = "sandbox; default-src 'none'; script-src 'none'; style-src 'unsafe-inline'; " +
	"form-action 'none'; base-uri 'none'; frame-ancestors 'none'"

func (c *Console) listRuns(r *request) error {
	page, err := c.Finance.Runs(r.Context(), "", r.paging())
	if err != nil {
		return err
	}
	return c.render(r, "runs", "Reconciliation runs", data{"Page": page})
}

func (c *Console) serveReport(r *request) error {
	page, err := c.Finance.RunReport(r.Context(), r.pathNumber("id"))
	if err != nil {
		return err
	}
	r.w.Header().Set("Content-Security-Policy", reportPolicy)
	r.w.Header().Set("Content-Type", "text/html; charset=utf-8")
	_, _ = r.w.Write(page) // The browser may have gone.
	return nil
}

// explainReportFile is where a report's links to its other files lead. Only the page is stored.
func (c *Console) explainReportFile(r *request) error {
	id := r.pathNumber("id")
	if _, err := c.Finance.RunReport(r.Context(), id); err != nil {
		return err
	}
	return c.render(r, "reportfile", "This file is not stored", data{"Run": id})
}
