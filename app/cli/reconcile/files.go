package reconcile

import (
	"fmt"
	"strings"

	"github.com/alecthomas/kong"

	"waybill/internal/command"
	"waybill/reconcile/books"
	"waybill/reconcile/store"
)

type filesCommand struct {
	List     listFilesCommand `cmd:"" help:"List imported files, newest first."`
	Withdraw withdrawCommand  `cmd:"" help:"Stop counting a file that was imported by mistake, even if its source still has it."`
	Restore  withdrawCommand  `cmd:"" help:"Count a withdrawn file again."`
}

type listFilesCommand struct {
	Carrier  string        `placeholder:"NAME" help:"Only this carrier's files."`
	Database databaseFlags `embed:""`
}

// Run prints one file per line.
func (c *listFilesCommand) Run(p *command.Process, x *exit) error {
	return x.with(p.Ctx, c.Database.forReading().withBooks(p.Ctx, func(b books.Books) error {
		filter := store.FileFilter{Carrier: c.Carrier}
		printRow(p.Stderr, "file_id", "state", "received", "carrier", "name", "lines", "rejected_rows", "invoices", "actor", "why")
		for filter.Limit = store.MaxLimit; ; {
			page, err := b.Files(p.Ctx, filter)
			for _, f := range page.Items {
				printRow(p.Stdout, f.ID, fileState(f), f.Received, strings.Join(f.Carriers, ","), f.Name, f.Lines, f.Rejected,
					strings.Join(f.Invoices, ","), f.Actor, f.Why)
			}
			if filter.Cursor = page.Next; err != nil || page.Next == "" {
				return err
			}
		}
	}))
}

func fileState(f store.StoredFile) string {
	if f.Withdrawn {
		return "withdrawn"
	}
	return "active"
}

// withdrawCommand withdraws or restores, according to its name.
type withdrawCommand struct {
	File     string        `arg:"" help:"An id from files list, or the file's name if only one has it."`
	Why      string        `required:"" placeholder:"TEXT" help:"The reason, such as 'belongs to another company'."`
	Actor    actorFlag     `embed:""`
	Database databaseFlags `embed:""`
}

// Run records the change and updates the findings and totals.
func (c *withdrawCommand) Run(p *command.Process, k *kong.Context, x *exit) error {
	return x.with(p.Ctx, c.Database.withBooks(p.Ctx, func(b books.Books) error {
		out, err := b.Withdraw(p.Ctx, store.Withdrawal{File: c.File, Restore: k.Selected().Name == "restore", Actor: c.Actor.name(), Why: c.Why})
		if err != nil {
			return err
		}
		verb := "is now"
		if !out.Changed {
			verb = "was already"
		}
		fmt.Fprintf(p.Stderr, "%s (%s) %s %s.\n", out.File.Name, out.File.ID, verb, fileState(out.File))
		if out.Stale != nil {
			fmt.Fprintf(p.Stderr, "Findings and totals change at the next run: %v\n", out.Stale)
		}
		return nil
	}))
}
