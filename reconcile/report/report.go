// Package report writes the result of a reconciliation as CSV files, a workbook, an HTML page, a JSON summary and terminal
// output. Call [Open], then [Report.Find] for each finding, and finally [Report.Publish] and [Report.Close].
//
// The same findings and totals always give the same bytes, because the package reads no database and no clock. Files are
// written under temporary names, and renamed once all are complete, with summary.json last.
package report

import (
	"bytes"
	"cmp"
	"encoding/json/v2"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"waybill/carrier/invoice"
	"waybill/reconcile"
	"waybill/reconcile/books/caveat"
)

// Parameters are the settings of a run. The report includes them, so that it can be reproduced.
type Parameters struct {
	Carrier string

	// AsOf is the last day that the run covers. Since is the first day whose labels must be billed, or 0 for all.
	AsOf  invoice.Date
	Since invoice.Date

	// Zone is the time zone in which timestamps are converted to dates.
	Zone      *time.Location
	GraceDays int

	// KeyTTL is the retention of idempotency keys, formatted as a duration.
	KeyTTL string
}

// File describes how an invoice file was read.
type File struct {
	// Name has no directory, so that the output is the same on every machine.
	Name   string
	SHA256 string

	// Format is the dialect's name; empty if none was recognised.
	Format   string
	Lines    int64
	Rejected int64

	// Ignored are columns that were not read.
	Ignored []string

	// Refused says why the file was not read to its end, or is empty.
	Refused string

	// Rows and Skipped count the rows read and skipped. Notes describe skipped rows and assumptions.
	Rows, Skipped int64
	Notes         []string
}

// Run holds the contents of a report other than its findings.
type Run struct {
	Files    []File
	Invoices []*reconcile.Invoice

	// Bought counts all labels of the run, and Labels counts the same labels by status. The two must agree.
	Bought []Bought
	Labels []reconcile.LabelTotal

	// PreviousAsOf is the as-of day of the previous run, or 0 if none is stored. Cleared lists the findings of earlier runs
	// that no longer apply.
	PreviousAsOf invoice.Date
	Cleared      []reconcile.Finding

	// CompletedKeys is the number of completed idempotency keys that were checked against their labels.
	CompletedKeys int64

	// MoreCleared counts the cleared findings that are not listed in Cleared.
	MoreCleared int64

	// Payables has the payments and due dates of all of the carrier's invoices, also those that are not
	// in Invoices. The report adds the holds. An invoice that is missing here counts as unpaid.
	Payables []reconcile.Payable

	// Caveats is what the warnings about the amounts to pay depend on.
	Caveats caveat.Facts
}

// Check returns an error if the totals do not add up. Call it before storing a run's findings, because [Report.Publish]
// would refuse such a run.
func (r Run) Check() error {
	if err := checkFooting(r.Invoices); err != nil {
		return err
	}
	_, err := rollForward(r.Bought, r.Labels)
	return err
}

// Bought is the number and cost of the labels in one currency. Cents is in minor units.
type Bought struct {
	Currency string
	Labels   int64
	Cents    int64
}

// Report is a report that is being written. It is not safe for concurrent use.
type Report struct {
	parameters Parameters
	files      *files
	exceptions *table
	workbook   *workbook
	claims     *claims
	tally      *tally
	accruals   *Accruals
	// balances is nil until the first balance.
	balances *table
	page     *bytes.Buffer

	// published and mootClaims are set by Publish.
	published  *summary
	mootClaims int64
}

// Open starts a report in dir, and creates dir if necessary. An existing report stays until [Report.Publish] replaces it.
// The report must be closed.
func Open(dir string, p Parameters) (*Report, error) {
	if err := os.MkdirAll(dir, 0o750); err != nil {
		return nil, fmt.Errorf("making the folder: %w", err)
	}
	all := &files{dir: dir, claim: claimFolder(dir)}
	r := &Report{parameters: p, files: all, claims: newClaims(all, p), tally: newTally(p), accruals: new(Accruals), page: new(bytes.Buffer)}
	var err error
	if r.exceptions, err = all.createTable(ExceptionsName, exceptionHeader()); err != nil {
		return nil, errors.Join(err, r.Close())
	}
	if r.workbook, err = newWorkbook(p); err != nil {
		return nil, errors.Join(err, r.Close())
	}
	return r, nil
}

// Find adds a finding. The outputs list findings in the order in which they are added.
func (r *Report) Find(f reconcile.Finding) error {
	r.tally.add(f)
	r.accruals.Add(f)
	cells := exceptionCells(f, r.parameters)
	if err := r.exceptions.write(cells); err != nil {
		return err
	}
	if err := r.workbook.exception(cells, f.Severity); err != nil {
		return err
	}
	return r.claims.add(f)
}

// Result returns the overall result of the findings added so far.
func (r *Report) Result() Result { return r.tally.result() }

// InputProblems returns the kinds of the findings that make the result [Distrusted], sorted.
func (r *Report) InputProblems() []reconcile.Kind { return r.tally.inputProblems() }

// Payment says what to pay, and why that may be wrong. The nightly summary repeats it.
type Payment struct {
	Totals   []PaymentTotal   `json:"totals"`
	Warnings []caveat.Warning `json:"warnings"`
}

// PaymentTotal has the amounts of one currency, in minor units.
type PaymentTotal struct {
	Currency     string `json:"currency"`
	ToPay        int64  `json:"to_pay_cents"`
	Withheld     int64  `json:"hold_cents"`
	Accrued      int64  `json:"accrued_cents"`
	AboveQuotes  int64  `json:"approved_above_quotes_cents"`
	WithoutQuote int64  `json:"approved_without_quote_cents"`
}

// Payment returns the amounts to pay and their warnings, after Publish.
func (r *Report) Payment() Payment {
	s := Payment{Warnings: r.published.Warnings}
	for _, t := range r.published.Totals {
		s.Totals = append(s.Totals, PaymentTotal{
			Currency: t.Currency, ToPay: t.ToPay.Minor, Withheld: t.Held.Minor, Accrued: t.Accrued.Minor,
			AboveQuotes: t.AboveQuotes.Minor, WithoutQuote: t.WithoutQuote.Minor,
		})
	}
	return s
}

// Page returns report.html after Publish.
func (r *Report) Page() []byte { return r.page.Bytes() }

// ToReview returns how many of the findings so far need review.
func (r *Report) ToReview() int64 { return r.tally.urgent }

// Publish completes the report and replaces the previous one, including its obsolete dispute and balance files. It fails if
// [Run.Check] does. After an error, the directory may have new files beside the old summary.json, but no partial file.
// Another run repairs that.
func (r *Report) Publish(run Run) error {
	if err := run.Check(); err != nil {
		return err
	}
	s := r.summarise(run)
	if err := r.write(run, s); err != nil {
		return err
	}
	stale := r.stale()
	if err := r.files.place(stale); err != nil {
		return err
	}
	r.published, r.mootClaims = s, run.Caveats.MootClaims
	return nil
}

// write ends all files, summary.json last.
func (r *Report) write(run Run, s *summary) error {
	if err := r.exceptions.close(); err != nil {
		return err
	}
	if err := cmp.Or(r.claims.close(), r.closeBalances()); err != nil {
		return err
	}
	if err := cmp.Or(r.files.writeInvoices(run.Invoices, s), r.writeAccruals()); err != nil {
		return err
	}
	if err := r.files.write(WorkbookName, func(w io.Writer) error { return r.workbook.write(w, run, s) }); err != nil {
		return err
	}
	if err := r.writePage(newPage(r.tally, run, s)); err != nil {
		return err
	}
	for _, o := range r.files.outputs {
		s.Outputs = append(s.Outputs, summaryOutput{Name: o.name, SHA256: o.sha256(), Bytes: o.bytes})
	}
	slices.SortFunc(s.Outputs, func(a, b summaryOutput) int { return strings.Compare(a.Name, b.Name) })
	return r.files.write(SummaryName, s.write)
}

// stale returns the optional files that the previous summary lists and this report lacks. An old dispute file could make a
// person claim a settled charge. Files that no summary lists are left alone.
func (r *Report) stale() []string {
	var before struct {
		Outputs []summaryOutput `json:"outputs"`
	}
	content, err := os.ReadFile(filepath.Join(r.files.dir, SummaryName))
	if err != nil || json.Unmarshal(content, &before) != nil {
		// No report stands there, or one that names no files.
		return nil
	}
	var names []string
	for _, o := range before.Outputs {
		mine := slices.ContainsFunc(r.files.outputs, func(n *output) bool { return n.name == o.Name })
		if (isDisputes(o.Name) || o.Name == BalancesName) && !mine {
			names = append(names, o.Name)
		}
	}
	return names
}

// Close removes unpublished files and releases resources. It does not change a published report.
func (r *Report) Close() error {
	err := r.files.abandon()
	if r.workbook != nil {
		err = errors.Join(err, r.workbook.close())
	}
	return err
}
