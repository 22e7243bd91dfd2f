package fedex_test

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"waybill/carrier/fedex"
	"waybill/carrier/invoice"
	"waybill/carrier/invoice/invoicetest"
	"waybill/reconcile"
	"waybill/test/testfile"
)

func TestBillingOnlineGolden(t *testing.T) {
	t.Parallel()
	invoicetest.Golden(t, fedex.BillingOnline{}, "us*.csv")
	invoicetest.Golden(t, fedex.BillingOnlineIntl{}, "intl*.csv")
}

const billingHeader = "Bill to Account Number,Invoice Date,Invoice Number,Original Amount Due,Express or Ground Tracking ID," +
	"Transportation Charge Amount,Net Charge Amount," +
	"Tracking ID Charge Description,Tracking ID Charge Amount,Tracking ID Charge Description,Tracking ID Charge Amount\n"

// TestARowsChargesAddUpToItsNetAmount, wherever the file keeps the carriage and whatever it leaves out.
func TestARowsChargesAddUpToItsNetAmount(t *testing.T) {
	t.Parallel()
	for name, tt := range map[string]struct {
		amounts string
		kinds   []invoice.Kind
	}{
		"CarriageBeside":    {"8.00,9.00,Fuel Surcharge,1.00,,", []invoice.Kind{invoice.Fuel, invoice.Freight}},
		"CarriageAmong":     {"8.00,9.00,Transportation Charge,8.00,Fuel,1.00", []invoice.Kind{invoice.Freight, invoice.Fuel}},
		"CarriageAlone":     {"8.00,8.00,,,,", []invoice.Kind{invoice.Freight}},
		"NothingItemised":   {",8.00,,,,", []invoice.Kind{invoice.Freight}},
		"SomethingLeftOut":  {"0.00,9.00,Fuel Surcharge,1.00,,", []invoice.Kind{invoice.Fuel, invoice.Unknown}},
		"NeitherWayAddsUp":  {"8.00,9.50,Fuel Surcharge,1.00,,", []invoice.Kind{invoice.Fuel, invoice.Freight, invoice.Unknown}},
		"SubtotalsRepeat":   {"8.00,9.00,Fuel Surcharge,1.00,Net Transportation Charges,9.00", []invoice.Kind{invoice.Fuel, invoice.Freight}},
		"CarriageThenAlone": {"8.00,9.50,,,,", []invoice.Kind{invoice.Freight, invoice.Unknown}},
		"NothingToPay":      {"0.00,0.00,,,,", []invoice.Kind{invoice.Freight}},
		"ANamelessCharge":   {"8.00,9.00,,1.00,,", []invoice.Kind{invoice.Unknown, invoice.Freight}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			k := invoicetest.Read(t, fedex.BillingOnline{}, billingHeader+"1,20260328,7,9.00,7946,"+tt.amounts+"\n")
			require.Empty(t, k.Rejects)
			var kinds []invoice.Kind
			var sum int64
			for _, l := range k.Lines {
				kinds = append(kinds, l.Kind)
				sum += l.Amount.Cents
			}
			require.Equal(t, tt.kinds, kinds)
			net := strings.Split(tt.amounts, ",")[1]
			require.Equal(t, net, sumText(sum))
		})
	}
}

func sumText(cents int64) string {
	return string([]byte{byte('0' + cents/100), '.', byte('0' + cents/10%10), byte('0' + cents%10)})
}

func TestBillingOnlineRefusesAFile(t *testing.T) {
	t.Parallel()
	for name, tt := range map[string]struct{ file, says string }{
		"NoNetAmount": {strings.Replace(billingHeader, "Net Charge Amount", "Net", 1), "Net Charge Amount"},
		"NoPairs":     {billingHeader[:strings.Index(billingHeader, ",Tracking ID Charge")] + "\n", "no pair"},
		"Empty":       {"", "empty"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			require.Contains(t, invoicetest.Refused(t, fedex.BillingOnline{}, tt.file).Advice, tt.says)
		})
	}
}

func TestBillingOnlineRejectsARowAsAWhole(t *testing.T) {
	t.Parallel()
	k := invoicetest.Read(t, fedex.BillingOnline{}, billingHeader+
		"1,20260328,7,9.00,7.946E+11,8.00,9.00,Fuel,1.00,,\n"+
		"1,20260328,7,9.00,7946,8.00,9.00,Fuel,1.00,Other,x\n"+
		"1,32.03.2026,7,9.00,7946,8.00,9.00,Fuel,1.00,,\n")
	require.Empty(t, k.Lines, "half a row would be a false amount")
	require.Len(t, k.Rejects, 3)
	require.Equal(t, invoice.IDCorrupted, k.Rejects[0].Fault)
}

func FuzzBillingOnline(f *testing.F) {
	testfile.Seed(f, "testdata/*.csv")
	f.Add([]byte(billingHeader + "1,20260328,7,9.00,7946,8.00,9.00,Fuel,1.00,,\n"))
	f.Fuzz(func(t *testing.T, file []byte) {
		invoicetest.Check(t, fedex.BillingOnline{}, file)
		invoicetest.Check(t, fedex.BillingOnlineIntl{}, file)
	})
}

// No real Ground Economy invoice was found. That CrossRefTrackingID holds the other number is assumed.
func TestGroundEconomyMatchesByEitherNumber(t *testing.T) {
	t.Parallel()
	const own, postal = "794600000000", "61290000000000000001"
	read := func(number, other string) invoice.Line {
		return invoicetest.Read(t, fedex.BillingOnline{}, "CrossRefTrackingID,"+billingHeader+other+",1,20260328,7,8.00,"+number+",8.00,8.00,,,,\n").Lines[0]
	}
	for _, line := range []invoice.Line{read(own, postal), read(postal, own)} {
		for _, number := range []string{own, postal} {
			label := reconcile.Label{TrackingNo: number, Account: "1", Cost: line.Amount, BoughtAt: line.InvoiceDate.Start(time.UTC)}
			verdict := reconcile.Rules{Zone: time.UTC}.Judge(reconcile.Group{Charges: []reconcile.Charge{{Line: line}}, Labels: []reconcile.Label{label}})
			require.NotNil(t, verdict.Placements[0].Label)
			require.Empty(t, verdict.Findings)
		}
	}
	require.Equal(t, postal, read("92"+postal, "").CarrierLabelID) // The Ship API has the prefix apart, in uspsApplicationId.
}

func TestOnlyTheRowOfAPieceMayLackItsAmount(t *testing.T) {
	t.Parallel()
	read := invoicetest.Read(t, fedex.BillingOnline{}, "Bill to Account Number,Invoice Date,Invoice Number,Original Amount Due,"+
		`Express or Ground Tracking ID,Net Charge Amount,Tracking ID Charge Description,Tracking ID Charge Amount,MPS Package ID
1,20260307,901,9.00,T1,,,,T2
1,20260307,901,9.00,T1,,Fuel Surcharge,2.00,T3
1,20260307,901,9.00,T4,,,,
`)
	require.Len(t, read.Lines, 1)
	require.Zero(t, read.Lines[0].Amount.Cents)
	require.Len(t, read.Rejects, 2)
}

// The fees are as in the invoices of the GitHub repository spotcircuit/parcelaudit.
func TestAShortNumberWithoutTransportationIsAnAccountFee(t *testing.T) {
	t.Parallel()
	for row, want := range map[string]string{
		"606100001,0,20.00,Weekly Service Chg,20.00,,":                                "invoice_level",
		"1000002,,36.00,Fuel Surcharge,6.00,Regularly Scheduled Pickup Mon-Fri,30.00": "invoice_level invoice_level",
		"1000002,,9.00,Some New Fee,9.00,,":                                           "unknown",
		"770000000001,0,20.00,Weekly Service Chg,20.00,,":                             "770000000001invoice_level",
		"770000000001,0,9.00,AHS - Weight,9.00,,":                                     "770000000001accessorial",
		"606100001,8.00,9.00,Fuel Surcharge,1.00,,":                                   "606100001fuel 606100001freight",
		"70000000001,0,24.00,Address Correction,24.00,,":                              "70000000001address_correction",
	} {
		var lines []string
		for _, l := range invoicetest.Read(t, fedex.BillingOnline{}, billingHeader+"1,20260328,7,9.00,"+row+"\n").Lines {
			lines = append(lines, l.TrackingNo+string(l.Kind))
		}
		require.Equal(t, want, strings.Join(lines, " "), row)
	}
}

func TestAnUnknownFeeOnABillForDutyIsBrokerage(t *testing.T) {
	t.Parallel()
	for row, want := range map[string]string{
		"Invoice,0,9.00,Customs Duty,6.00,US Inbound Processing Fee,3.00": "duty brokerage",
		"Invoice,0,9.00,Original VAT,6.00,Customs Entry Fee,3.00":         "duty brokerage",
		"Invoice,6.00,9.00,Customs Entry Fee,3.00,,":                      "brokerage freight",
		"Duty/Tax,0,3.00,US Inbound Processing Fee,3.00,,":                "brokerage",
		"Invoice,0,9.00,Customs Duty,6.00,,":                              "duty unknown",
		"Invoice,0,3.00,US Inbound Processing Fee,3.00,,":                 "unknown",
		"Invoice,6.00,9.00,US Inbound Processing Fee,3.00,,":              "unknown freight",
	} {
		invoiceType, amounts, _ := strings.Cut(row, ",")
		file := "Invoice Type," + billingHeader + invoiceType + ",1,20260328,7,9.00,770000000001," + amounts + "\n"
		var kinds []string
		for _, l := range invoicetest.Read(t, fedex.BillingOnline{}, file).Lines {
			kinds = append(kinds, string(l.Kind))
		}
		require.Equal(t, want, strings.Join(kinds, " "), row)
	}
}
