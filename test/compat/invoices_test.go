//go:build compat

package compat

import (
	"fmt"
	"net/http"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/tidwall/gjson"

	"waybill/test/stack"
	"waybill/test/testfile"
)

// testInvoiceVersionsSurvive upgrades a database with an accepted version, an undecided one, an
// invoice in parts, a feed and an unreadable file.
func testInvoiceVersionsSurvive(t *testing.T, released string) {
	const samples = "../../app/cli/reconcile/testdata"
	s := newInstallation(t, released, stack.StartSimulator(t, stack.SimKind).CarriersFile)
	night := func(status int, name string, args ...string) string {
		for i, arg := range args {
			if strings.Contains(arg, ".") {
				args[i] = testfile.Temp(t, arg, testfile.Read(t, filepath.Join(samples, arg)))
			}
		}
		return s.Run(status, "reconcile", append([]string{"run", "--carrier", name, "--as-of=2015-03-31", "--out", t.TempDir()}, args...)...)
	}
	acme := strings.Fields("acme-good.csv acme-changed.csv acme-part-1.csv acme-part-2-and-3.csv wallet-map.yaml")
	night(1, "acme", "acme-good.csv")
	night(3, "acme", slices.Clone(acme)...)
	s.Run(0, "reconcile", "findings", "accept", s.Query(`SELECT finding_id FROM findings WHERE kind = 'invoice_changed'`)[0], "--actor=a", "--why=valid")
	night(3, "acme", slices.Clone(acme)...)
	night(1, "ups", "ups-correction.csv")
	cheaper := testfile.Temp(t, "b.csv", strings.NewReplacer("950.00", "1.00", "982.50", "33.50").Replace(testfile.Read(t, filepath.Join(samples, "ups-correction.csv"))))
	conflict := func() {
		s.Run(3, "reconcile", "run", "--carrier=ups", "--as-of=2015-03-31", "--out", t.TempDir(), cheaper)
	}
	conflict()
	night(1, "easypost", "easypost-recharge.csv")
	list := func() string { return s.Run(0, "reconcile", "findings", "list", "--state=all") }
	before := list()

	s.migrate()
	require.Contains(t, night(3, "acme", "--allow-empty"), "1265.05")
	night(3, "ups", "--allow-empty")
	require.Regexp(t, `transfers +-500.00`, night(1, "easypost", "--allow-empty"))
	require.Equal(t, before, list(), "from stored data alone")

	night(3, "acme", acme...)
	conflict()
	night(3, "ups", "ups-correction.csv")
	night(1, "easypost", "easypost-good.csv")
	// Invoice 0007002 bills three parcels of 0007001 again, which earlier releases did not call repeats.
	others := func(findings string) []string {
		return slices.DeleteFunc(strings.Split(findings, "\n"), func(f string) bool { return strings.Contains(f, "\t0007002\tAC") })
	}
	require.Equal(t, others(before), others(list()), "after the files are read again")
	require.Equal(t, []string{"possible_duplicate_line 3 122905"}, s.Query(`
		SELECT concat_ws(' ', kind, count(*), sum(hold_cents)) FROM findings WHERE invoice_no = '0007002' AND state <> 'cleared' GROUP BY kind`))
}

func testInvoicesAndDecisionsSurvive(t *testing.T, released string) {
	sim := stack.StartSimulator(t, stack.SimKind)
	s := newInstallation(t, released, sim.CarriersFile)
	s.Start("api", "serve")
	s.Start("worker")
	for id := range 4 {
		s.Finish(stack.SimKind.Order(id+1), http.StatusCreated)
	}
	invoice := testfile.Temp(t, "invoice.csv", s.Get(sim.URL+"/_sim/invoice?plant=double,orphan,wrong_amount").Body)
	today, rules := time.Now().UTC().Format(time.DateOnly), testfile.Temp(t, "rules.yaml", "carriers:\n  sim: {}\n")
	if includes(t, released, "7c22a901") { // Its default allowance would leave no overcharge to decide.
		rules = testfile.Temp(t, "rules.yaml", "carriers:\n  sim: {tolerances: {total: {}, price: {}}}\n")
	}
	reconcile := func(wantStatus int) (columns string) {
		out := t.TempDir() + "/report"
		s.Run(wantStatus, "reconcile", "run", "--carrier=sim", "--as-of", today, "--rules", rules, "--out", out, invoice)
		columns, _, _ = strings.Cut(testfile.Read(t, filepath.Join(out, "exceptions.csv")), "\n")
		return strings.TrimSpace(columns)
	}
	list := func() string { return s.Run(0, "reconcile", "findings", "list", "--state=all") }
	columns := reconcile(1)
	ids := regexp.MustCompile(`(?m)^F-\S+`).FindAllString(list(), -1)
	require.Len(t, ids, 3)
	for i, decision := range []string{"ack", "dispute", "credit"} {
		s.Run(0, "reconcile", "findings", decision, ids[i], "--actor=finance", "--why=claim 4711")
	}
	reconcile(0)
	decided := list()

	s.migrate()
	require.Equal(t, decided, list())
	require.Regexp(t, "^"+regexp.QuoteMeta(columns), reconcile(0), "new report columns come last")
	require.Equal(t, decided, list(), "reading the invoice again changes nothing")
	for _, id := range ids {
		require.Contains(t, s.Run(0, "reconcile", "findings", "show", id), "claim 4711")
	}
}

// testDisputesSurvive upgrades a dispute that is open, and one whose finding had cleared.
func testDisputesSurvive(t *testing.T, released string) {
	s := newInstallation(t, released, stack.StartSimulator(t, stack.SimKind).CarriersFile)
	run := func(status int, name, rows string) {
		s.Run(status, "reconcile", "run", "--carrier=acme", "--as-of=2015-03-31", "--out", t.TempDir(), testfile.Temp(t, name, stack.InvoiceHeader+rows))
	}
	states := func() []string {
		return s.Query(`SELECT tracking_no || ' ' || state FROM findings WHERE kind = 'billed_no_label' ORDER BY 1`)
	}
	run(1, "first.csv", "I1,2015-03-09,acme,A1,USD,1,freight,T1,14.00,24.00\nI1,2015-03-09,acme,A1,USD,2,freight,T2,10.00,24.00\n")
	s.Run(0, "reconcile", append([]string{"findings", "dispute", "--actor=ann", "--why=claim"}, s.Query(`SELECT finding_id FROM findings`)...)...)
	run(3, "second.csv", "I1,2015-03-09,acme,A1,USD,2,freight,T2,10.00,10.00\n")
	require.Equal(t, []string{"T1 cleared", "T2 disputed"}, states())

	s.migrate()
	require.Contains(t, s.Run(0, "reconcile", "disputes"), "acme\tUSD\t1\t10.00\t10.00\t")
	s.Run(0, "reconcile", "files", "withdraw", "second.csv", "--why=a draft")
	require.Equal(t, []string{"T1 disputed", "T2 disputed"}, states())
	require.Regexp(t, `held +0.00 +0.00 +24.00 +24.00`, s.Run(0, "reconcile", "close", "2015-03"))
}

func testNightlyCheckpoint(t *testing.T, released string) {
	sim := stack.StartSimulator(t, stack.SimKind)
	s := newInstallation(t, released, sim.CarriersFile)
	s.Restart(released)
	for id := range 4 {
		s.Finish(stack.SimKind.Order(id+1), http.StatusCreated)
	}
	// A checkpoint covers only labels that are over an hour old.
	s.Query(`UPDATE labels SET bought_at = bought_at - interval '2 hours' RETURNING ''`)
	invoice := testfile.Temp(t, "invoice.csv", s.Get(sim.URL+"/_sim/invoice?plant=double,orphan,wrong_amount").Body)
	config := testfile.Temp(t, "reconcile.yaml", fmt.Sprintf("{out: %q, timezone: UTC, carriers: %q, sources: [{folder: %q, carrier: sim}]}",
		t.TempDir(), sim.CarriersFile, filepath.Dir(invoice)))
	night := func() (checkpoint gjson.Result, findings []string) {
		s.Run(1, "reconcile", "nightly", "--config", config)
		return gjson.Parse(s.Query(`SELECT checkpoint::text FROM reconcile_checkpoints`)[0]),
			s.Query(`SELECT concat_ws(' ', finding_id, kind, state) FROM findings ORDER BY 1`)
	}
	before, findings := night()
	if includes(t, released, "7c22a901") {
		require.Len(t, findings, 2, "the release's allowance approves the overcharge")
	} else {
		require.Len(t, findings, 3)
	}
	require.NotEmpty(t, before.Get("Bought").Map())
	// The default allowance approves a small overcharge that nobody has decided.
	findings = s.Query(`
		SELECT concat_ws(' ', finding_id, kind, CASE WHEN kind = 'over_billed' AND difference_cents <= 500 THEN 'cleared' ELSE state END)
		FROM findings ORDER BY 1`)

	s.upgrade()
	upgraded, upgradedFindings := night()
	require.Equal(t, before.Get("Version").Raw == upgraded.Get("Version").Raw, before.Get("FullAt").Str == upgraded.Get("FullAt").Str,
		"history is examined again only if the matching rules have changed since the release")
	require.Equal(t, before.Get("Bought").Raw, upgraded.Get("Bought").Raw)
	require.Equal(t, findings, upgradedFindings)

	before = upgraded
	s.Finish(stack.SimKind.Order(5), http.StatusCreated)
	resumed, resumedFindings := night()
	require.Equal(t, before.Get("FullAt").Str, resumed.Get("FullAt").Str, "history was not examined again")
	require.Greater(t, resumed.Get("Watermark").Time(), before.Get("Watermark").Time())
	require.NotEqual(t, before.Get("Totals").Raw, resumed.Get("Totals").Raw, "the new label is counted")
	require.Equal(t, findings, resumedFindings)

	s.Query(`UPDATE reconcile_checkpoints SET checkpoint = NULL RETURNING ''`)
	full, fullFindings := night()
	require.NotEqual(t, before.Get("FullAt").Str, full.Get("FullAt").Str)
	require.Equal(t, full.Get("Bought").Raw, resumed.Get("Bought").Raw)
	require.ElementsMatch(t, full.Get("Totals").Value(), resumed.Get("Totals").Value())
	require.Equal(t, findings, fullFindings)
}

// testPaymentsAndClosedMonth upgrades with a partly paid invoice in a closed month. A payment that is recorded late
// must then become an adjustment in the next month.
func testPaymentsAndClosedMonth(t *testing.T, released string) {
	s := newInstallation(t, released, stack.StartSimulator(t, stack.SimKind).CarriersFile)
	s.Restart(released)
	label := s.Finish(stack.SimKind.Order(1), http.StatusCreated)
	s.Stop()
	s.Query(`UPDATE labels SET bought_at = '2015-03-02T12:00:00Z' RETURNING ''`)
	invoice := stack.InvoiceFor(t, "2015-03-09", label)
	reconcile := func(status int) {
		s.Run(status, "reconcile", "run", "--carrier=sim", "--as-of=2015-03-31", "--out", t.TempDir(), invoice)
	}
	pay := func(amount, reference string) {
		s.Run(0, "reconcile", "payments", "record", "I1", "--amount", amount, "--date=2015-03-20", "--reference", reference, "--actor=ann")
	}
	books := func() (reports []string) {
		for _, command := range []string{"journal 2015-03", "months", "payments list", "invoices"} {
			reports = append(reports, s.finance(command))
		}
		return reports
	}
	reconcile(1)
	pay("3.00", "ACH 1")
	s.Run(0, "reconcile", "close", "2015-03", "--actor=ann")
	before := books()
	require.Regexp(t, `payment.*3\.00`, before[0])
	require.Regexp(t, `hold.*10\.00`, before[0])

	s.migrate()
	require.Equal(t, before, books())
	reconcile(1)
	pay("3.00", "ACH 1")
	require.Equal(t, before, books(), "repeating the run and the payment changes nothing")

	pay("1.00", "ACH 2")
	require.Regexp(t, `cash +-3.00 +-1.00 +0.00 +-4.00`, s.Run(0, "reconcile", "close", "2015-04", "--actor=ann"))
	require.Equal(t, before[0], books()[0], "the closed month's journal")
}
