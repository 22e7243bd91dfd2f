package books

import (
	"flag"
	"fmt"
	"maps"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"waybill/reconcile"
	"waybill/reconcile/store"
	"waybill/test/testdb"
)

var quarterLabels = flag.Int("books.labels", 6000, "the number of labels in TestWorkload's quarter")

// TestWorkload measures the work that an ordinary quarter gives finance under the default rules. Run it with -v to see
// the figures.
func TestWorkload(t *testing.T) {
	t.Parallel()
	for seed := *firstSeed; seed < *firstSeed+*seedCount; seed++ {
		for _, tax := range []int64{0, 20} {
			t.Run(fmt.Sprintf("seed %d, tax %d", seed, tax), func(t *testing.T) {
				t.Parallel()
				w := &workload{
					quarter: generateQuarter(seed, *quarterLabels), waybill: installWithDefaults(t, "since: "+day(1).String()),
					weeks: map[string][]effort{}, reported: map[string][]reconcile.Finding{}, causes: map[reconcile.Cause]int{},
				}
				w.addTax(tax)
				for night := day(7); night <= quarterEnd; night += 7 {
					w.playWeek(night)
				}
				w.checkAccuracy()
				w.checkEffort()
				w.checkFullRun()
			})
		}
	}
}

// workload takes a quarter through an installation, and records what the clerk sees.
type workload struct {
	*quarter
	*waybill
	weeks       map[string][]effort            // by carrier
	reported    map[string][]reconcile.Finding // by tracking number
	causes      map[reconcile.Cause]int
	unasked     []row    // the claims that preceded a decision
	equalTaxes  int      // the findings for tax that is owed, but equals another line
	falseAlarms []string // the legitimate charges in the group small_differences
}

// effort is the clerk's work on one account in one week.
type effort struct {
	findings int
	// decisions counts each group once per invoice, or once for the account. Each day of a wallet is an invoice.
	decisions int
	// groups counts each group once, as a filter on the account would.
	groups int
	// exceptions counts the decisions that mix errors with legitimate charges, so that the clerk must pick out the errors.
	exceptions int
}

func (w *workload) playWeek(night day) {
	thisWeek := func(d day) bool { return night-7 < d && d <= night }
	w.insertPurchases(only(w.purchases, func(p purchase) bool { return thisWeek(p.bought) }))
	for _, s := range w.statements {
		if thisWeek(s.date) {
			w.deliver(s)
		}
	}
	if night%28 == 14 { // The weeks pass too quickly for autovacuum.
		testdb.Exec(w.t, w.pool, `ANALYZE labels, label_intents, invoice_lines`)
	}
	w.nightly(night)
	w.unasked = append(w.unasked, only(w.claims(night), func(r row) bool { return r["state"] != "disputed" })...)
	for _, b := range billers {
		w.weeks[b.name] = append(w.weeks[b.name], w.review(b.name))
	}
	require.Empty(w.t, w.toReview(), "%s: findings after the review", night)
}

// review decides all of an account's groups. To save time, one command covers all findings with the same action.
func (w *workload) review(carrier string) effort {
	var findings []reconcile.Finding
	filter := store.FindingFilter{Carrier: carrier, State: "waiting"}
	require.NoError(w.t, store.New(w.pool).EachFinding(w.t.Context(), filter, func(f reconcile.Finding) error {
		if f.Severity != reconcile.Info {
			findings = append(findings, f)
		}
		return nil
	}))
	ids := map[string][]string{}
	groups, decisions, actions := map[string]bool{}, map[string]bool{}, map[string]bool{}
	for _, f := range findings {
		action, group := w.examine(f), string(f.ReviewGroup())
		ids[action] = append(ids[action], f.ID)
		groups[group], decisions[group+f.InvoiceNo], actions[group+f.InvoiceNo+action] = true, true, true
	}
	for _, action := range slices.Sorted(maps.Keys(ids)) {
		w.reconcile(append([]string{"findings", action, "--why", "reviewed", "--actor", "clerk"}, ids[action]...)...)
	}
	return effort{len(findings), len(decisions), len(groups), len(actions) - len(decisions)}
}

// examine records a finding, and returns the action of a clerk who knows which charges are wrong.
func (w *workload) examine(f reconcile.Finding) (action string) {
	w.causes[f.CauseOrKind()]++
	parcels := w.parcelsOf(f)
	if f.Kind == reconcile.SmallDifferences && f.ReviewGroup() == reconcile.Corrections {
		return "ack" // These parcels may have a wrong price too, but a finding in another group must report that.
	}
	for _, tracking := range parcels {
		w.reported[tracking] = append(w.reported[tracking], f)
	}
	wrong := only(parcels, func(tracking string) bool { return w.isWrong(f.InvoiceNo, tracking) })
	switch {
	case 2*len(wrong) > len(parcels):
		if f.Kind == reconcile.SmallDifferences {
			require.Greater(w.t, 5*len(wrong), 4*len(parcels), "the dispute on %s includes ordinary corrections", f.InvoiceNo)
		}
		return "dispute"
	case f.Kind == reconcile.PossibleDuplicateLine && f.Text == vat.text:
		w.equalTaxes++
	case f.Kind == reconcile.NeverBilled:
		return "write-off"
	case f.ReviewGroup() == reconcile.ReviewGroup(reconcile.SmallDifferences):
		w.falseAlarms = append(w.falseAlarms, fmt.Sprintf("%s: %s on %d parcels", f.InvoiceNo, f.Cause, f.Parcels))
	}
	return "ack"
}

func (w *workload) parcelsOf(f reconcile.Finding) (trackingNumbers []string) {
	if f.Kind != reconcile.SmallDifferences {
		return []string{f.TrackingNo}
	}
	var cents int64
	require.NoError(w.t, store.New(w.pool).EachParcel(w.t.Context(), f, 0, func(p store.Parcel) error {
		trackingNumbers, cents = append(trackingNumbers, p.TrackingNo), cents+p.DifferenceCents
		return nil
	}))
	trackingNumbers = slices.Compact(slices.Sorted(slices.Values(trackingNumbers))) // A parcel has a row for each cause.
	require.Len(w.t, trackingNumbers, int(f.Parcels), "the parcels attached to %s on %s", f.Cause, f.InvoiceNo)
	require.Equal(w.t, f.Difference.Cents, cents, "the sum of the parcels attached to %s on %s", f.Cause, f.InvoiceNo)
	return trackingNumbers
}

func (q *quarter) isWrong(invoice, tracking string) bool {
	return q.planted[tracking] != "" || q.widespread[invoice] != nil && q.widespread[invoice].parcels[tracking]
}

func (w *workload) checkEffort() {
	const target = 5
	var all []int
	var total effort
	var worst int
	for _, b := range billers {
		var findings, decisions, groups []int
		for _, e := range w.weeks[b.name] {
			findings, decisions, groups = append(findings, e.findings), append(decisions, e.decisions), append(groups, e.groups)
			total.findings, total.decisions, total.exceptions = total.findings+e.findings, total.decisions+e.decisions, total.exceptions+e.exceptions
		}
		all = append(all, decisions...)
		w.t.Logf("%s: a median week has %d findings, %d groups and %d decisions; decisions by week: %v",
			b.name, median(findings), median(groups), median(decisions), decisions)
		if b.name == easypost {
			decisions = groups // A wallet has no weekly invoice, so its week is reviewed as one.
		}
		worst = max(worst, median(decisions))
	}
	w.t.Logf("%d decisions, with a median of %d and at most %d a week; %d mix errors with legitimate charges",
		total.decisions, median(all), slices.Max(all), total.exceptions)
	perThousand := func(findings int) float64 { return 1000 * float64(findings) / float64(len(w.purchases)) }
	rate := perThousand(total.findings - w.equalTaxes)
	w.t.Logf("%.1f findings per 1,000 labels, and %.1f for tax that is equal by chance: %v", rate, perThousand(w.equalTaxes), w.causes)
	require.Less(w.t, perThousand(w.equalTaxes), 30.0, "findings for equal tax per 1,000 labels")
	// Grouping alone would meet the target for decisions, even if every routine difference were a finding.
	require.Less(w.t, rate, 60.0, "findings per 1,000 labels")
	require.LessOrEqual(w.t, median(all), target, "median decisions per week")
	require.LessOrEqual(w.t, worst, target, "the highest median of a single carrier")
}

func median(counts []int) int { return slices.Sorted(slices.Values(counts))[len(counts)/2] }

func (w *workload) checkAccuracy() {
	var falseClaims []string
	for _, c := range w.unasked {
		if !w.isWrong(c["invoice_no"], c["tracking_no"]) {
			falseClaims = append(falseClaims, c.key("invoice_no", "tracking_no", "amount_claimed", "reason"))
		}
	}
	missed := slices.Concat(w.missedParcels(), w.missedInvoices())
	w.t.Logf("%d of %d unasked claims are for legitimate charges", len(falseClaims), len(w.unasked))
	w.t.Logf("%d missed, of %d planted errors and %d outside parcels", len(missed), len(w.planted)+len(w.widespread), len(w.outside))
	w.t.Logf("%d false small_differences findings: %q", len(w.falseAlarms), w.falseAlarms)
	require.NotEmpty(w.t, w.unasked, "provable errors are claimed unasked")
	require.Empty(w.t, falseClaims, "legitimate charges claimed unasked")
	require.Empty(w.t, missed, "missed errors")
}

func (w *workload) missedParcels() (missed []string) {
	kinds := map[plant][]reconcile.Kind{
		doubleCharge:    {reconcile.BilledTwice, reconcile.PossibleDuplicateLine},
		billedVoid:      {reconcile.BilledVoided, reconcile.VoidCreditMissing},
		unknownParcel:   {reconcile.BilledNoLabel},
		largeOvercharge: {reconcile.OverBilled},
	}
	want := maps.Clone(w.planted)
	for _, tracking := range w.outside {
		want[tracking] = unknownParcel
	}
	for tracking, planted := range want {
		if !slices.ContainsFunc(w.reported[tracking], func(f reconcile.Finding) bool { return slices.Contains(kinds[planted], f.Kind) }) {
			missed = append(missed, fmt.Sprint(planted, " ", tracking))
		}
	}
	return missed
}

// missedInvoices returns the widespread errors whose findings name at most half of the affected parcels. Some parcels
// may be absent because a legitimate correction is the larger cause of their difference.
func (w *workload) missedInvoices() (missed []string) {
	for _, invoice := range slices.Sorted(maps.Keys(w.widespread)) {
		planted := w.widespread[invoice]
		named := only(slices.Collect(maps.Keys(planted.parcels)), func(tracking string) bool {
			return slices.ContainsFunc(w.reported[tracking], func(f reconcile.Finding) bool { return f.InvoiceNo == invoice })
		})
		w.t.Logf("%s on %s: findings name %d of %d parcels", planted.plant, invoice, len(named), len(planted.parcels))
		if 2*len(named) <= len(planted.parcels) {
			missed = append(missed, fmt.Sprint(planted.plant, " ", invoice))
		}
	}
	return missed
}

// checkFullRun requires that examining all history changes nothing that the incremental nights have stored.
func (w *workload) checkFullRun() {
	stored := func() amounts {
		listed, _ := w.reconcile("invoices")
		all := invoiceAmounts(parseTable(w.t, listed, ','), "held", "approved")
		for _, text := range testdb.Column[string](w.t, w.pool, `
			SELECT concat_ws(' ', finding_id, kind, severity, state, invoice_no, tracking_no, cause, review_group, parcels,
				billed_cents, difference_cents)
			FROM findings
			UNION ALL
			SELECT concat_ws(' ', invoice_no, detail) FROM invoice_totals`) {
			all.add(1, text)
		}
		return all
	}
	before := stored()
	w.nightly(quarterEnd, "--full")
	requireEqualAmounts(w.t, before, stored(), "findings and invoices after a full run")
}
