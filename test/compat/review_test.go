//go:build compat

package compat

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"waybill/test/stack"
	"waybill/test/testfile"
)

// reviewedBooks has 20 labels of 12.00 at one account, and a folder for their invoices.
type reviewedBooks struct {
	*installation
	folder, config string
}

func newReviewedBooks(t *testing.T, released string) reviewedBooks {
	t.Helper()
	b := reviewedBooks{installation: newInstallation(t, released, stack.StartSimulator(t, stack.SimKind).CarriersFile), folder: t.TempDir()}
	_, insert, _ := strings.Cut(sharedAccountLabels, "), intents AS")
	b.Query(`WITH purchases (n, entry, account, tracking, cost) AS (SELECT n, 'usps', '1', 'T' || n, 1200 FROM generate_series(1, 20) AS n), intents AS` + insert)
	b.config = testfile.Temp(t, "reconcile.yaml", fmt.Sprintf("{out: %s, sources: [{folder: %s}]}", t.TempDir(), b.folder))
	return b
}

// bill writes an invoice. Each line has a kind, a tracking number and an amount.
func (b reviewedBooks) bill(number, date, total string, lines ...string) {
	rows := []string{"invoice_no,invoice_date,carrier,account,currency,line_no,kind,tracking_no,amount,invoice_total,due_date"}
	for n, line := range lines {
		rows = append(rows, fmt.Sprintf("%s,%s,usps,1,USD,%d,%s,%s,%[2]s", number, date, n+1, line, total))
	}
	require.NoError(b.T, os.WriteFile(filepath.Join(b.folder, number+".csv"), []byte(strings.Join(rows, "\n")+"\n"), 0o600))
}

func (b reviewedBooks) night(status int) string {
	b.T.Helper()
	return b.nightOf("2015-03-15", status)
}

func (b reviewedBooks) nightOf(date string, status int) string {
	b.T.Helper()
	return b.Run(status, "reconcile", "nightly", "--config", b.config, "--as-of", date)
}

// testOpeningPaymentStaysPaid upgrades an invoice that was marked as paid while 4.00 of it was withheld.
func testOpeningPaymentStaysPaid(t *testing.T, released string) {
	const opening = "payments opening --carrier=usps --through=2015-03-31 --why=paid --actor=ann"
	b := newReviewedBooks(t, released)
	b.bill("I1", "2015-03-07", "16.00", "freight,T1,16.00")
	b.night(1)
	b.finance(opening)
	b.migrate()
	require.Contains(t, b.night(1), " 0.00 to pay, 4.00 withheld")
	b.finance("findings ack --actor=ann --why=right " + b.Query(`SELECT finding_id FROM findings WHERE kind = 'over_billed'`)[0])
	require.Contains(t, b.night(1), "may be up to 4.00 USD too high")
	b.finance(opening)
	require.Contains(t, b.night(0), " 0.00 to pay, 0.00 withheld")
}

// testReviewAfterUpgrade requires that a paid invoice shows its repeats, but is not judged by the new limit, and that a decision
// about a repeat stays.
func testReviewAfterUpgrade(t *testing.T, released string) {
	b := newReviewedBooks(t, released)
	for i, number := range []string{"PAID", "OPEN"} {
		var lines []string
		for n := range 10 {
			lines = append(lines, fmt.Sprintf("freight,T%d,12.00", 10*i+n+1))
		}
		for n, kind := range []string{"weight", "area", "residential", "address_correction", "adjustment"} {
			lines = append(lines, fmt.Sprintf("%s,T%d,1.00", kind, 10*i+n+1))
		}
		b.bill(number, "2015-03-07", "125.00", lines...)
	}
	b.bill("AGAIN", "2015-03-14", "49.00", "weight,T1,1.00", "address_correction,T9,24.00", "address_correction,T9,24.00")
	b.night(1)
	b.finance("findings dispute --actor=ann --why=twice "+b.Query(`SELECT finding_id FROM findings`)[0],
		"payments record PAID --amount=125.00 --date=2015-03-14 --reference=A --actor=ann",
		"payments record AGAIN --amount=49.00 --date=2015-03-14 --reference=B --actor=ann")
	b.migrate()
	b.night(1)
	require.ElementsMatch(t, []string{"AGAIN late_adjustment disputed 4800", "AGAIN possible_duplicate_line new 100", "OPEN small_differences new 500"},
		b.Query(`SELECT concat_ws(' ', invoice_no, kind, state, hold_cents) FROM findings`))
}

// testMisreadFileIsRequested upgrades a USPS export whose transaction was booked once for each parcel.
func testMisreadFileIsRequested(t *testing.T, released string) {
	b := newReviewedBooks(t, released)
	path := filepath.Join(b.folder, "eps.csv")
	export := []byte("EPS Account #,EPS Transaction ID,Transaction Amount,Transaction Date,Transaction Type,PIC,Postage\n" +
		"1,501,24.00,2015-03-02,PURCHASE,T1,12.00\n1,501,24.00,2015-03-02,PURCHASE,T2,12.00\n")
	require.NoError(t, os.WriteFile(path, export, 0o600))
	b.night(1)
	require.NoError(t, os.Remove(path))
	b.migrate()
	require.Contains(t, b.night(3), "Import eps.csv again")
	require.NoError(t, os.WriteFile(path, export, 0o600))
	b.night(0)
	require.Equal(t, []string{"2400"}, b.Query(`SELECT cents::text FROM invoice_totals`))
}

// testRepeatedCharges upgrades with three repeated charges: one accepted, one disputed and one undecided. This build must keep
// their findings, credit the dispute, and recognise a new repeat of a charge that the release has stored.
func testRepeatedCharges(t *testing.T, released string) {
	b := newReviewedBooks(t, released)
	b.bill("I1", "2015-03-07", "244.00", append(freightLines(20), "weight,T1,1.00", "weight,T2,1.00", "weight,T3,1.00", "weight,T4,1.00")...)
	b.bill("I2", "2015-03-14", "3.00", "weight,T1,1.00", "weight,T2,1.00", "weight,T3,1.00")
	b.night(1)
	decide := func(command, parcel string) {
		ids := b.Query(`SELECT finding_id FROM findings WHERE kind = 'possible_duplicate_line' AND tracking_no = $1`, parcel)
		require.Len(t, ids, 1)
		b.finance(command + " --actor=ann --why=checked " + ids[0])
	}
	decide("findings ack", "T1")
	decide("findings dispute", "T2")
	require.Contains(t, b.night(1), " 245.00 to pay, 2.00 withheld")
	books := func() string { return b.finance("findings list --state=all", "invoices", "disputes") }
	before := books()

	b.migrate()
	require.Equal(t, before, books())
	b.night(1)
	require.Equal(t, before, books(), "after a run from the release's checkpoint")
	b.Query(`UPDATE reconcile_checkpoints SET checkpoint = NULL RETURNING ''`)
	b.night(1)
	require.Equal(t, before, books(), "after a full evaluation")

	b.bill("I3", "2015-03-15", "1.00", "weight,T4,1.00")
	require.Contains(t, b.night(1), " 245.00 to pay, 3.00 withheld")
	decide("credits record --amount=1.00 --date=2015-03-15 --reference=CR-1", "T2")
	decide("findings ack", "T3")
	decide("findings dispute", "T4")
	require.Contains(t, b.night(0), " 246.00 to pay, 1.00 withheld")
}

// freightLines bills the first labels of [reviewedBooks] at their price.
func freightLines(count int) (lines []string) {
	for n := range count {
		lines = append(lines, fmt.Sprintf("freight,T%d,12.00", n+1))
	}
	return lines
}
