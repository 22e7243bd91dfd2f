package root

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"slices"
	"time"

	"waybill/app/cli/api"
	"waybill/app/cli/worker"
	"waybill/carrier"
	"waybill/carrier/carrierverify"
	"waybill/carrier/catalog"
	"waybill/carrier/connector"
	"waybill/internal/command"
	"waybill/internal/durable"
	"waybill/internal/kafka"
	"waybill/storage/document"
)

// doctorCommand requires no setting, so that a missing one is reported together with the other problems.
type doctorCommand struct {
	DatabaseURL string            `env:"DATABASE_URL" placeholder:"URL" help:"Postgres connection URL."`
	DBPooler    string            `name:"db-pooler" env:"WAYBILL_DB_POOLER" default:"none" enum:"none,transaction" help:"none, or transaction for PgBouncer in transaction mode."`
	Carriers    string            `env:"WAYBILL_CARRIERS" placeholder:"FILE" help:"Path of carriers.yaml."`
	Timeout     time.Duration     `default:"15s" help:"Time limit for the database, for Kafka and for each carrier."`
	Durability  durable.Settings  `embed:""`
	Storage     document.Settings `embed:""`
	Kafka       kafka.Settings    `embed:""`
}

// Help is shown by --help.
func (doctorCommand) Help() string {
	return "Buys nothing and leaves nothing behind. It tries a purchase's database statements in a transaction that it rolls back, " +
		"and writes and deletes a test object in the stores that this database owns. " +
		"Exits with status 1 if a check fails; warnings do not affect the status."
}

// Run runs every check.
func (c doctorCommand) Run(p *command.Process) error {
	r := &report{out: p.Stdout}
	checkSettings(p, r)
	c.checkDatabase(p, r)
	c.withDatabase(p, r, checkLocks)
	c.withDatabase(p, r, c.checkConnections)
	c.withDatabase(p, r, c.checkStatements)
	c.withDatabase(p, r, c.checkProcesses)
	c.checkStorage(p, r)
	c.withDatabase(p, r, c.checkArchive)
	c.checkKafka(p, r)
	if carriers := c.checkCarriers(p, r); carriers != nil {
		c.checkGoLive(p, r, carriers)
	}
	if r.failed > 0 {
		return fmt.Errorf("%d of %d checks failed", r.failed, r.total)
	}
	return nil
}

// checkSettings reads the environment as the API and a worker do. The two required settings have checks of their own.
func checkSettings(p *command.Process, r *report) {
	getenv := func(name string) string {
		return cmp.Or(map[string]string{"DATABASE_URL": "postgres://", "WAYBILL_CARRIERS": carriersFile}[name], p.Getenv(name))
	}
	r.check("API settings", api.CheckSettings(p.Ctx, getenv), "No API starts until this is corrected.")
	r.check("worker settings", worker.CheckSettings(p.Ctx, getenv), "No worker starts until this is corrected.")
	fmt.Fprint(r.out, "note  settings and secrets are read from this command's environment, and a running API or worker may have others\n"+
		"      To check a service's console, TLS, privileges, timeouts, pool, storage and Kafka, run this command with its settings.\n")
}

// checkCarriers returns nil if the file cannot be loaded.
func (c doctorCommand) checkCarriers(p *command.Process, r *report) *catalog.Catalog {
	if c.Carriers == "" {
		r.check("configuration", errors.New("WAYBILL_CARRIERS is not set"), `Set it to the path of carriers.yaml. "waybill init" writes one.`)
		return nil
	}
	carriers, err := catalog.Load(c.Carriers, p.Getenv)
	if !r.check("configuration", err, "No API or worker starts until this is corrected.") {
		return nil
	}
	checkTiming(carriers, p.Getenv, r)
	for _, name := range carriers.Names() {
		err := probe(p, carriers, name, c.Timeout)
		remedy := "Check that the carrier is reachable, and that the credentials are for the right environment: sandbox or production."
		if _, refused := errors.AsType[*carrier.AccountError](err); refused {
			remedy = "The account buys no labels until this is resolved." // The error has the specific remedy.
		}
		if err != nil {
			err = errors.New(carrier.Sanitise(err.Error()))
		}
		r.check("carrier "+name, err, remedy)
		if mayMissPhone(carriers, name) {
			r.warn("sender at "+name, missingPhone, missingPhoneRemedy)
		}
	}
	checkMethods(carriers, r)
	return carriers
}

// checkMethods must follow the probes, which tell the catalog what each connector offers.
func checkMethods(carriers *catalog.Catalog, r *report) {
	undeclared := func(c catalog.Choice) bool {
		account, _ := carriers.Carrier(c.Carrier)
		return connector.Undeclared(account)
	}
	for _, m := range carriers.Methods() {
		if err := carriers.CheckMethod(m.Name); err != nil {
			r.check("method "+m.Name, err, "Orders skip such a choice. Correct the method in carriers.yaml.")
			continue
		}
		r.advise("method "+m.Name, !slices.ContainsFunc(m.Choices, undeclared), "a connector has not responded, so its choice was not checked",
			"Orders skip that choice meanwhile. Start the connector, and run this command again.")
	}
}

// probe tests an account's credentials with a request that buys nothing.
func probe(p *command.Process, carriers *catalog.Catalog, name string, limit time.Duration) error {
	account, _ := carriers.Carrier(name)
	if err := carrierverify.Probe(p.Ctx, account, limit, p.Stderr); err != nil {
		return err
	}
	if carriers.Settings(name).Tracking.DailyRequests > 0 && !connector.Offers(account, connector.Tracking) {
		return errors.New("carriers.yaml has a tracking section, but the connector does not declare the operation tracking")
	}
	return nil
}

// report prints one line per check, followed by the remedy for a problem.
type report struct {
	out           io.Writer
	total, failed int

	// noDatabase is true once the connection has failed. Later checks then skip it, because each would wait for its own timeout.
	noDatabase bool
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

// advise is check for a problem that is only a warning.
func (r *report) advise(name string, passed bool, problem, remedy string) {
	if passed {
		r.check(name, nil, "")
	} else {
		r.warn(name, problem, remedy)
	}
}
