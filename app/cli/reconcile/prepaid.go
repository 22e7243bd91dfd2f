package reconcile

import (
	"fmt"

	"waybill/internal/command"
	"waybill/reconcile/books"
)

type prepaidCommand struct {
	Carrier  string        `placeholder:"NAME" help:"Only this carrier's accounts."`
	Database databaseFlags `embed:""`
}

// Run prints one row per account, currency and month.
func (c *prepaidCommand) Run(p *command.Process, x *exit) error {
	return x.with(p.Ctx, c.Database.forReading().withBooks(p.Ctx, func(b books.Books) error {
		months, err := b.PrepaidStatement(p.Ctx, c.Carrier)
		if err != nil {
			return err
		}
		if len(months) > 0 {
			fmt.Fprintln(p.Stderr, "Balances start at zero on the day in counted_since. Add the account's balance before that day to compare them with the carrier's.")
		}
		return books.WritePrepaid(p.Stdout, months)
	}))
}
