package ups

import (
	"cmp"
	"strings"

	"waybill/carrier/invoice"
	"waybill/carrier/sheet"
)

// summaryTotals holds the totals of a summary CSV by invoice number. A file may state an invoice's Amount Due
// on each of its rows, or once in a row of its own, before or after the charges.
type summaryTotals map[string]summaryTotal

type summaryTotal struct {
	// due is the first Amount Due, as printed.
	due     string
	charged bool
}

// maxSummaryInvoices bounds the memory of the totals. Ingestion refuses a file with so many invoices.
const maxSummaryInvoices = 100_000

// learnTotal notes a row's Amount Due during the first pass.
func (c summaryColumns) learnTotal(r *sheet.Row) {
	number := strings.Clone(r.ID(c.number))
	if t, known := c.totals[number]; known || len(c.totals) < maxSummaryInvoices {
		c.totals[number] = summaryTotal{cmp.Or(t.due, strings.Clone(r.Text(c.due))), t.charged || !c.isTotal(r)}
	}
}

// isTotal reports whether a row states Amount Due and no charge.
func (c summaryColumns) isTotal(r *sheet.Row) bool {
	return r.Text(c.due) != "" && r.Text(c.tracking)+r.Text(c.section) == "" && strings.Trim(r.Text(c.charge)+r.Text(c.incentive), "0.,$") == ""
}

// of returns the total of an invoice. A total without an invoice number belongs to the file's only invoice.
func (totals summaryTotals) of(number string) summaryTotal {
	t := totals[number]
	if unnumbered, ok := totals[""]; ok && len(totals) == 2 && !unnumbered.charged {
		t.due, t.charged = cmp.Or(t.due, unnumbered.due), t.charged || number == ""
	}
	return t
}

// repeatsTotal reports whether a row only states a total that the charges of its invoice carry too.
func (c summaryColumns) repeatsTotal(r *sheet.Row) bool {
	t := c.totals.of(r.ID(c.number))
	return c.isTotal(r) && t.charged && t.due == r.Text(c.due)
}

// incentiveOf returns the line for a row's Incentive Credit. Sources disagree about whether Billed Charge is before
// or after it, so the stated total decides, as it does for INF rows. Without a total, the credit counts.
func (c summaryColumns) incentiveOf(r *sheet.Row, line invoice.Line) invoice.Line {
	line.Amount, line.Text, line.LineNo = r.Money(c.incentive, line.Amount.Currency), "Incentive Credit", line.LineNo+"-incentive"
	line.Informative, line.Optional = !line.Unstated, true
	switch {
	case line.Kind == invoice.Freight:
		line.Kind = invoice.Accessorial
	case line.Kind == invoice.VoidCredit && line.Amount.Cents > 0:
		line.Kind = invoice.Adjustment
	}
	return line
}
