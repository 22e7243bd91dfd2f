package ups

import (
	"io"
	"strings"

	"waybill/carrier/invoice"
	"waybill/carrier/sheet"
)

// Carrier is how labels and invoice lines name UPS.
const Carrier = "ups"

// BillingData is the dialect of Billing Data files (250 columns, one row per charge) and of the summary CSV.
type BillingData struct{}

var _ invoice.Dialect = BillingData{}

// Name is "ups".
func (BillingData) Name() string { return "ups" }

// Detect recognises a Billing Data file by the version in its first field or by an added header. It also recognises the
// summary CSV.
func (BillingData) Detect(head []byte) bool {
	first := sheet.FirstRow(head)
	return isSummary(first) || len(first) >= leastFields && (isVersion(first[0]) || isHeader(first))
}

// Read implements [invoice.Dialect].
func (BillingData) Read(r io.Reader, sink invoice.Sink) error {
	rows, err := sheet.Open(r)
	if err != nil {
		return err
	}
	if first, _ := rows.First(); first != nil && isSummary(first.Fields()) {
		return readSummary(rows, sink)
	}
	if err := checkFirst(rows); err != nil {
		return err
	}
	if first, _ := rows.First(); first != nil && first.Text(sheet.At(4, "account country")) == "US" {
		rows.UsualDateOrder(sheet.MonthFirst)
	}
	rows.Pad(leastFields)
	rows.LearnMoney(invoiceAmount, netAmount)
	rows.LearnDays(invoiceDate, transactionDate)
	return rows.Each(sink, make(nameKinds).readRow)
}

// checkFirst refuses a file that is another of UPS's, and passes over a header.
func checkFirst(rows *sheet.Rows) error {
	first, err := rows.First()
	if err != nil {
		return err
	}
	if first == nil {
		return &invoice.FileError{Fault: invoice.FileEmpty, Advice: "the file is empty: download the invoice again"}
	}
	fields := first.Fields()
	switch {
	case isHeader(fields):
		return skipHeader(rows, fields)
	case len(fields) > 0 && !isVersion(fields[0]):
		return &invoice.FileError{
			Fault:  invoice.FileUnreadable,
			Advice: "the file is not Billing Data version 2.1: its first field must be 2.1. Fetch it in that version",
		}
	}
	return nil
}

// skipHeader passes over the header that UPS does not write, if it names the columns we read where they stand.
func skipHeader(rows *sheet.Rows, fields []string) error {
	for _, c := range []struct {
		at   int
		name string
	}{
		{accountAt, "account number"},
		{invoiceNumberAt, "invoice number"},
		{invoiceAmountAt, "invoice amount"},
		{trackingNumberAt, "tracking number"},
		{netAmountAt, "net amount"},
	} {
		if len(fields) < c.at || !strings.EqualFold(strings.TrimSpace(fields[c.at-1]), c.name) {
			return &invoice.FileError{
				Fault:  invoice.ColumnMissing,
				Advice: "the header does not name " + c.name + " where UPS has it: download the file again and leave its columns as they are",
			}
		}
	}
	return rows.Skip()
}

func isHeader(fields []string) bool {
	return len(fields) > 0 && strings.EqualFold(strings.TrimSpace(fields[0]), "version")
}

// isVersion takes the comma too, which some countries' files have in all their numbers.
func isVersion(s string) bool {
	s = strings.TrimSpace(s)
	return s == "2.1" || s == "2,1"
}
