package worker

import (
	"errors"
	"fmt"
	"strings"
	"time"

	"waybill/carrier"
	"waybill/carrier/carrierverify"
	"waybill/carrier/catalog"
	"waybill/carrier/connector"
	"waybill/internal/command"
)

// checkCarriers asks every carrier in carriers.yaml for something harmless: it proves that the file, the
// credentials and the way to the carrier are right, and buys nothing.
type checkCarriers struct {
	Carriers string        `env:"WAYBILL_CARRIERS" required:"" placeholder:"FILE" help:"Path of carriers.yaml."`
	Timeout  time.Duration `default:"15s" placeholder:"DURATION" help:"Timeout per carrier (default ${default})."`
}

// errUnreachable ends the command with status 1; what is wrong stands in the table.
var errUnreachable = errors.New("not every carrier can be reached with its credentials")

// Run prints a line for each carrier. It can be repeated at any time, beside a worker too.
func (c checkCarriers) Run(p *command.Process) error {
	carriers, err := catalog.Load(c.Carriers, p.Getenv)
	if err != nil {
		return fmt.Errorf("WAYBILL_CARRIERS: %w", err)
	}
	table := command.NewTable(p.Stdout, "CARRIER", "ACCOUNT", "AFTER AN UNKNOWN", "RESULT")
	var failed error
	for _, name := range carriers.Names() {
		one, _ := carriers.Carrier(name)
		result := "ok"
		if err := carrierverify.Probe(p.Ctx, one, c.Timeout, p.Stderr); err != nil {
			result, failed = carrier.Sanitise(err.Error()), errUnreachable
		} else if account, ok := one.(connector.Account); ok && len(account.Declared().Ignored) > 0 {
			result = carrier.Sanitise("ok, but Waybill ignores these parts of the declaration: " + strings.Join(account.Declared().Ignored, ", "))
		}
		table.Row(name, one.Account(), afterUnknown(one.Capabilities()), result)
	}
	return errors.Join(table.Flush(), failed)
}

// afterUnknown says what is done when nobody knows whether a label was bought.
func afterUnknown(c carrier.Capabilities) string {
	switch class := c.Class(0); {
	case class == carrier.Keyed && c.Key.Window > 0:
		return fmt.Sprintf("same key again, for %s", c.Key.Window-c.Key.Margin)
	case class == carrier.Keyed:
		return "same key again"
	case class == carrier.ByLookup:
		return fmt.Sprintf("look up, for %s", c.Lookup.QuietPeriod())
	case c.Search != nil && c.Search.Replace:
		return "search, then cancel and replace"
	case c.Search != nil:
		return "search, then review"
	default:
		return "needs review"
	}
}
