// Package promise checks the record of a day against Waybill's promises. The carriers' ledgers and
// request logs are the truth. Every check is a pure function.
package promise

import (
	"fmt"
	"slices"
	"strings"

	"waybill/test/day/record"
)

// check is one part of a promise.
type check struct {
	name string
	run  func(*record.Day, *Result)
}

// promises lists every check. A new check needs a function, a line here and a planted violation in the tests.
var promises = []struct {
	name   string
	checks []check
}{
	{"Once", []check{
		{"every charge is on record and is its order's only one", chargedOnce},
		{"the live labels are those that callers asked for", liveAsAsked},
	}},
	{"As ordered", []check{
		{"every field and option reached the carrier", asOrdered},
	}},
	{"At the right price", []check{
		{"a worse choice is taken only if the carrier was at fault", worseChoiceJustified},
		{"an outage takes its account down, and orders return to it afterwards", ordersReturn},
		{"the timeline explains each choice", choicesRecorded},
		{"no live label exceeds its price limit", priceLimitHeld},
	}},
	{"Within limits", []check{
		{"no 60-second window exceeds the request limit", requestLimitHeld},
		{"the spend limit is exceeded by less than one label", spendLimitHeld},
		{"no purchase begins after its deadline", deadlinesHeld},
	}},
	{"In turn", []check{
		{"higher priorities go first", priorityFirst},
		{"no priority starves", noStarvation},
		{"each caller's orders go oldest first", oldestFirst},
		{"callers take turns", callersTakeTurns},
		{"quotes get a bounded share", quotesBounded},
	}},
	{"Never stuck", []check{
		{"queued orders say what they wait for", waitsNamed},
		{"only orders that need an operator are left over", leftoversExplained},
		{"every order finishes once the operator has acted", allFinished},
	}},
	{"Few people", []check{
		{"reviews stay within each account's doubt budget", reviewsWithinBudget},
		{"no review remains that a request could settle", reviewsNeeded},
	}},
	{"Nothing abandoned", []check{
		{"the carrier has made or refused every void", voidsSent},
		{"every label has its document", documentsFetched},
		{"no manifest is given up", manifestsSent},
		{"every event reaches the receiver", eventsDelivered},
	}},
	{"Handed over", []check{
		{"every piece is sold and on record", piecesRecorded},
		{"a wave prints every live label, in order", printedInOrder},
		{"a parcel is on one form at most, and its label says which", manifestedOnce},
		{"a manifest has the labels asked for, except held and void ones", manifestedAsAsked},
		{"unused labels are reported and refunded", unusedRefunded},
		{"no held, manifested or scanned label is voided automatically", usedLabelsKept},
	}},
	{"Accounted for", []check{
		{"approved plus accrued equals the net charges", accountedFor},
	}},
}

// Result is the outcome of one check.
type Result struct {
	Check string

	// Examined is the number of cases that the check applied to.
	Examined int

	// Figures are measurements for the summary.
	Figures []string

	Violations []string
}

// Failed reports whether the check found a violation, or had nothing to examine.
func (r *Result) Failed() bool { return len(r.Violations) > 0 || r.Examined == 0 }

func (r *Result) violate(format string, args ...any) {
	r.Violations = append(r.Violations, fmt.Sprintf(format, args...))
}

func (r *Result) figure(format string, args ...any) {
	r.Figures = append(r.Figures, fmt.Sprintf(format, args...))
}

// Verdict holds the results of one promise's checks.
type Verdict struct {
	Promise string
	Results []Result
}

// Judge runs every check.
func Judge(d *record.Day) []Verdict {
	var verdicts []Verdict
	for _, p := range promises {
		v := Verdict{Promise: p.name}
		for _, c := range p.checks {
			r := Result{Check: c.name}
			c.run(d, &r)
			v.Results = append(v.Results, r)
		}
		verdicts = append(verdicts, v)
	}
	return verdicts
}

// Failed reports whether any check failed.
func (v Verdict) Failed() bool {
	return slices.ContainsFunc(v.Results, func(r Result) bool { return r.Failed() })
}

// examples is the number of violations that a summary shows for each check.
const examples = 3

// String formats the verdict with its figures and the first violations.
func (v Verdict) String() string {
	var b strings.Builder
	mark := map[bool]string{false: "ok  ", true: "FAIL"}
	fmt.Fprintf(&b, "%s %s\n", mark[v.Failed()], v.Promise)
	for _, r := range v.Results {
		fmt.Fprintf(&b, "     %s %s (examined %d, violations %d)\n", mark[r.Failed()], r.Check, r.Examined, len(r.Violations))
		for _, line := range r.Figures {
			fmt.Fprintf(&b, "            %s\n", line)
		}
		for _, line := range r.Violations[:min(examples, len(r.Violations))] {
			fmt.Fprintf(&b, "          ! %s\n", line)
		}
		if r.Examined == 0 {
			b.WriteString("          ! nothing in the day exercised this check\n")
		}
	}
	return b.String()
}
