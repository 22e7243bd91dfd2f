package ingest

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"waybill/carrier/invoice"
)

const ourReference = "WB00000000E1JM400000G0000004"

func fedexFile(tracking, reference, transportation, charge, amount string) string {
	return "Bill to Account Number,Invoice Date,Invoice Number,Original Amount Due,Net Charge Amount,Express or Ground Tracking ID," +
		"Original Customer Reference,Transportation Charge Amount,Tracking ID Charge Description,Tracking ID Charge Amount\n" +
		"510087000,20260316,7,9.00,9.00," + strings.Join([]string{tracking, reference, transportation, charge, amount}, ",") + "\n"
}

func upsFile(tracking, category, class, charge string) string {
	fields := make([]string, 250)
	for at, value := range map[int]string{
		1: "2.1", 3: "A12345", 5: "2026-03-28", 6: "7", 10: "USD", 11: "9.00", 21: tracking, 35: category, 44: class, 46: charge, 53: "9.00",
	} {
		fields[at-1] = value
	}
	return strings.Join(fields, ",") + "\n"
}

func upsSummary(tracking, section string) string {
	return "Account Number,Invoice Number,Invoice Date,Amount Due,Tracking Number,Billed Charge,Invoice Section\n" +
		"A12345,7,2026-03-16,9.00," + tracking + ",9.00," + section + "\n"
}

func dhlFile(tracking, code, charge string) string {
	return "Line Type,Invoice Number,Invoice Date,Billing Account,Shipment Number,Currency,Total amount(incl.VAT),Weight Charge," +
		"XC1 Code,XC1 Name,XC1 Charge,Total Tax\n" + fmt.Sprintf("S,A1,20260328,954,%s,EUR,9.00,0,%s,%s,9.00,0\n", tracking, code, charge)
}

func easypostPayment(tracking, charge, postage string) string {
	return "created_at,id,status,source_type,target_type,amount,tracking_code,charge_type,amount_postage_fee\n" +
		fmt.Sprintf("2026-03-24,paylog_1,complete,user,easypost_bank,9.00,%s,%s,%s\n", tracking, charge, postage)
}

func readLines(t *testing.T, content string) (lines []invoice.Line) {
	t.Helper()
	require.NoError(t, Unpack(t.Context(), Input{Name: "file", Content: strings.NewReader(content)}, func(f *File) error {
		reading, err := f.Read(t.Context(), Options{}, func(_ int, l invoice.Line) error {
			lines = append(lines, l)
			return nil
		})
		require.Nil(t, reading.Refused, content)
		require.Empty(t, reading.Rejections, content)
		return err
	}))
	return lines
}

func kindsOf(t *testing.T, content string) (kinds []invoice.Kind) {
	t.Helper()
	for _, l := range readLines(t, content) {
		kinds = append(kinds, l.Kind)
	}
	return kinds
}

func TestEveryFormatClassifiesTaxes(t *testing.T) {
	t.Parallel()
	for name, want := range map[string]invoice.Kind{
		"Turkey VAT on Freight": invoice.Tax, "Australia GST": invoice.Tax, "Original VAT": invoice.Duty,
		"Duties & Taxes Advanced": invoice.Duty, "Duty and Tax Forwarding Charge": invoice.Brokerage,
	} {
		for _, file := range []string{
			fedexFile("7946", "", "", name, "9.00"),
			fedexFile("", "", "", name+" Adjustment", "9.00"),
			dhlFile("3661655384", "ZZ", name),
			upsFile("1ZA", "SHP", "MSC", name),
			upsSummary("1ZA", "Inbound/"+name),
			easypostPayment("9400", name, ""),
			"shipment_id,label_date,tracking_code,initially_paid_amount,final_invoice_amount,adjustment_reason\nshp_1,2026-03-24,9400,1,10," + name,
			"TransactionID,AdjustmentAmount,AdjustmentDate,TrackingNumber,ReasonCode\n1,9.00,2026-03-24,9400," + name,
			"EPS Account #,EPS Transaction ID,Transaction Amount,Transaction Date,PIC,Transaction Type\n1,T1,9.00,2026-03-24,9400," + name,
		} {
			require.Equal(t, []invoice.Kind{want}, kindsOf(t, file), file)
		}
	}
}

func TestChargeCodesAndTaxNames(t *testing.T) {
	t.Parallel()
	for file, want := range map[string]invoice.Kind{
		dhlFile("3661655384", "XB", "IMPORT EXPORT TAXES"):                invoice.Duty,
		dhlFile("3661655384", "DD", "DUTY TAX PAID"):                      invoice.Brokerage,
		dhlFile("3661655384", "ZZ", "ELEVATED RISK"):                      invoice.Accessorial,
		upsFile("1ZA", "SHP", "TAX", "Import VAT"):                        invoice.Duty,
		upsFile("1ZA", "SHP", "GOV", "Value Added Tax"):                   invoice.Duty,
		upsFile("1ZA", "SHP", "ACC", "Duty and Tax Forwarding Surcharge"): invoice.Accessorial,
	} {
		require.Equal(t, []invoice.Kind{want}, kindsOf(t, file), file)
	}
}

func TestShipmentWithoutTrackingNumberIsNoAccountFee(t *testing.T) {
	t.Parallel()
	for file, want := range map[string][]invoice.Kind{
		upsSummary("", "Outbound/Shipping API"):                                   {invoice.Freight},
		upsSummary("", "Adjustments & Other Charges/Shipping Charge Corrections"): {invoice.Weight},
		upsSummary("", "Adjustments & Other Charges/Miscellaneous"):               {invoice.InvoiceLevel},
		upsSummary("", "Service Charges"):                                         {invoice.InvoiceLevel},
		upsFile("", "SHP", "FRT", "Ground"):                                       {invoice.Freight},
		upsFile("", "SHP", "FSC", "Fuel Surcharge"):                               {invoice.Fuel},
		upsFile("", "ADJ", "FRT", "Not Previously Billed Ground"):                 {invoice.Freight},
		upsFile("", "MIS", "FRT", "Service Charge"):                               {invoice.InvoiceLevel},
		fedexFile("", "", "8.00", "Fuel Surcharge", "1.00"):                       {invoice.Fuel, invoice.Freight},
		fedexFile("", "", "", "Freight", "9.00"):                                  {invoice.Freight},
		fedexFile("", ourReference, "", "", ""):                                   {invoice.Freight},
		fedexFile("", "", "0.00", "Fuel Surcharge", "9.00"):                       {invoice.InvoiceLevel},
		fedexFile("", "", "", "", ""):                                             {invoice.InvoiceLevel},
		dhlFile("", "FF", "FUEL"):                                                 {invoice.Fuel},
		easypostPayment("", "service_fee", "9.00"):                                {invoice.Freight},
		easypostPayment("", "service_fee", ""):                                    {invoice.InvoiceLevel},
	} {
		require.Equal(t, want, kindsOf(t, file), file)
	}
}

// Stored rows are identified by their line numbers, which reader version 1 took from their kinds.
func TestSummaryLineNumbersAreStable(t *testing.T) {
	t.Parallel()
	require.Equal(t, "invoice_level", readLines(t, upsSummary("", "Outbound"))[0].LineNo)
	require.Equal(t, "unknown", readLines(t, upsSummary("1ZA", "VAT"))[0].LineNo)
}
