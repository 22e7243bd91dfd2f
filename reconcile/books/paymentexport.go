package books

import (
	"cmp"
	"crypto/sha256"
	"encoding/csv"
	"fmt"
	"io"
	"regexp"
	"strings"
	"time"

	"waybill/carrier/invoice"
	"waybill/internal/spreadsheet"
)

// WritePayments writes a payments file that [Books.ImportPayments] reads. A reversed payment has one row,
// whose state says so.
func WritePayments(w io.Writer, payments []Payment) error {
	records := [][]string{{
		"invoice_no", "amount", "date", "reference", "carrier", "account", "currency", "type", "note", "state", "reversal_reason",
		"recorded_by", "recorded_at", "invoice_id", "export_check",
	}}
	for _, p := range payments {
		records = append(records, []string{
			escapeCell(p.InvoiceNo), decimal(p.Cents, p.Currency), p.PaidOn.String(), escapeCell(p.Reference), escapeCell(p.Carrier),
			escapeCell(p.Account), p.Currency, p.Type(), escapeCell(p.Why), p.State(), escapeCell(cmp.Or(p.Reversal, new(Signature)).Why),
			escapeCell(p.Actor), p.RecordedAt.UTC().Format(time.RFC3339), p.InvoiceKey.ID(), p.exportCheck(),
		})
	}
	return csv.NewWriter(w).WriteAll(records)
}

// identity is equal for a payment and for its row in any file.
func (p Payment) identity() string {
	return fmt.Sprintf("%s %t %d %s %s", p.InvoiceKey.ID(), p.Difference, p.Cents, p.PaidOn, p.comparableReference())
}

// comparableReference ignores case, separators and leading zeros, because people and spreadsheets change them.
func (p Payment) comparableReference() string {
	return invoice.Canonical(strings.ToUpper(spreadsheet.Printable(p.Reference)))
}

// exportCheck is a checksum by which an import recognises an exported row that nobody has changed. It guards
// against accidents only. It must stay the same in every release, or older exports could not be imported.
func (p Payment) exportCheck() string {
	sum := sha256.Sum256([]byte(p.identity() + " " + p.State()))
	return fmt.Sprintf("P-%x", sum[:6])
}

var (
	// apostrophe and escape match where [spreadsheet.Text] may add an apostrophe: at the start and after a semicolon.
	apostrophe = regexp.MustCompile(`(^|;)'`)
	escape     = regexp.MustCompile(`^'|(;)'('|"*[-=+@＝＋－＠])`)
	// excelText is how some programs keep a spreadsheet from reading text as a number.
	excelText = regexp.MustCompile(`^="(.*)"$`)
)

// escapeCell is [spreadsheet.Text] made reversible: the text's own apostrophes are doubled where they could be
// mistaken for added ones.
func escapeCell(text string) string {
	return spreadsheet.Text(apostrophe.ReplaceAllString(text, "$1''"))
}

func unescapeCell(cell string) string {
	return escape.ReplaceAllString(excelText.ReplaceAllString(cell, "$1"), "$1$2")
}
