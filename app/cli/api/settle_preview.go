package api

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"io"
	"strings"

	"waybill/internal/command"
	"waybill/internal/spreadsheet"
	"waybill/order/settlement"
)

// printPlan prints a table for each outcome, and then the totals.
func printPlan(out io.Writer, plan *settlement.Plan) error {
	var text bytes.Buffer
	for _, sentence := range plan.Reading() {
		fmt.Fprintln(&text, sentence)
	}
	var totals []string
	for _, g := range plan.Groups() {
		totals = append(totals, fmt.Sprintf("%d %s", len(g.Entries), g.Outcome))
		fmt.Fprintf(&text, "\n%s (%d). %s\n", strings.ToUpper(string(g.Outcome)), len(g.Entries), g.Explanation())
		table := command.NewTable(&text)
		for _, e := range g.Shown() {
			table.Row("", orderName(e), cmp.Or(e.Reference, "-"), e.Where(), describeEntry(e))
			for _, warning := range e.Warnings {
				table.Row("", "", "", "", "Warning: "+warning)
			}
		}
		if err := table.Flush(); err != nil {
			return err
		}
		if hidden := len(g.Entries) - len(g.Shown()); hidden > 0 {
			fmt.Fprintf(&text, "  and %d more\n", hidden)
		}
	}
	fmt.Fprintf(&text, "\nTotals: %s.\n", cmp.Or(strings.Join(totals, ", "), "no orders"))
	costs := plan.Costs()
	for _, sum := range costs.Sums {
		fmt.Fprintf(&text, "Cost of the labels: %s %s.\n", sum.Decimal(), sum.Currency)
	}
	if costs.Unknown > 0 {
		fmt.Fprintf(&text, "Labels without a price: %d.\n", costs.Unknown)
	}
	if n := len(plan.Flagged()); n > 0 {
		fmt.Fprintf(&text, "Orders with warnings, which need confirmation: %d.\n", n)
	}
	if plan.Remaining > 0 {
		fmt.Fprintf(&text, "One run settles at most %d orders. Run the command again for the other %d.\n", settlement.MaxOrders, plan.Remaining)
	}
	for line := range strings.Lines(strings.TrimLeft(text.String(), "\n")) {
		if _, err := fmt.Fprintln(out, strings.TrimRight(line, " \n")); err != nil {
			return err
		}
	}
	return nil
}

func orderName(e settlement.Entry) string {
	switch {
	case e.Order == "":
		return "-"
	case e.ParcelNo > 1:
		return fmt.Sprintf("order %s, parcel %d", spreadsheet.Printable(e.Order), e.ParcelNo)
	}
	return "order " + spreadsheet.Printable(e.Order)
}

// describeEntry returns the entry's label, if it has one, and its note, on one line.
func describeEntry(e settlement.Entry) string {
	var label string
	if s := e.Settlement; s != nil && s.Label != nil {
		cost := s.Label.Cost.Decimal() + " " + s.Label.Cost.Currency
		if s.Label.CostUnknown {
			cost = "cost unknown"
		}
		label = fmt.Sprintf("%s, %s, %s ", strings.TrimSpace(s.Label.TrackingNo+" "+s.OtherPieces), s.Label.Service, cost)
	}
	return spreadsheet.Printable(strings.TrimSpace(label + e.Note))
}

// printReport prints a line for each approved order. It returns an error if any is still in doubt.
func printReport(out io.Writer, r settlement.Report) error {
	table := command.NewTable(out)
	for _, e := range r.Settled {
		table.Row(orderName(e), "settled", e.Outcome)
	}
	for _, e := range r.Finished {
		table.Row(orderName(e), "unchanged", cmp.Or(e.Note, "The order is no longer in doubt."))
	}
	for _, e := range r.Failed {
		table.Row(orderName(e), "FAILED", describeEntry(e))
	}
	if err := table.Flush(); err != nil {
		return err
	}
	fmt.Fprintf(out, "Settled: %d. Already settled: %d. Failed: %d.\n", len(r.Settled), len(r.Finished), len(r.Failed))
	if len(r.Failed) > 0 {
		return errors.Join(fmt.Errorf("%s could not be settled", orders(len(r.Failed))), r.Err)
	}
	return nil
}
