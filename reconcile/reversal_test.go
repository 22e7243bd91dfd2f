package reconcile_test

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"

	"waybill/carrier/invoice"
	"waybill/reconcile"
)

// TestACreditTakesBackNoLaterCharge: what is charged after a credit is a new claim, on the new invoice. Were it
// taken for what the credit gives back, it would hide behind what somebody decided about the old charge.
func TestACreditTakesBackNoLaterCharge(t *testing.T) {
	t.Parallel()
	var (
		void   = kind(invoice.VoidCredit)
		late   = kind(invoice.ServiceCredit)
		back   = amount(-840)
		march7 = on("INV1", "2026-03-07")
		march9 = on("INV2", "2026-03-09")
		credit = on("INV3", "2026-03-14")
		beside = on("INV4", "2026-03-14")
		after  = on("INV4", "2026-03-21")
		live   = label()
		dead   = label(voided("2026-03-08"))
	)
	for name, tt := range map[string]struct {
		label   reconcile.Label
		charges []reconcile.Charge
		want    []string
	}{
		"Void": {
			dead,
			[]reconcile.Charge{charge(march7), charge(credit, void, back), charge(after)},
			[]string{"billed_voided INV4 8.40"},
		},
		"VoidAndChargedOnTheDayOfTheCredit": {
			dead,
			[]reconcile.Charge{charge(march7), charge(credit, void, back), charge(beside)},
			[]string{"billed_voided INV4 8.40"},
		},
		"VoidAndChargedBesideTheCredit": {
			dead,
			[]reconcile.Charge{charge(march7), charge(credit, void, back), charge(credit, lineNo(2))},
			[]string{"billed_voided INV3 8.40"},
		},
		"VoidAndCreditedBeforeItWasBilled": {
			dead,
			[]reconcile.Charge{charge(credit, void, back), charge(after)},
			nil,
		},
		"BilledTwice": {
			live,
			[]reconcile.Charge{charge(march7), charge(march9), charge(credit, void, back), charge(after)},
			[]string{"billed_twice INV4 8.40"},
		},
		"BilledTwiceByANegativeCharge": {
			live,
			[]reconcile.Charge{charge(march7), charge(march9), charge(credit, back), charge(after)},
			[]string{"billed_twice INV4 8.40"},
		},
		"BilledTwiceInParts": {
			live,
			[]reconcile.Charge{
				charge(march7), part(invoice.Freight, 750, 1, march9), part(invoice.Fuel, 90, 2, march9),
				charge(credit, void, back), charge(after),
			},
			[]string{"billed_twice INV4 8.40"},
		},
		"CreditedBeforeItWasBilled": {
			live,
			[]reconcile.Charge{charge(credit, void, back), charge(after)},
			[]string{"credit_unexpected INV3 -8.40"},
		},
		"RefundedForService": {
			live,
			[]reconcile.Charge{charge(march7), charge(credit, late, back), charge(after)},
			[]string{"possible_duplicate_line INV4 8.40", "credit_unexpected INV3 -8.40"},
		},
		"CorrectedToNothingAndBilledAnew": {
			live,
			[]reconcile.Charge{charge(march7), charge(credit, kind(invoice.Adjustment), back), charge(after)},
			nil,
		},
		"ARebillDatedBeforeTheChargeThatItTakesBack": {
			live,
			[]reconcile.Charge{charge(march7), charge(credit, amount(-900)), charge(after, amount(900))},
			nil,
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			v := rules.Judge(reconcile.Group{Labels: []reconcile.Label{tt.label}, Charges: tt.charges})
			var found []string
			for _, f := range v.Findings {
				found = append(found, fmt.Sprintf("%s %s %s", f.Kind, f.InvoiceNo, f.Difference.Decimal()))
			}
			require.ElementsMatch(t, tt.want, found)
			require.Len(t, v.Placements, len(tt.charges))
		})
	}
}

func TestReversedRebillsLeaveNoFinding(t *testing.T) {
	t.Parallel()
	for _, invoices := range [][][]int64{ // The label cost 840.
		{{840, -841}, {841, 841}, {840, -840}, {-841}},
		{{-840, -839}, {839, 839}, {840, 840, -839}},
		{{839, 839, -841}, {840, -839, 841}, {-839}},
	} {
		var charges []reconcile.Charge
		for n, amounts := range invoices {
			for i, cents := range amounts {
				charges = append(charges, charge(lineNo(i+1), amount(cents), on(fmt.Sprint("INV", n), fmt.Sprint("2026-03-1", n))))
			}
		}
		require.Empty(t, tell(rules.Judge(reconcile.Group{Labels: []reconcile.Label{label()}, Charges: charges})).found, invoices)
	}
}

// TestADiscountTakesBackNoLaterSurcharge: it belongs to its own bill, which is right with it.
func TestADiscountTakesBackNoLaterSurcharge(t *testing.T) {
	t.Parallel()
	v := rules.Judge(reconcile.Group{TrackingNo: "T1", Labels: []reconcile.Label{label()}, Charges: []reconcile.Charge{
		charge(amount(1040)), charge(kind(invoice.Accessorial), amount(-200), lineNo(2)),
		charge(kind(invoice.Accessorial), amount(200), on("INV2", "2026-03-21")),
	}})
	require.Equal(t, []string{"warning late_adjustment carrier_corrected_the_price 2.00"}, tell(v).found)
}
