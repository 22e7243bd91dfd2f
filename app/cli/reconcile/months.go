package reconcile

import (
	"bufio"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"
	"text/tabwriter"
	"time"

	"golang.org/x/term"

	"waybill/carrier"
	"waybill/internal/command"
	"waybill/internal/loop"
	"waybill/reconcile/books"
	"waybill/reconcile/report"
)

type closeCommand struct {
	Month    string        `arg:"" help:"The month, such as 2026-03."`
	Preview  bool          `help:"Show the figures and the checklist, and close nothing."`
	Full     bool          `help:"Examine all history, instead of the month and what changed."`
	Yes      bool          `short:"y" help:"Do not ask for confirmation on a terminal."`
	Why      string        `placeholder:"TEXT" help:"A note."`
	Actor    actorFlag     `embed:""`
	Database databaseFlags `embed:""`
}

// Run closes the month, and prints its ledger balances and its checklist.
func (c *closeCommand) Run(p *command.Process, x *exit) error {
	var terminal io.Reader
	if !c.Yes && onTerminal(p) {
		terminal = os.Stdin
	}
	return x.with(p.Ctx, c.Database.withBooks(p.Ctx, func(b books.Books) error { return c.close(p, b, terminal) }))
}

// close reads a confirmation from terminal, unless that is nil.
func (c *closeCommand) close(p *command.Process, b books.Books, terminal io.Reader) error {
	b = withProgress(p, b)
	b.Full = c.Full
	month, err := books.ParseMonth(c.Month)
	var journal books.Journal
	var changed bool
	switch by := (books.Signature{Actor: c.Actor.name(), Why: c.Why}); {
	case err != nil:
	case c.Preview:
		journal, err = b.Preview(p.Ctx, month)
	case terminal != nil:
		journal, changed, err = b.Close(p.Ctx, month, by, func(j books.Journal) error { return confirmClose(p, j, terminal) })
	default:
		journal, changed, err = b.Close(p.Ctx, month, by, nil)
	}
	switch {
	case err != nil:
		return err
	case changed:
		fmt.Fprintf(p.Stdout, "%s is closed. Export it with `waybill reconcile journal %[1]s`.\n", month)
		if terminal != nil {
			return nil // The question showed the figures.
		}
	case journal.Closed != nil:
		fmt.Fprintf(p.Stdout, "%s was already closed by %s on %s.\n", month, journal.Closed.Actor, journal.Closed.ClosedAt.UTC().Format(time.DateOnly))
		journal.Warnings = nil
	default:
		fmt.Fprintf(p.Stdout, "Preview of %s. Nothing was closed.\n", month)
	}
	return printMonth(p, journal)
}

// onTerminal is false if the input or an output is redirected, so that a script is never asked.
func onTerminal(p *command.Process) bool {
	return !slices.ContainsFunc([]any{os.Stdin, p.Stdout, p.Stderr}, func(stream any) bool {
		file, ok := stream.(*os.File)
		return !ok || !term.IsTerminal(int(file.Fd()))
	})
}

func confirmClose(p *command.Process, j books.Journal, terminal io.Reader) error {
	fmt.Fprintf(p.Stdout, "Closing %s freezes these figures.\n", j.Month)
	if err := printMonth(p, j); err != nil {
		return err
	}
	if len(j.Warnings) > 0 {
		fmt.Fprintf(p.Stderr, "\nClose %s despite the warnings? [y/N] ", j.Month)
	} else {
		fmt.Fprintf(p.Stderr, "\nThe checklist found no problems. Close %s? [y/N] ", j.Month)
	}
	// A signal cannot interrupt a read from the terminal.
	line, err := loop.Await(p.Ctx, func() (string, error) { return bufio.NewReader(terminal).ReadString('\n') })
	if answer := strings.ToLower(strings.TrimSpace(line)); err != nil || answer != "y" && answer != "yes" {
		return usageError(fmt.Errorf("cancelled; %s was not closed", j.Month))
	}
	return nil
}

// printMonth prints the checklist on standard error, so that scripts read only the balances.
func printMonth(p *command.Process, j books.Journal) error {
	err := printBalances(p.Stdout, j.Balances)
	printWarnings(p.Stderr, j.Warnings)
	return err
}

func printBalances(to io.Writer, balances []books.LedgerBalance) error {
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

type monthsCommand struct {
	Database databaseFlags `embed:""`

	List   listMonthsCommand  `cmd:"" default:"withargs" help:"List the closed months."`
	Reopen reopenMonthCommand `cmd:"" help:"Reopen the latest closed month. Its journal is kept as an earlier revision."`
}

type listMonthsCommand struct {
	Reopened bool `help:"List the closes that were reopened instead, with their revisions."`
}

// Run prints one close per line.
func (c *listMonthsCommand) Run(p *command.Process, parent *monthsCommand, x *exit) error {
	return x.with(p.Ctx, parent.Database.forReading().withBooks(p.Ctx, func(b books.Books) error {
		list, header := b.ClosedMonths, []any{"month", "closed_at", "actor", "why"}
		if c.Reopened {
			list, header = b.ReopenedMonths, append(header, "revision", "reopened_at", "reopened_by", "reopened_why")
		}
		months, err := list(p.Ctx)
		printRow(p.Stderr, header...)
		for _, m := range months {
			row := []any{m.Month, m.ClosedAt.UTC().Format(time.RFC3339), m.Actor, m.Why}
			if r := m.Reopened; r != nil {
				row = append(row, m.Revision, r.At.UTC().Format(time.RFC3339), r.Actor, r.Why)
			}
			printRow(p.Stdout, row...)
		}
		return err
	}))
}

type reopenMonthCommand struct {
	Month string    `arg:"" help:"The latest closed month, such as 2026-03."`
	Why   string    `required:"" placeholder:"TEXT" help:"The reason, for the audit log."`
	Actor actorFlag `embed:""`
}

// Run reopens the month.
func (c *reopenMonthCommand) Run(p *command.Process, parent *monthsCommand, x *exit) error {
	return x.with(p.Ctx, parent.Database.withBooks(p.Ctx, func(b books.Books) error {
		month, err := books.ParseMonth(c.Month)
		if err != nil {
			return err
		}
		closed, changed, err := b.Reopen(p.Ctx, month, 0, books.Signature{Actor: c.Actor.name(), Why: c.Why})
		switch {
		case err != nil:
			return err
		case changed:
			fmt.Fprintf(p.Stdout, "%s is open again. If you imported its journal, reverse that import before you import the next one.\n", month)
		default:
			fmt.Fprintf(p.Stdout, "%s was already reopened by %s on %s.\n", month, closed.Reopened.Actor, closed.Reopened.At.UTC().Format(time.DateOnly))
		}
		fmt.Fprintf(p.Stdout, "Export the earlier journal with `waybill reconcile journal %s --revision %d`.\n", month, closed.Revision)
		return nil
	}))
}

// withProgress shows each phase on a terminal. Once an evaluation has taken a while, it also prints each step, which a log keeps.
func withProgress(p *command.Process, b books.Books) books.Books {
	const quietFor = 10 * time.Second
	began := b.Now()
	b.Progress = report.NewProgress(p.Stderr)
	b.OnStep = func(description string) {
		if b.Now().Sub(began) > quietFor {
			fmt.Fprintln(p.Stderr, description)
		}
	}
	return b
}
