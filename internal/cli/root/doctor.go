package root

import (
	"context"
	"errors"
	"fmt"
	"io"
	"time"

	"waybill/carrier"
	"waybill/carrier/catalog"
	"waybill/document/s3"
	"waybill/internal/platform/command"
	"waybill/internal/platform/kafka"
)

// doctorCommand requires no setting, so that a missing one is reported together with the other problems.
type doctorCommand struct {
	DatabaseURL string         `env:"DATABASE_URL" placeholder:"URL" help:"Postgres connection URL."`
	DBPooler    string         `name:"db-pooler" env:"WAYBILL_DB_POOLER" default:"none" enum:"none,transaction" help:"none, or transaction for PgBouncer in transaction mode."`
	Carriers    string         `env:"WAYBILL_CARRIERS" placeholder:"FILE" help:"Path of carriers.yaml."`
	Timeout     time.Duration  `default:"15s" help:"Time limit for the database, for Kafka and for each carrier."`
	Storage     s3.Settings    `embed:""`
	Kafka       kafka.Settings `embed:""`
}

// Help is shown by --help.
func (doctorCommand) Help() string {
	return "Changes nothing and buys nothing. Exits with status 1 if a check fails; warnings do not affect the status."
}

// Run runs every check.
func (c doctorCommand) Run(p *command.Process) error {
	r := &report{out: p.Stdout}
	c.checkDatabase(p.Ctx, r)
	c.withDatabase(p, r, c.checkProcesses)
	c.checkStorage(p, r)
	c.withDatabase(p, r, c.checkArchive)
	c.checkKafka(p, r)
	c.checkCarriers(p, r)
	if r.failed > 0 {
		return fmt.Errorf("%d of %d checks failed", r.failed, r.total)
	}
	return nil
}

func (c doctorCommand) checkCarriers(p *command.Process, r *report) {
	if c.Carriers == "" {
		r.check("configuration", errors.New("WAYBILL_CARRIERS is not set"), `Set it to the path of carriers.yaml. "waybill init" writes one.`)
		return
	}
	carriers, err := catalog.Load(c.Carriers, p.Getenv)
	if !r.check("configuration", err, `Correct the file. "waybill init" writes an example for each carrier.`) {
		return
	}
	checkTiming(carriers, p.Getenv, r)
	for _, name := range carriers.Names() {
		account, _ := carriers.Carrier(name)
		prober, ok := account.(carrier.Prober)
		if !ok {
			r.warn("carrier "+name, "this carrier has no credential check", "Buy a test label.")
			continue
		}
		ctx, cancel := context.WithTimeout(p.Ctx, c.Timeout)
		err := prober.Probe(ctx)
		cancel()
		if err != nil {
			err = errors.New(carrier.Sanitise(err.Error()))
		}
		r.check("carrier "+name, err, "Check that its base_url is reachable, and that its secret is valid for that URL.")
	}
}

// report prints one line per check, followed by the remedy for a problem.
type report struct {
	out           io.Writer
	total, failed int
}

func (r *report) check(name string, err error, remedy string) (passed bool) {
	r.total++
	if err != nil {
		r.failed++
		fmt.Fprintf(r.out, "FAIL  %s: %v\n      %s\n", name, err, remedy)
		return false
	}
	fmt.Fprintf(r.out, "ok    %s\n", name)
	return true
}

func (r *report) warn(name, problem, remedy string) {
	r.total++
	fmt.Fprintf(r.out, "warn  %s: %s\n      %s\n", name, problem, remedy)
}
