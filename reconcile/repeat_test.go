package reconcile_test

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"waybill/carrier/invoice"
	"waybill/reconcile"
)

func TestRepeatsOfOneParcel(t *testing.T) {
	t.Parallel()
	for text, want := range map[string]string{ // The label costs 12.00.
		"freight 12, freight 12.40":                             "12.00 12.40; possible_duplicate_line I1 12.40",
		"freight 12.40, freight 12":                             "12.00 12.40; possible_duplicate_line I1 12.40",
		"freight 10, fuel 2, freight 10.50, fuel 2.10":          "12.00 12.60; possible_duplicate_line I1 12.60",
		"freight 5, unknown 5, fuel 2, fuel 2":                  "12.00 2.00; possible_duplicate_line I1 2.00",
		"freight 12, freight 3":                                 "12.00 3.00; possible_duplicate_line I1 3.00",
		"freight 12 | freight 3":                                "12.00 3.00; possible_duplicate_line I2 3.00",
		"fuel 2 | freight 10, fuel 2":                           "12.00 2.00; possible_duplicate_line I1 2.00",
		"freight 12, weight 2, weight 2 | weight -2 | weight 2": "14.00 2.00; possible_duplicate_line I3 2.00",
		"freight 12 | duty 30 | duty -30 | duty 30 | duty 30":   "42.00 30.00; billed_twice I5 30.00",

		// These are no repeats.
		"freight 14, fuel -1, fuel -1":                                              "12.00 0.00",
		"freight 7, freight 5":                                                      "12.00 0.00",
		"freight 10 | freight 2":                                                    "12.00 0.00",
		"freight 8, accessorial 2, accessorial 2":                                   "12.00 0.00",
		"freight 12 | duty 600 | duty -600 | duty 600":                              "612.00 0.00",
		"freight 12 | weight 1, fuel 0.20 | adjustment -1.20 | weight 1, fuel 0.20": "13.20 0.00",
	} {
		require.Equal(t, want, outcome(judgeParcel(t, tolerating(nil), 12_00, text)), text)
	}
}

func TestEqualFuelOrTaxNeedsReviewAndIsNeverClaimed(t *testing.T) {
	t.Parallel()
	for text, want := range map[string]string{ // The label costs 12.00.
		"freight 10, fuel 2, weight 10, fuel 2":                                     "12.00 12.00; possible_duplicate_line I1 2.00; adjustment I1 10.00",
		"freight 10, fuel 2 | weight 1, fuel 0.20, address_correction 1, fuel 0.20": "14.20 0.20; possible_duplicate_line I2 0.20",
		"freight 6, tax 1.20, area 6, tax 1.20":                                     "13.20 1.20; possible_duplicate_line I1 1.20",
		"freight 12, tax 2.40 | tax 2.40":                                           "14.40 2.40; possible_duplicate_line I2 2.40",
		"freight 10, fuel 2 | weight 10, fuel 2, freight 10":                        "12.00 22.00; billed_twice I2 10.00; possible_duplicate_line I2 2.00; late_adjustment I2 10.00",
		"freight 5, fuel 1, area 5, fuel 1":                                         "12.00 0.00",
	} {
		require.Equal(t, want, outcome(judgeParcel(t, tolerating(nil), 12_00, text)), text)
	}
}

func TestTheTaxOnARepeatIsWithheldOnce(t *testing.T) {
	t.Parallel()
	for text, want := range map[string]string{ // The label costs 12.00.
		"freight 12, tax 2.40 | freight 12, tax 2.40":                               "14.40 14.40; billed_twice I2 14.40",
		"freight 12, tax 2.40, freight 12, tax 2.40":                                "14.40 14.40; possible_duplicate_line I1 14.40",
		"freight 10, tax 2, fuel 2, tax 0.40, fuel 2, tax 0.40":                     "14.40 2.40; possible_duplicate_line I1 2.40",
		"freight 10, tax 2, fuel 2, tax 0.40 | freight 10, tax 2, fuel 2, tax 0.40": "14.40 14.40; billed_twice I2 14.40",
		"freight 12, tax 2.40 | freight 12, tax 2.40, weight 1, tax 0.20":           "15.60 14.40; billed_twice I2 14.40",
		"freight 12, tax 2.40 | freight 12, tax 2.40, weight 4":                     "18.40 14.40; billed_twice I2 14.40",
		"freight 12, tax 2.40 | freight 12, tax 2.40, tax 2.40":                     "14.40 16.80; billed_twice I2 14.40; possible_duplicate_line I2 2.40",
		"freight 12, tax 2.40 | weight 1, tax 0.20 | weight 1, tax 0.20 | tax 2.40": "15.60 3.60; possible_duplicate_line I3 1.20; possible_duplicate_line I4 2.40",
	} {
		require.Equal(t, want, outcome(judgeParcel(t, tolerating(nil), 12_00, text)), text)
	}
}

func TestAResellersFeeIsDueOnce(t *testing.T) {
	t.Parallel()
	debits := statement(t, strings.Repeat("freight 0.10, ", 12))
	for i := range debits {
		debits[i].Origin = invoice.Feed
	}
	resold := label(func(l *reconcile.Label) { l.Resold = true })
	require.Equal(t, money{10, 1_10, 8_40}, moneyOf(rules.Judge(reconcile.Group{Labels: []reconcile.Label{resold}, Charges: debits})))
}

func TestARepeatAwaitsNoRefund(t *testing.T) {
	t.Parallel()
	r := tolerating(nil)
	r.RefundDays = 365
	for _, text := range []string{"freight 8.40 | freight 8.40", "freight 8.40 | freight 8.40 | void_credit -8.40"} {
		v := r.Judge(reconcile.Group{Labels: []reconcile.Label{label(voided("2026-03-16"))}, Charges: statement(t, text)})
		require.EqualValues(t, 8_40, moneyOf(v).held, text)
	}
}

func TestARepeatStaysInAFindingThatWasDecidedWithIt(t *testing.T) {
	t.Parallel()
	r := tolerating(nil)
	id := judgeParcel(t, r, 12_00, "freight 12 | weight 24").Findings[0].ID
	for decided, want := range map[int64]string{
		24_00: "12.00 48.00; possible_duplicate_line I2 24.00; late_adjustment I2 24.00",
		48_00: "12.00 48.00; late_adjustment I2 48.00",
	} {
		r.Decided, r.Stored = map[string]bool{id: true}, map[string]int64{id: decided}
		require.Equal(t, want, outcome(judgeParcel(t, r, 12_00, "freight 12 | weight 24, weight 24")))
	}
}

func TestAcknowledgingTaxReleasesNoOtherCharge(t *testing.T) {
	t.Parallel()
	const text = "freight 12, tax 2.40 | weight 30, tax 6 | weight 20, tax 4 | adjustment -33"
	r := tolerating(nil)
	first := judgeParcel(t, r, 12_00, text).Findings[0]
	require.EqualValues(t, 3_00, first.Hold())
	r.Approvals = map[string]reconcile.Stake{first.ID: first.Stake()}
	require.EqualValues(t, 24_00, moneyOf(judgeParcel(t, r, 12_00, text)).held)
}

func TestARepeatIsFoundInAFileWhoseAccentsWereNotDecoded(t *testing.T) {
	t.Parallel()
	for names, held := range map[[2]string]int64{
		{"Gebühr – Insel", "Geb\uFFFDhr \uFFFD Insel"}: 2_00,
		{"GEB\uFFFDHR", "Gebühr"}:                      2_00,
		{"Gebühr", "Geb\uFFFDhr 2"}:                    0,
		{"UPS住所", "UPS離島"}:                             0,
	} {
		parcel := reconcile.Group{Labels: []reconcile.Label{label()}, Charges: statement(t, "freight 8.40, area 2 | area 2")}
		parcel.Charges[1].Text, parcel.Charges[2].Text = names[0], names[1]
		require.Equal(t, held, moneyOf(tolerating(nil).Judge(parcel)).held, names)

		account := reconcile.Group{Charges: statement(t, "invoice_level 2, invoice_level 2")}
		for i, name := range names {
			account.Charges[i].Text, account.Charges[i].TrackingNo = name, ""
		}
		require.Equal(t, held, moneyOf(tolerating(nil).Judge(account)).held, names)
	}
}
