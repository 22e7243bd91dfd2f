package root

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"reflect"
	"strings"

	"github.com/jackc/pgx/v5/pgxpool"

	"waybill/app/caller"
	"waybill/app/cli/oneshot"
	"waybill/app/firstorder"
	"waybill/carrier"
	"waybill/carrier/carrierkind"
	"waybill/carrier/catalog"
	"waybill/internal/command"
	"waybill/internal/service"
	"waybill/migrations"
	"waybill/storage/audit"
	"waybill/webhook"
)

type initCommand struct {
	Dir         string `arg:"" default:"." type:"path" help:"Folder to write to (default: the current one)."`
	DatabaseURL string `env:"DATABASE_URL" placeholder:"postgres://USER:PASSWORD@HOST/NAME" help:"Postgres connection URL of an empty database."`

	Account initAccount `embed:"" group:"Account"`
	Sender  initSender  `embed:"" group:"Sender" prefix:"sender-"`

	// secret has no flag, because other users can see a process's arguments.
	secret string
	zone   initZone

	// sandboxAnswer is empty until the user has chosen between the sandbox and production.
	sandboxAnswer string
}

// initAccount is the entry that init writes to carriers.yaml.
type initAccount struct {
	Kind     string            `name:"carrier" placeholder:"KIND" help:"The kind of account: easypost, easyship, fedex, shipengine, ups, usps, http for a connector, or sim."`
	Number   string            `name:"account" placeholder:"NUMBER" help:"The account number, as on the carrier's invoices."`
	Options  map[string]string `name:"option" mapsep:"none" placeholder:"NAME=VALUE" help:"An option of this kind, such as client_id=abc. May be repeated."`
	Sandbox  bool              `help:"Use the carrier's test environment, and refuse a production key."`
	Currency string            `placeholder:"CODE" help:"The currency that the account is billed in (default USD for a sender in the US)."`
	BaseURL  string            `name:"base-url" placeholder:"URL" help:"The address of the carrier's API, if it is not the usual one, or of the connector."`
}

// initSender is the default_ship_from that init writes to carriers.yaml.
type initSender struct {
	Name       string `yaml:"name,omitempty" placeholder:"TEXT" help:"The person or department that ships."`
	Company    string `yaml:"company,omitempty" placeholder:"TEXT" help:"The company."`
	Street     string `yaml:"street1,omitempty" placeholder:"TEXT" help:"The street and number."`
	Street2    string `yaml:"street2,omitempty" name:"street2" placeholder:"TEXT" help:"The suite or unit."`
	City       string `yaml:"city,omitempty" placeholder:"TEXT" help:"The city."`
	State      string `yaml:"state,omitempty" placeholder:"CODE" help:"The state or province."`
	PostalCode string `yaml:"postal_code,omitempty" placeholder:"CODE" help:"The postal code."`
	Country    string `yaml:"country,omitempty" placeholder:"CODE" help:"The country's two-letter code (default US)."`
	Phone      string `yaml:"phone,omitempty" placeholder:"NUMBER" help:"The phone number. FedEx, Easyship, some resold carriers and most exports need one."`
	Email      string `yaml:"email,omitempty" placeholder:"ADDRESS" help:"The email address. Easyship needs one."`
}

// Help is shown by --help.
func (*initCommand) Help() string {
	return "On a terminal, init asks for whatever the flags leave out. Otherwise it reads the account's secret from " +
		"the variable that it will be stored in, such as EASYPOST_API_KEY or UPS_CLIENT_SECRET. " +
		"Without a terminal and without --carrier, it only writes starter files. It never replaces a file that you have changed."
}

// Run sets up an installation, or writes the starter files if it has no answers and cannot ask.
func (c *initCommand) Run(p *command.Process) error {
	var err error
	changed, terminal := c.changedFile(), isTerminal(p)
	switch hasFlags := !reflect.ValueOf(c.Account).IsZero() || c.Sender != (initSender{}); {
	case !hasFlags && (changed != "" || !terminal):
		return c.writeStarter(p.Stdout)
	case changed != "":
		return fmt.Errorf("%s holds your settings, so nothing was changed. To add an account, edit carriers.yaml. "+
			"To start again, use an empty folder", changed)
	case terminal:
		err = c.interview(p)
	default:
		if err = c.takeFlags(p.Getenv); err == nil {
			err = c.check(p)
		}
	}
	if err != nil {
		return err
	}
	return c.install(p)
}

// install creates the tables, the first key and the files. The files come last, so init can be repeated after a failure.
func (c *initCommand) install(p *command.Process) error {
	carriers, err := c.loadCarriers()
	if err != nil {
		return err
	}
	if err := c.prepareFolder(p.Stdout); err != nil {
		return err
	}
	defer c.warnOfPrivateFiles(p.Stdout)
	database := service.Database{DatabaseURL: c.DatabaseURL}
	fmt.Fprintf(p.Stdout, "Using %s.\n", database.Describe())
	if err := migrations.Migrate(p.Ctx, c.DatabaseURL); err != nil {
		return fmt.Errorf("creating the tables: %w", err)
	}
	fmt.Fprintln(p.Stdout, "The database is ready.")
	c.chooseZone(p.Stdout)
	replace := []string{carriersFile, envFile}
	var isNew bool
	err = oneshot.WithPool(p, database, func(pool *pgxpool.Pool) error {
		if unchanged, err := c.isUnchanged(reconcileFile); err == nil && unchanged {
			replace = append(replace, reconcileFile)
			if err := c.saveZone(p.Ctx, pool); err != nil {
				return err
			}
		}
		keys := caller.New(pool, p.Now)
		existing, err := keys.List(p.Ctx)
		if err != nil {
			return err
		}
		if isNew = len(existing) == 0; isNew {
			return c.createFirstKey(p, keys)
		}
		fmt.Fprintln(p.Stdout, `It already has API keys, so none was created. "waybill keys create" makes another.`)
		fmt.Fprintln(p.Stdout, "If you have set it up in another folder, copy your settings from there, such as spend limits, TLS and "+
			webhook.KeysVariable+". The new files have none of them.")
		return nil
	})
	if err != nil {
		return err
	}
	if err := c.writeFiles(p.Stdout, c.addEncryptionKey(c.configuredFiles(), isNew), replace...); err != nil {
		return err
	}
	c.printNextSteps(p, carriers)
	return nil
}

func (c *initCommand) printNextSteps(p *command.Process, carriers *catalog.Catalog) {
	start, key, cost := "waybill api serve & waybill worker &", "$(cat "+keyFile+")", "It is a free test label"
	if c.Dir == packageDir {
		start, key = "systemctl enable --now waybill-api waybill-worker waybill-reconcile.timer", "$(sudo cat "+keyFile+")"
	}
	if carriers.IsProduction(carriers.DefaultCarrier) {
		cost = "The carrier charges for it, so void it afterwards"
	} else if !c.Account.Sandbox {
		cost = "It is free if the account is a sandbox or the simulator"
	}
	order := firstorder.Command(carriers, "http://127.0.0.1:8080", key, c.quoteServices(p, carriers))
	if strings.Contains(order, firstorder.UnknownService) {
		order += "\n\nThe carrier gave no quote, so replace " + firstorder.UnknownService + " with one of its service codes."
	}
	fmt.Fprintf(p.Stdout, `
Next, in %s, start the API and a worker:

  %s

Then buy a label to your own address. %s:

  %s

The console is at http://127.0.0.1:8080/console, and the API reference at http://127.0.0.1:8080/docs.
"waybill doctor" lists what remains before going live.
`, c.Dir, start, cost, order)
}

// quoteServices returns the services that the carrier offers for the first order, cheapest first. It ignores
// errors, because the installation is complete without a quote.
func (c *initCommand) quoteServices(p *command.Process, carriers *catalog.Catalog) (codes []string) {
	ctx, cancel := context.WithTimeout(p.Ctx, checkTimeout)
	defer cancel()
	name := carriers.DefaultCarrier
	if c.Account.Kind == carrierkind.Connector {
		_ = probe(p, carriers, name, checkTimeout) // This loads the connector's services and formats.
	}
	account, _ := carriers.Carrier(name)
	shipment, _, _ := carriers.Normalize(name, firstorder.Shipment(carriers), "", p.Now())
	rates, _ := account.(carrier.Rater).Rates(ctx, shipment)
	for _, rate := range rates {
		codes = append(codes, rate.Service)
	}
	return codes
}

// createFirstKey gives a new installation a key with every scope.
func (c *initCommand) createFirstKey(p *command.Process, keys *caller.Keys) error {
	path := filepath.Join(c.Dir, keyFile)
	// The file is opened first, so that no key exists that could not be saved.
	file, err := os.OpenFile(filepath.Clean(path), os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if errors.Is(err, os.ErrExist) {
		return fmt.Errorf("%s holds the key of another database. Move it away, and run init again", path)
	} else if err != nil {
		return err
	}
	key, err := keys.Create(audit.Flags{}.Context(p.Ctx), "admin", caller.AllScopes(), 0)
	if err != nil {
		return errors.Join(fmt.Errorf("creating an API key: %w", err), file.Close(), os.Remove(path))
	}
	_, err = fmt.Fprintln(file, key.Reveal())
	if err = errors.Join(err, file.Close()); err != nil {
		return err
	}
	fmt.Fprintln(p.Stdout, "created", path, "(an API key with every scope, which also signs in to the console)")
	return nil
}
