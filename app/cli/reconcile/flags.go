package reconcile

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/alecthomas/kong"

	"waybill/carrier/invoice"
	"waybill/carrier/sheet"
	"waybill/reconcile/books"
	"waybill/reconcile/evaluate"
	"waybill/reconcile/ingest"
	"waybill/storage/audit"
)

type runCommand struct {
	Carrier  string        `required:"" placeholder:"NAME" help:"The carrier entry, as named on labels."`
	AsOf     string        `required:"" placeholder:"YYYY-MM-DD" help:"The last day whose labels and invoices count. A future day stores nothing."`
	Out      string        `required:"" placeholder:"DIR" help:"The folder for the report. It is created if missing."`
	Since    string        `placeholder:"YYYY-MM-DD" help:"The first day whose labels must be billed, or all. Earlier charges need no label. Default: the saved setting, or all."`
	Rules    string        `placeholder:"FILE" help:"A YAML file with tolerances, deadlines and charge kinds. Default: the saved rules. See docs/finance/reconcile.md#rules."`
	Carriers string        `placeholder:"FILE" help:"The carriers file, to assign invoices to entries by kind and account."`
	Grace    int           `default:"-1" help:"Days the carrier may take to bill a label or credit a void. Default: the rules, or 14 to bill and 35 to credit."`
	KeyTTL   time.Duration `name:"key-ttl" env:"WAYBILL_KEY_TTL" default:"24h" help:"How long the service keeps completed idempotency keys."`
	Timezone string        `default:"UTC" placeholder:"ZONE" help:"The time zone of purchase dates, such as America/Chicago. A saved zone replaces the default."`

	Settle     bool `help:"Settle in-doubt intents that an invoice proves were bought."`
	NoStore    bool `help:"Store nothing and ignore stored invoices."`
	AllowEmpty bool `help:"Report on all stored invoices, and accept that there is no new file. Without a file or folder, nothing is stored."`
	Save       bool `help:"Store findings and settings even without a file or folder."`

	Format      string `default:"auto" help:"auto, neutral, ups, fedex, fedex-intl, dhl-express, usps-eps, easypost-invoice, easypost-payments or shipengine-adjustments."`
	Columns     string `placeholder:"FILE" help:"A column map for any other layout. See docs/finance/invoice-formats.md."`
	DateOrder   string `placeholder:"ORDER" help:"day-first or month-first, for files whose dates are ambiguous."`
	DecimalMark string `placeholder:"MARK" help:"point or comma, for files whose amounts are ambiguous."`
	Encoding    string `placeholder:"NAME" help:"The encoding of files without a byte order mark, such as windows-1252. Default: UTF-8."`
	Account     string `placeholder:"NUMBER" help:"The account of files that have no account column."`

	Audit    audit.Flags   `embed:""`
	Database databaseFlags `embed:""`
	Files    []string      `arg:"" optional:"" name:"file" help:"Invoice files, or folders of them."`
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

// plan checks the command line. given reports whether a flag was set, as opposed to having its default.
func (c *runCommand) plan(given func(flag string) bool) (p books.Run, err error) {
	var wrong problems
	wrong.require(c.Carrier != "" && strings.TrimSpace(c.Carrier) == c.Carrier, "--carrier must be a carrier's name")
	wrong.require(c.Out != "", "--out must name a folder")
	wrong.require(len(c.Files) > 0 || c.AllowEmpty, "name at least one file, or use --allow-empty")
	wrong.require(!c.Settle || !c.NoStore, "--settle needs stored invoices, which may hold a credit: leave --no-store out")
	wrong.require(!c.Save || !c.NoStore, "--save and --no-store contradict each other")
	p.Request = evaluate.Request{Carrier: c.Carrier, OnlyFiles: !c.AllowEmpty, RangeRows: c.Database.rangeRows}
	p.Request.AsOf, err = invoice.ParseDate(c.AsOf)
	wrong.add("--as-of", err)
	p.Settings = c.settings(&wrong, p.Request.AsOf, given)
	p.Options = ingest.Options{
		Format: c.Format, Carrier: c.Carrier,
		Options: sheet.Options{DateOrder: c.DateOrder, DecimalMark: c.DecimalMark, Account: c.Account, Encoding: c.Encoding},
	}
	p.Options.Map, err = ingest.LoadMap(c.Columns)
	wrong.add("--columns", err)
	p.Options.Entries, err = ingest.LoadEntries(c.Carriers)
	wrong.add("--carriers", err)
	p.Database, err = c.Database.config()
	if err := errors.Join(append(wrong, p.Options.Validate(), err)...); err != nil {
		return p, usageError(err)
	}
	if c.NoStore {
		p.Mode = evaluate.Isolated
	} else if isFuture(p.Request.AsOf) || c.onlyReads() {
		p.Mode = evaluate.DryRun
	}
	return p, nil
}

// onlyReads reports whether the run is just a report on what is stored.
func (c *runCommand) onlyReads() bool { return len(c.Files) == 0 && !c.Save && !c.Settle }

func (c *runCommand) settings(wrong *problems, asOf invoice.Date, given func(flag string) bool) (o evaluate.Overrides) {
	_, err := time.LoadLocation(c.Timezone)
	wrong.require(err == nil && c.Timezone != "Local", fmt.Sprintf("--timezone is %q: use an IANA name such as America/Chicago", c.Timezone))
	wrong.require(c.KeyTTL > 0, "--key-ttl (WAYBILL_KEY_TTL) must be a positive duration, such as 24h")
	wrong.require(c.Grace >= -1 && c.Grace <= 366, "--grace must be 0 to 366 days")
	if given("timezone") {
		o.Timezone = &c.Timezone
	}
	if given("key-ttl") {
		o.KeyTTL = &c.KeyTTL
	}
	if c.Grace >= 0 {
		o.GraceDays = &c.Grace
	}
	if c.Since != "" {
		since, err := invoice.ParseDate(c.Since)
		if o.Since = &since; c.Since != "all" {
			wrong.add("--since", err)
		}
		wrong.require(since <= asOf, "--since must not be after --as-of")
	}
	if c.Rules != "" {
		all, err := evaluate.LoadRules(c.Rules)
		rules, listed := all[c.Carrier]
		// A misspelt name would silently mean no tolerances and no deadlines.
		if err == nil && !listed {
			err = fmt.Errorf("there is no carriers.%s, only %s: add it, `%[1]s: {}` for none",
				c.Carrier, strings.Join(slices.Sorted(maps.Keys(all)), ", "))
		}
		wrong.add("--rules", err)
		o.Rules = &rules
	}
	return o
}

// givenFlags returns a test of whether a flag is on the command line or in the environment.
func givenFlags(k *kong.Context, getenv func(string) string) func(flag string) bool {
	given := make(map[string]bool)
	for _, step := range k.Path {
		if step.Flag != nil && !step.Resolved {
			given[step.Flag.Name] = true
		}
	}
	given["key-ttl"] = given["key-ttl"] || getenv("WAYBILL_KEY_TTL") != ""
	return func(flag string) bool { return given[flag] }
}

// isFuture reports whether a day has not begun in any time zone. Such a day must be evaluated as a
// dry run, or every run before it would be a look-back.
func isFuture(day invoice.Date) bool { return day > invoice.DateOf(time.Now(), time.UTC)+1 }
