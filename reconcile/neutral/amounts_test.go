package neutral_test

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"waybill/carrier/invoice/invoicetest"
	"waybill/carrier/sheet"
	"waybill/reconcile/neutral"
)

const withAmounts = `
columns: {tracking_no: Parcel, kind: Type, amount: Net}
constants: {invoice_no: I1, invoice_date: 2026-03-09, carrier: acme, account: A1, currency: EUR}
amounts: {VAT: tax, Fuel: fuel, Rebate: accessorial}
signs: {void_credit: negative, Rebate: negative}
`

func TestFurtherAmounts(t *testing.T) {
	t.Parallel()
	m, err := neutral.ReadMap(strings.NewReader(withAmounts))
	require.NoError(t, err)
	for row, want := range map[string]string{
		"freight,40.00,8.00,4.00,1.00":     "freight 40.00, fuel 4.00, accessorial -1.00, tax 8.00",
		"freight,40.00,0.00,,":             "freight 40.00",
		"freight,,0.80,4.00,":              "fuel 4.00, tax 0.80",
		"freight,,8.00,,":                  "amount is empty",
		"weight,5.00,1.00,0.50,":           "weight 5.00, weight 0.50, tax 1.00",
		"void_credit,40.00,8.00,4.00,1.00": "void_credit -40.00, void_credit -4.00, adjustment 1.00, tax -8.00",
		"freight,,,,":                      "amount is empty",
		"freight,40.00,1.234,,":            `VAT "1.234" has more decimals than its currency`,
	} {
		kept := invoicetest.Read(t, neutral.Mapped{Map: m}, "Parcel,Type,Net,VAT,Fuel,Rebate\nT1,"+row+"\n")
		var got []string
		for _, l := range kept.Lines {
			got = append(got, string(l.Kind)+" "+l.Amount.Decimal())
		}
		for _, r := range kept.Rejects {
			got = append(got, r.Advice)
		}
		require.Equal(t, want, strings.Join(got, ", "), row)
	}
}

func TestFurtherAmountsAreChecked(t *testing.T) {
	t.Parallel()
	for text, says := range map[string]string{
		"columns: {amount: Net}\namounts: {VAT: vat}":           `amounts.VAT is "vat"`,
		"columns: {amount: Net}\namounts: {net: tax}":           "would count twice",
		"columns: {amount: Net}\namounts: {VAT: tax, vat: tax}": "would count twice",
		"columns: {amount: Net, tax: VAT}":                      `amounts: {"VAT": tax}`,
		"columns: {amount: Net}\ndecimals: dot":                 "use point or comma",
	} {
		_, err := neutral.ReadMap(strings.NewReader(text))
		require.ErrorContains(t, err, says)
	}
}

func TestAMapSurvivesItsYAML(t *testing.T) {
	t.Parallel()
	for _, text := range []string{"No", "007", "<<", "a: b # c", `"quoted" \n`, "two\nlines", "Größe €\u00a0😀", "${HOME}", "*x", "~", "\u2028x\u200b"} {
		m := neutral.Map{
			Columns: map[string]string{"kind": text}, Amounts: map[string]string{text: "tax"}, Constants: map[string]string{"account": text},
			Values: map[string]map[string]string{"kind": {text: "import_tax"}}, Signs: map[string]string{text: "negative"},
			Dates: sheet.DayFirst, Decimals: sheet.Comma,
		}
		got, err := neutral.ReadMap(strings.NewReader(m.YAML()))
		require.NoError(t, err, text)
		require.Equal(t, m, got)
	}
}

func TestGuess(t *testing.T) {
	t.Parallel()
	for headings, want := range map[string]map[string]string{
		"Invoice #,Tracking No.,Net (EUR),VAT Rate,VAT,Fuel,Total": {"Invoice #": "invoice_no", "Tracking No.": "tracking_no", "Net (EUR)": "amount", "VAT": "tax"},
		"Freight,Fuel Surcharge,Import VAT,Weight":                 {"Freight": "amount", "Fuel Surcharge": "fuel", "Import VAT": "import_tax"},
		"ID,Total,VAT,Recipient":                                   {"ID": "transaction_id", "Total": "amount"},
	} {
		var columns []sheet.Column
		for heading := range strings.SplitSeq(headings, ",") {
			columns = append(columns, sheet.Column{Heading: heading, Values: []string{"1.00"}})
		}
		m := neutral.Guess(columns)
		for ours, theirs := range m.Columns {
			m.Amounts[theirs] = ours
		}
		require.Equal(t, want, m.Amounts)
	}
}
