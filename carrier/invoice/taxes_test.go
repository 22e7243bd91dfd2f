package invoice_test

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"waybill/carrier/invoice"
)

func TestTaxKind(t *testing.T) {
	t.Parallel()
	for want, names := range map[invoice.Kind]string{
		invoice.Tax: `Turkey VAT on Freight|VAT|VAT19%|UK V.A.T.|Canada GST/HST|British Columbia PST|Mexico IVA Freight|19,00 % MwSt.|
			TVA sur transport|BTW 21%|KDV|Moms|ÁFA|НДС 20%|Value Added Tax|State Sales Tax|Goods and Services Tax|sales_tax|VAT Charge|
			Brokerage GST|Fuel Surcharge VAT|VAT on Disbursement Fee|VAT on Duty and Tax Forwarding Charge|VAT on Import Freight|
			VAT on Customs Clearance|Taxe sur la valeur ajoutée`,
		invoice.Duty: `Duty|Customs Duty|Original Duty|Original VAT|Import VAT|IMPORT EXPORT TAXES|Duties & Taxes Advanced|Duty and Tax|
			VAT Advanced|Excise Tax|VAT on Duty|Tax on Goods|GST on Imports|Einfuhrumsatzsteuer|Zoll|Droits de douane|TVA à l'importation|
			Merchandise Processing Fee|Duty Charge`,
		invoice.Brokerage: `Duty and Tax Forwarding Charge|Duty & Tax Advancement Fee|DUTY TAX PROCESSING|VAT Disbursement Fee|
			Customs Clearance|Ancillary Clearance Service Fee|Brokerage Fee|Duty Handling Fee`,
		invoice.Unknown: `|-|on|Elevated Risk|Private|Private Residence|Reservation|Activation Fee|Taxi Delivery|Syntax|Adjustment|August Peak|
			Festival Surcharge|Heavy Duty Box|Freight incl. VAT|Fuel (excl. tax)|Duty Free|VAT Number Check|Tax ID Correction|Total Tax|
			Delivered Duty Paid|Import Freight|Forwarding Charge|Processing Fee|Surcharge on Duty Vehicle|Original Charge`,
	} {
		for name := range strings.SplitSeq(names, "|") {
			require.Equal(t, want, invoice.TaxKind(name), name)
		}
	}
}

func TestClassifyPrefersTheTable(t *testing.T) {
	t.Parallel()
	table := invoice.NewChargeTable(map[invoice.Kind]string{invoice.Brokerage: "Duty Tax Importer", invoice.Freight: "Inbound"})
	require.Equal(t, invoice.Brokerage, table.Classify("DUTY TAX IMPORTER"))
	require.Equal(t, invoice.Duty, table.Classify("Duties", "Inbound"))
	require.Equal(t, invoice.Freight, table.Classify("Collect", "Inbound"))
	require.Equal(t, invoice.Unknown, table.Kind("Duties"))
}
