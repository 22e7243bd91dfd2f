package invoice_test

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"waybill/carrier/invoice"
)

func TestCostKind(t *testing.T) {
	t.Parallel()
	for want, names := range map[invoice.Kind]string{
		invoice.ImportTax: "Import VAT,Einfuhrumsatzsteuer,EUSt 19%,GST on import,VAT on Duty,Original VAT,Import Export Taxes,Value Added Tax,Customs VAT,IVA importación",
		invoice.Duty:      ",Customs Duty,Duties & Taxes Advanced,Duty and VAT,Customs & VAT,Excise Tax,Zoll und EUSt,Imposto de importação,Regulatory Charges,Customs incl. VAT",
	} {
		for name := range strings.SplitSeq(names, ",") {
			require.Equal(t, want, invoice.Line{Kind: invoice.Duty, Text: name}.CostKind(), name)
		}
	}
	require.Equal(t, invoice.Tax, invoice.Line{Kind: invoice.Tax, Text: "VAT"}.CostKind())
	require.Equal(t, invoice.Duty, invoice.TaxKind("Import VAT"), "stored lines keep their kind")
}
