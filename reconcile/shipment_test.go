package reconcile_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"waybill/carrier/invoice"
	"waybill/reconcile"
)

// parcel is a label of a shipment of several parcels.
func parcel(n string) reconcile.Label {
	return label(func(l *reconcile.Label) { l.LabelID, l.TrackingNo, l.Shipment = "L"+n, "T"+n, "T1" })
}

func ofShipment(trackingNo string) func(*reconcile.Charge) {
	return func(c *reconcile.Charge) { c.TrackingNo, c.MasterTrackingNo, c.Shipment = trackingNo, "T1", "T1" }
}

func TestJudgeShipments(t *testing.T) {
	t.Parallel()
	type lines = []string
	parcels := []reconcile.Label{parcel("1"), parcel("2")}
	later := charge(ofShipment("T2"), kind(invoice.AddressCorrection), amount(100), on("INV2", "2026-03-21"))
	again := charge(ofShipment("T1"), amount(1680), on("INV2", "2026-03-14"))
	for name, tt := range map[string]struct {
		labels  []reconcile.Label
		charges []reconcile.Charge
		want    told
	}{
		"EachParcelAtItsCost": {
			parcels,
			[]reconcile.Charge{charge(ofShipment("T1")), charge(ofShipment("T2"), lineNo(2))},
			told{lines{"matched 8.40", "matched 8.40"}, nil, lines{"billed", "billed"}},
		},
		"SharedOutOtherwise": {
			parcels,
			[]reconcile.Charge{charge(ofShipment("T1"), amount(1000)), charge(ofShipment("T2"), lineNo(2), amount(680))},
			told{lines{"matched 10.00", "matched 6.80"}, nil, lines{"billed", "billed"}},
		},
		"AllAtTheFirst": {
			parcels,
			[]reconcile.Charge{charge(ofShipment("T1"), amount(1680))},
			told{lines{"matched 16.80"}, nil, lines{"billed", "billed"}},
		},
		"TooMuchAtTheFirst": {
			parcels,
			[]reconcile.Charge{charge(ofShipment("T1"), amount(1780))},
			told{
				lines{"amount_differs 17.80"},
				lines{"error over_billed more_than_the_label_cost 1.00"},
				lines{"billed", "billed"},
			},
		},
		"TooMuchForOne": {
			parcels,
			[]reconcile.Charge{charge(ofShipment("T1")), charge(ofShipment("T2"), lineNo(2), amount(940))},
			told{
				lines{"matched 8.40", "amount_differs 9.40"},
				lines{"error over_billed more_than_the_label_cost 1.00"},
				lines{"billed", "billed"},
			},
		},
		"AllAtTheFirstAndACorrectionLater": {
			parcels,
			[]reconcile.Charge{charge(ofShipment("T1"), amount(1680)), charge(ofShipment("T2"), lineNo(2), amount(0)), later},
			told{
				lines{"matched 16.80", "matched 0.00", "adjustments 1.00"},
				lines{"warning late_adjustment carrier_corrected_the_price 1.00"},
				lines{"billed", "billed"},
			},
		},
		"AllAtTheFirstAndARefundLater": {
			parcels,
			[]reconcile.Charge{
				charge(ofShipment("T1"), amount(1680)),
				charge(ofShipment("T2"), kind(invoice.ServiceCredit), amount(-840), on("INV2", "2026-03-21")),
			},
			told{
				lines{"matched 16.80", "adjustments -8.40"},
				lines{"info credit_unexpected credited_for_service -8.40"},
				lines{"billed", "billed"},
			},
		},
		"AllAtTheFirstTwice": {
			parcels,
			[]reconcile.Charge{charge(ofShipment("T1"), amount(1680)), again},
			told{
				lines{"matched 16.80", "duplicate 16.80"},
				lines{"error billed_twice charged_on_another_invoice_too 16.80"},
				lines{"billed", "billed"},
			},
		},
		"EachParcelAtItsCostAndAllAtTheFirstAgain": {
			parcels,
			[]reconcile.Charge{charge(ofShipment("T1")), charge(ofShipment("T2"), lineNo(2)), again},
			told{
				lines{"matched 8.40", "matched 8.40", "duplicate 16.80"},
				lines{"error billed_twice charged_on_another_invoice_too 16.80"},
				lines{"billed", "billed"},
			},
		},
		"AllAtTheFirstCreditedAndBilledAgain": {
			parcels,
			[]reconcile.Charge{
				charge(ofShipment("T1"), amount(1680)), again,
				charge(ofShipment("T1"), amount(-1680), on("INV2", "2026-03-14"), lineNo(2)),
			},
			told{lines{"cancelled 16.80", "cancelled -16.80", "matched 16.80"}, nil, lines{"billed", "billed"}},
		},
		"TooMuchForOneOnAnInvoiceOfItsOwn": {
			parcels,
			[]reconcile.Charge{charge(ofShipment("T1"), amount(940)), charge(ofShipment("T2"), on("INV2", "2026-03-14"))},
			told{
				lines{"amount_differs 9.40", "matched 8.40"},
				lines{"error over_billed more_than_the_label_cost 1.00"},
				lines{"billed", "billed"},
			},
		},
		"EachParcelAtItsCostAndACorrectionLater": {
			parcels,
			[]reconcile.Charge{charge(ofShipment("T1")), charge(ofShipment("T2"), lineNo(2)), later},
			told{
				lines{"matched 8.40", "matched 8.40", "adjustments 1.00"},
				lines{"warning late_adjustment carrier_corrected_the_price 1.00"},
				lines{"billed", "billed"},
			},
		},
		"TheSecondIsNotBilledYet": {
			parcels,
			[]reconcile.Charge{charge(ofShipment("T1"))},
			told{lines{"matched 8.40"}, []string{"warning never_billed grace_days_are_over -8.40"}, lines{"billed", "never_billed"}},
		},
		"TheSecondFirstBilledAmongTheAdjustments": {
			parcels,
			[]reconcile.Charge{charge(ofShipment("T1")), charge(ofShipment("T2"), correction, on("INV2", "2026-03-21"))},
			told{lines{"matched 8.40", "matched 8.40"}, nil, lines{"billed", "billed"}},
		},
		"AParcelOfTheShipmentByTheMasterNumber": {
			[]reconcile.Label{parcel("1")},
			[]reconcile.Charge{charge(ofShipment("T9"))},
			told{lines{"matched 8.40"}, nil, lines{"billed"}},
		},
		"ANumberThatReplacedAnother": {
			[]reconcile.Label{label()},
			[]reconcile.Charge{charge(func(c *reconcile.Charge) { c.TrackingNo, c.OriginalTrackingNo, c.Shipment = "T7", "T1", "T1" })},
			told{lines{"matched 8.40"}, nil, lines{"billed"}},
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			got := rules.Judge(reconcile.Group{TrackingNo: "T1", Labels: tt.labels, Charges: tt.charges})
			require.Empty(t, tt.want.diff(tell(got)))
		})
	}
}

func TestTolerancesAreEitherBoundAndAsymmetric(t *testing.T) {
	t.Parallel()
	tolerant := rules
	tolerant.Tolerances = map[invoice.Kind]reconcile.Tolerance{
		reconcile.Price: {
			Over:  reconcile.Allowance{Cents: 5, BasisPoints: 100},
			Under: reconcile.Allowance{Cents: 100},
		},
	}
	for billed, want := range map[int64]reconcile.Kind{
		848: reconcile.WithinTolerance, // one percent of 8.40 is 0.08
		849: reconcile.OverBilled,
		740: reconcile.WithinTolerance,
		739: reconcile.UnderBilled,
	} {
		v := tolerant.Judge(reconcile.Group{
			Labels: []reconcile.Label{label()}, Charges: []reconcile.Charge{charge(amount(billed))},
		})
		require.Len(t, v.Findings, 1)
		require.Equal(t, want, v.Findings[0].Kind, billed)
		require.Equal(t, billed-840, v.Findings[0].Difference.Cents)
	}
}

func TestClaimsSayUntilWhen(t *testing.T) {
	t.Parallel()
	until := rules
	until.DisputeDays = 15
	v := until.Judge(reconcile.Group{
		Labels: []reconcile.Label{label()}, Charges: []reconcile.Charge{charge(amount(900))},
	})
	require.Equal(t, "2026-03-22", v.Findings[0].DisputeBy.String())
}
