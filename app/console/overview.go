package console

import (
	"cmp"
	"slices"
	"time"

	"waybill/order"
	"waybill/order/fleet"
	"waybill/order/records"
	"waybill/outbox/accountstate"
	"waybill/reconcile/store"
	"waybill/webhook"
)

// maxWait is how long an order may be pending on an active account before it needs attention. The alert LabelsWaiting
// pages no earlier.
const maxWait = 3 * time.Minute

// account is a row of the overview's table of carrier accounts.
type account struct {
	order.Account
	records.Backlog

	// Spent is the day's spend in Currency, and OtherSpend that in each other currency.
	Spent      int64
	OtherSpend accountstate.Spend

	// Removed is true if no running worker has the account.
	Removed bool

	// Risk is what the account has risked by closing calls without proof.
	Risk accountstate.Risk
}

// riskPeriod is how far back the overview adds up what was risked.
const riskPeriod = 90 * 24 * time.Hour

// Condition is the account's state or, if that is active, the state of its circuit breaker unless that is healthy.
func (a account) Condition() string {
	switch {
	case a.State != accountstate.Active, a.Health.State == "":
		return string(a.State)
	case a.ServiceRefused():
		return a.HealthState()
	}
	return "carrier_" + a.HealthState()
}

// Actions lists what an operator can do. Resuming clears a pause, a fault or an outage, but not the spend limit.
func (a account) Actions() (actions []string) {
	if a.State != accountstate.Active && a.State != accountstate.SpendLimit || a.Health.State != "" {
		actions = append(actions, "resume")
	}
	if a.PausedBy == "" {
		actions = append(actions, "pause")
	}
	return actions
}

// accountIDs lists the values of the account filters.
func (c *Console) accountIDs() []string {
	ids := c.Carriers.Names()
	for i, name := range ids {
		ids[i] = c.Carriers.ID(name)
	}
	return ids
}

// accountOptions returns the entries of an account filter, including a selected account that has been removed.
func (c *Console) accountOptions(selected string) []option {
	all := options(selected, "=All")
	for _, id := range c.accountIDs() {
		all = append(all, option{id, c.Carriers.Name(id), id == selected})
	}
	if !slices.ContainsFunc(all, func(o option) bool { return o.Selected }) {
		all = append(all, option{selected, selected, true})
	}
	return all
}

func (c *Console) showOverview(r *request) error {
	if !r.role.has(viewer) {
		return r.redirect(root + "/orders")
	}
	period, ok := periods[r.field("period")]
	if !ok {
		return errMalformed
	}
	ctx := r.Context()
	edges := period.edges(r.now)
	configured, accountsErr := c.Orders.Accounts(ctx)
	backlogs, capped, backlogErr := c.Records.Backlogs(ctx)
	attention, attentionErr := c.Records.Attention(ctx)
	exposures, exposureErr := c.Books.View().Exposures(ctx)
	disputes, disputesErr := c.Books.Disputes(ctx)
	totals, totalsErr := c.Records.Totals(ctx, edges)
	removed, removedErr := c.Orders.AccountRecords().Removed(ctx)
	running, runningErr := c.Records.Processes(ctx)
	risks, risksErr := c.Orders.AccountRecords().Risks(ctx, riskPeriod)
	if err := cmp.Or(risksErr, accountsErr, backlogErr, attentionErr, exposureErr, disputesErr, totalsErr, removedErr, runningErr); err != nil {
		return err
	}
	accounts := make([]account, len(configured))
	for i, a := range configured { // This API may still have an account that the workers lack.
		accounts[i].Account = a
		accounts[i].Removed = slices.ContainsFunc(removed, func(r accountstate.Removed) bool { return r.Carrier == a.Carrier })
	}
	removed = slices.DeleteFunc(removed, func(r accountstate.Removed) bool { return r.Open() == 0 })
	disagreements := running.Disagreements()
	var stopped, delayed, risky []account
	for i := range accounts {
		a := &accounts[i]
		a.Backlog = backlogs[a.Carrier]
		a.Spent, a.OtherSpend = a.Spend.Split(a.Currency)
		if j := slices.IndexFunc(risks, func(r accountstate.Risk) bool { return r.Carrier == a.Carrier }); j >= 0 {
			a.Risk = risks[j]
			risky = append(risky, *a)
		}
		if a.State != accountstate.Active || a.Down() || a.ServiceRefused() {
			stopped = append(stopped, *a)
		} else if a.Oldest != nil && c.Now().Sub(*a.Oldest) > maxWait {
			delayed = append(delayed, *a)
		}
	}
	parcels, parcelsErr := c.parcelProblems(r)
	checklist, err := c.checklist(r, accounts, running)
	overdue, overdueErr := c.overdueInvoices(r)
	noDocument, noDocumentErr := c.Records.OverdueDocuments(ctx)
	endpoints, endpointsErr := c.Webhooks.ListWithoutDue(ctx)
	if err := cmp.Or(parcelsErr, overdueErr, noDocumentErr, endpointsErr, err); err != nil {
		return err
	}
	endpoints = slices.DeleteFunc(endpoints, func(e webhook.Endpoint) bool { return !e.NeedsAttention() })
	// Until the first order, the checklist asks for a worker instead.
	noWorker := !running.Has(fleet.Worker) && (len(checklist) == 0 || len(backlogs) > 0)
	return c.render(r, "overview", "Overview", data{
		"Checklist": checklist, "Risky": risky, "Parcels": parcels, "Overdue": overdue, "NoWorker": noWorker, "NoDocument": noDocument,
		"Accounts": accounts, "Capped": capped, "Stopped": stopped, "Delayed": delayed, "Attention": attention, "Exposures": exposures,
		"Calm":    attention == records.Attention{} && noDocument.Count == 0 && len(parcels)+len(stopped)+len(delayed)+len(exposures)+len(overdue)+len(removed)+len(disagreements)+len(endpoints) == 0,
		"Removed": removed, "Running": running, "Disagreements": disagreements, "Charts": period.charts(edges, totals), "Disputes": disputes, "Endpoints": endpoints,
	})
}

// overdueInvoices returns none for a supervisor, who cannot pay them.
func (c *Console) overdueInvoices(r *request) ([]store.Invoice, error) {
	if r.role.has(operator) && !r.role.has(finance) {
		return nil, nil
	}
	return c.Books.Overdue(r.Context(), r.today())
}

func (c *Console) changeAccount(r *request) (string, error) {
	id := r.PathValue("name") // The form names the id, because the next request may reach an API with other names.
	name, done := c.Carriers.Name(id), map[string]string{"pause": "Paused ", "resume": "Resumed "}[r.field("action")]
	why, err := r.reason()
	switch {
	case err != nil:
		return "", err
	case c.Carriers.ID(name) != id:
		return "", errNotFound
	case done == "":
		return "", errMalformed
	}
	_, err = c.Orders.SetPause(r.Context(), order.PauseChange{
		Account: name, On: r.field("action") == "pause", Actor: r.user.Actor, Why: why, Seen: new(r.field("seen")),
	})
	return done + name + ".", err
}
