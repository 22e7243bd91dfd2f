package books

import (
	"cmp"
	"slices"
	"strings"
	"time"
	"unicode/utf8"

	"waybill/internal/spreadsheet"
	"waybill/reconcile/books/ledger"
)

// DefaultTaxRate is the name of a Xero tax rate that adds no tax. The name depends on the organisation's region.
const DefaultTaxRate = "Tax Exempt"

// preset is the journal import format of an accounting program. Each was checked against the program's
// documentation only, and not by importing a file. The vendors' own templates were not available. No source confirmed
// Xero's code 800, the row limits of QuickBooks and NetSuite, or that NetSuite maps Line Memo by itself.
type preset struct {
	program string
	header  []string
	// maxRows is the limit on the rows of one file, including its header.
	maxRows int
	// oneCurrency is true if the format has no column for the currency.
	oneCurrency bool
	// refuses says why the program would not accept a ledger code, or returns "".
	refuses func(a ledger.Account, code string) string
	row     func(v *voucher, l voucherLine, o ExportOptions) []string
}

var presets = map[string]preset{
	// https://help.xero.com/nz/ManualJournalsImport and https://help.xero.com/nz/Q_Accruals_ARAP
	// The length of a code is from https://support.jetconvert.com/portal/en/kb/articles/chart-of-accounts.
	// The asterisks in the header follow several open-source exporters.
	"xero": {
		program: "Xero", maxRows: 300, oneCurrency: true,
		header: []string{
			"*Narration", "*Date", "Description", "*AccountCode", "*TaxRate", "*Amount", "TrackingName1", "TrackingOption1", "TrackingName2", "TrackingOption2",
		},
		refuses: func(a ledger.Account, code string) string {
			switch {
			case utf8.RuneCountInString(code) > 10:
				return "Xero needs an account code of at most 10 characters"
			case a == ledger.Payable && code == "800":
				return "that is the usual code of Xero's own Accounts Payable, which journals cannot use, so add another current liability account"
			}
			return ""
		},
		row: func(v *voucher, l voucherLine, o ExportOptions) []string {
			// Xero makes one journal of all rows with the same narration and date. The month has its name, because
			// the order of a numeric date depends on the organisation's region.
			return []string{
				spreadsheet.Text(v.number + " " + v.title), v.day("2 Jan 2006"), spreadsheet.Text(l.description), spreadsheet.Text(l.code),
				cmp.Or(o.TaxRate, DefaultTaxRate), v.amount(l.cents), "", "", "", "",
			}
		},
	},
	// https://quickbooks.intuit.com/learn-support/en-au/help-article/import-export-files/import-journal-entries-quickbooks-online/L4tQBwbs7_AU_en_AU
	// and https://support.transactionpro.com/kb/article/492-journal-entry-import-fields-for-transaction-pro-online/
	"quickbooks": {
		program: "QuickBooks Online", maxRows: 1000,
		header: []string{"Journal No.", "Journal Date", "Account Name", "Debits", "Credits", "Description", "Name", "Currency"},
		refuses: func(_ ledger.Account, code string) string {
			if strings.Trim(code, "0123456789.-") == "" {
				return "QuickBooks needs the account's name, such as Expenses:Freight, in place of its number"
			}
			return ""
		},
		row: func(v *voucher, l voucherLine, _ ExportOptions) []string {
			return []string{
				v.number, v.day("01/02/2006"), spreadsheet.Text(l.code), v.side(l.cents), v.side(-l.cents),
				spreadsheet.Text(l.description), spreadsheet.Text(l.supplier), v.currency,
			}
		},
	},
	// https://docs.oracle.com/en/cloud/saas/netsuite/ns-online-help/section_1534492737.html
	// and https://spreadsheetbroccoli.com/platforms/netsuite/import-journal-entry-guide
	"netsuite": {
		program: "NetSuite", maxRows: 25_000,
		header:  []string{"External ID", "Date", "Currency", "Memo", "Account", "Debit", "Credit", "Line Memo", "Name"},
		refuses: func(ledger.Account, string) string { return "" },
		row: func(v *voucher, l voucherLine, _ ExportOptions) []string {
			return []string{
				v.number, v.day("01/02/2006"), v.currency, spreadsheet.Text(v.title), spreadsheet.Text(l.code), v.side(l.cents), v.side(-l.cents),
				spreadsheet.Text(l.description), spreadsheet.Text(l.supplier),
			}
		},
	},
}

// records returns the rows of the requested file. A voucher is never divided between two files.
func (p preset) records(j Journal, o ExportOptions, suppliers map[string]string) ([][]string, error) {
	if all := currencies(j.Entries); p.oneCurrency && o.Currency == "" && len(all) > 1 {
		return nil, invalid("a file for %s has one currency, but this journal has %s; choose a currency", p.program, strings.Join(all, ", "))
	}
	isOther := func(currency string) bool { return o.Currency != "" && currency != o.Currency }
	if err := p.check(slices.DeleteFunc(slices.Clone(j.Entries), func(e Entry) bool { return isOther(e.Currency) })); err != nil {
		return nil, err
	}
	files := [][][]string{{p.header}}
	for _, v := range j.vouchers(suppliers, min(p.maxRows-1, maxVoucherLines)) {
		if isOther(v.currency) {
			continue
		}
		if len(files[len(files)-1])+len(v.lines) > p.maxRows {
			files = append(files, [][]string{p.header})
		}
		for _, l := range v.lines {
			files[len(files)-1] = append(files[len(files)-1], p.row(v, l, o))
		}
	}
	switch {
	case o.Part == 0 && len(files) > 1:
		return nil, invalid("%s imports at most %d rows at a time, so this journal needs %d files; export parts 1 to %[3]d", p.program, p.maxRows, len(files))
	case o.Part > len(files):
		return nil, invalid("there is no part %d, because this journal needs only %s", o.Part, counted(len(files), "file", "files"))
	}
	return files[max(o.Part, 1)-1], nil
}

// check refuses entries that the program would reject.
func (p preset) check(entries []Entry) error {
	const remedy = "correct carriers.%s.ledger in the rules file, reconcile again, and export with the current codes"
	for _, e := range entries {
		if e.DebitCode == string(e.Debit) || e.CreditCode == string(e.Credit) {
			missing := accountsWhere(entries, func(o Entry, a ledger.Account, code string) bool { return o.Carrier == e.Carrier && code == string(a) })
			return invalid("%s needs your own ledger codes, but these accounts have none: %s; "+remedy, p.program, missing, e.Carrier)
		}
		if why := p.refuses(e.Debit, e.DebitCode); why != "" {
			return invalid("the code of %s is %q, but %s; "+remedy, e.Debit, e.DebitCode, why, e.Carrier)
		}
		if why := p.refuses(e.Credit, e.CreditCode); why != "" {
			return invalid("the code of %s is %q, but %s; "+remedy, e.Credit, e.CreditCode, why, e.Carrier)
		}
		if _, fraction, _ := strings.Cut(decimal(e.Cents, e.Currency), "."); len(fraction) > 2 {
			return invalid("%s imports amounts with two decimals, but %s has %d; export that currency without a preset", p.program, e.Currency, len(fraction))
		}
	}
	return nil
}

func (v *voucher) day(layout string) string { return v.date.Start(time.UTC).Format(layout) }

func (v *voucher) amount(cents int64) string { return decimal(cents, v.currency) }

// side returns the cell of a debit or credit column, which is empty if the amount is on the other side.
func (v *voucher) side(cents int64) string {
	if cents <= 0 {
		return ""
	}
	return v.amount(cents)
}
