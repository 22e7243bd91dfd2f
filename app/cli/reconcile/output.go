package reconcile

import (
	"fmt"
	"io"
	"strings"

	"waybill/carrier"
	"waybill/internal/spreadsheet"
	"waybill/reconcile/books"
)

// printRow prints tab-separated fields. Headers go to standard error, so that scripts see only records.
func printRow(w io.Writer, fields ...any) {
	texts := make([]string, len(fields))
	for i, field := range fields {
		texts[i] = spreadsheet.Printable(fmt.Sprint(field))
	}
	fmt.Fprintln(w, strings.TrimRight(strings.Join(texts, "\t"), "\t"))
}

func money(cents int64, currency string) string {
	return carrier.Money{Cents: cents, Currency: currency}.Decimal() + " " + currency
}

func printWarnings(to io.Writer, warnings []books.Warning) {
	for _, w := range warnings {
		fmt.Fprintf(to, "\nWarning: %s\n  %s\n", spreadsheet.Printable(w.Problem), spreadsheet.Printable(w.Advice))
	}
}
