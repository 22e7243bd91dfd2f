package report

import (
	"bufio"
	"cmp"
	"fmt"
	"io"
	"path/filepath"
	"slices"
	"strings"

	"waybill/reconcile"
)

// maxInvoices is how many invoices are shown in full. All are in invoices.csv.
const maxInvoices = 10

// Print writes a summary of the report for a terminal. Call it after [Report.Publish].
func (r *Report) Print(to io.Writer) error {
	s := r.published
	w := bufio.NewWriter(to)
	p := s.Parameters
	since := "all labels"
	if p.Since != "" {
		since = "labels since " + p.Since
	}
	fmt.Fprintf(w, "Reconciliation of %s as of %s (%s), %s, %d days of grace\n\n",
		p.Carrier, p.AsOf, p.Timezone, since, p.GraceDays)
	r.printUrgent(w)
	printFiles(w, s.Files)
	printInvoices(w, s.Invoices)
	printTotals(w, s.Totals)
	for _, warning := range s.Warnings {
		fmt.Fprintf(w, "Warning: %s %s\n\n", clean(warning.Problem), warning.Advice)
	}
	printRollforward(w, s.Rollforward)
	fmt.Fprintf(w, "Record check\n  %s checked\n\n", count(s.CompletedKeys, "recent purchase"))
	printFindings(w, s.Findings)
	printChanges(w, s.Changes)
	printClaims(w, s.Claims)
	printOmissions(w, s.NotClaimed)
	fmt.Fprintf(w, "Result: %s (exit status %d)\nReport: %s\nAll findings: %s\n", s.verdict(), s.ExitStatus,
		filepath.Join(r.files.dir, PageName), filepath.Join(r.files.dir, ExceptionsName))
	if err := w.Flush(); err != nil {
		return fmt.Errorf("printing the summary: %w", err)
	}
	return nil
}

// verdict is a result in words.
func (s *summary) verdict() string {
	switch s.Result {
	case Clean:
		return "clean"
	case Findings:
		if s.Urgent == 0 {
			return "the amount to pay needs review"
		}
		return "findings need review"
	default:
		return "fix the input problems first, other findings may result from them"
	}
}

func printFiles(w io.Writer, files []summaryFile) {
	fmt.Fprintln(w, "Files")
	for _, f := range files {
		state := count(f.Lines, "line")
		if f.Rejected > 0 {
			state += fmt.Sprintf(", %s rejected", count(f.Rejected, "row"))
		}
		if f.Skipped > 0 {
			state += fmt.Sprintf(", %s skipped", count(f.Skipped, "row"))
		}
		if f.Refused != "" {
			state += ", " + f.Refused
		}
		if len(f.Ignored) > 0 {
			state += ", columns not read: " + strings.Join(f.Ignored, ", ")
		}
		fmt.Fprintf(w, "  %s  %s  %s\n", clean(f.Name), cmp.Or(f.Format, "(unknown format)"), clean(state))
		for _, note := range f.Notes {
			fmt.Fprintf(w, "    %s\n", clean(note))
		}
	}
	fmt.Fprintln(w)
}

// printInvoices shows first what does not foot.
func printInvoices(w io.Writer, invoices []summaryInvoice) {
	shown := 0
	for _, foots := range []bool{false, true} {
		for _, i := range invoices {
			if i.Foots != foots || shown == maxInvoices {
				continue
			}
			shown++
			printInvoice(w, i)
		}
	}
	if hidden := len(invoices) - shown; hidden > 0 {
		fmt.Fprintf(w, "And %s in %s.\n\n", count(int64(hidden), "invoice"), InvoicesName)
	}
}

func printInvoice(w io.Writer, i summaryInvoice) {
	pay := "pay " + i.Pay.Decimal
	switch {
	case i.Prepaid:
		pay = "prepaid " + i.Pay.Decimal
	case i.ToPay != i.Pay:
		pay = fmt.Sprintf("approved %s, paid %s, credit applied %s, to pay %s", i.Pay.Decimal, i.Paid.Decimal, i.CreditApplied.Decimal, i.ToPay.Decimal)
	}
	hold := i.Hold.Decimal
	if paid := i.ToPay.Minor - (i.Pay.Minor - i.Paid.Minor - i.CreditApplied.Minor); paid != 0 && !i.Prepaid {
		hold += ", of which " + money(paid, i.Currency).Decimal + " is paid"
	}
	fmt.Fprintf(w, "Invoice %s of %s, account %s, %s: %s, hold %s\n", clean(i.InvoiceNo), i.Date, clean(i.Account), i.Currency, pay, hold)
	for _, b := range i.Buckets {
		if b.Lines > 0 {
			fmt.Fprintf(w, "  %-18s %14s  %s\n", bucketTitle(b.Bucket), b.Amount.Decimal, count(b.Lines, "line"))
		}
	}
	fmt.Fprintf(w, "  %-18s %14s  %s\n", "sum", i.Sum.Decimal, count(i.Lines, "line"))
	if i.Transfers.Minor != 0 {
		fmt.Fprintf(w, "  %-18s %14s  not a cost\n", "transfers", i.Transfers.Decimal)
	}
	foots := "adds up"
	switch {
	case i.Stated == nil:
		fmt.Fprint(w, "  the file states no total\n\n")
		return
	case !i.Foots:
		foots = "DOES NOT ADD UP"
	}
	fmt.Fprintf(w, "  %-18s %14s\n", "stated total", i.Stated.Decimal)
	fmt.Fprintf(w, "  %-18s %14s  %s\n\n", "difference", i.Difference.Decimal, foots)
}

func printTotals(w io.Writer, totals []summaryTotal) {
	for _, t := range totals {
		fmt.Fprintf(w, "Totals in %s\n", t.Currency)
		for i, amount := range []summaryMoney{t.Billed, t.Held, t.Approved, t.Paid, t.ToPay, t.Accrued} {
			fmt.Fprintf(w, "  %-18s %14s\n", []string{"billed", "held", "approved", "paid", "to pay", "accrued"}[i], amount.Decimal)
		}
		fmt.Fprintf(w, "  %-18s %14s  approved without review\n", "above the quotes", t.AboveQuotes.Decimal)
		fmt.Fprintf(w, "  %-18s %14s  approved as plausible\n", "without a quote", t.WithoutQuote.Decimal)
		fmt.Fprintln(w)
	}
}

func printOmissions(w io.Writer, omissions []summaryOmission) {
	if len(omissions) == 0 {
		return
	}
	fmt.Fprintln(w, "Not in the dispute files")
	for _, o := range omissions {
		fmt.Fprintf(w, "  %s\n", o)
	}
	fmt.Fprintln(w)
}

func printRollforward(w io.Writer, all []rollforward) {
	for _, r := range all {
		fmt.Fprintf(w, "Labels in %s\n", r.Currency)
		for _, s := range r.States {
			fmt.Fprintf(w, "  %-18s %14s  %s\n", words(string(s.State)), s.Cost.Decimal, count(s.Labels, "label"))
		}
		fmt.Fprintf(w, "  %-18s %14s  %s\n", "bought", r.Bought.Cost.Decimal, count(r.Bought.Labels, "label"))
		fmt.Fprintf(w, "  %-18s %14s  adds up\n\n", "difference", r.Difference.Cost.Decimal)
	}
}

func printFindings(w io.Writer, totals []summaryFindings) {
	if len(totals) == 0 {
		return
	}
	fmt.Fprintln(w, "Findings")
	for _, t := range totals {
		difference := ""
		if t.Difference != nil {
			difference = t.Difference.Decimal + " " + t.Currency
		}
		fmt.Fprintf(w, "  %-8s %-24s %6d  %16s\n", t.Severity, words(string(t.Kind)), t.Count, difference)
	}
	fmt.Fprintln(w)
}

// printChanges is silent where no state is kept.
func printChanges(w io.Writer, c summaryChanges) {
	if !c.StateKept {
		return
	}
	fmt.Fprintln(w, c.heading())
	for _, row := range c.rows() {
		fmt.Fprintf(w, "  %-18s %6d\n", row.Name, row.Count)
	}
	fmt.Fprintln(w)
}

func (c summaryChanges) heading() string {
	if c.Since == "" {
		return "Since the previous run"
	}
	return "Since the run of " + c.Since
}

// changesRow is how many findings there are of a state.
type changesRow struct {
	Name  string
	Count int64
}

func (c summaryChanges) rows() []changesRow {
	return []changesRow{
		{"new", c.New},
		{"still open", c.StillOpen},
		{"acknowledged", c.Acknowledged},
		{"disputed", c.Disputed},
		{"credited", c.Credited},
		{"cleared", c.Cleared},
	}
}

func printClaims(w io.Writer, all []summaryClaim) {
	if len(all) == 0 {
		return
	}
	fmt.Fprintln(w, "To claim")
	for _, c := range all {
		by := ""
		if c.DisputeBy != "" {
			by = ", earliest deadline " + c.DisputeBy
		}
		fmt.Fprintf(w, "  %s, account %s: %s %s in %s%s: %s\n", clean(c.Carrier), clean(c.Account), c.Amount.Decimal,
			c.Currency, count(c.Count, "claim"), by, c.File)
	}
	fmt.Fprintln(w, "  These files are drafts. To create the file to send, and track its claims as disputed, run")
	fmt.Fprintf(w, "  `waybill reconcile disputes file --carrier %s`, or use the console's Disputes page.\n", clean(all[0].Carrier))
	fmt.Fprintln(w)
}

func (r *Report) printUrgent(w io.Writer) {
	if lines := r.Headlines(maxUrgent); len(lines) > 0 {
		fmt.Fprintf(w, "Needs review\n  %s\n\n", strings.Join(lines, "\n  "))
	}
	if len(r.tally.outside) > 0 {
		fmt.Fprintf(w, "Invoices outside the period, not counted\n  %s\n\n", strings.Join(r.tally.outside, "\n  "))
	}
}

// Headlines describes up to limit findings that need review, one per line, errors first. A last line counts
// the claims to withdraw, if there are any.
func (r *Report) Headlines(limit int) []string {
	t := r.tally
	var lines []string
	shown, more := slices.Concat(t.errors, t.warnings), t.urgent
	for _, f := range shown[:min(len(shown), limit)] {
		lines = append(lines, describe(t.withRowCount(f)))
		more -= max(t.causes[causeOf(f)], 1)
	}
	if more > 0 {
		lines = append(lines, fmt.Sprintf("and %d more", more))
	}
	if r.mootClaims > 0 {
		lines = append(lines, "Waybill no longer makes "+count(r.mootClaims, "claim")+". "+
			"To see what to withdraw, run `waybill reconcile disputes to-withdraw`, or open Disputes in the console.")
	}
	return lines
}

// describe is a finding on one line.
func describe(f reconcile.Finding) string {
	parts := []string{f.ID, words(string(f.Kind)) + ":"}
	add := func(format string, args ...any) { parts = append(parts, fmt.Sprintf(format, args...)) }
	if f.TrackingNo != "" {
		add("%s", f.TrackingNo)
	}
	if f.Order() != "" {
		add("(%s)", parcelOf(f))
	}
	if f.InvoiceNo != "" {
		add("on invoice %s", f.InvoiceNo)
	}
	if f.Billed.Currency != "" {
		add("billed %s %s", f.Billed.Decimal(), f.Billed.Currency)
	}
	if f.Expected.Currency != "" {
		add("expected %s %s", f.Expected.Decimal(), f.Expected.Currency)
	}
	if f.DisputeBy != 0 {
		add("dispute by %s", f.DisputeBy)
	}
	if source := f.Source.String(); source != "" {
		add("%s", source)
	}
	if advice := cmp.Or(f.Advice, ourLabelAdvice[f.Why]); advice != "" {
		add("— %s", advice)
	}
	return clean(strings.Join(parts, " "))
}

// count says how many of something, with its plural.
func count(n int64, what string) string {
	if n != 1 {
		what += "s"
	}
	return fmt.Sprintf("%d %s", n, what)
}
