package nightly

import (
	"cmp"
	"encoding/json/jsontext"
	"encoding/json/v2"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"waybill/carrier"
	"waybill/reconcile"
	"waybill/reconcile/evaluate"
	"waybill/reconcile/internal/notify"
	"waybill/reconcile/report"
	"waybill/reconcile/store"
)

// Summary is the outcome of a night. It is nightly.json and the body of the webhook.
type Summary struct {
	AsOf string `json:"as_of"`
	// ExitStatus is the highest of all sources and carriers.
	ExitStatus int              `json:"exit_status"`
	Sources    []SourceSummary  `json:"sources"`
	Carriers   []CarrierSummary `json:"carriers"`
	Errors     []string         `json:"errors"`
	// Text is the summary for people. Chat services display this field.
	Text string `json:"text"`

	err error
	// newFiles has the hashes of the files that the sources count as new.
	newFiles map[string]bool
}

// SourceSummary is the result of collecting files from one source.
type SourceSummary struct {
	Name     string   `json:"name"`
	NewFiles int      `json:"new_files"`
	Errors   []string `json:"errors"`

	ignored []string
}

// CarrierSummary is the result for one carrier.
type CarrierSummary struct {
	Name       string `json:"name"`
	ExitStatus int    `json:"exit_status"`
	ToReview   int64  `json:"to_review"`
	// OpenCents is the overbilled amount that needs review, by currency.
	OpenCents map[string]int64 `json:"open_cents"`
	Deadline  string           `json:"earliest_deadline,omitzero"`
	Report    string           `json:"report"`
	// Groups are the findings that need review. One decision can cover a whole group.
	Groups []store.GroupTally `json:"groups"`
	report.Payment

	findings, remedies []string
}

var results = map[int]string{0: "clean", 1: "needs review", 3: "input problems", evaluate.ExitFailed: "failed"}

// maxListed is how many findings per carrier, and subfolders per source, the text shows.
const maxListed = 5

func (s *Summary) fail(err error) {
	if err != nil {
		s.ExitStatus, s.err, s.Errors = evaluate.ExitFailed, errors.Join(s.err, err), append(s.Errors, carrier.Sanitise(err.Error()))
	}
}

func (s *Summary) addSource(c collection) {
	summary := SourceSummary{Name: c.source.String(), ignored: slices.Sorted(slices.Values(c.ignored))}
	if more := len(c.ignored) - maxListed; more > 0 {
		summary.ignored = append(summary.ignored[:maxListed], fmt.Sprintf("and %d more", more))
	}
	for _, f := range c.files {
		if problem := f.Problem(); problem != nil {
			summary.Errors = append(summary.Errors, strings.TrimPrefix(f.Name+": "+problem.Advice, summary.Name+": "))
			s.ExitStatus = max(s.ExitStatus, report.Distrusted.ExitStatus())
		} else if len(f.IDs) == 0 { // A file without rows is new too, but is not stored.
			c.unreported = append(c.unreported, f.SHA256)
		}
	}
	for _, hash := range c.unreported {
		if !s.newFiles[hash] { // Two sources may read one folder.
			s.newFiles[hash] = true
			summary.NewFiles++
		}
	}
	s.Sources = append(s.Sources, summary)
}

func (s *Summary) addCarrier(name, dir string, out *report.Report, outcome evaluate.Outcome) {
	lines := out.Headlines(maxListed)
	if note := outcome.SharingNote(); note != "" {
		lines = append(lines, note)
	}
	if outcome.LookBack {
		lines = append(lines, "These results were not saved, because a later day has been reconciled. Run again without --as-of to save them.")
	}
	s.ExitStatus = max(s.ExitStatus, out.Result().ExitStatus())
	s.Carriers = append(s.Carriers, CarrierSummary{
		Name: name, ExitStatus: out.Result().ExitStatus(), ToReview: out.ToReview(), OpenCents: make(map[string]int64),
		Report: filepath.Join(dir, report.PageName), findings: lines, remedies: remedies(out.InputProblems()), Payment: out.Payment(),
	})
}

// remedies says what to do about the kinds of input problem. A report cannot name the options of a source, so the summary does.
func remedies(kinds []reconcile.Kind) (lines []string) {
	for _, kind := range kinds {
		if !kind.MayBeMisread() {
			lines = append(lines, report.Title(kind)+". "+report.Advice(reconcile.Finding{Kind: kind}))
		}
	}
	if slices.ContainsFunc(kinds, reconcile.Kind.MayBeMisread) {
		lines = append(lines, "To read a file differently, upload it in the console, or set columns, date_order, decimal_mark, encoding or account on its source.",
			"If you have replaced a file, acknowledge its finding.")
	}
	return lines
}

func (s *Summary) addExposures(exposures []store.Exposure) {
	for _, e := range exposures {
		i := slices.IndexFunc(s.Carriers, func(c CarrierSummary) bool { return c.Name == e.Carrier })
		if i < 0 || e.Cents == 0 {
			continue
		}
		c := &s.Carriers[i]
		c.OpenCents[e.Currency] = e.Cents
		if day := e.Deadline.String(); day != "" {
			c.Deadline = min(cmp.Or(c.Deadline, day), day)
		}
	}
}

func (s *Summary) addGroups(review store.Review) {
	for _, g := range review.Groups {
		if i := slices.IndexFunc(s.Carriers, func(c CarrierSummary) bool { return c.Name == g.Carrier }); i >= 0 {
			s.Carriers[i].Groups = append(s.Carriers[i].Groups, g)
		}
	}
}

func (s *Summary) subject() string {
	return "Waybill reconciliation " + s.AsOf + ": " + results[s.ExitStatus]
}

// String formats the summary for people.
func (s *Summary) String() string {
	var b strings.Builder
	list := func(lines []string) {
		for _, line := range lines {
			fmt.Fprintf(&b, "  %s\n", line)
		}
	}
	fmt.Fprintln(&b, s.subject())
	list(s.Errors)
	for _, c := range s.Carriers {
		fmt.Fprintf(&b, "\n%s: %s, %d to review", c.Name, results[c.ExitStatus], c.ToReview)
		for _, currency := range slices.Sorted(maps.Keys(c.OpenCents)) {
			fmt.Fprintf(&b, ", %s %s open", carrier.Money{Cents: c.OpenCents[currency], Currency: currency}.Decimal(), currency)
		}
		if c.Deadline != "" {
			fmt.Fprintf(&b, ", earliest deadline %s", c.Deadline)
		}
		fmt.Fprintln(&b)
		list(c.amounts())
		for _, g := range c.Groups {
			fmt.Fprintf(&b, "  %s: %s\n", g.Title, g.Summary())
		}
		list(slices.Concat(c.findings, c.remedies, []string{"Report: " + c.Report}))
	}
	for _, from := range s.Sources {
		fmt.Fprintf(&b, "\nNew files from %s: %d\n", from.Name, from.NewFiles)
		list(from.Errors)
		if len(from.ignored) > 0 {
			fmt.Fprintf(&b, "  Subfolders not read: %s. To read one, add it as a source.\n", strings.Join(from.ignored, ", "))
		}
	}
	return b.String()
}

func (c CarrierSummary) amounts() (lines []string) {
	for _, t := range c.Totals {
		amount := func(cents int64) string { return carrier.Money{Cents: cents, Currency: t.Currency}.Decimal() }
		lines = append(lines, fmt.Sprintf("%s: %s to pay, %s withheld, %s accrued, %s approved above the quotes without review",
			t.Currency, amount(t.ToPay), amount(t.Withheld), amount(t.Accrued), amount(t.AboveQuotes)))
		if t.WithoutQuote != 0 {
			lines = append(lines, fmt.Sprintf("%s: %s approved as plausible without a quote, such as duty on declared goods", t.Currency, amount(t.WithoutQuote)))
		}
	}
	for _, w := range c.Warnings {
		lines = append(lines, "Warning: "+w.Problem+" "+w.Advice)
	}
	return lines
}

func (s *Summary) message() notify.Message {
	s.Text = s.String()
	body, _ := json.Marshal(s, json.Deterministic(true), jsontext.WithIndent("  "), jsontext.AllowInvalidUTF8(true))
	return notify.Message{Subject: s.subject(), Text: s.Text, JSON: append(body, '\n')}
}

func (s *Summary) write(dir string) error {
	path := filepath.Join(dir, "nightly.json")
	//nolint:gosec // G306: the group may read reports.
	if err := cmp.Or(os.MkdirAll(dir, 0o750), os.WriteFile(path+".tmp", s.message().JSON, 0o640)); err != nil {
		return err
	}
	return os.Rename(path+".tmp", path)
}
