package console

import (
	"cmp"
	"slices"
	"strings"

	"waybill/reconcile"
	"waybill/reconcile/invoice"
	"waybill/reconcile/report"
	"waybill/reconcile/store"
)

func (r *request) paging() store.Paging { return store.Paging{Cursor: r.field("cursor")} }

// date returns 0 for an empty field.
func (r *request) date(name string) (invoice.Date, error) {
	if r.field(name) == "" {
		return 0, nil
	}
	day, err := invoice.ParseDate(r.field(name))
	if err != nil {
		return 0, invalid("Enter dates as YYYY-MM-DD.")
	}
	return day, nil
}

func (r *request) findingFilter() store.FindingFilter {
	return store.FindingFilter{
		Carrier: r.field("carrier"), InvoiceNo: r.field("invoice"), TrackingNo: r.field("tracking"), Kind: r.field("kind"),
		State: r.field("state"), Sort: cmp.Or(r.field("sort"), "amount"), Paging: r.paging(),
	}
}

func (c *Console) listFindings(r *request) error {
	page, pageErr := c.Finance.Findings(r.Context(), r.findingFilter())
	billers, billersErr := c.Finance.Carriers(r.Context())
	exposures, err := c.Finance.Exposures(r.Context())
	if err := cmp.Or(pageErr, billersErr, err); err != nil {
		return err
	}
	var kinds []option
	for _, kind := range report.Kinds() {
		kinds = append(kinds, option{kind, report.Title(reconcile.Kind(kind)), kind == r.field("kind")})
	}
	slices.SortFunc(kinds, func(a, b option) int { return cmp.Compare(a.Label, b.Label) })
	return c.render(r, "findings", "Findings", data{"Page": page, "Billers": billers, "Exposures": exposures, "Kinds": kinds})
}

func (c *Console) showFinding(r *request) error {
	finding, history, err := c.Finance.Finding(r.Context(), r.PathValue("id"))
	if err != nil {
		return err
	}
	return c.render(r, "finding", report.Title(finding.Kind), data{"F": finding, "History": history})
}

// decideFindings reads a form whose items are "finding id:state seen".
func (c *Console) decideFindings(r *request) (string, error) {
	decision := store.Decision{Action: store.Action(r.field("action")), Actor: r.user.Actor, Why: r.field("why")}
	seen := make(map[string]reconcile.State)
	for _, item := range r.Form["item"] {
		id, state, _ := strings.Cut(item, ":")
		decision.IDs, seen[id] = append(decision.IDs, id), reconcile.State(state)
	}
	changed, err := c.Records.Decide(r.Context(), decision, seen)
	notice := "Updated " + count(changed, "finding") + "."
	if decision.Action == store.Accept {
		notice += " The accepted version counts from the next reconciliation run."
	}
	return notice, err
}

func (c *Console) listInvoices(r *request) error {
	from, fromErr := r.date("from")
	to, toErr := r.date("to")
	billers, err := c.Finance.Carriers(r.Context())
	if err := cmp.Or(fromErr, toErr, err); err != nil {
		return err
	}
	page, err := c.Finance.Invoices(r.Context(), store.InvoiceFilter{
		Carrier: r.field("carrier"), InvoiceNo: r.field("invoice"), From: from, To: to, Paging: r.paging(),
	})
	if err != nil {
		return err
	}
	return c.render(r, "invoices", "Invoices", data{"Page": page, "Billers": billers, "Today": c.today()})
}

func (c *Console) listRuns(r *request) error {
	page, err := c.Finance.Runs(r.Context(), "", r.paging())
	if err != nil {
		return err
	}
	return c.render(r, "runs", "Reconciliation runs", data{"Page": page})
}
