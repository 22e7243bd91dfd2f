package reconcile

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/alecthomas/kong"

	"waybill/internal/command"
	"waybill/internal/osuser"
	"waybill/internal/suggest"
	"waybill/reconcile"
	"waybill/reconcile/books"
	"waybill/reconcile/report"
	"waybill/reconcile/store"
	"waybill/storage/audit"
)

type findingsCommand struct {
	List     listCommand      `cmd:"" help:"List findings, oldest first."`
	Show     showCommand      `cmd:"" help:"Show a finding and its history."`
	Groups   groupsCommand    `cmd:"" help:"Count and sum findings by group and cause, and print the digest for findings decide."`
	Decide   decideAllCommand `cmd:"" help:"Apply one decision to exactly the findings that findings groups showed. It is safe to repeat."`
	Parcels  parcelsCommand   `cmd:"" help:"Print the parcels of a small_differences or unverified_charges finding as CSV."`
	Ack      decideCommand    `cmd:"" help:"Acknowledge findings, which approves their amounts for payment."`
	Dispute  decideCommand    `cmd:"" help:"Mark findings as claimed from the carrier. An informational finding from a report withholds its charge."`
	Credit   decideCommand    `cmd:"" help:"Settle findings with the account's unallocated credits. If it has had none, record a credit without an invoice line."`
	WriteOff decideCommand    `cmd:"" help:"Give up claims, which approves their amounts, or stop accruing labels that were never billed."`
	Accept   decideCommand    `cmd:"" help:"Use the invoice version of an invoice_changed finding, from the next run."`
	Reopen   decideCommand    `cmd:"" help:"Undo a decision, including the allocations of a credited finding."`
	Note     decideCommand    `cmd:"" help:"Add a note without changing the state."`
}

type findingFlags struct {
	Carrier string   `placeholder:"NAME" help:"Only this carrier's findings."`
	State   string   `default:"waiting" enum:"waiting,new,open,acknowledged,disputed,credited,cleared,all" placeholder:"STATE" help:"waiting (new and open), new, open, acknowledged, disputed, credited, cleared or all."`
	Invoice string   `placeholder:"NUMBER" help:"Only this invoice's findings."`
	Kind    kindFlag `placeholder:"KIND" help:"Only findings of this kind, such as billed_twice."`
	Group   string   `placeholder:"GROUP" help:"Only findings in this group, such as corrections."`
	Cause   string   `placeholder:"CAUSE" help:"Only findings with this cause, such as weight."`
}

type kindFlag string

// Validate refuses a kind that no finding can have.
func (k kindFlag) Validate() error {
	if k != "" && !slices.Contains(report.Kinds(), string(k)) {
		return fmt.Errorf("%.60q is no kind of finding.%s", k, suggest.Hint(string(k), report.Kinds()))
	}
	return nil
}

func (f findingFlags) filter() store.FindingFilter {
	return store.FindingFilter{Carrier: f.Carrier, State: f.State, InvoiceNo: f.Invoice, Kind: string(f.Kind), Group: f.Group, Cause: f.Cause}
}

type listCommand struct {
	Filter   findingFlags  `embed:""`
	Database databaseFlags `embed:""`
}

// Run prints one finding per line. The header goes to standard error, so that scripts see only findings.
func (c *listCommand) Run(p *command.Process, x *exit) error {
	return x.with(p.Ctx, c.Database.forReading().withBooks(p.Ctx, func(b books.Books) error {
		fmt.Fprintln(p.Stderr, "finding_id\tstate\tfirst_seen\tseverity\tkind\tcarrier\taccount\tinvoice_no\ttracking_no\tdifference\tdispute_by")
		return b.EachFinding(p.Ctx, c.Filter.filter(), func(f reconcile.Finding) error {
			_, err := fmt.Fprintln(p.Stdout, listed(f))
			return err
		})
	}))
}

// decideCommand applies the action that it is named after.
type decideCommand struct {
	IDs      []string      `arg:"" name:"finding-id" help:"Ids from the report or from findings list."`
	Why      string        `required:"" placeholder:"TEXT" help:"The reason, such as 'claim 4711 filed'."`
	Actor    actorFlag     `embed:""`
	Database databaseFlags `embed:""`
}

// Run changes all of the findings or none.
func (c *decideCommand) Run(p *command.Process, k *kong.Context, x *exit) error {
	action := store.Action(strings.ReplaceAll(k.Selected().Name, "-", "_"))
	d := store.Decision{IDs: c.IDs, Action: action, Actor: c.Actor.name(), Why: c.Why}
	result := cmp.Or(action.State(), "noted")
	if action == store.WriteOff {
		result = "written off"
	}
	return x.with(p.Ctx, c.Database.withBooks(p.Ctx, func(b books.Books) error {
		out, err := b.Decide(p.Ctx, books.Decision{Decision: d})
		if err != nil {
			return err
		}
		if warnIfStale(p.Stderr, out.Stale); out.Partial {
			result = "partly credited"
		}
		fmt.Fprintln(p.Stderr, told(out.Changed, len(d.IDs), result))
		if action == store.Credit {
			err = printCredited(p, b, c.IDs)
		}
		if len(out.Notes) > 0 {
			printRow(p.Stderr, strings.Join(out.Notes, " "))
		}
		return err
	}))
}

// listed is a finding on one line, its fields parted by tabs.
func listed(f reconcile.Finding) string {
	fields := []string{
		f.ID, string(f.State), f.FirstSeen.String(), string(f.Severity), string(f.Kind), f.Carrier, f.Account,
		f.InvoiceNo, f.TrackingNo, "", "",
	}
	if f.Difference.Cents != 0 {
		fields[9] = f.Difference.Decimal() + " " + f.Difference.Currency
	}
	if f.DisputeBy != 0 {
		fields[10] = "dispute by " + f.DisputeBy.String()
	}
	return strings.TrimRight(strings.Join(fields, "\t"), "\t")
}

// told says what a command did to so many of all findings.
func told(changed, all int, to reconcile.State) string {
	what := func(n int) string { return audit.Count(int64(n), "finding") }
	switch changed {
	case all:
		return fmt.Sprintf("%s: %s.", what(changed), to)
	case 0:
		return fmt.Sprintf("%s: %s already, nothing was changed.", what(all), to)
	default:
		return fmt.Sprintf("%s: %s; %d already.", what(changed), to, all-changed)
	}
}

type actorFlag struct {
	Actor string `placeholder:"NAME" help:"Who decides. Default: your user name."`
}

func (a actorFlag) name() string {
	if a.Actor == "" {
		return osuser.Current().Name
	}
	return a.Actor
}
