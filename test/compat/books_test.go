//go:build compat

package compat

import (
	"net/http"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/tidwall/gjson"

	"waybill/test/stack"
	"waybill/test/testfile"
)

// newMarchBooks returns a stack of the release with a running API and one invoice. That invoice, I1 of March 2015, bills
// 10.00 too much for a label.
func newMarchBooks(t *testing.T, released string) *installation {
	t.Helper()
	s := newInstallation(t, released, stack.StartSimulator(t, stack.SimKind).CarriersFile)
	s.UseKey("labels:write,finance:read")
	s.Restart(released)
	label := s.Finish(stack.SimKind.Order(1), http.StatusCreated)
	s.Query(`UPDATE labels SET bought_at = '2015-03-02T12:00:00Z' RETURNING ''`)
	s.reconcileMarch(stack.InvoiceFor(t, "2015-03-09", label))
	return s
}

// reconcileMarch imports a file, and expects findings that need review.
func (s *installation) reconcileMarch(file string) {
	s.T.Helper()
	s.Run(1, "reconcile", "run", "--carrier=sim", "--as-of=2015-03-31", "--out", s.T.TempDir(), file)
}

// lastColumn matches the header and the rows of the command "invoices", and captures all their columns but the last.
var lastColumn = regexp.MustCompile(`(?m)^((?:invoice_id|I-[0-9a-f]+),.*),[^,\n]*$`)

// finance runs reconcile with each command line, and returns their joined output. It omits the column of warnings that 0.9.0 added
// to the invoices.
func (s *installation) finance(commands ...string) string {
	s.T.Helper()
	var outputs []string
	for _, command := range commands {
		output := s.Run(0, "reconcile", strings.Fields(command)...)
		if command == "invoices" && strings.Contains(output, ",status,warnings\n") {
			output = lastColumn.ReplaceAllString(output, "$1")
		}
		outputs = append(outputs, output)
	}
	return strings.Join(outputs, "\n")
}

// testAllocations upgrades with each kind of allocation: one to a finding, one that was undone, a rebate, and a credit
// without an invoice line. This build must derive the same amounts from them, and be able to undo them.
func testAllocations(t *testing.T, released string) {
	s, h := newMarchBooks(t, released), newHistory()
	finding := s.Query(`SELECT finding_id FROM findings`)[0]
	note := testfile.Temp(t, "C1.csv", stack.InvoiceHeader+"C1,2015-03-16,sim,SIM-1,USD,1,adjustment,,-6.00,-6.00\n")
	s.reconcileMarch(note)
	credit := s.Query(`SELECT credit_id FROM invoice_credits`)[0]
	const signed = " --actor=ann --why=agreed"
	s.finance(
		"credits allocate "+credit+" "+finding+signed,
		"credits undo "+credit+signed,
		"credits allocate "+credit+" "+finding+" --amount=3.00"+signed,
		"credits allocate "+credit+" --rebate --amount=1.00"+signed,
		"credits record "+finding+" --amount=2.50 --date=2015-03-20 --reference=CR-77"+signed,
	)
	withheld := func() int64 {
		return gjson.Get(s.Get(s.URL+"/v1/invoices").Body, `invoices.#(invoice_no=="I1").hold_cents`).Int()
	}
	require.EqualValues(t, 450, withheld())
	h.read(s, "/v1/credits", "/v1/credits/"+credit)
	// A finding's advice may be reworded, and its cause and digest are new fields.
	readFinding := func() stack.Response {
		r := s.Get(s.URL + "/v1/findings/" + finding)
		require.Equal(t, http.StatusOK, r.Status)
		r.Body = regexp.MustCompile(`,"(advice|cause|digest)":"[^"]*"`).ReplaceAllString(r.Body, "")
		return r
	}
	allocated := readFinding()
	invoices := s.Get(s.URL + "/v1/invoices")
	books := func() string { return s.finance("credits list --all", "invoices", "journal 2015-03 --preview") }
	before := books()
	recorded := "/v1/credits/" + s.Query(`SELECT 'C-' || allocation_id FROM allocations WHERE source_id = ''`)[0]
	h.read(s, recorded)
	require.Contains(t, h.reads[recorded].Body, "CR-77")

	s.upgrade()
	h.requireUnchanged(s)
	require.Equal(t, allocated, readFinding())
	warned, warnings := s.Get(s.URL+"/v1/invoices"), regexp.MustCompile(`,"warnings":\[.*?\]`)
	require.Contains(t, warned.Body, "up to 2.00 USD too low")
	invoices.Body, warned.Body = warnings.ReplaceAllString(invoices.Body, ""), warnings.ReplaceAllString(warned.Body, "")
	require.Equal(t, invoices, warned, "only the warning about the rest of the credit may be new")
	require.Equal(t, before, books())
	s.Query(`UPDATE reconcile_checkpoints SET checkpoint = NULL RETURNING ''`)
	s.reconcileMarch(note)
	require.Equal(t, before, books(), "after all history has been evaluated again")

	s.finance("credits allocate " + credit + " " + finding + signed)
	require.EqualValues(t, 450, withheld(), "the same reason marks a repeat of the release's allocation")
	s.finance("credits allocate " + credit + " " + finding + " --actor=ann --why=rest")
	require.EqualValues(t, 250, withheld(), "only 2.00 of the credit were left")
	s.finance("credits undo " + credit + signed)
	require.EqualValues(t, 750, withheld(), "only the recorded credit remains")
}

// testReopenedMonth upgrades with a month that has been closed and reopened twice. Both revisions must keep their
// journals, and this build's close must become the third.
func testReopenedMonth(t *testing.T, released string) {
	s, h := newMarchBooks(t, released), newHistory()
	const closeMarch, pay = "close 2015-03 --actor=ann", "payments record I1 --date=2015-03-20 --actor=ann"
	s.finance(
		closeMarch, "months reopen 2015-03 --actor=bob --why=first",
		pay+" --amount=3.00 --reference=ACH-1",
		closeMarch, "months reopen 2015-03 --actor=bob --why=second",
	)
	revision := func(n string) string {
		return s.finance("journal 2015-03 --revision="+n, "journal 2015-03 --detail --revision="+n)
	}
	first, second, months := revision("1"), revision("2"), s.finance("months --reopened")
	require.NotContains(t, first, "ACH-1")
	require.Contains(t, second, "ACH-1")
	h.read(s, "/v1/months")

	s.upgrade()
	h.requireUnchanged(s)
	require.Equal(t, months, s.finance("months --reopened"))
	s.finance(pay+" --amount=1.00 --reference=ACH-2", closeMarch)
	require.Equal(t, first, revision("1"))
	require.Equal(t, second, revision("2"))
	third := revision("3")
	require.Regexp(t, `(?s)ACH-1.*ACH-2`, third)

	if isPrevious(t, released) {
		s.Tree = released
		require.Equal(t, third, revision("3"))
		s.finance("close 2015-04 --actor=ann")
	}
}

// testIncrementalCloses upgrades with two months that the release has closed from its nightly checkpoint. This build must
// close the third month before its own first run, and the fourth after it. Every close must match a full evaluation.
func testIncrementalCloses(t *testing.T, released string) {
	b := newReviewedBooks(t, released)
	journals := map[string]string{}
	closeMonth := func(month string) {
		require.Equal(t, []string{"usps"}, b.Query(`SELECT carrier FROM reconcile_checkpoints WHERE checkpoint ->> 'Version' <> '0'`),
			"the close needs a checkpoint to resume from")
		journals[month] = b.finance("journal " + month + " --detail --preview --full")
		b.finance("close " + month + " --actor=ann")
		for closed, want := range journals {
			require.Equal(t, want, b.finance("journal "+closed+" --detail"), "%s after the close of %s", closed, month)
		}
	}
	b.bill("I1", "2015-03-07", "224.00", append(freightLines(17), "weight,T1,20.00")...)
	b.nightOf("2015-04-01", 1)
	closeMonth("2015-03")
	b.bill("I2", "2015-04-07", "12.00", "freight,T18,12.00")
	b.nightOf("2015-05-01", 1)
	closeMonth("2015-04")
	b.bill("I3", "2015-05-07", "12.00", "freight,T19,12.00")
	b.nightOf("2015-06-01", 1)
	b.finance("payments record I1 --amount=204.00 --date=2015-04-20 --reference=ACH-1 --actor=ann")
	preview := b.finance("journal 2015-05 --detail --preview")
	require.Regexp(t, `adjustment.*ACH-1`, preview)

	b.migrate()
	closeMonth("2015-05")
	require.Equal(t, preview, journals["2015-05"])
	b.bill("I4", "2015-06-07", "24.00", "freight,T20,12.00", "freight,T2,12.00")
	b.nightOf("2015-07-01", 1)
	closeMonth("2015-06")
	require.Regexp(t, `hold.*12\.00`, journals["2015-06"], "the release has already booked the freight of T2")

	if isPrevious(t, released) {
		b.Tree = released
		b.finance("payments record I2 --amount=12.00 --date=2015-07-20 --reference=ACH-2 --actor=ann")
		closeMonth("2015-07")
	}
}

// testImportVAT upgrades a closed month in which the release has booked a large tax line as import VAT. This build must find
// nothing to correct.
func testImportVAT(t *testing.T, released string) {
	b := newReviewedBooks(t, released)
	b.bill("I1", "2015-03-07", "241.00", append(freightLines(20), "tax,T1,1.00")...)
	b.bill("I2", "2015-03-14", "60.00", "tax,T2,60.00")
	b.nightOf("2015-03-31", 0)
	b.finance("close 2015-03 --actor=ann")
	march := b.journalSums("2015-03")
	require.Equal(t, []int{1_00, 60_00}, []int{march["current tax"], march["current import_tax"]})

	b.migrate()
	b.Run(0, "reconcile", "nightly", "--config", b.config, "--as-of=2015-04-30", "--full")
	b.finance("close 2015-04 --actor=ann")
	require.Equal(t, march, b.journalSums("2015-03"))
	require.Empty(t, b.journalSums("2015-04"))
}
