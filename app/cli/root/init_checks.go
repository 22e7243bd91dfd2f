package root

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"time"

	"waybill/carrier"
	"waybill/carrier/carrierkind"
	"waybill/carrier/catalog"
	"waybill/internal/command"
	"waybill/internal/service"
	"waybill/migrations"
)

// checkTimeout limits each of init's first requests to the database and the carrier.
const checkTimeout = 15 * time.Second

// check tries all the answers, and changes nothing.
func (c *initCommand) check(p *command.Process) error {
	for _, s := range c.sections(p.Getenv) {
		if err := s.check(p); err != nil {
			return err
		}
	}
	return nil
}

// checkDatabase accepts an empty database, and one that has the current schema and no orders. Another installation's
// orders would be replayed, or would be bought from the new account.
func (c *initCommand) checkDatabase(p *command.Process) error {
	ctx, cancel := context.WithTimeout(p.Ctx, checkTimeout)
	defer cancel()
	pool, err := service.Database{DatabaseURL: c.DatabaseURL}.Open(ctx)
	if err != nil {
		return wrongAnswerError{fmt.Errorf("%w\nCheck the database's URL. The server must be running, and the database must exist", err)}
	}
	defer pool.Close()
	var used bool
	if err := pool.QueryRow(ctx, `SELECT to_regclass('label_intents') IS NOT NULL`).Scan(&used); err != nil || !used {
		return err
	}
	if err := migrations.Check(ctx, pool); err != nil {
		return wrongAnswerError{err}
	}
	if err := pool.QueryRow(ctx, `SELECT EXISTS (SELECT FROM all_intents)`).Scan(&used); err != nil || !used {
		return err
	}
	return wrongAnswerError{errors.New("this database already holds the orders of an installation. Use an empty database. " +
		"To run that installation on another host, copy its waybill.env and carriers.yaml instead")}
}

// checkAccount tests the entry and its credentials, without the sender.
func (c *initCommand) checkAccount(p *command.Process) error {
	alone := *c
	alone.Sender, alone.Account.Currency = initSender{}, cmp.Or(c.Account.Currency, "USD")
	carriers, err := alone.loadCarriers()
	if err != nil {
		return err
	}
	return c.judgeProbe(p, probe(p, carriers, carriers.DefaultCarrier, checkTimeout))
}

// judgeProbe tolerates a carrier that cannot be reached at its usual address, because an installation may be
// prepared on a host without access to it.
func (c *initCommand) judgeProbe(p *command.Process, err error) error {
	refusal, _ := errors.AsType[*carrier.AccountError](err)
	switch {
	case err == nil:
	case c.Account.Kind == carrierkind.Connector:
		return wrongAnswerError{fmt.Errorf("the connector cannot be used: %s. Check that it is running at --base-url, and that it expects the secret in %s",
			carrier.Sanitise(err.Error()), c.kind().Secret.Name)}
	case refusal != nil && refusal.Fault == carrier.BadCredentials:
		return wrongAnswerError{fmt.Errorf("%s refused the account: %s", c.kind().Title, carrier.Sanitise(err.Error()))}
	case refusal != nil:
		fmt.Fprintf(p.Stderr, "warning: the account cannot buy labels at present: %s\n", carrier.Sanitise(err.Error()))
	case c.Account.BaseURL != "":
		return fmt.Errorf("--base-url does not work: %s. Check that the server is running, and that the URL has the API's path, "+
			"such as /easypost/v2 or /ups at the simulator", carrier.Sanitise(err.Error()))
	default:
		fmt.Fprintf(p.Stderr, "warning: the credentials could not be checked: %s\n", carrier.Sanitise(err.Error()))
	}
	return nil
}

func (c *initCommand) checkSender(p *command.Process) error {
	carriers, err := c.loadCarriers()
	if err == nil && mayMissPhone(carriers, carriers.DefaultCarrier) {
		fmt.Fprintf(p.Stderr, "warning: %s. %s\n", missingPhone, missingPhoneRemedy)
	}
	return err
}

// fileLocation matches what an error of the catalog says about a place in the file.
var fileLocation = regexp.MustCompile(`(?m)^(.*carriers\.yaml: )?(line \d+: )?(account "\w+": )?`)

// loadCarriers loads the carriers file that the answers would produce.
func (c *initCommand) loadCarriers() (*catalog.Catalog, error) {
	dir, err := os.MkdirTemp("", "waybill-init-")
	if err != nil {
		return nil, err
	}
	defer func() { _ = os.RemoveAll(dir) }()
	path := filepath.Join(dir, carriersFile)
	if err := os.WriteFile(path, []byte(c.carriersYAML()), 0o600); err != nil {
		return nil, err
	}
	carriers, err := catalog.Load(path, func(string) string { return c.secret })
	if err != nil {
		text := strings.ReplaceAll(fileLocation.ReplaceAllString(err.Error(), ""), "default_ship_from:", "the sender's")
		return nil, wrongAnswerError{errors.New(text)}
	}
	return carriers, nil
}
