package reconcile_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"waybill/carrier"
	"waybill/carrier/invoice"
	"waybill/reconcile"
)

// upsCharges are lines as the reader of UPS Billing Data returns them. The names and sections are those of real bills, in the
// GitHub repositories Rajatbox/ADF_bill_ingestion and jfdelascarreras/logifacts.
var upsCharges = map[string]invoice.Line{
	"ground":           {LineNo: "SHP/ISS/FRT/003", Kind: invoice.Freight, Text: "Ground Commercial"},
	"fuel":             {LineNo: "SHP/ISS/FSC/FSC", Kind: invoice.Fuel, Text: "Fuel Surcharge"},
	"area":             {LineNo: "SHP/ISS/ACC/RDC", Kind: invoice.Area, Text: "Delivery Area Surcharge"},
	"unbilled":         {LineNo: "ADJ/CLB/FRT/003", Kind: invoice.Freight, Text: "Not Previously Billed Ground Commercial"},
	"service":          {LineNo: "SHP/IMP/FRT/003", Kind: invoice.Freight, Text: "Ground"},
	"duty":             {LineNo: "SHP/IMP/GOV/201", Kind: invoice.Duty, Text: "Duty Amount"},
	"forwarding":       {LineNo: "SHP/IMP/ACC/F/D", Kind: invoice.Accessorial, Text: "Duty and Tax Forwarding Surcharge"},
	"entry":            {LineNo: "SHP/IMP/BRK/404", Kind: invoice.Brokerage, Text: "Entry Prep Fee"},
	"disbursement":     {LineNo: "SHP/IMP/BRK/405", Kind: invoice.Brokerage, Text: "Disbursement Fee"},
	"return":           {LineNo: "RTN/RTS/FRT/003", Kind: invoice.Return, Text: "Ground Undeliverable Return"},
	"return_fuel":      {LineNo: "RTN/RTS/FSC/FSC", Kind: invoice.Return, Text: "Fuel Surcharge"},
	"return_entry":     {LineNo: "RTN/RTS/BRK/404", Kind: invoice.Brokerage, Text: "Entry Prep Fee"},
	"intercept":        {LineNo: "ADJ/DIN/FRT/003", Kind: invoice.Adjustment, Text: "Ground Return to Sender"},
	"intercept_fee":    {LineNo: "ADJ/DIN/ACC/ISW", Kind: invoice.Accessorial, Text: "Return To Sender - Web Request"},
	"intercept_area":   {LineNo: "ADJ/DIN/ACC/DAS", Kind: invoice.Area, Text: "Delivery Area Surcharge"},
	"intercept_fuel":   {LineNo: "ADJ/DIN/FSC/FSC", Kind: invoice.Fuel, Text: "Fuel Surcharge"},
	"reweighed":        {LineNo: "ADJ/SCC/FRT/003", Kind: invoice.Weight, Text: "Shipping Charge Correction Ground"},
	"return_reweighed": {LineNo: "ADJ/SCC/FRT/003", Kind: invoice.Weight, Text: "Shipping Charge Correction Ground Undeliverable Return"},
	"reweighed_fuel":   {LineNo: "ADJ/SCC/FSC/FSC", Kind: invoice.Fuel, Text: "Shipping Charge Correction Fuel Surcharge"},
}

// judgeUPS is like judgeParcel for a label of 12.00, but takes the names in upsCharges.
func judgeUPS(t *testing.T, r reconcile.Rules, text string) reconcile.Verdict {
	t.Helper()
	var charges []reconcile.Charge
	for n, lines := range strings.Split(text, "|") {
		for row, line := range strings.Split(lines, ",") {
			name, amount, _ := strings.Cut(strings.TrimSpace(line), " ")
			cents, err := carrier.ParseCents(amount, "USD")
			require.NoError(t, err)
			require.Contains(t, upsCharges, name)
			l := upsCharges[name]
			c := part(l.Kind, cents, row+1, on(fmt.Sprint("I", n+1), (day("2026-03-07")+invoice.Date(7*n)).String()))
			c.LineNo, c.Text, c.Source.Row = l.LineNo, l.Text, row+1
			c.Correction = strings.HasPrefix(l.LineNo, "ADJ") && l.Kind != invoice.Freight
			charges = append(charges, c)
		}
	}
	return r.Judge(reconcile.Group{Labels: []reconcile.Label{label(func(l *reconcile.Label) { l.Cost = usd(12_00) })}, Charges: charges})
}

func TestAFreightRowOfZeroBillsNoFreight(t *testing.T) {
	t.Parallel()
	for text, want := range map[string]string{
		"ground 12 | service 0, duty 9, forwarding 15":                                "21.00 15.00; late_adjustment I2 15.00",
		"ground 12 | service 0, duty 9, forwarding 2.50":                              "23.50 0.00",
		"ground 12 | service 0, forwarding 15":                                        "12.00 15.00; late_adjustment I2 15.00",
		"service 0, duty 9, forwarding 15 | ground 12.40":                             "21.40 15.00; late_adjustment I1 15.00",
		"service 0, area 3 | service 0, forwarding 15":                                "3.00 15.00; late_adjustment I2 15.00",
		"ground 4 | service 0, duty 9, forwarding 8":                                  "21.00 0.00", // The quote includes the surcharge.
		"ground 10, area 2 | service 0, area 2":                                       "12.00 2.00; possible_duplicate_line I2 2.00",
		"ground 12 | service 0, duty 9, forwarding 2.50 | service 0, forwarding 2.50": "23.50 2.50; possible_duplicate_line I3 2.50",
	} {
		require.Equal(t, want, outcome(judgeUPS(t, tolerating(nil), text)), text)
	}
}

func TestTheWayBackDoesNotRepeatTheWayOut(t *testing.T) {
	t.Parallel()
	for text, want := range map[string]string{
		"ground 12, entry 11 | return 24, return_entry 11":                                      "34.00 24.00; late_adjustment I2 24.00",
		"ground 10, fuel 2 | intercept 10, intercept_fee 25, intercept_fuel 2":                  "12.00 37.00; late_adjustment I2 37.00",
		"ground 10, fuel 2, intercept 10, intercept_fee 20, intercept_fuel 2":                   "12.00 32.00; adjustment I1 32.00",
		"ground 9, area 3 | intercept 9, intercept_area 3":                                      "12.00 12.00; late_adjustment I2 12.00",
		"ground 12, reweighed 1, reweighed_fuel 0.20 | return_reweighed 1, reweighed_fuel 0.20": "14.40 0.00",

		// These are repeats.
		"ground 10, fuel 2 | return 10, return_fuel 2, ground 10, fuel 2":        "12.00 24.00; billed_twice I2 12.00; late_adjustment I2 12.00",
		"ground 12 | ground 12, service 0, duty 9, forwarding 2.50":              "23.50 12.00; billed_twice I2 12.00",
		"ground 12 | unbilled 12":                                                "12.00 12.00; billed_twice I2 12.00",
		"ground 12 | return 3 | return 3":                                        "15.00 3.00; possible_duplicate_line I3 3.00",
		"ground 12 | return 2, return_fuel 0.40 | return 2.10, return_fuel 0.42": "14.40 2.52; possible_duplicate_line I3 2.52",
		"ground 12 | intercept 2, intercept_fuel 0.40 | intercept_fuel 0.40":     "14.40 0.40; possible_duplicate_line I3 0.40",
		"ground 12, entry 11 | return 3, return_entry 11 | return_entry 11":      "37.00 11.00; billed_twice I3 11.00",
		"ground 10, fuel 2 | return 2, fuel 2":                                   "14.00 2.00; possible_duplicate_line I2 2.00",
	} {
		require.Equal(t, want, outcome(judgeUPS(t, tolerating(nil), text)), text)
	}
}

func TestAnInterceptIsReviewedWithTheCorrections(t *testing.T) {
	t.Parallel()
	v := judgeUPS(t, tolerating(nil), "ground 12 | intercept 10, intercept_fee 25")
	require.Equal(t, reconcile.CauseReturn, v.Findings[0].Cause)
}

func TestTheLinesBelowAReturnBelongToIt(t *testing.T) {
	t.Parallel()
	for text, want := range map[string]string{
		"freight 10, fuel 2 | return 10, fuel 2":              "12.00 12.00; late_adjustment I2 12.00",
		"freight 10, fuel 2, return 10, fuel 2":               "12.00 12.00; adjustment I1 12.00",
		"freight 12, brokerage 11 | return 10, brokerage 11":  "34.00 10.00; late_adjustment I2 10.00",
		"freight 10, fuel 2 | return 2, fuel 0.40, fuel 2":    "14.40 2.00; possible_duplicate_line I2 2.00",
		"freight 10, fuel 2 | return 2, fuel 0.40, fuel 0.40": "14.40 0.40; possible_duplicate_line I2 0.40",
	} {
		require.Equal(t, want, outcome(judgeParcel(t, tolerating(nil), 12_00, text)), text)
	}
}

func TestOnlyTheSameCustomsChargeIsClaimed(t *testing.T) {
	t.Parallel()
	require.Equal(t, "23.00 11.00; billed_twice I2 11.00", outcome(judgeUPS(t, tolerating(nil), "ground 12, entry 11 | entry 11")))
	require.Equal(t, "23.00 11.00; possible_duplicate_line I2 11.00", outcome(judgeUPS(t, tolerating(nil), "ground 12, entry 11 | disbursement 11")))
}

func TestDecisionsAboutFormerRepeatsStay(t *testing.T) {
	t.Parallel()
	const intercept = "ground 10, fuel 2 | intercept 10, intercept_fee 25"
	r := tolerating(nil)
	decided := judgeUPS(t, r, intercept).Findings[0]
	r.Decided, r.Stored = map[string]bool{decided.ID: true}, map[string]int64{decided.ID: 35_00}
	require.Equal(t, "14.00 35.00; late_adjustment I2 35.00", outcome(judgeUPS(t, r, intercept+", intercept_fuel 2")))
	r.Stored[decided.ID] = 37_00
	require.Equal(t, "12.00 37.00; late_adjustment I2 37.00", outcome(judgeUPS(t, r, intercept+", intercept_fuel 2")))

	// The same first line, beside paid freight, gives the id that the false repeat had.
	repeat := judgeUPS(t, tolerating(nil), "ground 12 | service 15").Findings[0]
	r.Decided, r.Stored = map[string]bool{repeat.ID: true}, map[string]int64{repeat.ID: 15_00}
	require.Equal(t, "12.00 15.00; late_adjustment I2 15.00", outcome(judgeUPS(t, r, "ground 12 | service 0, forwarding 15")), "disputed")
	r.Approvals = map[string]reconcile.Stake{repeat.ID: repeat.Stake()}
	require.Equal(t, repeat.ID, judgeUPS(t, r, "ground 12 | service 0, forwarding 15").Findings[0].ID, "acknowledged")
}

func TestFreightThatMayBeOwedIsNotClaimedUnasked(t *testing.T) {
	t.Parallel()
	const refunded = "freight 10, fuel 2 | service_credit -10 | freight 10"
	require.Contains(t, outcome(judgeParcel(t, tolerating(nil), 12_00, refunded)), "possible_duplicate_line I3 10.00")

	// FedEx prints all charges of a parcel in one row, and has no sections.
	for name, want := range map[string]string{
		"Return To Sender": "possible_duplicate_line", "Delivery Intercept": "possible_duplicate_line", "Reroute": "possible_duplicate_line",
		"Adult Signature": "billed_twice",
	} {
		charges := statement(t, "freight 12 | freight 12, accessorial 5")
		charges[2].Text, charges[2].Source = name, charges[1].Source
		priced := label(func(l *reconcile.Label) { l.Cost = usd(12_00) })
		require.Contains(t, outcome(tolerating(nil).Judge(reconcile.Group{Labels: []reconcile.Label{priced}, Charges: charges})), want+" I2", name)
	}
}

func TestAServiceRefundDoesNotPayForARepeatOnItsInvoice(t *testing.T) {
	t.Parallel()
	for text, want := range map[string]string{
		"freight 12 | service_credit -12, freight 12":                 "0.00 12.00; possible_duplicate_line I2 12.00",
		"freight 10, fuel 2 | service_credit -10, freight 10":         "2.00 10.00; possible_duplicate_line I2 10.00",
		"freight 10, fuel 2 | service_credit -12, freight 10, fuel 2": "0.00 12.00; possible_duplicate_line I2 12.00",
		"freight 12 | service_credit -5, freight 12":                  "7.00 12.00; possible_duplicate_line I2 12.00",
		"freight 12, freight 12, service_credit -12":                  "0.00 12.00; possible_duplicate_line I1 12.00",
		"freight 10, fuel 2 | service_credit -5, fuel 2":              "7.00 2.00; possible_duplicate_line I2 2.00",

		// A later credit may be the response to a claim, and a reversal is no refund.
		"freight 12 | freight 12 | service_credit -12": "12.00 0.00",
		"freight 12 | freight -12, freight 12":         "12.00 0.00",
	} {
		require.Equal(t, want, outcome(judgeParcel(t, tolerating(nil), 12_00, text)), text)
	}
}
