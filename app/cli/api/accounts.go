package api

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/alecthomas/kong"

	"waybill/internal/command"
	"waybill/internal/service"
	"waybill/order"
	"waybill/outbox/accountstate"
)

// AccountCommands show and change the state of accounts.
type AccountCommands struct {
	List      listAccountsCommand `cmd:"" help:"Show each account's state and its spend today, and the open work of removed accounts."`
	Pause     accountChange       `cmd:"" help:"Stop buying from an account. Its orders and automatic voids wait. Lookups, documents and other voids continue."`
	Resume    accountChange       `cmd:"" help:"Clear an account's pause or fault, or send a trial purchase now if it is down. The daily spend limit still applies."`
	Risks     risksCommand        `cmd:"" help:"Show each account's purchases that were given up without proof, and what was billed for them. TODAY is what ship_anyway has used of its daily limit."`
	Responses responsesCommand    `cmd:"" help:"Show an account's latest unreadable carrier responses, redacted."`
}

type listAccountsCommand struct {
	service.Database `embed:""`
}

// Run prints the accounts as a table.
func (c listAccountsCommand) Run(p *command.Process) error {
	return withOrders(p, c.ForReading(), func(orders *order.Service) error { return printAccounts(p, orders) })
}

func printAccounts(p *command.Process, orders *order.Service) error {
	all, listErr := orders.Accounts(p.Ctx)
	removed, removedErr := orders.AccountRecords().Removed(p.Ctx)
	spend, spendErr := orders.AccountRecords().SpendToday(p.Ctx)
	names, err := orders.AccountRecords().Names(p.Ctx)
	if err := cmp.Or(listErr, removedErr, spendErr, err); err != nil {
		return err
	}
	for _, r := range removed { // It has no state if no worker ever registered it.
		if !slices.ContainsFunc(all, func(a order.Account) bool { return a.Carrier == r.Carrier }) {
			status := accountstate.Status{Carrier: r.Carrier, LimitTimeZone: "UTC"}
			all = append(all, order.Account{Status: status, Name: names.Name(r.Carrier), Spend: spend[r.Carrier]})
		}
	}
	slices.SortStableFunc(all, func(a, b order.Account) int { return cmp.Compare(a.Name, b.Name) })
	table := command.NewTable(p.Stdout, "CARRIER", "STATE", "CENTS TODAY", "DAILY LIMIT", "DETAIL")
	for _, a := range all {
		limit := "-"
		if a.DailyLimitCents > 0 {
			limit = strconv.FormatInt(a.DailyLimitCents, 10)
		}
		details := accountDetails(a.Status)
		if i := slices.IndexFunc(removed, func(r accountstate.Removed) bool { return r.Carrier == a.Carrier }); i >= 0 {
			a.State, details = "removed", append([]string{removed[i].Work()}, details...)
		}
		if len(a.Spend) > 1 {
			details = append(details, describeSpend(a.Spend))
		}
		if a.Name != a.Carrier {
			details = append(details, "id "+a.Carrier)
		}
		table.Row(a.Name, a.State, a.SpentTodayCents, limit, cmp.Or(strings.Join(details, "; "), "-"))
	}
	return table.Flush()
}

func describeSpend(totals accountstate.Spend) string {
	amounts := make([]string, len(totals))
	for i, total := range totals {
		amounts[i] = total.Decimal() + " " + total.Currency
	}
	return "spent " + strings.Join(amounts, " and ")
}

// accountDetails returns the parts of the table's last column. It holds free text, so scripts can rely on the others.
func accountDetails(a accountstate.Status) []string {
	var parts []string
	switch {
	case a.PausedBy != "":
		parts = append(parts, a.PausedBy+": "+a.PauseReason)
	case a.State == accountstate.Throttled && a.ThrottledUntil != nil:
		parts = append(parts, "until "+a.ThrottledUntil.UTC().Format(time.RFC3339))
	case a.CarrierCode != "":
		parts = append(parts, a.CarrierCode)
	}
	if h := a.Health; a.ServiceRefused() {
		parts = append(parts, "needs an operator: "+h.Cause)
	} else if h.State != "" {
		parts = append(parts, strings.TrimSuffix("carrier "+string(h.State)+": "+h.Cause, ": "))
	}
	if next := a.Health.NextTrial; !next.IsZero() {
		parts = append(parts, "next trial "+next.UTC().Format(time.RFC3339))
	}
	if a.ReservedCents > 0 {
		parts = append(parts, fmt.Sprintf("%d cents reserved for open or unpriced purchases", a.ReservedCents))
	}
	if a.LimitTimeZone != "UTC" {
		parts = append(parts, "day starts at midnight in "+a.LimitTimeZone)
	}
	return parts
}

type oneAccount struct {
	service.Database `embed:""`

	Name string `arg:"" help:"The account's name in carriers.yaml."`
}

// accountChange pauses or resumes, according to its name.
type accountChange struct {
	oneAccount        `embed:""`
	command.ActorFlag `embed:""`

	Why string `required:"" placeholder:"TEXT" help:"The reason, for the audit log."`
}

// Run changes the account, and then prints all accounts.
func (c accountChange) Run(p *command.Process, k *kong.Context) error {
	change := order.PauseChange{Account: c.Name, On: k.Selected().Name == "pause", Actor: c.Actor, Why: reason(p, c.Why)}
	return withOrders(p, c.Database, func(orders *order.Service) error {
		if _, err := orders.SetPause(p.Ctx, change); err != nil {
			return err
		}
		return printAccounts(p, orders)
	})
}

type responsesCommand struct {
	oneAccount `embed:""`

	Limit uint16 `default:"20" placeholder:"N" help:"Maximum responses to show (default ${default})."`
}

// Run prints the responses, newest first. Quoting keeps the carrier's control characters off the terminal.
func (c responsesCommand) Run(p *command.Process) error {
	return withOrders(p, c.ForReading(), func(orders *order.Service) error {
		account, err := orders.Account(p.Ctx, c.Name)
		if err != nil {
			return err
		}
		responses, err := orders.AccountRecords().UnreadableResponses(p.Ctx, account.Carrier, int(c.Limit))
		for _, r := range responses {
			fmt.Fprintf(p.Stdout, "%s  intent %s  %q  HTTP %d %q\n  %#q\n",
				r.At.UTC().Format(time.RFC3339), r.IntentID, r.Code, r.Status, r.ContentType, r.Excerpt)
		}
		return err
	})
}
