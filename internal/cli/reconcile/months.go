package reconcile

import (
	"fmt"
	"io"
	"text/tabwriter"
	"time"

	"waybill/carrier"
	"waybill/internal/finance"
	"waybill/internal/platform/command"
)

type closeCommand struct {
	Month    string        `arg:"" help:"The month, such as 2026-03."`
	Preview  bool          `help:"Show the figures, and close nothing."`
	Why      string        `placeholder:"TEXT" help:"A note."`
	Actor    actorFlag     `embed:""`
	Database databaseFlags `embed:""`
}

// Run closes the month and prints its ledger balances.
func (c *closeCommand) Run(p *command.Process, x *exit) error {
	return x.with(p.Ctx, c.Database.withBooks(p.Ctx, func(b finance.Books) error {
		month, err := finance.ParseMonth(c.Month)
		var journal finance.Journal
		var changed bool
		switch {
		case err != nil:
		case c.Preview:
			journal, err = b.Preview(p.Ctx, month)
		default:
			journal, changed, err = b.Close(p.Ctx, month, finance.Signature{Actor: c.Actor.name(), Why: c.Why})
		}
		switch {
		case err != nil:
			return err
		case changed:
			fmt.Fprintf(p.Stdout, "%s is closed. Export it with `waybill reconcile journal %[1]s`.\n", month)
		case journal.Closed != nil:
			fmt.Fprintf(p.Stdout, "%s was already closed by %s on %s.\n", month, journal.Closed.Actor, journal.Closed.ClosedAt.UTC().Format(time.DateOnly))
		default:
			fmt.Fprintf(p.Stdout, "Preview of %s. Nothing was closed.\n", month)
		}
		return printBalances(p.Stdout, journal.Balances)
	}))
}

func printBalances(to io.Writer, balances []finance.LedgerBalance) error {
	w := tabwriter.NewWriter(to, 0, 0, 2, ' ', tabwriter.AlignRight)
	for i, b := range balances {
		if i == 0 || b.Currency != balances[i-1].Currency {
			fmt.Fprintf(w, "\n%s\topening\tadjustments\tmonth\tclosing\t\n", b.Currency)
		}
		fmt.Fprint(w, b.Account, "\t")
		for _, cents := range []int64{b.Opening, b.Adjustments, b.Change, b.Closing} {
			fmt.Fprint(w, carrier.Money{Cents: cents, Currency: b.Currency}.Decimal(), "\t")
		}
		fmt.Fprintln(w)
	}
	return w.Flush()
}

type journalCommand struct {
	Month    string        `arg:"" help:"A closed month, such as 2026-03."`
	Preview  bool          `help:"Also accept the next month to close. Its journal can still change."`
	Database databaseFlags `embed:""`
}

// Run prints the journal as CSV.
func (c *journalCommand) Run(p *command.Process, x *exit) error {
	return x.with(p.Ctx, c.Database.forReading().withBooks(p.Ctx, func(b finance.Books) error {
		month, err := finance.ParseMonth(c.Month)
		if err != nil {
			return err
		}
		read := b.Journal
		if c.Preview {
			read = b.Preview
		}
		journal, err := read(p.Ctx, month)
		if err != nil {
			return err
		}
		return journal.WriteCSV(p.Stdout)
	}))
}

type monthsCommand struct {
	Database databaseFlags `embed:""`
}

// Run prints one closed month per line.
func (c *monthsCommand) Run(p *command.Process, x *exit) error {
	return x.with(p.Ctx, c.Database.forReading().withBooks(p.Ctx, func(b finance.Books) error {
		months, err := b.ClosedMonths(p.Ctx)
		printRow(p.Stderr, "month", "closed_at", "actor", "why")
		for _, m := range months {
			printRow(p.Stdout, m.Month, m.ClosedAt.UTC().Format(time.RFC3339), m.Actor, m.Why)
		}
		return err
	}))
}
