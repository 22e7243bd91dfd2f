//go:build compat

package compat

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"waybill/test/testdb"
)

// killNightAt kills a nightly run at its first statement that matches a trigger event, such as "UPDATE ON invoices".
func (b reviewedBooks) killNightAt(event string) {
	b.T.Helper()
	testdb.Exec(b.T, b.DB, `
		CREATE FUNCTION stall() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN PERFORM pg_sleep(3600); RETURN NULL; END $$;
		CREATE TRIGGER stall BEFORE `+event+` EXECUTE FUNCTION stall()`)
	night := b.Launcher(b.Tree).Start(b.T, "reconcile", "nightly", "--config", b.config, "--as-of=2015-03-15")
	const stalled = ` FROM pg_stat_activity WHERE datname = current_database() AND wait_event = 'PgSleep'`
	b.AwaitTrue(`EXISTS (SELECT` + stalled + `)`)
	night.Kill()
	testdb.Exec(b.T, b.DB, `SELECT pg_terminate_backend(pid, 60000)`+stalled)
	testdb.Exec(b.T, b.DB, `DROP FUNCTION stall CASCADE`)
}

// testInterruptedImport upgrades with the first lines of a file that the release was storing in several transactions. This build
// must count each line of the file once.
func testInterruptedImport(t *testing.T, released string) {
	b := newReviewedBooks(t, released)
	const header = "invoice_no,invoice_date,carrier,account,currency,line_no,kind,tracking_no,amount,invoice_total,description\n"
	var rows strings.Builder
	for n := range 12_000 { // The long descriptions fill several transactions.
		fmt.Fprintf(&rows, "I1,2015-03-07,usps,1,USD,%d,adjustment,,0.01,120.00,%0200[1]d\n", n+1)
	}
	require.NoError(t, os.WriteFile(filepath.Join(b.folder, "I1.csv"), []byte(header+rows.String()), 0o600))
	b.killNightAt("UPDATE OF lines ON invoice_files FOR EACH ROW") // It begins the second transaction.
	require.Equal(t, []string{"unfinished"}, b.Query(`SELECT DISTINCT format FROM invoice_files WHERE EXISTS (SELECT FROM invoice_lines)`))

	b.migrate()
	require.NotContains(t, b.finance("invoices"), "I1")
	b.night(1)
	require.Equal(t, []string{"12000"}, b.Query(`SELECT cents::text FROM invoice_totals`))
	require.Equal(t, []string{"12000"}, b.Query(`SELECT count(*)::text FROM invoice_lines`))
}

// testInterruptedEvaluation upgrades with results that the release has written but not published. This build must withhold the
// overcharge once, as a full evaluation does.
func testInterruptedEvaluation(t *testing.T, released string) {
	b := newReviewedBooks(t, released)
	b.bill("I1", "2015-03-07", "240.00", freightLines(20)...)
	b.nightOf("2015-03-14", 0)
	b.bill("I2", "2015-03-14", "20.00", "weight,T1,20.00")
	b.killNightAt("UPDATE OF run ON reconcile_checkpoints")
	require.NotEmpty(t, b.Query(`SELECT '' FROM reconcile_results JOIN reconcile_checkpoints USING (carrier) WHERE added_by > run`))

	b.migrate()
	require.Contains(t, b.night(1), " 240.00 to pay, 20.00 withheld")
	books := func() string { return b.finance("invoices", "journal 2015-03 --detail --preview") }
	resumed := books()
	b.Run(1, "reconcile", "nightly", "--config", b.config, "--as-of=2015-03-15", "--full")
	require.Equal(t, resumed, books())
}
