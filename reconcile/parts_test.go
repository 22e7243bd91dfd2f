package reconcile_test

import (
	"maps"
	"testing"

	"github.com/stretchr/testify/require"

	"waybill/carrier/invoice"
	"waybill/reconcile"
)

type byKind = map[invoice.Kind]int64

func sumByKind(parts reconcile.Parts) byKind {
	sums := byKind{}
	for _, p := range parts {
		sums[p.Kind] += p.Cents
	}
	return sums
}

func TestCreditsSettleTheirOwnLedgerAccountFirst(t *testing.T) {
	t.Parallel()
	const charges = "duty 45, brokerage 15, import_tax 100 | "
	for credits, want := range map[string]byKind{
		"duty -45":                  {"brokerage": 15_00, "import_tax": 100_00},
		"duty -50":                  {"brokerage": 10_00, "import_tax": 100_00},
		"duty -70":                  {"import_tax": 90_00},
		"import_tax -30, duty -5":   {"duty": 40_00, "brokerage": 15_00, "import_tax": 70_00},
		"adjustment -40":            {"duty": 33_75, "brokerage": 11_25, "import_tax": 75_00},
		"duty -45 | adjustment -23": {"brokerage": 12_00, "import_tax": 80_00},
	} {
		v := rules.Judge(reconcile.Group{TrackingNo: "T1", Charges: statement(t, charges+credits)})
		require.Len(t, v.Findings, 1, credits)
		f := v.Findings[0]
		require.Equal(t, want, sumByKind(f.Divide(f.Hold())), credits)
		require.EqualValues(t, 160_00, f.BilledBeforeCredits(), credits)
		for _, a := range v.Applications {
			require.Equal(t, []int64{a.Net, a.Net}, []int64{a.Settles.Total(), a.Uses.Total()}, credits)
		}
	}
}

func TestAFindingAboutManyParcelsIsDividedByKind(t *testing.T) {
	t.Parallel()
	summed := &reconcile.Summed{
		Version: &reconcile.Version{Invoice: &reconcile.Invoice{InvoiceNo: "I1", Currency: "USD"}, Parts: []*reconcile.Copy{{}}},
		Routine: []reconcile.RoutineTotal{
			{Cause: reconcile.Cause(invoice.Duty), Sum: reconcile.Sum{Count: 30, Cents: 9000_00}},
			{Cause: reconcile.Cause(invoice.ImportTax), Sum: reconcile.Sum{Count: 30, Cents: 3000_00}},
		},
	}
	judge := func(r reconcile.Rules) reconcile.JointVerdict {
		v := maps.Collect(r.JudgeTogether([]*reconcile.Summed{summed}))[summed]
		require.Len(t, v.Findings, 1)
		return v
	}
	r := tolerating(nil)
	f := judge(r).Findings[0]
	require.Equal(t, byKind{"duty": 9000_00, "import_tax": 3000_00}, sumByKind(f.Divide(f.Hold())))

	r.Allocations = reconcile.NewAllocations([]reconcile.Allocation{{ID: 1, FindingID: f.ID, Net: 400_00, ReplacedAt: 1}}, nil)
	v := judge(r)
	require.Equal(t, byKind{"duty": 300_00, "import_tax": 100_00}, sumByKind(v.Applications[0].Settles))
	require.Equal(t, byKind{"duty": 8700_00, "import_tax": 2900_00}, sumByKind(v.Findings[0].Divide(v.Findings[0].Hold())))
}
