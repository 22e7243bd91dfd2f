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

// westernFiles are in Windows-1252. They have accents in a name that decides a charge's kind, in a name beside a code, and
// in a description.
var westernFiles = map[string]string{
	"fedex.csv": "Bill to Account Number,FedEx Invoice Number,Invoice Date,Bill to Currency,Original Amount Due,Air Waybill Number," +
		"Air Waybill Total Amount" + strings.Repeat(",Air Waybill Charge Label,Air Waybill Charge Amount", 2) + "\n" +
		"1,F1,2015-03-09,USD,26.00,T1,12.00,Freight,11.00,Suppl\xe9ment carburant,1.00\n1,F1,2015-03-09,USD,26.00,T9,14.00,Freight,14.00,,\n",
	"ups.csv": "2.1,2,2,DE,2015-03-09,U1,,,,USD,12.00,2015-03-02,,,,,,,,,T2,,,,,,,,,,,,,,SHP,ISS,,,,,,,,FRT,003,Inlandsbef\xf6rderung,,,,,USD,,12.00\n",
	"acme.csv": "invoice_no,invoice_date,carrier,account,currency,line_no,kind,tracking_no,description,amount,invoice_total\n" +
		"A1,2015-03-09,acme,3,USD,1,freight,T3,P\xe4ckchen,12.00,12.00\n",
}

// newFileBooks returns books with a label of 12.00 at each of three accounts.
func newFileBooks(t *testing.T, released string, files map[string]string) reviewedBooks {
	t.Helper()
	b := reviewedBooks{installation: newInstallation(t, released, stack.StartSimulator(t, stack.SimKind).CarriersFile), folder: t.TempDir()}
	_, insert, _ := strings.Cut(sharedAccountLabels, "), intents AS")
	b.Query(`WITH purchases (n, entry, account, tracking, cost) AS (
		SELECT n, (ARRAY['fedex', 'ups', 'acme'])[n], n::text, 'T' || n, 1200 FROM generate_series(1, 3) AS n), intents AS` + insert)
	for name, content := range files {
		require.NoError(t, os.WriteFile(filepath.Join(b.folder, name), []byte(content), 0o600))
	}
	return b.withSourceOptions("")
}

func (b reviewedBooks) withSourceOptions(options string) reviewedBooks {
	t := b.T
	b.config = testfile.Temp(t, "reconcile.yaml", fmt.Sprintf("{out: %s, sources: [{folder: %s, %s}]}", t.TempDir(), b.folder, options))
	return b
}

// testWindows1252 upgrades with files that the release decoded as Windows-1252, a payment, a dispute and a closed month.
func testWindows1252(t *testing.T, released string) {
	b := newFileBooks(t, released, westernFiles)
	b.nightOf("2015-03-31", 1)
	b.finance("findings dispute --actor=ann --why=unknown "+b.Query(`SELECT finding_id FROM findings WHERE tracking_no = 'T9'`)[0],
		"payments record U1 --amount=12.00 --date=2015-03-20 --reference=A --actor=ann", "close 2015-03 --actor=ann")
	state := func() []string {
		return append(b.Query(`
			SELECT concat_ws(' ', invoice_no, row_no, kind, charge_text, l.cents)
			FROM invoice_lines l JOIN invoices USING (invoice_id) WHERE NOT superseded ORDER BY 1`),
			b.Query(`SELECT concat_ws(' ', finding_id, state, hold_cents) FROM findings ORDER BY 1`)...)
	}
	before, march := state(), b.journalSums("2015-03")
	require.Contains(t, before, "F1 2 fuel Supplément carburant 100")

	b.migrate()
	for i, step := range []struct{ name, options string }{
		{"without an encoding", ""},
		{"on the next night", ""},
		{"with the encoding", "encoding: windows-1252"},
		{"without it again", ""},
		{"after the files have gone", ""},
	} {
		if step.name == "after the files have gone" {
			b.folder = t.TempDir()
		}
		summary := b.withSourceOptions(step.options).nightOf(fmt.Sprintf("2015-04-%02d", 26+i), 0)
		require.Contains(t, summary, " 12.00 to pay, 14.00 withheld", step.name)
		require.Contains(t, summary, " 0.00 to pay, 0.00 withheld", step.name)
		require.Equal(t, before, state(), step.name)
	}
	b.finance("close 2015-04 --actor=ann")
	require.Equal(t, march, b.journalSums("2015-03"))
	require.Empty(t, b.journalSums("2015-04"))
}

// testFileWithoutCurrency upgrades two Canadian invoices that the release read as USD. The paid one must not become due again.
func testFileWithoutCurrency(t *testing.T, released string) {
	b := newFileBooks(t, released, map[string]string{
		"ups.csv": "Account Number,Invoice Number,Invoice Date,Amount Due,Tracking Number,Billed Charge,Invoice Section\n" +
			"2,PAID,2015-03-09,12.00,T2,12.00,Outbound\n2,OPEN,2015-03-09,5.00,,5.00,Service Charges\n",
	})
	b.Query(`UPDATE labels SET currency = 'CAD' RETURNING ''`)
	b.night(1)
	b.finance("findings ack --actor=ann --why=dollars "+b.Query(`SELECT finding_id FROM findings WHERE invoice_no = 'PAID'`)[0],
		"payments record PAID --amount=12.00 --date=2015-03-14 --reference=A --actor=ann")

	b.migrate()
	summary := b.night(0)
	require.Contains(t, summary, "CAD: 5.00 to pay, 0.00 withheld")
	require.Contains(t, summary, "USD: 0.00 to pay, 0.00 withheld")
}
