package reconcile

import (
	"bytes"
	"cmp"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"waybill/reconcile/evaluate"
	"waybill/reconcile/report"
	"waybill/test/testdb"
)

// states reads the report: "kind tracking state" for each finding.
func (b *bundle) states() []string {
	b.t.Helper()
	var out []string
	for _, e := range b.exceptionRows() {
		out = append(out, strings.Join([]string{e["kind"], e["tracking_no"], b.stateOf(e["finding_id"])}, " "))
	}
	return out
}

// stateOf is a finding's state as it is kept.
func (b *bundle) stateOf(id string) string {
	b.t.Helper()
	return testdb.Value[string](b.t, b.pool,
		`SELECT coalesce((SELECT state FROM findings WHERE finding_id = $1), 'not kept')`, id)
}

// command runs another command than run.
func (b *bundle) command(args ...string) result {
	b.t.Helper()
	var stdout, stderr bytes.Buffer
	status := Program{}.Run(b.t.Context(), args, func(name string) string {
		return cmp.Or(b.env[name], map[string]string{"DATABASE_URL": b.url}[name])
	}, &stdout, &stderr)
	return result{status: status, stdout: stdout.String(), stderr: stderr.String()}
}

func (b *bundle) count(table string) int {
	b.t.Helper()
	return testdb.Value[int](b.t, b.pool, `SELECT count(*) FROM `+table)
}

func TestRunRemembersInvoicesOfEarlierMonths(t *testing.T) {
	t.Parallel()
	b := setup(t)
	b.buy(label{n: 1})
	first := b.invoiceFile("march.csv", "INV-1", "8.40", row{tracking: tracking(1), amount: "8.40"})
	require.Equal(t, exitClean, b.run().status)
	require.NoError(t, os.Remove(first))
	b.file("april.csv", printInvoiceFile("INV-2", "2015-04-15", "8.40", row{tracking: tracking(1), amount: "8.40"}))

	require.Equal(t, exitFindings, b.run("--as-of=2015-04-30").status)
	require.Equal(t, []string{"error billed_twice SIM000001 8.40"}, b.exceptions())
	require.NotContains(t, b.reported(report.SummaryName), "INV-1", "what is footed is what was read")

	require.Equal(t, exitClean, b.run("--as-of=2015-04-30", "--no-store").status, "a run that reads only knows of nothing else")
}

// TestRunRemembersAsLongAsChargesMayCome: the rules say how late that is.
func TestRunRemembersAsLongAsChargesMayCome(t *testing.T) {
	t.Parallel()
	b := setup(t)
	b.buy(label{n: 1, boughtAt: time.Date(2014, 1, 1, 10, 0, 0, 0, time.UTC)})
	rules := "--rules=" + b.rulesFile("carriers: {sim: {late_days: 500}}")
	one := row{tracking: tracking(1), amount: "8.40"}
	first := b.file("first.csv", printInvoiceFile("INV-1", "2014-01-15", "8.40", one))
	require.Equal(t, exitClean, b.run(rules, "--as-of=2014-01-20").status)
	require.NoError(t, os.Remove(first))
	b.file("again.csv", printInvoiceFile("INV-2", "2015-03-01", "8.40", one))
	b.run(rules, "--as-of=2015-03-02")
	require.Equal(t, []string{"error billed_twice SIM000001 8.40"}, b.exceptions())
}

// TestRunKnowsAnInvoiceWhoseAccountLostItsZeros: it comes again from a workbook, on the same night and later.
func TestRunKnowsAnInvoiceWhoseAccountLostItsZeros(t *testing.T) {
	t.Parallel()
	b := setup(t)
	b.buy(label{n: 1, account: "0123"})
	content := printInvoiceFile("INV-1", "2015-03-15", "8.40", row{tracking: tracking(1), amount: "8.40"})
	first := b.file("1.csv", strings.ReplaceAll(content, "SIM-1", "0123"))
	b.file("2.csv", strings.ReplaceAll(content, "SIM-1", "123"))
	require.Equal(t, exitClean, b.run().status)
	require.Equal(t, 1, b.count("invoice_totals"))

	require.NoError(t, os.Remove(first))
	require.Equal(t, exitClean, b.run("--as-of=2015-04-01").status)
	require.Equal(t, 1, b.count("invoice_totals"))
}

func TestRunAgainChangesNothing(t *testing.T) {
	t.Parallel()
	b := setup(t)
	plantEverything(b)
	first := b.run()
	want := []string{b.reported(report.ExceptionsName), b.reported(report.SummaryName)}
	tables := []string{"reconcile_runs", "invoice_files", "invoices", "invoice_lines", "findings"}
	var rows []int
	for _, table := range tables {
		rows = append(rows, b.count(table))
	}
	require.Equal(t, first, b.run())
	require.Equal(t, want, []string{b.reported(report.ExceptionsName), b.reported(report.SummaryName)})
	for i, table := range tables {
		require.Equal(t, rows[i], b.count(table), table)
	}
}

func TestFindingsHaveALife(t *testing.T) {
	t.Parallel()
	b := setup(t).strict()
	b.buy(label{n: 1})
	b.buy(label{n: 2})
	b.invoiceFile("march.csv", "INV-1", "9.40", row{tracking: tracking(1), amount: "9.40"})
	b.run()
	require.Equal(t, []string{"over_billed SIM000001 new", "never_billed SIM000002 new"}, b.states())
	overBilled := b.exceptionRows()[0]["finding_id"]

	b.run("--as-of=2015-04-01")
	require.Equal(t, []string{"over_billed SIM000001 open", "never_billed SIM000002 open"}, b.states())

	for range 2 { // Repeating is harmless.
		got := b.command("findings", "ack", overBilled, "--why=too small to claim", "--actor=ann")
		require.Equal(t, exitClean, got.status, got.stderr)
	}
	require.Equal(t, 1, b.count("finding_changes"))
	require.Contains(t, b.command("findings", "list").stdout, "never_billed")
	require.NotContains(t, b.command("findings", "list").stdout, overBilled)
	require.Contains(t, b.command("findings", "list", "--state=all").stdout, overBilled+"\tacknowledged\t2015-03-31\terror\tover_billed")

	// The missing invoice comes: what remains is known, and stays in the report.
	b.invoiceFile("april.csv", "INV-2", "8.40", row{tracking: tracking(2), amount: "8.40"})
	b.run("--as-of=2015-04-02")
	require.Equal(t, []string{"over_billed SIM000001 acknowledged"}, b.states())
	require.Equal(t, []string{"error over_billed SIM000001 1.00"}, b.exceptions())
	require.Equal(t, 1, strings.Count(b.command("findings", "list", "--state=cleared").stdout, "\n"))

	require.Equal(t, exitClean, b.command("findings", "reopen", overBilled, "--why=more of them", "--actor=ann").status)
	require.Equal(t, exitFindings, b.run("--as-of=2015-04-02").status)
	require.Equal(t, []string{"over_billed SIM000001 open"}, b.states())
	require.Equal(t, exitUsage, b.command("findings", "ack", "F-00000000000000000000", "--why=x").status)
}

// TestALabelFromBeforeSinceIsBilledAfterAll: a run that does not ask for it leaves the finding, one that has its charge
// ends it. A second label of a parcel is looked for whenever it was bought.
func TestALabelFromBeforeSinceIsBilledAfterAll(t *testing.T) {
	t.Parallel()
	b := setup(t)
	b.buy(label{n: 1})
	b.buy(label{n: 2})
	second := b.buy(label{n: 3, boughtAt: bought.Add(time.Hour)})
	b.exec(`UPDATE labels SET order_id = 1002, label_version = 2 WHERE label_id = $1`, second.labelID())
	b.invoiceFile("march.csv", "INV-1", "16.80", row{tracking: tracking(2), amount: "8.40"}, row{tracking: tracking(3), amount: "8.40"})
	b.run()
	require.Equal(t, []string{"never_billed SIM000001 new", "double_purchase SIM000003 new"}, b.states())
	never, double := b.exceptionRows()[0]["finding_id"], b.exceptionRows()[1]["finding_id"]

	b.exec(`UPDATE labels SET void_state = 'voided', voided_at = $2 WHERE label_id = $1`, second.labelID(), bought.AddDate(0, 3, 0))
	b.run("--as-of=2015-06-09", "--since=2015-03-17")
	require.Equal(t, []string{"new", "cleared"}, []string{b.stateOf(never), b.stateOf(double)})

	b.file("june.csv", printInvoiceFile("INV-2", "2015-06-10", "8.40", row{tracking: tracking(1), amount: "8.40"}))
	b.run("--as-of=2015-06-15", "--since=2015-03-17")
	require.Equal(t, "cleared", b.stateOf(never))
}

// TestADecisionCoversNoLaterCharge: the credit that was announced came, and then the carrier charged again.
func TestADecisionCoversNoLaterCharge(t *testing.T) {
	t.Parallel()
	b := setup(t)
	b.buy(label{n: 1, voidedAt: time.Date(2015, 3, 16, 9, 0, 0, 0, time.UTC)})
	b.invoiceFile("march.csv", "INV-1", "8.40", row{tracking: tracking(1), amount: "8.40"})
	b.run("--as-of=2015-04-01")
	id := b.exceptionRows()[0]["finding_id"]
	require.Equal(t, exitClean, b.command("findings", "credit", id, "--why=announced", "--actor=ann").status)

	b.file("credit.csv", printInvoiceFile("INV-3", "2015-04-05", "-8.40",
		row{kind: "void_credit", tracking: tracking(1), amount: "-8.40"}))
	b.file("again.csv", printInvoiceFile("INV-4", "2015-04-12", "8.40", row{tracking: tracking(1), amount: "8.40"}))
	require.Equal(t, exitFindings, b.run("--as-of=2015-04-13").status)
	require.Equal(t, []string{"billed_voided SIM000001 new"}, b.states())
	require.Equal(t, "cleared", b.stateOf(id))
}

// TestADecisionCoversNoMoreThanWasDecided: a finding keeps its id while its money grows, so what was said of
// one unit must not hide ten.
func TestADecisionCoversNoMoreThanWasDecided(t *testing.T) {
	t.Parallel()
	for _, decide := range []string{"ack", "dispute", "credit"} {
		left, reopened, grew := "10.00", "reopened", "grew from 1.00 USD to 10.00 USD"
		if decide == "credit" { // The credit of 1.00 still counts.
			left, reopened, grew = "9.00", "its credits", "its credits do not settle it"
		}
		t.Run(decide, func(t *testing.T) {
			t.Parallel()
			b := setup(t).strict()
			b.buy(label{n: 1})
			bill := func(amount string) {
				b.invoiceFile("march.csv", "INV-1", amount, row{tracking: tracking(1), amount: amount})
				// The stored invoice would contradict it: what a carrier charges for a label grows by further lines.
				b.exec(`DELETE FROM invoices`)
			}
			bill("9.40")
			b.run()
			id := b.exceptionRows()[0]["finding_id"]
			require.Equal(t, exitClean, b.command("findings", decide, id, "--why=small", "--actor=ann").status)

			// The same and less are covered.
			require.Equal(t, exitClean, b.run("--as-of=2015-04-01").status)
			bill("9.00")
			require.Equal(t, exitClean, b.run("--as-of=2015-04-02").status)
			require.Equal(t, 1, b.count("finding_changes"))

			bill("18.40")
			looked := b.run("--as-of=2015-04-01")
			require.Equal(t, exitFindings, looked.status, "no report approves more than was decided")
			require.Equal(t, 1, b.count("finding_changes"), "a look back decides nothing")
			for range 2 { // Twice is once.
				require.Equal(t, exitFindings, b.run("--as-of=2015-04-03").status)
				require.Equal(t, []string{"over_billed SIM000001 open"}, b.states())
				require.Equal(t, "open", b.exceptionRows()[0]["state"])
				require.Equal(t, id, b.exceptionRows()[0]["finding_id"])
				require.Equal(t, 2, b.count("finding_changes"))
			}
			var actor, why string
			require.NoError(t, b.pool.QueryRow(t.Context(),
				`SELECT actor, why FROM finding_changes WHERE state = 'open'`).Scan(&actor, &why))
			require.Equal(t, evaluate.Actor, actor)
			shown := b.command("findings", "show", id)
			require.Equal(t, exitClean, shown.status, shown.stderr)
			require.Regexp(t, `(?s)kind +over_billed\n.*difference +`+left+` USD\n.*advice +Check the parcel's weight[^\n]*\n.* by ann: small[^\n]*\n.* open by reconcile: `+reopened,
				shown.stdout)
			require.Equal(t, exitUsage, b.command("findings", "show", "F-00000000000000000000").status)
			require.Contains(t, why, grew)
		})
	}
}

// TestCarriersAndFilesShareNoFinding: next month's file is called as this month's, another carrier's as ours,
// and a key whose intent is gone is every carrier's concern.
func TestCarriersAndFilesShareNoFinding(t *testing.T) {
	t.Parallel()
	b := setup(t)
	b.saveKey(label{n: 2, key: "completed"})
	ids := make(map[string]bool)
	for _, night := range []struct {
		carrier, asOf, number string
	}{
		// The second as of an earlier day than the first: two lives in one row would contradict each other.
		{"sim", "2015-04-02", "7.94E+11"},
		{"other", "2015-03-31", "7.94E+11"},
		{"sim", "2015-04-03", "7.95E+11"},
	} {
		file := b.file("march.csv", strings.ReplaceAll(printInvoiceFile("INV-1", "2015-03-15", "1.00",
			row{kind: "invoice_level", amount: "1.00"}, row{tracking: night.number, amount: "1.00"}),
			",sim,", ","+night.carrier+","))
		b.file("broken.csv", "no invoice "+night.number)
		got := b.runOver([]string{file, b.in}, "--carrier="+night.carrier, "--as-of="+night.asOf)
		require.Equal(t, exitInput, got.status, got.stderr)
		for _, e := range b.exceptionRows() {
			// The first night's are still open.
			again := e["first_seen"] == "2015-04-02"
			if e["severity"] == "info" || again && night.asOf == "2015-04-03" {
				continue
			}
			require.False(t, ids[e["finding_id"]], "%v", e)
			ids[e["finding_id"]] = true
			require.Equal(t, night.carrier, e["carrier"])
		}
	}
	require.Len(t, ids, 8)
}

// TestARowOfAnotherCarrierIsOneFinding: a row that says several charges is still one row.
func TestARowOfAnotherCarrierIsOneFinding(t *testing.T) {
	t.Parallel()
	b := setup(t)
	b.invoiceFile("march.csv", "INV-1", "1.00", row{kind: "invoice_level", amount: "1.00"})
	content, err := os.ReadFile("../../../carrier/fedex/testdata/us25.csv")
	require.NoError(t, err)
	b.file("fedex.csv", string(content))
	require.Equal(t, exitInput, b.run().status)
	seen := make(map[string]bool)
	for _, e := range b.exceptionRows() {
		if e["kind"] == "row_rejected" {
			require.False(t, seen[e["finding_id"]], "%v", e)
			seen[e["finding_id"]] = true
		}
	}
	require.NotEmpty(t, seen)
}

// TestAPurgedKeyMendsNothing: what was wrong with it stays open until somebody decides, or the label is there.
func TestAPurgedKeyMendsNothing(t *testing.T) {
	t.Parallel()
	b := setup(t)
	b.invoiceFile("march.csv", "INV-1", "1.00", row{kind: "invoice_level", amount: "1.00"})
	b.saveKey(label{n: 1, key: "completed", tracking: tracking(1)})
	b.saveKey(label{n: 3, key: "completed", answer: `{"tracking_no":"SIM000003"}`})
	b.buy(label{n: 4, key: "refused"})
	b.buy(label{n: 5, key: "refused"})
	faults := func() (found map[string]string) {
		found = make(map[string]string)
		for _, e := range b.exceptionRows() {
			if e["severity"] == "error" {
				found[e["kind"]+" "+e["tracking_no"]] = e["finding_id"]
			}
		}
		return found
	}
	require.Equal(t, exitFindings, b.run().status)
	all := faults()
	require.Len(t, all, 4)

	// One key is mended while it can be looked at; the others go.
	b.exec(`UPDATE idempotency_keys SET response_status = 201, response_body = $2 WHERE idem_key = $1`, key(5),
		fmt.Appendf(nil, `{"label_id": %q, "tracking_no": %q}`, label{n: 5}.labelID(), tracking(5)))
	b.exec(`DELETE FROM idempotency_keys WHERE idem_key <> $1`, key(5))
	delete(all, "label_without_key "+tracking(5))
	for range 2 {
		require.Equal(t, exitFindings, b.run("--as-of=2015-04-01").status)
		require.Equal(t, all, faults())
	}
	b.buy(label{n: 1})
	delete(all, "key_without_label "+tracking(1))
	require.Equal(t, exitFindings, b.run("--as-of=2015-04-02").status)
	require.Equal(t, all, faults())

	decide := []string{"findings", "ack", "--why=the caller was told", "--actor=ann"}
	require.Equal(t, exitClean, b.command(slices.AppendSeq(decide, maps.Values(all))...).status)
	b.run("--as-of=2015-04-03")
	require.Empty(t, faults())
}

// TestAKeyGoneTooEarlyIsNotForgotten: when its time has come nothing shows any more that it went before. Only a
// shorter retention says that it did not.
func TestAKeyGoneTooEarlyIsNotForgotten(t *testing.T) {
	t.Parallel()
	b := setup(t)
	b.buy(label{n: 1, boughtAt: time.Now().Add(-2 * time.Hour)})
	b.invoiceFile("march.csv", "INV-1", "1.00", row{kind: "invoice_level", amount: "1.00"})
	asOf := func(days int) string { return "--as-of=" + time.Now().UTC().AddDate(0, 0, days).Format(time.DateOnly) }
	require.Equal(t, exitFindings, b.run(asOf(1)).status)
	b.exec(`UPDATE labels SET bought_at = bought_at - interval '2 days'`)
	b.exec(`UPDATE reconcile_runs SET first_run_at = first_run_at - interval '2 days'`)
	require.Equal(t, exitFindings, b.run(asOf(2)).status)
	require.Equal(t, exitClean, b.run(asOf(2), "--key-ttl=1h").status)
}

// TestASavedAnswerMayNameAnything: what it has in place of a label's id is kept as it is, and no run fails on it.
func TestASavedAnswerMayNameAnything(t *testing.T) {
	t.Parallel()
	b := setup(t)
	b.invoiceFile("march.csv", "INV-1", "1.00", row{kind: "invoice_level", amount: "1.00"})
	b.saveKey(label{n: 1, key: "completed", answer: `{"label_id":"x"}`})
	require.Equal(t, exitFindings, b.run().status)
	b.exec(`DELETE FROM idempotency_keys`)
	got := b.run("--as-of=2015-04-01")
	require.Equal(t, exitFindings, got.status, got.stderr)
}

func TestLookingBackChangesNoState(t *testing.T) {
	t.Parallel()
	b := setup(t).strict()
	b.buy(label{n: 1})
	b.invoiceFile("march.csv", "INV-1", "9.40", row{tracking: tracking(1), amount: "9.40"})
	b.run("--as-of=2015-04-02")
	require.Equal(t, exitFindings, b.run("--as-of=2015-03-20").status)
	require.Equal(t, []string{"over_billed SIM000001 new"}, b.states())
	require.Equal(t, 1, b.count("reconcile_runs"))
}

// TestADayThatHasNotComeIsNotKept: every night until then would be a look back.
func TestADayThatHasNotComeIsNotKept(t *testing.T) {
	t.Parallel()
	b := setup(t)
	b.doubt(1, "SIM-1")
	b.invoiceFile("march.csv", "INV-1", "8.40", row{tracking: "SIM000077", ref: reference(1), amount: "8.40"})
	got := b.run("--settle", "--as-of="+time.Now().UTC().AddDate(0, 0, 9).Format(time.DateOnly))
	require.Contains(t, got.stdout, "Nothing was stored, because")
	require.Equal(t, "in_doubt", b.intentState())
	for _, table := range []string{"reconcile_runs", "invoice_files", "invoices", "findings"} {
		require.Equal(t, 0, b.count(table), table)
	}
	require.Contains(t, b.run("--no-store").stdout, "Nothing was stored (--no")
	require.NotContains(t, b.run().stdout, "stored")
	require.Equal(t, 1, b.count("reconcile_runs"))
}

// TestAMissedNightIsCaughtUp: its folder is read once, after the next night's.
func TestAMissedNightIsCaughtUp(t *testing.T) {
	t.Parallel()
	b := setup(t)
	b.buy(label{n: 1})
	one := row{tracking: tracking(1), amount: "8.40"}
	b.invoiceFile("second.csv", "INV-2", "0.00", row{kind: "tax", amount: "0.00"})
	b.run("--as-of=2015-04-02")
	missed := []string{
		b.invoiceFile("first.csv", "INV-1", "8.40", one), b.file("broken.csv", "no invoice"),
		b.invoiceFile("older.csv", "INV-2", "1.00", row{kind: "tax", amount: "1.00"}),
	}
	got := b.runOver(missed, "--as-of=2015-04-01")
	require.Equal(t, exitInput, got.status, got.stderr)
	require.Contains(t, got.stdout, "No finding changed")
	for _, path := range missed {
		require.NoError(t, os.Remove(path))
	}

	b.file("third.csv", printInvoiceFile("INV-3", "2015-04-03", "8.40", one))
	require.Equal(t, exitInput, b.run("--as-of=2015-04-03").status)
	require.Equal(t, []string{"error file_unreadable", "error invoice_changed", "error billed_twice SIM000001 8.40"}, b.exceptions())
	kept := testdb.Value[int64](t, b.pool, `SELECT cents FROM invoice_totals WHERE invoice_no = 'INV-2'`)
	require.Zero(t, kept, "the cheaper version counts")
}

// TestAnOldReportCanBeMadeAgain: the archive holds the broken file that the next night's has replaced since.
func TestAnOldReportCanBeMadeAgain(t *testing.T) {
	t.Parallel()
	b := setup(t)
	fee := row{kind: "invoice_level", amount: "1.00"}
	broken := b.invoiceFile("broken.csv", "INV-1", "2.00", fee)
	require.Equal(t, exitInput, b.run("--as-of=2015-04-01").status)
	require.NoError(t, os.Remove(broken))
	whole := b.invoiceFile("whole.csv", "INV-1", "2.00", fee, row{kind: "invoice_level", amount: "0.60"}, row{kind: "invoice_level", amount: "0.40"})
	for _, asOf := range []string{"2015-04-02", "2015-04-03"} {
		require.Equal(t, exitClean, b.run("--as-of="+asOf).status)
	}
	b.invoiceFile("broken.csv", "INV-1", "2.00", fee)
	for _, asOf := range []string{"2015-04-01", "2015-04-02"} {
		require.Equal(t, exitClean, b.run("--as-of="+asOf).status)
	}
	require.Equal(t, exitClean, b.runOver([]string{whole}, "--as-of=2015-04-04").status)
}

func TestAnInvoiceThatChangesOvernight(t *testing.T) {
	t.Parallel()
	b := setup(t)
	b.buy(label{n: 1})
	path := b.invoiceFile("march.csv", "INV-1", "8.40", row{tracking: tracking(1), amount: "8.40"})
	require.Equal(t, exitClean, b.run().status)
	require.NoError(t, os.Remove(path))
	b.invoiceFile("again.csv", "INV-1", "9.40", row{tracking: tracking(1), amount: "9.40"})
	require.Equal(t, exitInput, b.run().status)
	require.Equal(t, []string{"error invoice_changed"}, b.exceptions(), "the cheaper version counts")
}

// TestTheLastAcceptedInvoiceIsJudged: somebody accepted two corrections on one day.
func TestTheLastAcceptedInvoiceIsJudged(t *testing.T) {
	t.Parallel()
	b := setup(t).strict()
	b.buy(label{n: 1})
	b.invoiceFile("march.csv", "INV-1", "8.40", row{tracking: tracking(1), amount: "8.40"})
	b.run()
	first := b.invoiceFile("n1.csv", "INV-1", "9.40", row{tracking: tracking(1), amount: "9.40"})
	b.invoiceFile("n2.csv", "INV-1", "9.90", row{tracking: tracking(1), amount: "9.90"})
	b.run("--as-of=2015-04-01")
	for _, changed := range b.exceptionRows() {
		require.Equal(t, exitClean, b.command("findings", "accept", changed["finding_id"], "--why=x", "--actor=ann").status)
	}
	for _, asOf := range []string{"2015-04-02", "2015-04-03"} {
		require.Equal(t, exitFindings, b.run("--as-of="+asOf).status)
		require.Contains(t, b.exceptions(), "error over_billed SIM000001 1.50")
	}
	require.NoError(t, os.Remove(first))
	require.Equal(t, exitFindings, b.run("--as-of=2015-04-04").status)
}

// TestAcceptingAgainIsTheLastDecision: somebody accepts both corrections with one command, and then the first again.
func TestAcceptingAgainIsTheLastDecision(t *testing.T) {
	t.Parallel()
	b := setup(t).strict()
	b.buy(label{n: 1})
	b.invoiceFile("march.csv", "INV-1", "8.40", row{tracking: tracking(1), amount: "8.40"})
	b.run()
	b.invoiceFile("n1.csv", "INV-1", "9.40", row{tracking: tracking(1), amount: "9.40"})
	b.invoiceFile("n2.csv", "INV-1", "9.90", row{tracking: tracking(1), amount: "9.90"})
	b.run("--as-of=2015-04-01")
	ids := make(map[string]string)
	for _, changed := range b.exceptionRows() {
		ids[changed["source"]] = changed["finding_id"]
	}
	for _, ids := range [][]string{{ids["n1.csv"], ids["n2.csv"]}, {ids["n1.csv"]}} {
		got := b.command(append([]string{"findings", "accept", "--why=x", "--actor=ann"}, ids...)...)
		require.NotContains(t, got.stderr, "already")
	}
	require.Contains(t, b.command("findings", "accept", ids["n1.csv"], "--why=x", "--actor=ann").stderr, "already")
	b.run("--as-of=2015-04-02")
	require.Contains(t, b.exceptions(), "error over_billed SIM000001 1.00")
}

// TestAFileThatIsReadOtherwiseIsNoOtherInvoice: the map of columns was wrong, and is mended. What another file says is
// other content still.
func TestAFileThatIsReadOtherwiseIsNoOtherInvoice(t *testing.T) {
	t.Parallel()
	b := setup(t).strict()
	b.buy(label{n: 1})
	columns := filepath.Join(t.TempDir(), "map.yaml")
	export := func(name, net string) {
		b.file(name, "number,invoice_date,carrier,account,currency,line_no,kind,tracking_no,gross,net\n"+
			"INV-1,2015-03-15,sim,SIM-1,USD,1,freight,"+tracking(1)+",9.99,"+net+"\n")
	}
	run := func(amount, asOf string) {
		t.Helper()
		require.NoError(t, os.WriteFile(columns, []byte("columns:\n  invoice_no: number\n  amount: "+amount+"\n"), 0o600))
		b.run("--columns="+columns, "--as-of="+asOf)
	}
	export("march.csv", "8.40")
	run("gross", "2015-04-01")
	require.Equal(t, []string{"error over_billed SIM000001 1.59"}, b.exceptions())
	export("corrected.csv", "8.80")
	for _, asOf := range []string{"2015-04-02", "2015-04-03"} {
		run("net", asOf)
		require.Equal(t, []string{"error invoice_changed"}, b.exceptions())
		require.Equal(t, "8.80", b.exceptionRows()[0]["billed"], "what was judged stays judged")
	}
}

// TestAnInvoiceUnderAWrongNumberIsForgotten: the map named another column for it, and each label would be billed twice.
func TestAnInvoiceUnderAWrongNumberIsForgotten(t *testing.T) {
	t.Parallel()
	b := setup(t)
	b.buy(label{n: 1})
	columns := filepath.Join(t.TempDir(), "map.yaml")
	path := b.file("march.csv", "number,customer,invoice_date,carrier,account,currency,line_no,kind,tracking_no,amount\n"+
		"INV-1,C-1,2015-03-15,sim,SIM-1,USD,1,freight,"+tracking(1)+",8.40\n")
	for i, column := range []string{"customer", "number"} {
		require.NoError(t, os.WriteFile(columns, []byte("columns:\n  invoice_no: "+column+"\n"), 0o600))
		require.Equal(t, exitClean, b.run("--columns="+columns, fmt.Sprint("--as-of=2015-04-0", i+1)).status)
		require.Equal(t, 1, b.count("invoice_totals"))
	}
	require.NoError(t, os.Remove(path))
	b.invoiceFile("april.csv", "INV-2", "8.40", row{tracking: tracking(1), amount: "8.40"})
	require.Equal(t, exitFindings, b.run("--as-of=2015-04-03").status)
	require.Equal(t, []string{"error billed_twice SIM000001 8.40"}, b.exceptions())
}

// TestALostInvoiceDoesNotComeWithItsNeighbour: all rows of one were rejected, and only the other comes again.
func TestALostInvoiceDoesNotComeWithItsNeighbour(t *testing.T) {
	t.Parallel()
	b := setup(t)
	whole := printInvoiceFile("INV-1", "2015-03-15", "1.00", row{kind: "invoice_level", amount: "1.00"})
	other := func(tracking string) string {
		_, line, _ := strings.Cut(printInvoiceFile("INV-2", "2015-03-15", "0.00", row{kind: "tax", tracking: tracking, amount: "0.00"}), "\n")
		return line
	}
	broken := b.file("both.csv", whole+other("7.9E+11"))
	require.Equal(t, exitInput, b.run("--as-of=2015-04-01").status)
	require.NoError(t, os.Remove(broken))
	b.file("again.csv", whole)
	require.Equal(t, exitInput, b.run("--as-of=2015-04-02").status)
	b.file("both.csv", whole+other(""))
	require.Equal(t, exitClean, b.run("--as-of=2015-04-03").status)
}

// TestTheNextNightsFileMendsNothing: where the transfer calls every file the same, it is another invoice.
func TestTheNextNightsFileMendsNothing(t *testing.T) {
	t.Parallel()
	b := setup(t)
	night := func(asOf, content string) int {
		b.file("night.csv", content)
		return b.run("--as-of=" + asOf).status
	}
	fee := row{kind: "invoice_level", amount: "1.00"}
	b.invoiceFile("by-mail.csv", "INV-0", "1.00", fee)
	require.Equal(t, exitClean, night("2015-04-01", printInvoiceFile("INV-1", "2015-04-01", "1.00", fee)))
	require.Equal(t, exitInput, night("2015-04-02", "no invoice"))
	i := slices.IndexFunc(b.exceptionRows(), func(e map[string]string) bool { return e["kind"] == "file_unreadable" })
	unreadable := b.exceptionRows()[i]["finding_id"]
	require.Equal(t, exitInput, night("2015-04-03", printInvoiceFile("INV-3", "2015-04-03", "1.00", fee)))
	require.Equal(t, "open", b.stateOf(unreadable))
	require.Equal(t, exitClean, b.command("findings", "ack", unreadable, "--why=INV-2 came by mail", "--actor=ann").status)
	require.Equal(t, exitClean, night("2015-04-04", printInvoiceFile("INV-4", "2015-04-04", "1.00", fee)))
}

// TestANightWithNothingToReadIsNotForgotten: there was no report to show it, and the next night's file is good. A file
// that was missing was never read.
func TestANightWithNothingToReadIsNotForgotten(t *testing.T) {
	t.Parallel()
	b := setup(t)
	require.Equal(t, exitInput, b.runOver([]string{filepath.Join(b.in, "gone.csv")}).status)
	path := b.file("broken.csv", "no invoice")
	for range 2 {
		require.Equal(t, exitInput, b.run().status)
	}
	b.nothingReported()
	require.NoError(t, os.Remove(path))
	b.invoiceFile("april.csv", "INV-1", "1.00", row{kind: "invoice_level", amount: "1.00"})
	require.Equal(t, exitInput, b.run("--as-of=2015-04-01").status)
	require.Equal(t, []string{"error file_unreadable", "info invoice_level_charge"}, kinds(b))
	require.Equal(t, "broken.csv", b.exceptionRows()[0]["source"])
}

func TestOnlyAChangedInvoiceCanBeAccepted(t *testing.T) {
	t.Parallel()
	b := setup(t).strict()
	b.buy(label{n: 1})
	b.invoiceFile("march.csv", "INV-1", "9.40", row{tracking: tracking(1), amount: "9.40"})
	b.run()
	got := b.command("findings", "accept", b.exceptionRows()[0]["finding_id"], "--why=x", "--actor=ann")
	require.Equal(t, exitUsage, got.status)
	require.Contains(t, got.stderr, "only invoice_changed can be accepted")
	require.Equal(t, 0, b.count("finding_changes"))
}

// TestAnInvoiceThatComesAgainOvernight: under its own name it is yesterday's file and no news; under another it
// came again.
func TestAnInvoiceThatComesAgainOvernight(t *testing.T) {
	t.Parallel()
	b := setup(t)
	b.buy(label{n: 1})
	path := b.invoiceFile("march.csv", "INV-1", "8.40", row{tracking: tracking(1), amount: "8.40"})
	for _, asOf := range []string{"2015-03-31", "2015-03-31", "2015-04-01"} {
		require.Equal(t, exitClean, b.run("--as-of="+asOf).status)
		require.Empty(t, b.exceptions())
	}
	require.NoError(t, os.Rename(path, filepath.Join(b.in, "again.csv")))
	for range 2 {
		require.Equal(t, exitClean, b.run("--as-of=2015-04-02").status)
		require.Equal(t, []string{"info invoice_resent"}, b.exceptions())
	}
	require.Equal(t, 1, b.count("invoice_lines"))
}

func TestPartsOfAnInvoiceOnTwoNights(t *testing.T) {
	t.Parallel()
	b := setup(t)
	b.buy(label{n: 1})
	b.buy(label{n: 2})
	path := filepath.Join(b.in, "part-1.csv")
	b.invoiceFile("part-1.csv", "INV-1", "16.80", row{tracking: tracking(1), amount: "8.40"})
	require.Equal(t, exitInput, b.run().status, "half of it does not foot")
	require.NoError(t, os.Remove(path))
	b.invoiceFile("part-2.csv", "INV-1", "16.80", row{tracking: tracking(2), amount: "8.40"})
	got := b.run("--as-of=2015-04-01")
	require.Equal(t, exitClean, got.status, got.stderr)
	require.Equal(t, 2, b.count("invoice_lines"))

	// Either part, or none, changes nothing.
	require.Equal(t, exitClean, b.run("--as-of=2015-04-01").status, b.exceptions())
	require.Equal(t, 2, b.count("invoice_lines"))
}

// TestPartsOfAnInvoiceOnThreeNights: each part counts from the night it arrives.
func TestPartsOfAnInvoiceOnThreeNights(t *testing.T) {
	t.Parallel()
	b := setup(t)
	b.buy(label{n: 1, voidedAt: bought.AddDate(0, 0, 3)})
	b.buy(label{n: 2})
	b.buy(label{n: 3})
	for n, want := range [][]string{
		{"error invoice_not_footing", "error billed_voided", "warning never_billed", "warning never_billed"},
		{"error invoice_not_footing", "error billed_voided", "warning never_billed"},
		{"error billed_voided"},
	} {
		path := b.invoiceFile(fmt.Sprint("part-", n+1, ".csv"), "INV-1", "25.20", row{tracking: tracking(n + 1), amount: "8.40"})
		b.run(fmt.Sprint("--as-of=2015-04-0", n+1))
		require.Equal(t, want, kinds(b))
		if n == 0 {
			require.NoError(t, os.Remove(path))
		}
	}
	require.Equal(t, 3, b.count("invoice_lines"))
}

func TestStateHoldsNoPersonalData(t *testing.T) {
	t.Parallel()
	b := setup(t)
	plantEverything(b)
	b.run()
	for _, table := range []string{"invoice_files", "invoices", "invoice_lines", "findings", "invoice_totals"} {
		text := testdb.Value[string](t, b.pool, `SELECT coalesce(string_agg(t::text, ' '), '') FROM `+table+` t`)
		require.NotEmpty(t, text)
		require.NotContains(t, text, "Jane")
		require.NotContains(t, text, "Elm Street")
	}
}
