package reconcile

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestWithdrawnFileStaysWithdrawn(t *testing.T) {
	t.Parallel()
	b := setup(t)
	b.buy(label{n: 1, cents: 1000})
	b.bill("REAL", "2015-03-09", "freight 1 10.00")
	b.bill("WRONG", "2015-03-08", "freight 1 10.00", "freight Z9 400.00")
	b.file("junk.csv", "no invoice")
	config := b.nightlyConfig("")
	require.Equal(t, exitInput, b.nightly(config, 31).status)
	b.decide("dispute", b.findingID("billed_twice"))
	b.must("payments", "record", "WRONG", "--amount=4", "--reference=early", "--date=2015-03-20")
	require.Equal(t, exitUsage, b.command("files", "withdraw", "WRONG.csv").status, "a reason is required")
	require.Contains(t, b.command("files", "withdraw", "missing.csv", "--why=x").stderr, `file "missing.csv" not found`)

	for range 2 {
		b.must("files", "withdraw", "WRONG.csv", "--why=another company's", "--actor=ann")
	}
	b.must("files", "withdraw", "junk.csv", "--why=not an invoice")
	require.Equal(t, 1, b.count("audit_log WHERE action = 'invoice.withdraw' AND actor = 'ann'"))
	withdrawn := []string{"WRONG 0.00 0.00", "REAL 0.00 6.00"}
	require.Equal(t, withdrawn, b.owed(), "its payment is not forgotten")
	require.Empty(t, b.must("findings", "list"))

	require.NoError(t, os.Rename(filepath.Join(b.in, "WRONG.csv"), filepath.Join(b.in, "renamed.csv")))
	require.Equal(t, exitClean, b.nightly(config, 31, "--full").status)
	require.Contains(t, b.run("--date-order=day-first").stdout, "withdrawn, so it does not count")
	require.Equal(t, []string{"REAL 6.00"}, b.columns(b.reported("invoices.csv"), "invoice_no", "to_pay"))
	require.Equal(t, withdrawn, b.owed())

	for line := range strings.Lines(b.must("files", "list", "--carrier=sim")) {
		if fields := strings.Split(line, "\t"); fields[1] == "withdrawn" && fields[7] == "WRONG" {
			b.must("files", "restore", fields[0], "--why=ours after all")
		}
	}
	require.Equal(t, []string{"REAL 10.00 0.00", "WRONG 400.00 6.00"}, b.owed())
	require.Equal(t, "disputed", b.stateOf(b.findingID("billed_twice")))
}

func TestDecisionReturnsWithItsFinding(t *testing.T) {
	t.Parallel()
	b := setup(t).strict()
	b.buy(label{n: 1, cents: 1000})
	b.buy(label{n: 2, cents: 1000})
	b.bill("I1", "2015-03-09", "freight 1 14.00", "freight 2 10.00")
	b.run()
	id := b.findingID("over_billed")
	b.decide("dispute", id)
	b.file("cheaper.csv", printInvoiceFile("I1", "2015-03-09", "10.00", row{tracking: tracking(2), amount: "10.00"}))
	b.run()
	require.Equal(t, "cleared", b.stateOf(id))
	b.decide("accept", b.finding("invoice_changed")["finding_id"])
	require.Equal(t, exitClean, b.run().status)
	require.Regexp(t, `(?s)state +disputed\n.*disputed by ann: checked\n.* cleared by reconcile: no longer found\n.* disputed by reconcile: found again\n$`,
		b.must("findings", "show", id))

	b.must("files", "withdraw", "I1.csv", "--why=superseded")
	b.must("files", "withdraw", "cheaper.csv", "--why=superseded")
	b.file("dearer.csv", printInvoiceFile("I1", "2015-03-09", "19.00", row{tracking: tracking(1), amount: "19.00"}))
	b.run()
	require.Equal(t, "open", b.stateOf(id), "a decision does not cover a larger amount")
}

func TestDecisionReturnsWithItsCredit(t *testing.T) {
	t.Parallel()
	for action, want := range map[string]string{"dispute": "I1 3.00 10.00", "write-off": "I1 0.00 13.00"} {
		b := setup(t).strict()
		b.buy(label{n: 1, cents: 1000})
		b.bill("I1", "2015-03-09", "freight 1 14.00")
		b.bill("C1", "2015-03-12", "adjustment 1 -1.00")
		config := b.nightlyConfig("")
		b.nightly(config, 20)
		id := b.findingID("over_billed")
		b.decide(action, id)
		decided, disputes := b.stateOf(id), b.must("disputes")

		b.must("files", "withdraw", "C1.csv", "--why=a mistake")
		b.nightly(config, 21)
		require.Equal(t, "open", b.stateOf(id))
		require.Equal(t, []string{"I1 4.00 10.00"}, b.owed())

		b.must("files", "restore", "C1.csv", "--why=no mistake")
		require.Equal(t, decided, b.stateOf(id))
		require.Equal(t, disputes, b.must("disputes"))
		require.Contains(t, b.owed(), want)
	}
}

func TestADisputeThatReturnsWithMoreAtStakeNeedsReview(t *testing.T) {
	t.Parallel()
	b := setup(t)
	b.buy(label{n: 1, cents: 1000})
	config := b.nightlyConfig("")
	b.bill("I1", "2015-03-09", "freight 1 40.00")
	b.bill("C1", "2015-03-10", "adjustment 1 -20.00")
	b.nightly(config, 11)
	id := b.findingID("over_billed")
	b.decide("dispute", id)
	b.must("credits", "record", id, "--date=2015-03-11", "--reference=portal")
	b.must("files", "withdraw", "C1.csv", "--why=a draft")
	require.Equal(t, 1, b.count("findings WHERE state = 'open' AND hold_cents = 2000"))
}

func TestReopeningAnExcessThatACreditHasReducedReleasesItAtOnce(t *testing.T) {
	t.Parallel()
	b := setup(t)
	b.buy(label{n: 1, cents: 10000})
	config := b.nightlyConfig("")
	b.bill("I1", "2015-03-09", "freight 1 140.00")
	got := b.nightly(config, 10)
	require.Equal(t, []string{"over_billed " + tracking(1)}, b.toReview(), got.stdout)
	id := b.findingID(tracking(1))
	b.decide("dispute", id)
	b.bill("C1", "2015-03-12", "adjustment 1 -39.00")
	b.nightly(config, 13)
	require.Equal(t, 1, b.count("findings WHERE state = 'disputed' AND hold_cents = 100"))

	b.decide("reopen", id)
	require.Empty(t, b.toReview())
}
