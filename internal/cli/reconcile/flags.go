package reconcile

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/jackc/pgx/v5"

	"waybill/internal/audit"
	"waybill/reconcile/evaluate"
	"waybill/reconcile/ingest"
	"waybill/reconcile/invoice"
	"waybill/reconcile/sheet"
)

type runCommand struct {
	Carrier  string        `required:"" placeholder:"NAME" help:"The carrier entry, as named on labels."`
	AsOf     string        `required:"" placeholder:"YYYY-MM-DD" help:"The last day whose labels and invoices count. A future day stores nothing."`
	Out      string        `required:"" placeholder:"DIR" help:"The folder for the report. It is created if missing."`
	Since    string        `placeholder:"YYYY-MM-DD" help:"The first day whose labels must be billed. Default: all labels."`
	Rules    string        `placeholder:"FILE" help:"A YAML file with tolerances, deadlines and charge kinds. See docs/finance/reconcile.md."`
	Carriers string        `placeholder:"FILE" help:"The carriers file, to assign invoices to entries by kind and account."`
	Grace    int           `default:"-1" help:"Days the carrier may take to bill a label or credit a void. Default: the rules file, or 14."`
	KeyTTL   time.Duration `name:"key-ttl" env:"WAYBILL_KEY_TTL" default:"24h" help:"How long the service keeps completed idempotency keys."`
	Timezone string        `default:"UTC" placeholder:"ZONE" help:"The time zone of purchase dates, such as America/Chicago."`

	Settle     bool `help:"Settle in-doubt intents that an invoice proves were bought."`
	NoStore    bool `help:"Store nothing and ignore stored invoices."`
	AllowEmpty bool `help:"Report on all stored invoices, and accept that there is no new file."`

	Format      string `default:"auto" help:"auto, neutral, ups, fedex, fedex-intl, dhl-express, usps-eps, easypost-invoice, easypost-payments or shipengine-adjustments."`
	Columns     string `placeholder:"FILE" help:"A column map for any other layout. See docs/finance/invoice-formats.md."`
	DateOrder   string `placeholder:"ORDER" help:"day-first or month-first, for files whose dates are ambiguous."`
	DecimalMark string `placeholder:"MARK" help:"point or comma, for files whose amounts are ambiguous."`
	Account     string `placeholder:"NUMBER" help:"The account of files that have no account column."`

	Audit    audit.Flags   `embed:""`
	Database databaseFlags `embed:""`
	Files    []string      `arg:"" optional:"" name:"file" help:"Invoice files, or folders of them."`
}

// plan is the parsed command line.
type plan struct {
	request  evaluate.Request
	options  ingest.Options
	database *pgx.ConnConfig
	mode     evaluate.Mode
}

// problems collects usage errors, so that all are reported at once.
type problems []error

func (p *problems) add(flag string, err error) {
	if err != nil {
		*p = append(*p, fmt.Errorf("%s: %w", flag, err))
	}
}

func (p *problems) require(ok bool, message string) {
	if !ok {
		*p = append(*p, errors.New(message))
	}
}

func (c *runCommand) plan() (p plan, err error) {
	var wrong problems
	wrong.require(c.Carrier != "" && strings.TrimSpace(c.Carrier) == c.Carrier, "--carrier must be a carrier's name")
	wrong.require(c.Out != "", "--out must name a folder")
	wrong.require(len(c.Files) > 0 || c.AllowEmpty, "name at least one file, or use --allow-empty")
	wrong.require(!c.Settle || !c.NoStore, "--settle needs stored invoices, which may hold a credit: leave --no-store out")
	p.request = c.request(&wrong)
	p.options = ingest.Options{
		Format: c.Format, Carrier: c.Carrier, Options: sheet.Options{DateOrder: c.DateOrder, DecimalMark: c.DecimalMark, Account: c.Account},
	}
	p.options.Map, err = ingest.LoadMap(c.Columns)
	wrong.add("--columns", err)
	p.options.Entries, err = ingest.LoadEntries(c.Carriers)
	wrong.add("--carriers", err)
	p.options.Entries = append(p.options.Entries, p.request.Rules.Entry(c.Carrier))
	p.database, err = c.Database.config()
	if err := errors.Join(append(wrong, p.options.Validate(), err)...); err != nil {
		return p, usageError(err)
	}
	if c.NoStore {
		p.mode = evaluate.Isolated
	} else if isFuture(p.request.AsOf) {
		p.mode = evaluate.DryRun
	}
	return p, nil
}

func (c *runCommand) request(wrong *problems) evaluate.Request {
	r := evaluate.Request{Carrier: c.Carrier, OnlyFiles: !c.AllowEmpty, Settings: evaluate.Settings{Timezone: c.Timezone, KeyTTL: c.KeyTTL}}
	_, err := time.LoadLocation(c.Timezone)
	wrong.require(err == nil && c.Timezone != "Local", fmt.Sprintf("--timezone is %q: use an IANA name such as America/Chicago", c.Timezone))
	wrong.require(c.KeyTTL > 0, "--key-ttl (WAYBILL_KEY_TTL) must be a positive duration, such as 24h")
	wrong.require(c.Grace >= -1 && c.Grace <= 366, "--grace must be 0 to 366 days")
	r.AsOf, err = invoice.ParseDate(c.AsOf)
	wrong.add("--as-of", err)
	if c.Since != "" {
		r.Since, err = invoice.ParseDate(c.Since)
		wrong.add("--since", err)
		wrong.require(r.Since <= r.AsOf, "--since must not be after --as-of")
	}
	all, err := evaluate.LoadRules(c.Rules)
	// A misspelt name would silently mean no tolerances and no deadlines.
	if _, listed := all[c.Carrier]; err == nil && c.Rules != "" && !listed {
		err = fmt.Errorf("there is no carriers.%s, only %s: add it, `%[1]s: {}` for none",
			c.Carrier, strings.Join(slices.Sorted(maps.Keys(all)), ", "))
	}
	wrong.add("--rules", err)
	if r.Rules = all[c.Carrier]; c.Grace >= 0 {
		r.Rules.GraceDays = &c.Grace
	}
	return r
}

// isFuture reports whether a day has not begun in any time zone. Such a day must be evaluated as a
// dry run, or every run before it would be a look-back.
func isFuture(day invoice.Date) bool { return day > invoice.DateOf(time.Now(), time.UTC)+1 }
