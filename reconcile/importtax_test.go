package reconcile

import (
	"fmt"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"waybill/carrier"
	"waybill/carrier/invoice"
)

// taxGroup returns a group with one invoice for each text. A text lists lines as "kind cents name", separated by commas.
// Without a tracking number, only the tax lines join the group, and the others count in the invoice's sums.
func taxGroup(number string, invoices []string) Group {
	g := Group{TrackingNo: number}
	for i, text := range invoices {
		sums := new(InvoiceSums)
		for n, line := range strings.Split(text, ", ") {
			words := append(strings.Fields(line), "VAT")
			cents, _ := strconv.ParseInt(words[1], 10, 64)
			c := Charge{Line: invoice.Line{
				Carrier: "sim", Account: "A", InvoiceNo: strconv.Itoa(i), InvoiceDate: invoice.Date(20000 + i), LineNo: strconv.Itoa(n),
				Kind: invoice.Kind(words[0]), TrackingNo: number, Text: words[2], Amount: carrier.Money{Cents: cents, Currency: "EUR"},
			}}
			switch {
			case number != "":
			case c.Kind == invoice.Tax:
				c.Invoice, sums.Tax = sums, sums.Tax+cents
			default:
				sums.TaxBase += cents
				continue
			}
			g.Charges = append(g.Charges, c)
		}
	}
	return g
}

func TestTaxThatNoChargeExplainsIsImportTax(t *testing.T) {
	t.Parallel()
	const taxed, cleared = "freight 5000, tax 400", "duty 1000, brokerage 1500, tax 6000 HST"
	for name, test := range map[string]struct {
		number   string
		invoices []string
		// want lists the tax lines that are booked as import tax, as "invoice:cents".
		want []string
	}{
		"OnFreight":                     {"T", []string{taxed}, nil},
		"OnGoods":                       {"T", []string{taxed, cleared}, []string{"1:6000"}},
		"OnTheFee":                      {"T", []string{taxed, "duty 1000, brokerage 1500, tax 300"}, nil},
		"OnGoodsAndTheFee":              {"T", []string{taxed, cleared + ", tax 300"}, []string{"1:6000"}},
		"OnGoodsAndFreight":             {"T", []string{taxed + ", tax 6000 HST"}, []string{"0:6000"}},
		"SmallBesideDuty":               {"T", []string{"freight 5000", "duty 1000, tax 500"}, []string{"1:500"}},
		"LateOnFreight":                 {"T", []string{"freight 5000", "tax 1000"}, nil},
		"RateCorrected":                 {"T", []string{taxed, "tax 100"}, nil},
		"AloneBesideTaxedFreight":       {"T", []string{taxed, "tax 500 HST"}, []string{"1:500"}},
		"AloneAboveAnyRate":             {"T", []string{"freight 5000", "tax 6000"}, []string{"1:6000"}},
		"RebilledWithTax":               {"T", []string{"freight 5000", "freight -5000, freight 5000, tax 1000"}, nil},
		"CreditOfTaxAlone":              {"T", []string{taxed, "tax -400"}, nil},
		"CreditWithoutACharge":          {"T", []string{"tax -400"}, nil},
		"CreditWithEarlierTax":          {"T", []string{taxed, "freight -500, tax -400"}, nil},
		"CreditOfTaxOnFreight":          {"T", []string{taxed, cleared, "tax -100"}, []string{"1:6000"}},
		"CreditOfTaxOnGoods":            {"T", []string{taxed, cleared, "tax -100 HST"}, []string{"1:6000", "2:-100"}},
		"CreditAboveTaxOnFreight":       {"T", []string{taxed, "tax 6000", "tax -3000"}, []string{"1:6000", "2:-3000"}},
		"CreditWithinTaxOnFreight":      {"T", []string{taxed, "tax 6000", "tax -400"}, []string{"1:6000"}},
		"CreditOfNamedImportTax":        {"T", []string{"freight 5000, duty 6000 EUSt", "tax -6000"}, []string{"1:-6000"}},
		"CreditOfAClearance":            {"T", []string{"duty -1000, brokerage -1500, tax -6000, tax -300"}, []string{"0:-6000"}},
		"RepeatOnFreight":               {"T", []string{"freight 5000, tax 1000, tax 1000"}, nil},
		"RepeatOnGoods":                 {"T", []string{cleared, "tax 6000 HST"}, []string{"0:6000", "1:6000"}},
		"InvoiceOnFreight":              {"", []string{taxed}, nil},
		"InvoiceOnGoodsAndFees":         {"", []string{"brokerage 1500, tax 6000, tax 300"}, []string{"0:6000"}},
		"InvoiceRepeatOnFreight":        {"", []string{"freight 5000, tax 1000, tax 1000"}, nil},
		"InvoiceRepeatOnGoods":          {"", []string{"tax 6000, tax 6000"}, []string{"0:6000", "0:6000"}},
		"InvoiceCreditOfTaxOnGoods":     {"", []string{taxed, "tax 6000", "tax -6000"}, []string{"1:6000", "2:-6000"}},
		"InvoiceCreditOfAnotherInvoice": {"", []string{"tax 6000", "tax -700"}, []string{"0:6000"}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			var got []string
			for _, p := range (Rules{}).Judge(taxGroup(test.number, test.invoices)).Placements {
				if p.Charge.Kind == invoice.Tax && p.CostKind() == invoice.ImportTax {
					got = append(got, fmt.Sprintf("%s:%d", p.Charge.InvoiceNo, p.Charge.Amount.Cents))
				}
			}
			require.ElementsMatch(t, test.want, got)
		})
	}
}
