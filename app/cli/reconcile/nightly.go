package reconcile

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"waybill/carrier/invoice"
	"waybill/internal/command"
	"waybill/internal/loop"
	"waybill/reconcile/nightly"
	"waybill/reconcile/report"
)

type nightlyCommand struct {
	Config   string        `placeholder:"FILE" help:"The YAML file with sources and recipients (default: reconcile.yaml in the folder of WAYBILL_CARRIERS). See docs/finance/reconcile.md."`
	AsOf     string        `xor:"when" placeholder:"YYYY-MM-DD" help:"The last day whose labels and invoices count. Default: today."`
	At       string        `xor:"when" placeholder:"HH:MM" help:"Keep running: reconcile now, then daily at this time. For hosts without a timer."`
	Full     bool          `help:"Examine all history instead of what changed."`
	KeyTTL   time.Duration `name:"key-ttl" env:"WAYBILL_KEY_TTL" default:"24h" help:"How long the service keeps completed idempotency keys."`
	Database databaseFlags `embed:""`
}

// Run reconciles once, or daily until it is stopped.
func (c *nightlyCommand) Run(p *command.Process, x *exit, program Program) error {
	night, at, err := c.plan(p)
	if err != nil {
		return x.with(p.Ctx, usageError(err))
	}
	night.QuietTime = program.QuietTime
	for _, warning := range night.Config.Warnings() {
		fmt.Fprintln(p.Stderr, "warning:", warning)
	}
	zone := night.Config.Zone()
	for {
		if c.AsOf == "" {
			night.AsOf = invoice.DateOf(time.Now(), zone)
		}
		stopLog := night.Progress.Log(p.Stderr)
		summary, err := night.Run(p.Ctx)
		stopLog()
		fmt.Fprint(p.Stdout, summary)
		if c.At == "" {
			x.status = summary.ExitStatus
			return x.with(p.Ctx, err)
		}
		if loop.Sleep(p.Ctx, time.Until(nextRun(time.Now().In(zone), at))) != nil {
			return nil //nolint:nilerr // A signal is the normal way to stop.
		}
	}
}

func (c *nightlyCommand) plan(p *command.Process) (night nightly.Night, at time.Time, err error) {
	var wrong problems
	night = nightly.Night{KeyTTL: c.KeyTTL, Full: c.Full, Getenv: p.Getenv, Settle: c.Database.settler(c.KeyTTL, p.Stderr)}
	night.Progress, night.RangeRows = report.NewProgress(p.Stderr), c.Database.rangeRows
	path := cmp.Or(c.Config, filepath.Join(filepath.Dir(p.Getenv("WAYBILL_CARRIERS")), "reconcile.yaml"))
	if _, err = os.Stat(path); errors.Is(err, os.ErrNotExist) {
		err = fmt.Errorf(`%s does not exist. Name another file, or set up an installation with "waybill init", which writes one. `+
			`To check an invoice without it, use "waybill reconcile run"`, path)
	} else {
		night.Config, err = nightly.Load(path)
	}
	wrong.add("--config", err)
	if c.AsOf != "" {
		night.AsOf, err = invoice.ParseDate(c.AsOf)
		wrong.add("--as-of", err)
		wrong.require(!isFuture(night.AsOf), "--as-of must not be in the future")
	}
	at, err = time.Parse("15:04", c.At)
	wrong.require(err == nil || c.At == "", "--at must be a time such as 23:30")
	wrong.require(c.KeyTTL > 0, "--key-ttl (WAYBILL_KEY_TTL) must be a positive duration, such as 24h")
	night.Database, err = c.Database.config()
	return night, at, errors.Join(append(wrong, err)...)
}

// nextRun returns the first time after now at which the clock shows at's hour and minute.
func nextRun(now, at time.Time) time.Time {
	for day := now.Day(); ; day++ {
		if next := time.Date(now.Year(), now.Month(), day, at.Hour(), at.Minute(), 0, 0, now.Location()); next.After(now) {
			return next
		}
	}
}
