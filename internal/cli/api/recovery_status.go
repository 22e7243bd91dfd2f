package api

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"time"

	"waybill/internal/cli/oneshot"
	"waybill/internal/platform/command"
	"waybill/internal/platform/service"
	"waybill/outbox"
)

type recoveryStatusCommand struct {
	service.Database `embed:""`
}

// Run prints the status. It changes nothing.
func (c recoveryStatusCommand) Run(p *command.Process) error {
	return oneshot.WithOutbox(p, c.Database, outbox.Config{}, func(box *outbox.Outbox) error {
		question, err := box.LineageQuestion(p.Ctx)
		if err != nil {
			return err
		}
		if question != "" {
			fmt.Fprintf(p.Stdout, "Purchases are stopped: %s.\nRun \"recovery begin\" after a restore, or \"recovery dismiss\" if nothing was lost.\n\n", question)
		}
		status, err := box.RecoveryStatus(p.Ctx)
		switch {
		case errors.Is(err, outbox.ErrNoRecovery):
			fmt.Fprintln(p.Stdout, "No recovery has been begun.")
			return nil
		case err != nil:
			return err
		}
		return printRecovery(p.Stdout, status)
	})
}

func printRecovery(out io.Writer, s outbox.RecoveryStatus) error {
	stamp := func(t time.Time) string { return t.UTC().Format(time.RFC3339) }
	state := "is open"
	if s.EndedAt != nil {
		state = "ended at " + stamp(*s.EndedAt)
	}
	fmt.Fprintf(out, "The recovery of changes since %s %s. %s began it at %s.\n\n", stamp(s.LostSince), state, s.BeganBy, stamp(s.BeganAt))
	table := command.NewTable(out)
	for _, row := range []struct {
		name  string
		count int
	}{
		{"Labels recovered", s.Recovered},
		{"Orders repeated under their key", s.Repeated},
		{"New labels bought", s.Bought},
		{"Orders ended without a label", s.Unlabelled},
		{"Orders being resolved", s.Unfinished},
		{"Orders that need manual review", s.InReview},
		{"Lookups still to make", s.Checks},
		{"Parcels that need attention", len(s.Problems) + s.MoreProblems},
	} {
		table.Row(row.name, row.count)
	}
	if len(s.Problems) > 0 {
		fmt.Fprintln(table, "\nPROBLEM\tSHOP\tORDER\tPARCEL\tVERSION\tCARRIER\tTRACKING NO\tREMEDY")
	}
	for _, p := range s.Problems {
		remedy := "have the caller repeat this version"
		if p.Kind == outbox.TwoLiveLabels {
			remedy = "void it unless the caller still uses it"
		}
		table.Row(p.Kind, cmp.Or(p.Parcel.Shop, "-"), p.Parcel.Order(),
			p.Parcel.ParcelNo, p.Parcel.LabelVersion, p.Carrier, cmp.Or(p.TrackingNo, "-"), remedy)
	}
	if s.MoreProblems > 0 {
		fmt.Fprintf(table, "and %d more\n", s.MoreProblems)
	}
	for _, account := range s.Removed {
		fmt.Fprintf(table, "\nThe account %s was removed after the backup, so its labels cannot be found. Configure it again.\n", account)
	}
	if s.Settled() {
		fmt.Fprintln(table, "\nNothing remains that Waybill knows of. Reconcile the carriers' charges to find orders that were not repeated.")
	}
	return table.Flush()
}
