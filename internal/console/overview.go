package console

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"waybill/internal/console/records"
	"waybill/outbox"
)

// maxWait is how long an order may be pending on an active account before it needs attention.
const maxWait = 5 * time.Minute

// account is a row of the overview's table of carrier accounts.
type account struct {
	outbox.AccountStatus
	records.Backlog
	Currency string
}

// Actions lists what an operator can do. Resuming clears a pause or a fault, but not the spend limit.
func (a account) Actions() (actions []string) {
	if a.State != outbox.AccountActive && a.State != outbox.AccountSpendLimit {
		actions = append(actions, "resume")
	}
	if a.PausedBy == "" {
		actions = append(actions, "pause")
	}
	return actions
}

// Pause identifies the current pause, so that a stale page cannot lift a later one.
func (a account) Pause() string {
	if a.PausedBy == "" || a.Since == nil {
		return ""
	}
	return fmt.Sprint(a.Since.UnixMicro())
}

// accounts lists the configured accounts. One that no worker has registered yet is active.
func (c *Console) accounts(ctx context.Context) ([]account, error) {
	stored, err := c.Outbox.Accounts().List(ctx)
	var all []account
	for _, name := range c.Carriers.Names() {
		status := outbox.AccountStatus{Carrier: name, State: outbox.AccountActive, LimitTimeZone: c.Carriers.Settings(name).SpendTimeZone}
		if i := slices.IndexFunc(stored, func(s outbox.AccountStatus) bool { return s.Carrier == name }); i >= 0 {
			status = stored[i]
		}
		all = append(all, account{AccountStatus: status, Currency: c.Carriers.Limits(name).Currency})
	}
	return all, err
}

func (c *Console) showOverview(r *request) error {
	period, ok := periods[r.field("period")]
	if !ok {
		return errMalformed
	}
	ctx := r.Context()
	from, to := period.bounds(c.Now())
	accounts, accountsErr := c.accounts(ctx)
	backlogs, capped, backlogErr := c.Records.Backlogs(ctx)
	attention, attentionErr := c.Records.Attention(ctx)
	exposures, exposureErr := c.Finance.Exposures(ctx)
	totals, totalsErr := c.Records.Totals(ctx, from, to)
	if err := cmp.Or(accountsErr, backlogErr, attentionErr, exposureErr, totalsErr); err != nil {
		return err
	}
	var held, delayed []account
	for i := range accounts {
		a := &accounts[i]
		a.Backlog = backlogs[a.Carrier]
		if a.State != outbox.AccountActive {
			held = append(held, *a)
		} else if a.Oldest != nil && c.Now().Sub(*a.Oldest) > maxWait {
			delayed = append(delayed, *a)
		}
	}
	return c.render(r, "overview", "Overview", data{
		"Accounts": accounts, "Capped": capped, "Held": held, "Delayed": delayed, "Attention": attention, "Exposures": exposures,
		"Calm": attention == records.Attention{} && len(held)+len(delayed)+len(exposures) == 0, "Charts": period.charts(from, totals),
	})
}

func (c *Console) changeAccount(r *request) (string, error) {
	accounts, listErr := c.accounts(r.Context())
	why, err := r.reason()
	if err := cmp.Or(listErr, err); err != nil {
		return "", err
	}
	name := r.PathValue("name")
	switch i := slices.IndexFunc(accounts, func(a account) bool { return a.Carrier == name }); {
	case i < 0:
		return "", errNotFound
	case accounts[i].Pause() != r.field("seen"):
		return "", errStale
	case r.field("action") == "pause":
		return "Paused " + name + ".", c.Outbox.Accounts().Pause(r.Context(), name, r.user.Actor, why)
	case r.field("action") == "resume":
		return "Resumed " + name + ".", c.Outbox.Accounts().Resume(r.Context(), name, r.user.Actor, why)
	}
	return "", errMalformed
}
