package dhl_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"waybill/carrier/dhl"
	"waybill/carrier/invoice"
	"waybill/carrier/invoice/invoicetest"
	"waybill/test/testfile"
)

func TestGolden(t *testing.T) {
	t.Parallel()
	invoicetest.Golden(t, dhl.Express{}, "*.csv")
}

const header = "Line Type,Invoice Number,Invoice Date,Billing Account,Shipment Number,Currency,Total amount(incl.VAT)," +
	"Total Tax,Invoice Fee,Weight Charge,XC1 Code,XC1 Name,XC1 Charge,XC1 Tax,XC1 Discount,XC1 Total\n"

// TestALinesSumIsTheInvoices holds what an invoice adds up to against what it states.
func TestALinesSumIsTheInvoices(t *testing.T) {
	t.Parallel()
	for name, tt := range map[string]struct {
		invoice, shipment string
		kinds             []invoice.Kind
		foots             bool
	}{
		"Exact":            {"10.00,0,0", "10.00,0,,10.00,,,,,,", []invoice.Kind{invoice.Freight}, true},
		"AMinorUnitMore":   {"10.01,0,0", "10.00,0,,10.00,,,,,,", []invoice.Kind{invoice.Freight, invoice.Rounding}, true},
		"AMinorUnitLess":   {"9.99,0,0", "10.00,0,,10.00,,,,,,", []invoice.Kind{invoice.Freight, invoice.Rounding}, true},
		"TwoAreNoRounding": {"10.02,0,0", "10.00,0,,10.00,,,,,,", []invoice.Kind{invoice.Freight}, false},
		"Fee":              {"12.50,0,2.50", "10.00,0,,10.00,,,,,,", []invoice.Kind{invoice.Freight, invoice.InvoiceLevel}, true},
		"FeeAmongThem":     {"10.00,0,2.50", "10.00,0,,10.00,,,,,,", []invoice.Kind{invoice.Freight}, true},
		"NotItemised":      {"10.00,0,0", "10.00,0,,9.00,,,,,,", []invoice.Kind{invoice.Freight, invoice.Unknown}, true},
		"RowRounds":        {"10.00,0,0", "10.00,0,,9.99,,,,,,", []invoice.Kind{invoice.Freight, invoice.Rounding}, true},
		"NothingToPay":     {"0.00,0,0", "0.00,0,,0.00,0,0,0,0,0,0", []invoice.Kind{invoice.Freight}, true},
		"WaivedCharge":     {"10.00,0,0", "10.00,0,,10.00,FF,FUEL,5.00,,,0.00", []invoice.Kind{invoice.Freight}, true},
		"TaxInTheGroup":    {"16.00,1,0", "16.00,1.00,,10.00,FF,FUEL,5.00,1.00,,6.00", []invoice.Kind{invoice.Freight, invoice.Fuel, invoice.Tax}, true},
		"NoGroupTotal":     {"14.00,0,0", "14.00,0,,10.00,FF,FUEL,5.00,,-1.00,", []invoice.Kind{invoice.Freight, invoice.Fuel}, true},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			k := invoicetest.Read(t, dhl.Express{}, header+
				"I,A1,20260328,954,,EUR,"+tt.invoice+",0,,,,,,\nS,A1,20260328,954,3661655384,EUR,"+tt.shipment+"\n")
			require.Empty(t, k.Rejects)
			var kinds []invoice.Kind
			var sum int64
			for _, l := range k.Lines {
				kinds = append(kinds, l.Kind)
				sum += l.Amount.Cents
			}
			require.Equal(t, tt.kinds, kinds)
			require.Equal(t, tt.foots, sum == k.Lines[0].StatedCents)
		})
	}
}

// TestARefusedShipmentIsNotMadeUpFor: an invoice whose shipments cannot be read has no line that says otherwise.
func TestARefusedShipmentIsNotMadeUpFor(t *testing.T) {
	t.Parallel()
	k := invoicetest.Read(t, dhl.Express{}, header+
		"I,A1,20260328,954,,EUR,10.00,0,,,,,,,,\nS,A1,20260328,954,3.66E+09,EUR,10.00,0,,10.00,,,,,,\n")
	require.Len(t, k.Rejects, 1)
	require.Empty(t, k.Lines)
}

// TestAnInvoiceWithoutShipments: its file broke off after the invoice's own row, unless the fee is all that it asks.
func TestAnInvoiceWithoutShipments(t *testing.T) {
	t.Parallel()
	for name, tt := range map[string]struct {
		invoice string
		sum     int64
	}{
		"BrokeOff":     {"5000.00,0,0", 0},
		"BrokeOffAFee": {"5000.00,0,2.50", 0},
		"AMinorUnit":   {"0.01,0,0", 0},
		"OnlyTheFee":   {"2.50,0,2.50", 250},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			k := invoicetest.Read(t, dhl.Express{}, header+"I,A1,20260328,954,,EUR,"+tt.invoice+",0,,,,,,\n")
			require.Len(t, k.Lines, 1)
			require.Equal(t, invoice.InvoiceLevel, k.Lines[0].Kind)
			require.Equal(t, tt.sum, k.Lines[0].Amount.Cents)
			require.Equal(t, tt.sum != 0, tt.sum == k.Lines[0].StatedCents)
		})
	}
}

func TestRefusesAFile(t *testing.T) {
	t.Parallel()
	require.Contains(t, invoicetest.Refused(t, dhl.Express{}, strings.Replace(header, "Billing Account", "Account", 1)).Advice, "Billing Account")
	require.Equal(t, invoice.FileEmpty, invoicetest.Refused(t, dhl.Express{}, "").Fault)
}

func FuzzExpress(f *testing.F) {
	testfile.Seed(f, "testdata/*.csv")
	f.Fuzz(func(t *testing.T, file []byte) { invoicetest.Check(t, dhl.Express{}, file) })
}

const shortHeader = "Invoice Number,Invoice Date,Billing Account,Currency,Total Tax,Invoice Type,Line Type,Shipment Number," +
	"Total amount (incl. VAT),Weight Charge,XC1 Code,XC1 Name,XC1 Charge\n"

// readShort reads rows of "line type,shipment,total,weight charge,code,name,charge", and returns "kind amount/stated total" for each line.
func readShort(t *testing.T, invoiceType string, rows ...string) string {
	t.Helper()
	file := shortHeader
	for _, row := range rows {
		file += "C1,2026-03-09,1,USD,0.00," + invoiceType + "," + row + "\n"
	}
	k := invoicetest.Read(t, dhl.Express{}, file)
	require.Empty(t, k.Rejects)
	var lines []string
	for _, l := range k.Lines {
		lines = append(lines, fmt.Sprintf("%s %d/%d", l.Kind, l.Amount.Cents, l.StatedCents))
	}
	return strings.Join(lines, ", ")
}

func TestACreditNoteGivesMoneyBack(t *testing.T) {
	t.Parallel()
	for name, tt := range map[string]struct{ invoiceType, rows, want string }{
		"Unsigned":           {"Credit Note", "I,,12,,,, S,T1,12,12,,,", "freight -1200/-1200"},
		"UnsignedWithAFee":   {"CN INB", "I,,9,,,, S,T1,12,12,,, S,T2,-3,-3,,,", "freight -1200/-900, freight 300/-900"},
		"UnsignedNoTotal":    {"CN LOB", "S,T1,12,12,,,", "freight -1200/0"},
		"SignedWithAFee":     {"Credit Note", "I,,-9,,,, S,T1,3,3,,, S,T2,-12,-12,,,", "freight 300/-900, freight -1200/-900"},
		"SignedNoTotal":      {"Credit Note", "S,T1,3,3,,, S,T2,-12,-12,,,", "freight 300/0, freight -1200/0"},
		"WrongTotal":         {"Credit Note", "I,,2,,,, S,T1,-12,-12,,,", "freight -1200/200"},
		"Rebilled":           {"Credit Note", "I,,0.00,,,, S,T1,3,3,,, S,T2,-3,-3,,,", "freight 300/0, freight -300/0"},
		"PaidWithCreditCard": {"Credit Card Invoice", "I,,12,,,, S,T1,12,12,,,", "freight 1200/1200"},
	} {
		require.Equal(t, tt.want, readShort(t, tt.invoiceType, strings.Fields(tt.rows)...), name)
	}
}
