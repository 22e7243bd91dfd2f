package sheet_test

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"waybill/carrier/dhl"
	"waybill/carrier/fedex"
	"waybill/carrier/invoice"
	"waybill/carrier/invoice/invoicetest"
	"waybill/carrier/ups"
	"waybill/reconcile"
	"waybill/reconcile/neutral"
)

const neutralHeader = "invoice_no,invoice_date,carrier,account,currency,line_no,kind,tracking_no,amount,invoice_total,"

func billingData() string {
	row := make([]string, 250)
	for at, value := range map[int]string{
		1: "2.1", 3: "A1", 5: "{date}", 6: "7", 10: "USD", 11: "1.00", 21: "1Z1", 35: "SHP", 44: "FRT", 53: "1.00", 63: "{due}",
	} {
		row[at-1] = value
	}
	return strings.Join(row, ",") + "\n"
}

// formats has a file with one charge in each format.
var formats = map[string]struct {
	dialect invoice.Dialect
	file    string
}{
	"UPS": {ups.BillingData{}, billingData()},
	"UPSSummary": {ups.BillingData{}, "Account Number,Invoice Number,Invoice Date,Tracking Number,Billed Charge,Invoice Section,Invoice Due Date\n" +
		"A1,7,{date},1Z1,1.00,Outbound,{due}\n"},
	"FedEx": {fedex.BillingOnline{}, "Bill to Account Number,Invoice Number,Invoice Date,Original Amount Due,Express or Ground Tracking ID," +
		"Net Charge Amount,Tracking ID Charge Description,Tracking ID Charge Amount,Due Date\n1,7,{date},1.00,79,1.00,Freight,1.00,{due}\n"},
	"FedExIntl": {fedex.BillingOnlineIntl{}, "Bill to Account Number,FedEx Invoice Number,Invoice Date,Bill to Currency,Original Amount Due," +
		"Air Waybill Number,Air Waybill Total Amount,Air Waybill Charge Label,Air Waybill Charge Amount,Due Date\n" +
		"1,7,{date},EUR,1.00,79,1.00,Freight,1.00,{due}\n"},
	"DHLInvoiceRow":  {dhl.Express{}, dhlHeader + "I,7,{date},1,,EUR,1.00,0,0,{due}\nS,7,{date},1,36,EUR,1.00,0,1.00,\n"},
	"DHLShipmentRow": {dhl.Express{}, dhlHeader + "S,7,{date},1,36,EUR,1.00,0,1.00,{due}\n"},
	"Neutral":        {neutral.Dialect{}, neutralHeader + "due_date\n7,{date},sim,1,USD,1,freight,A,1.00,1.00,{due}\n"},
	"NeutralRepeatedColumn": {
		neutral.Dialect{}, neutralHeader + "due_date,Due Date\n7,{date},sim,1,USD,1,freight,A,1.00,1.00,{due},x\n",
	},
	"Mapped": {
		neutral.Mapped{Map: neutral.Map{Columns: map[string]string{"due_date": "Pay by"}}},
		neutralHeader + "Pay by\n7,{date},sim,1,USD,1,freight,A,1.00,1.00,{due}\n",
	},
}

const dhlHeader = "Line Type,Invoice Number,Invoice Date,Billing Account,Shipment Number,Currency,Total amount (incl. VAT),Total Tax," +
	"Weight Charge,Due Date\n"

func copyOf(l invoice.Line) *reconcile.Copy {
	c := reconcile.NewCopy(l)
	c.Add(l)
	return c
}

func TestDueDateChangesNothingElse(t *testing.T) {
	t.Parallel()
	for name, format := range formats {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			read := func(date, due string) *invoicetest.Kept {
				return invoicetest.Read(t, format.dialect, strings.NewReplacer("{date}", date, "{due}", due).Replace(format.file))
			}
			for _, tt := range []struct{ date, due, want string }{
				{"2026-03-16", "2026-04-15", "2026-04-15"},
				{"20260316", "20260316", "2026-03-16"},
				{"03/16/2026", "04/05/2026", "2026-04-05"},
				{"16/03/2026", "04/05/2026", "2026-05-04"},
				{"16/03/2026", "04/15/2026", "2026-04-15"}, // This does not make it a file of mixed orders.
				{"2026-03-16", "2026-03-15", ""},
				{"2026-03-16", "04/05/2026", ""},
				{"2026-03-16", "on receipt", ""},
				{"2026-03-16", "00000000", ""},
				{"2026-03-16", "2026-04-15\x01", ""},
				{"2026-03-16", strings.Repeat("9", 200), ""},
			} {
				got, without := read(tt.date, tt.due), read(tt.date, "")
				require.Empty(t, got.Rejects, tt)
				require.Len(t, got.Lines, 1, tt)
				require.Equal(t, tt.want, got.Lines[0].DueDate.String(), tt)
				with, plain := copyOf(got.Lines[0]), copyOf(without.Lines[0])
				require.Equal(t, plain.Digests, with.Digests)
				require.Equal(t, plain.Fingerprint, with.Fingerprint)
				got.Lines[0].DueDate = 0
				require.Equal(t, without, got, tt)
			}

			// A due date that is valid in only one order does not decide an ambiguous invoice date.
			got, without := read("03/04/2026", "25/04/2026"), read("03/04/2026", "")
			for i := range got.Lines {
				got.Lines[i].DueDate = 0
			}
			require.Equal(t, without, got)
		})
	}
}

func TestColumnMap(t *testing.T) {
	t.Parallel()
	m, err := neutral.ReadMap(strings.NewReader("columns: {due_date: Pay by}\ndates: DD/MM/YYYY\n"))
	require.NoError(t, err)
	const row = "\n7,2026-03-16,sim,1,USD,1,freight,A,1.00,1.00,04/05/2026\n"
	got := invoicetest.Read(t, neutral.Mapped{Map: m}, neutralHeader+"Pay by"+row)
	require.Equal(t, "2026-05-04", got.Lines[0].DueDate.String())
	require.Contains(t, invoicetest.Refused(t, neutral.Mapped{Map: m}, neutralHeader+"Other"+row).Advice, "Pay by")
	require.Empty(t, invoicetest.Read(t, neutral.Dialect{}, neutralHeader+"due_date"+row).Columns, "due_date is not reported as ignored")
}
