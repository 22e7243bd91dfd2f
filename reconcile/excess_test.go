package reconcile_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"waybill/carrier/invoice"
	"waybill/reconcile"
)

type tolerances = map[invoice.Kind]reconcile.Tolerance

func tolerating(set tolerances) reconcile.Rules {
	r := rules
	r.Tolerances = set
	return r
}

func judgeParcel(t *testing.T, r reconcile.Rules, cents int64, text string) reconcile.Verdict {
	t.Helper()
	return r.Judge(reconcile.Group{Labels: []reconcile.Label{label(func(l *reconcile.Label) { l.Cost = usd(cents) })}, Charges: statement(t, text)})
}

func TestEqualAmountsGetEqualTreatment(t *testing.T) {
	t.Parallel()
	for quote, allowance := range map[int64]int64{12_00: 5_00, 100_00: 25_00, 400_00: 50_00} {
		for excess, held := range map[int64]int64{allowance: 0, allowance + 1: allowance + 1} {
			price, extra := "freight "+usd(quote).Decimal(), usd(excess).Decimal()
			texts := []string{"freight " + usd(quote+excess).Decimal()}
			for _, kind := range strings.Fields("fuel residential area return accessorial adjustment address_correction weight unknown") {
				texts = append(texts, price+", "+kind+" "+extra, price+" | "+kind+" "+extra)
			}
			for _, text := range texts {
				require.Equal(t, held, judgeParcel(t, tolerating(nil), quote, text).Balances[0].Held, text)
			}
		}
	}
}

func TestAParcelHasOneAllowance(t *testing.T) {
	t.Parallel()
	over := func(cents int64) reconcile.Tolerance {
		return reconcile.Tolerance{Over: reconcile.Allowance{Cents: cents}}
	}
	for _, tt := range []struct {
		set        tolerances
		text, want string
	}{
		{nil, "freight 9", "9.00 0.00"},
		{nil, "freight 12 | fuel -0.02", "11.98 0.00"},
		{nil, "freight 2, unknown 10", "12.00 0.00"},
		{nil, "unknown 12", "12.00 0.00"},
		{nil, "freight 14 | weight 2 | area 2", "16.00 2.00; late_adjustment I3 2.00"},
		{nil, "freight 9 | weight 8", "17.00 0.00"},
		{nil, "freight 10, fuel 6.80, address_correction 24", "12.00 28.80; adjustment I1 28.80"},
		{nil, "freight 12 | weight 9 | weight -6", "15.00 0.00"},
		{nil, "freight 12 | weight -6 | weight 9", "15.00 0.00"},
		{nil, "freight 12 | service_credit -6 | weight 9", "6.00 9.00; late_adjustment I3 9.00"},
		{nil, "freight 15 | void_credit -3", "12.00 0.00"},
		{nil, "freight 8, unknown 4 | freight 8, unknown 4", "12.00 12.00; billed_twice I2 12.00"},
		{nil, "freight 15 | freight 12.50 | adjustment -6", "15.00 6.50; billed_twice I2 6.50"},
		{tolerances{reconcile.Total: over(100)}, "freight 13 | weight 0.01", "13.00 0.01; late_adjustment I2 0.01"},
		{tolerances{reconcile.Price: over(5)}, "freight 12.06, weight 3", "15.00 0.06; over_billed I1 0.06"},
		{tolerances{reconcile.Price: over(900)}, "freight 21, weight 5", "26.00 0.00"},
		{tolerances{invoice.Weight: over(50)}, "freight 12 | weight 0.51", "12.00 0.51; late_adjustment I2 0.51"},
		{tolerances{invoice.Weight: over(900)}, "freight 12 | weight 9, fuel 2", "23.00 0.00"},
		{tolerances{invoice.Residential: {}}, "freight 12, residential 3", "12.00 3.00; over_billed I1 3.00"},
	} {
		require.Equal(t, tt.want, outcome(judgeParcel(t, tolerating(tt.set), 12_00, tt.text)), tt.text)
	}
}

func TestCauseOfAHigherPrice(t *testing.T) {
	t.Parallel()
	for text, want := range map[string]string{
		"freight 10, residential 3.05, fuel 2.61":            "residential 3.66",
		"freight 10, residential 3.05, fuel 2.65":            "residential 3.70",
		"freight 10, fuel 2.03":                              "fuel 0.03",
		"freight 10.50, fuel 2.10":                           "base_rate 0.60",
		"freight 7.50, residential 3, fuel 2.10":             "base_rate 0.60",
		"freight 7, residential 3, fuel 2, area 2":           "area 2.00",
		"freight 10.50, residential 3.05, fuel 2.71":         "base_rate 0.60, residential 3.66",
		"freight 10, residential 3.05, area 0.65, fuel 2":    "area 0.65, residential 3.05",
		"freight 10, residential 3.05, area 0.65, fuel 2.74": "area 0.78, residential 3.66",
		"freight 13, area 1.40 | adjustment -1":              "base_rate 0.00, area 1.40",
		"freight 13, area 1.40 | adjustment -1.40":           "area 0.00, base_rate 1.00",
	} {
		var open []string
		for _, d := range judgeParcel(t, tolerating(nil), 12_00, text).Differences {
			if d.Routine > 0 {
				open = append(open, fmt.Sprint(d.Cause, " ", usd(d.Routine-d.Credited).Decimal()))
			}
		}
		require.Equal(t, want, strings.Join(open, ", "), text)
	}
}

// TestDecidedFindingsOutliveTheirRules disputes everything that strict or default rules find, and then applies the defaults.
func TestDecidedFindingsOutliveTheirRules(t *testing.T) {
	t.Parallel()
	rapid.Check(t, func(r *rapid.T) {
		text := rapid.SampledFrom([]string{"freight 9", "freight 12", "freight 14", "freight 20"}).Draw(r, "freight")
		for i := range rapid.IntRange(0, 4).Draw(r, "lines") {
			text += fmt.Sprintf("%s %s %d.0%d", rapid.SampledFrom([]string{",", " |"}).Draw(r, "invoice"),
				rapid.SampledFrom([]string{"fuel", "return", "weight", "unknown"}).Draw(r, "kind"), rapid.IntRange(1, 7).Draw(r, "amount"), i)
		}
		before := judgeParcel(t, tolerating(rapid.SampledFrom([]tolerances{nil, rules.Tolerances, {reconcile.Total: {}}}).Draw(r, "rules")), 12_00, text)
		later := tolerating(nil)
		later.Decided = make(map[string]bool)
		var disputed []reconcile.Finding
		for _, f := range before.Findings {
			if f.Hold() > 0 {
				later.Decided[f.ID], disputed = true, append(disputed, f)
			}
		}
		after := judgeParcel(t, later, 12_00, text)
		require.Subset(r, after.Findings, disputed, text)
		require.Equal(r, before.Balances, after.Balances, text)
		explained := int64(12_00)
		for _, d := range after.Differences {
			explained += d.Cents
		}
		require.Equal(r, after.Balances[0].Billed, explained, text)
	})
}

func TestAFindingKeepsTheIDUnderWhichItWasDecided(t *testing.T) {
	t.Parallel()
	id := func(r reconcile.Rules, position int) string {
		return r.Judge(reconcile.Group{Charges: []reconcile.Charge{charge(func(c *reconcile.Charge) { c.Origin, c.Copy = invoice.Feed, position })}}).Findings[0].ID
	}
	decided := rules
	decided.Decided = map[string]bool{id(rules, 1): true}
	require.NotEqual(t, id(rules, 1), id(rules, 0))
	require.Equal(t, id(rules, 1), id(decided, 0))
}

func TestChargesBeforeTheFirstDay(t *testing.T) {
	t.Parallel()
	r := tolerating(nil)
	r.Since = day("2026-03-08")
	for text, want := range map[string]string{
		"freight 40 | weight 9 | adjustment -3": "46.00 0.00",
		"freight 40 | freight 40":               "40.00 40.00; possible_duplicate_line I2 40.00",
		"invoice_level 250 | invoice_level 251": "250.00 251.00; invoice_level_charge I2 251.00",
		"freight 250.01":                        "0.00 250.01; billed_no_label I1 250.01",
		"freight 40, duty 1000.01":              "40.00 1000.01; billed_no_label I1 1000.01",
	} {
		v := r.Judge(reconcile.Group{Charges: statement(t, text)})
		require.Equal(t, want, outcome(v), text)
		require.Empty(t, v.Credits, text)
	}
}

func TestFreightUnderANewNumberMayBeAReturn(t *testing.T) {
	t.Parallel()
	charges := statement(t, "freight 8.40 | freight 8.40")
	charges[1].TrackingNo, charges[1].OriginalTrackingNo = "T2", "T1"
	f := rules.Judge(reconcile.Group{Labels: []reconcile.Label{label()}, Charges: charges}).Findings[0]
	require.Equal(t, reconcile.Corrections, f.ReviewGroup())
	require.EqualValues(t, 840, f.Hold())
}

func TestAnInvoiceThatIsPaidInFullGivesNoCredit(t *testing.T) {
	t.Parallel()
	paid, next := &reconcile.Payable{Total: 50, Held: 100, Paid: 50}, &reconcile.Payable{Date: 7, Total: 80}
	reconcile.SettlePayables([]*reconcile.Payable{paid, next})
	require.Equal(t, []int64{0, 80}, []int64{paid.Owed(), next.Owed()})
}
