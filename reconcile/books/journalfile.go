package books

import (
	"cmp"
	"context"
	"encoding/csv"
	"fmt"
	"io"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"waybill/carrier/invoice"
	"waybill/internal/spreadsheet"
	"waybill/reconcile/books/ledger"
	"waybill/reconcile/evaluate"
)

// ExportOptions choose the form of a journal's file. With the zero value, a closed month's file never changes.
type ExportOptions struct {
	// Preset is "xero", "quickbooks" or "netsuite", or empty for Waybill's own columns.
	Preset string
	// Detail divides the entries by invoice and by payment.
	Detail bool
	// CurrentCodes replaces the ledger codes of the close with those of the latest reconciliation.
	CurrentCodes bool
	// Currency, if set, leaves out the entries in other currencies.
	Currency string
	// Part selects one file, counted from 1, of a journal that exceeds the preset's limit on rows.
	Part int
	// TaxRate is the name of Xero's tax rate for lines without tax. The default is [DefaultTaxRate].
	TaxRate string
}

// Validate checks the options that do not depend on the journal.
func (o ExportOptions) Validate() error {
	switch _, known := presets[o.Preset]; {
	case o.Preset != "" && !known:
		return invalid("the preset is %.20q: use one of %s", o.Preset, strings.Join(slices.Sorted(maps.Keys(presets)), ", "))
	case o.Part < 0:
		return invalid("the part must be 1 or more")
	case o.Part != 0 && o.Preset == "":
		return invalid("only the file of a preset is divided into parts")
	case o.TaxRate != "" && o.Preset != "xero":
		return invalid("only the xero preset takes a tax rate")
	}
	if err := ledger.CheckName("the tax rate", cmp.Or(o.TaxRate, DefaultTaxRate)); err != nil {
		return invalid("%s", err)
	}
	return nil
}

// JournalFile is an exported journal.
type JournalFile struct {
	// Name is a file name that has no text from users.
	Name    string
	records [][]string
}

// WriteCSV writes the file.
func (f JournalFile) WriteCSV(w io.Writer) error { return csv.NewWriter(w).WriteAll(f.records) }

// Export returns a journal's file. It refuses to produce a preset's file that could not be imported.
func (b Books) Export(ctx context.Context, j Journal, o ExportOptions) (f JournalFile, err error) {
	if err := o.Validate(); err != nil {
		return f, err
	}
	if o.Detail {
		if j.Entries, err = b.detailsOf(ctx, j); err != nil {
			return f, err
		}
	}
	o.Currency = strings.ToUpper(o.Currency)
	if all := currencies(j.Entries); o.Currency != "" && !slices.Contains(all, o.Currency) {
		return f, invalid("the journal of %s has no entries in %.3q; its currencies are: %s", j.Month, o.Currency, cmp.Or(strings.Join(all, ", "), "none"))
	}
	codes, suppliers := make(map[string]ledger.Codes), make(map[string]string)
	for _, e := range j.Entries {
		if suppliers[e.Carrier] != "" || !o.CurrentCodes && o.Preset == "" {
			continue
		}
		rules, changed, err := evaluate.SavedRules(ctx, b.DB, e.Carrier)
		if err != nil {
			return f, err
		}
		if changed != "" && o.CurrentCodes {
			return f, invalid("the rules of %s in %s have changed since the last reconciliation; reconcile again with that file, so that its codes apply", e.Carrier, changed)
		}
		codes[e.Carrier], suppliers[e.Carrier] = codesOf(rules), cmp.Or(rules.Supplier, e.Carrier)
	}
	if o.CurrentCodes {
		j.Entries = withCodes(j.Entries, codes)
	}
	if f.Name = j.fileName(o); o.Preset != "" {
		f.records, err = presets[o.Preset].records(j, o, suppliers)
		return f, err
	}
	f.records = j.records(o)
	return f, nil
}

// detailsOf returns a journal's entries by document.
func (b Books) detailsOf(ctx context.Context, j Journal) ([]Entry, error) {
	details := j.details
	if j.Closed != nil {
		if !j.Closed.Detailed {
			return nil, invalid("%s was closed by an earlier release, which kept no detail; export it without detail, or reopen it and close it again", j.Month)
		}
		var err error
		if details, err = b.entries(ctx, detailRows, []ClosedMonth{*j.Closed}); err != nil {
			return nil, err
		}
	}
	previous, err := b.closes(ctx, `c.month = `+day("$1")+` AND ($2::timestamptz IS NULL OR c.closed_at <= $2)`, int32(MonthOf(j.Month.FirstDay()-1)), j.closedAt())
	if err != nil || len(previous) == 0 || previous[0].Detailed {
		return details, err
	}
	// After a close without detail, the adjustments replace its sums with every earlier document. The next
	// close needs that, but a reader would see old payments again.
	isAdjustment := func(e Entry) bool { return e.Period == Adjustment }
	details = slices.Concat(
		slices.DeleteFunc(slices.Clone(j.Entries), func(e Entry) bool { return !isAdjustment(e) }),
		slices.DeleteFunc(slices.Clone(details), isAdjustment))
	for i := range details {
		details[i].No = i + 1
	}
	return details, nil
}

// closedAt returns nil for a preview.
func (j Journal) closedAt() *time.Time {
	if j.Closed == nil {
		return nil
	}
	return &j.Closed.ClosedAt
}

func currencies(entries []Entry) (all []string) {
	for _, e := range entries {
		all = append(all, e.Currency)
	}
	return slices.Compact(slices.Sorted(slices.Values(all)))
}

func (j Journal) fileName(o ExportOptions) string {
	name := "journal-" + j.Month.String()
	add := func(applies bool, word string) {
		if applies {
			name += "-" + word
		}
	}
	add(j.Closed == nil, "preview")
	if j.Closed != nil {
		add(j.Closed.Revision > 1 || j.Closed.Reopened != nil, fmt.Sprint("r", j.Closed.Revision))
	}
	add(o.Preset != "", o.Preset)
	add(o.Detail, "detail")
	add(o.CurrentCodes, "current-codes")
	add(o.Currency != "", o.Currency)
	add(o.Part != 0, fmt.Sprint("part", o.Part))
	return name + ".csv"
}

// postingDate returns the day on which an accounting program should book an entry. Opening entries come before
// the month, so that they are not its cost. An entry about an earlier document is booked at the month's end.
func (j Journal) postingDate(e Entry) invoice.Date {
	switch {
	case e.Period == Opening:
		return j.Month.FirstDay() - 1
	case e.Date != 0 && MonthOf(e.Date) == j.Month:
		return e.Date
	}
	return j.Month.LastDay()
}

// records returns two rows for each entry, the debit first. Amounts are never negative. Without options, the
// rows of a closed month must stay the same in every release.
func (j Journal) records(o ExportOptions) [][]string {
	text := spreadsheet.Text
	records := [][]string{{
		"date", "entry", "period", "type", "carrier", "account", "shop", "ledger_account", "ledger_code", "currency", "debit", "credit",
	}}
	if o.Detail {
		records[0] = append(records[0], "invoice_no", "payment_reference", "document_date")
	}
	for _, e := range j.Entries {
		if o.Currency != "" && e.Currency != o.Currency {
			continue
		}
		if e.Cents < 0 {
			e.Cents, e.Debit, e.DebitCode, e.Credit, e.CreditCode = -e.Cents, e.Credit, e.CreditCode, e.Debit, e.DebitCode
		}
		date, number, document := j.Month.LastDay(), strconv.Itoa(e.No), []string(nil)
		if o.Detail {
			date, number, document = j.postingDate(e), "D"+number, []string{text(e.InvoiceNo), text(e.Reference), e.Date.String()}
		}
		row := func(account, code string, debit, credit int64) []string {
			return append([]string{
				date.String(), "WB-" + j.Month.String() + "-" + number, string(e.Period), string(e.Type), text(e.Carrier),
				text(e.Account), text(e.Shop), account, text(code), e.Currency, decimal(debit, e.Currency), decimal(credit, e.Currency),
			}, document...)
		}
		records = append(records, row(string(e.Debit), e.DebitCode, e.Cents, 0), row(string(e.Credit), e.CreditCode, 0, e.Cents))
	}
	return records
}
