//go:build compat

package compat

import (
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"waybill/test/stack"
	"waybill/test/testfile"
)

// testNightlyRunAfterRollback follows "Roll back" in upgrading.md, with the files that this build's init writes, the
// rules that the manual shows, and no allowance.
func testNightlyRunAfterRollback(t *testing.T, released string) {
	b, dir := newReviewedBooks(t, released), t.TempDir()
	b.migrate()
	b.Run(0, "waybill", "init", dir)
	b.folder, b.config = filepath.Join(dir, "invoices"), filepath.Join(dir, "reconcile.yaml")
	example := regexp.MustCompile("(?s)```yaml\n(carriers:.*?)```").FindStringSubmatch(testfile.Read(t, "../../docs/finance/reconcile.md"))[1]
	rules := example + "  sim: {tolerances: {total: {}, price: {}}, grace_days: 14}\n"
	require.NoError(t, os.WriteFile(b.config, []byte(testfile.Read(t, b.config)+"rules: "+testfile.Temp(t, "rules.yaml", rules)+"\n"), 0o600))

	b.bill("I1", "2015-03-07", "262.00", append(freightLines(20), "weight,T1,1.00", "weight,T2,1.00", "weight,T3,20.00")...)
	b.bill("I2", "2015-03-14", "2.00", "weight,T1,1.00", "weight,T2,1.00")
	b.night(1)
	b.finance("findings dispute --actor=ann --why=wrong "+strings.Join(b.Query(`SELECT finding_id FROM findings WHERE tracking_no IN ('T2', 'T3', '')`), " "),
		"payments record I1 --amount=242.00 --date=2015-03-14 --reference=A --actor=ann", "close 2015-03 --actor=ann")
	require.Contains(t, b.night(1), " 0.00 to pay, 22.00 withheld")
	books := func() string { return b.finance("payments list", "journal 2015-03 --detail") }
	findings := func() []string {
		return b.Query(`SELECT concat_ws(' ', tracking_no, state, hold_cents) FROM findings WHERE state <> 'cleared' AND hold_cents > 0 ORDER BY 1`)
	}
	before, withheld := books(), findings()
	require.Equal(t, []string{"T1 new 100", "T2 disputed 100", "T3 disputed 2000"}, withheld)

	b.Restart(released)
	b.Finish(stack.SimKind.Order(100), http.StatusCreated)
	require.Contains(t, b.night(1), " 0.00 to pay, 22.00 withheld")
	require.Equal(t, withheld, findings())
	require.Equal(t, before, books())

	b.upgrade()
	require.Contains(t, b.night(1), " 0.00 to pay, 22.00 withheld")
	require.Equal(t, withheld, findings())
	require.Equal(t, before, books())
}
