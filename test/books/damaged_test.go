package books

import (
	"flag"
	"fmt"
	"math/rand/v2"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"waybill/test/testfile"
)

var specimenCount = flag.Int("books.specimens", 6, "the number of accounts for each format and seed in TestDamagedInvoices, at most 100")

// TestDamagedInvoices damages correct invoices at random, and checks the default rules in both directions.
func TestDamagedInvoices(t *testing.T) {
	t.Parallel()
	for seed := *firstSeed; seed < *firstSeed+*seedCount; seed++ {
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			t.Parallel()
			rng := rand.New(rand.NewPCG(seed, 0))
			var all []*specimen
			var purchases []purchase
			for _, l := range layouts {
				for position := range *specimenCount {
					s := newSpecimen(rng, l, len(all)+1, position)
					all, purchases = append(all, s), append(purchases, s.purchases...)
				}
			}
			const asOf day = 330
			w := reconcileSpecimens(t, all, purchases, asOf, func(s *specimen, n int) *statement { return &s.invoices[n].statement })
			undamaged := reconcileSpecimens(t, all, purchases, asOf, func(s *specimen, n int) *statement { return &s.correct[n] })
			require.Empty(t, undamaged.claims(asOf), "claimed unasked on correct invoices")
			owed := undamaged.rowsByInvoice(asOf, "invoices.csv")
			findings, invoices := w.rowsByInvoice(asOf, "exceptions.csv"), w.rowsByInvoice(asOf, "invoices.csv")
			wrong, largest := map[string]bool{}, map[string]int64{}
			for _, s := range all {
				largest[s.account] = max(largest[s.account], s.invoices[0].quoted)
			}
			var damaged int
			for _, s := range all {
				s.checkRepeats(t, findings)
				for _, i := range only(s.invoices[:], func(i *specimenInvoice) bool { return len(i.items) > 0 }) {
					key, before := s.account+" "+i.date.String(), len(wrong)
					require.Len(t, invoices[key], 1, s.describe())
					s.checkApproved(t, i, invoices[key][0], findings[key], largest[s.account])
					due := s.taxOnEqualLevies(i)
					for _, r := range owed[key] {
						due += r.cents("pay")
					}
					require.LessOrEqual(t, invoices[key][0].cents("pay"), due, "%s: a repeat raises the approved amount of %s", s.describe(), i.date)
					for _, it := range only(i.items, func(it item) bool { return s.repeats[fmt.Sprint(i.date, " ", it.tracking)] > 0 }) {
						wrong[fmt.Sprint(i.date, " ", it.tracking, " ", s.account)] = true
					}
					damaged += min(len(wrong)-before, 1)
				}
			}
			for _, c := range w.claims(asOf) {
				isRepeat := func(s *specimen) bool {
					return s.repeats[c.key("invoice_date", "tracking_no")] >= c.cents("amount_claimed")-c.cents("tax")
				}
				require.True(t, slices.ContainsFunc(all, isRepeat), "claimed unasked: %v", c)
			}
			t.Logf("%d repeats on %d of %d invoices", len(wrong), damaged, len(invoices))
		})
	}
}

// reconcileSpecimens runs one night over a version of each specimen's invoices.
func reconcileSpecimens(t *testing.T, all []*specimen, purchases []purchase, asOf day, version func(s *specimen, n int) *statement) *waybill {
	t.Helper()
	w := install(t)
	w.write("reconcile.yaml", "out: reports\nsources: [{folder: invoices}, {folder: feed, columns: feed.yaml}]\nsince: "+firstDay.String())
	w.write("feed.yaml", feedMap)
	for _, s := range all {
		folder := "invoices"
		if s.carrier == "post" {
			folder = "feed"
		}
		for n := range s.invoices {
			if i := version(s, n); len(i.items) > 0 {
				w.write(filepath.Join(folder, i.number+".csv"), s.print(i, s.account))
			}
		}
	}
	w.insertPurchases(purchases)
	w.nightly(asOf)
	return w
}

// rowsByInvoice reads one file of all the night's reports, by account number and invoice date.
func (w *waybill) rowsByInvoice(asOf day, name string) map[string][]row {
	files, err := filepath.Glob(w.path("reports", asOf.String(), "*", name))
	require.NoError(w.t, err)
	rows := map[string][]row{}
	for _, file := range files {
		for _, r := range parseTable(w.t, testfile.Read(w.t, file), ',') {
			key := strings.TrimLeft(r.key("account", "invoice_date"), "0")
			rows[key] = append(rows[key], r)
		}
	}
	return rows
}

func (s *specimen) describe() string { return fmt.Sprintf("%s, specimen %d", s.name, s.id) }

// taxOnEqualLevies bounds the tax that a repeat can release. The correct invoice withholds a share of a parcel's tax with a levy
// that is equal by chance, although that tax is owed. A repeat for the same parcel changes the share.
func (s *specimen) taxOnEqualLevies(i *specimenInvoice) (cents int64) {
	for key, equal := range s.equalLevies {
		if strings.HasPrefix(key, i.date.String()) && s.repeats[key] > 0 {
			cents += taxOn(equal, s.taxRate)
		}
	}
	return cents
}

// checkRepeats requires that exactly the repeated amounts are withheld as repeats, and that each names its first charge.
// Fuel and tax that is equal by chance may be withheld too.
func (s *specimen) checkRepeats(t *testing.T, findings map[string][]row) {
	t.Helper()
	found := amounts{}
	for _, i := range s.invoices {
		for _, f := range findings[s.account+" "+i.date.String()] {
			if f["severity"] != "info" {
				require.NotEqual(t, "credited_but_not_voided", f["why"], s.describe())
				require.False(t, f["kind"] == "billed_no_label" && f["charge_text"] == weeklyFee.text, s.describe())
			}
			if f["kind"] == "billed_twice" || f["kind"] == "possible_duplicate_line" {
				found.add(f.cents("difference"), f["invoice_date"], f["tracking_no"])
				require.Equal(t, "error", f["severity"], s.describe())
				require.Contains(t, f["advice"], "The first charge is", s.describe())
			}
		}
	}
	for key, cents := range s.equalLevies {
		if more := found[key] - s.repeats[key]; more > 0 && more <= cents {
			found[key] -= more
		}
	}
	for difference := range strings.Lines(differences(s.repeats, found)) {
		var lines []string
		for _, i := range s.invoices {
			for _, it := range only(i.items, func(it item) bool { return strings.Contains(difference, " "+it.tracking+":") }) {
				line := i.date.String()
				for _, c := range it.charges {
					line += fmt.Sprintf(", %s %s", neutralKinds[c.name.text], decimal(c.cents))
				}
				lines = append(lines, line)
			}
		}
		t.Errorf("%s: repeats: %s\n%s", s.describe(), difference, strings.Join(lines, "\n"))
	}
}

// checkApproved compares what an invoice approves with the manual's limit. recent is the sum of the quotes on the account's
// largest invoice, which applies to an invoice of corrections.
func (s *specimen) checkApproved(t *testing.T, i *specimenInvoice, reported row, findings []row, recent int64) {
	t.Helper()
	var parcels, routine, credited int64
	for _, p := range s.purchases {
		switch excess := i.excess[p.tracking]; {
		case slices.Contains(s.rebilled, p.tracking): // A credit releases an amount on one invoice, and deducts it from another.
			for _, o := range s.invoices {
				credited += max(o.excess[p.tracking], -o.excess[p.tracking])
			}
			parcels++
		case s.equalLevies[fmt.Sprint(i.date, " ", p.tracking)] > 0: // The rest of its excess may be routine.
			parcels, credited = parcels+1, credited+min(max(excess, 1), allowance(p.cost))
		case excess > 0 && excess <= allowance(p.cost):
			parcels, routine = parcels+1, routine+excess
		}
	}
	if i == s.invoices[0] {
		recent = i.quoted
	}
	limit := min(recent/50, 500_00)
	approved := reported.cents("pay") - i.quoted - i.unquoted
	if s.taxRate > 0 {
		// The tax on an approved amount may be rounded for each item.
		approved = (approved - prorate(i.quoted+i.unquoted, s.taxRate, 100) - int64(len(i.items))) * 100 / (100 + s.taxRate)
	}
	about := fmt.Sprintf("%s, %s: %d routine parcels for %s, limit %s", s.describe(), i.date, parcels, decimal(routine), decimal(limit))
	require.LessOrEqual(t, approved, routine+credited, about)
	together := slices.ContainsFunc(findings, func(f row) bool { return f["kind"] == "small_differences" })
	if parcels < 5 {
		require.False(t, together, about)
	}
	if credited > 0 || i != s.invoices[0] {
		return // What is routine then depends on the other invoices.
	}
	labels := int64(len(i.excess))
	unusual := parcels >= 5 && (routine > limit || 2*parcels > labels && routine > parcels)
	if require.Equal(t, unusual, together, about); unusual {
		routine = 0
	}
	require.LessOrEqual(t, approved, routine, about)
	require.Equal(t, routine+i.unquoted, reported.cents("approved_above_quotes")+reported.cents("approved_without_quote"), about)
	require.GreaterOrEqual(t, reported.cents("approved_above_quotes"), routine, about)
	if s.taxRate == 0 {
		require.Equal(t, routine, approved, about)
	}
}
