package api

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"strings"
	"time"

	"waybill/internal/command"
	"waybill/internal/service"
	"waybill/outbox/recovery"
	"waybill/storage/lineage"
)

type recoveryStatusCommand struct {
	service.Database `embed:""`
}

// Run prints the status. It changes nothing.
func (c recoveryStatusCommand) Run(p *command.Process) error {
	return withRecovery(p, c.ForReading(), func(store recovery.Store) error {
		question, err := store.Question(p.Ctx)
		if err != nil {
			return err
		}
		if question != "" {
			fmt.Fprintf(p.Stdout, "Purchases are stopped: %s.\n%s\n\n", question, lineage.RemedyFor(question))
		}
		if question == "" {
			defer remindOfTakeOver(p, p.Stdout, c.ForReading())
			if err := printRestart(p, store); err != nil {
				return err
			}
		}
		status, err := store.Status(p.Ctx)
		switch {
		case errors.Is(err, recovery.ErrNone):
			fmt.Fprintln(p.Stdout, "No recovery has been begun.")
			if question == "" {
				fmt.Fprintln(p.Stdout, "Purchases are not being held.")
			}
			return nil
		case err != nil:
			return err
		}
		return printRecovery(p.Stdout, status)
	})
}

func printRestart(p *command.Process, store recovery.Store) error {
	restart, err := store.Restart(p.Ctx)
	if restart != nil {
		fmt.Fprintf(p.Stdout, "The database server restarted at %s, and no witness has confirmed its commits. Orders ask the carriers for lost labels,\n"+
			"but are bought if a carrier does not respond. Only if this database is a restored backup, run\n"+
			"\"waybill recovery begin --lost-since %s --why TEXT\".\n\n",
			stamp(restart.StartedAt), stamp(restart.LostSince))
	}
	return err
}

func printRecovery(out io.Writer, s recovery.Status) error {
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
	printProblems(table, s)
	if s.EndedAt == nil {
		printNewOrders(table, s)
	}
	if s.Settled() {
		fmt.Fprintln(table, "\nNothing remains that Waybill knows of. Reconcile the carriers' charges to find orders that were not repeated.")
	}
	if step := recoverySteps[s.NextStep()]; step != "" {
		fmt.Fprintln(table, "\nNext step: "+step)
	}
	return table.Flush()
}

func stamp(t time.Time) string { return t.UTC().Format(time.RFC3339) }

var recoverySteps = map[recovery.Step]string{
	recovery.StartWorkers: "start the workers.",
	recovery.Repeat: "have each caller repeat its orders, cancellations and voids since the backup.\n" +
		`Then run "waybill recovery repeated" with --caller NAME, or with --all once the last caller has finished.`,
	recovery.Wait:      "wait for the workers to resolve the remaining orders and lookups.",
	recovery.Resolve:   "settle the orders that need manual review, and apply the remedies above.",
	recovery.Reconcile: `reconcile the carriers' charges since the backup, then run "waybill recovery end".`,
}

// printProblems prints what workers cannot resolve, each with its remedy.
func printProblems(table command.Table, s recovery.Status) {
	if len(s.Problems) > 0 {
		fmt.Fprintln(table, "\nPROBLEM\tSHOP\tORDER\tPARCEL\tVERSION\tCARRIER\tTRACKING NO\tREMEDY")
	}
	for _, p := range s.Problems {
		remedy := "have the caller repeat this version"
		if p.Kind == recovery.Duplicate {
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
	if len(s.UncheckedVoids) > 0 {
		fmt.Fprintf(table, "\nThese labels may have been voided after the backup. Their carrier could not confirm that they are live, and they still print.\n"+
			"In the carrier's portal, list the labels voided since %s, and void each of them in Waybill too.\n", stamp(s.LostSince))
		fmt.Fprintln(table, "\nACCOUNT\tLABELS\tLATEST")
	}
	for _, u := range s.UncheckedVoids {
		table.Row(u.Carrier, u.Labels, strings.Join(u.Latest, ", "))
	}
}

// printNewOrders says which orders count as new, and so ask the carriers only once.
func printNewOrders(out io.Writer, s recovery.Status) {
	fmt.Fprintf(out, "\nOrders with a first_sent_at after %s count as new.\n", stamp(s.BeganAt.Add(recovery.ClockSkew)))
	for _, c := range s.Conflicts {
		fmt.Fprintf(out, "The first_sent_at of %s is ignored, because it was wrong for intent %s at %s.\n"+
			"  Have that caller send the same time with every retry. Reconciliation reports any order that was bought twice.\n",
			c.CallerID, c.IntentID, stamp(c.SeenAt))
	}
	for _, d := range s.Declarations {
		fmt.Fprintf(out, "Further orders of %s count as new. %s declared at %s that repeating had finished.\n",
			cmp.Or(d.CallerID, "all callers"), d.Actor, stamp(d.At))
	}
	if len(s.Undeclared) > 0 {
		fmt.Fprintf(out, "These callers have not finished repeating: %s.\n", strings.Join(s.Undeclared, ", "))
	}
}
