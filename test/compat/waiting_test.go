//go:build compat

package compat

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// testWaitingLabels upgrades with unbilled labels, decisions and a closed month, rolls back, and upgrades again. The release
// stores a row for each waiting label, and this build only sums.
func testWaitingLabels(t *testing.T, released string) {
	s := newStack(t, released, startSimulator(t, simKind).carriersFile)
	s.query(strings.ReplaceAll(sharedAccountLabels, `(8, 'fedex',`, `
		(9, 'fedex', '510087020', '794900000009', 700), (10, 'fedex', '510087020', '794900000010', 900), (8, 'fedex',`))
	s.query(`UPDATE labels SET bought_at = '2015-03-30 12:00Z' WHERE order_id > 8 RETURNING ''`)
	config := writeSharedAccounts(t)
	books := func(day string) string {
		s.run(0, "reconcile", "nightly", "--config", config, "--as-of="+day)
		accruals, err := os.ReadFile(filepath.Join(filepath.Dir(config), "out", day, "fedex", "accruals.csv"))
		require.NoError(t, err)
		require.Contains(t, string(accruals), ",USD,2,16.00,16.00,0.00,")
		return s.finance("invoices", "disputes", "journal 2015-03 --detail", "journal 2015-04 --preview --detail") +
			strings.Join(s.query(`SELECT concat_ws(' ', finding_id, state, difference_cents) FROM findings ORDER BY 1`), "\n")
	}
	s.run(1, "reconcile", "nightly", "--config", config, "--as-of=2015-03-31")
	ids := s.query(`SELECT finding_id FROM findings ORDER BY 1`)
	require.Greater(t, len(ids), 1)
	s.finance("findings dispute --actor=ann --why=reviewed "+ids[0], "findings ack --actor=ann --why=reviewed "+strings.Join(ids[1:], " "),
		"close 2015-03 --actor=ann")
	before := books("2015-04-01")

	for _, step := range []struct{ tree, day, rows string }{{current, "2015-04-02", "0"}, {released, "2015-04-03", "2"}, {current, "2015-04-04", "0"}} {
		if s.tree = step.tree; step.tree == current {
			s.switchTo(current)
		}
		require.Equal(t, before, books(step.day), step.day)
		require.Equal(t, before, books(step.day), "the night after %s", step.day)
		require.Equal(t, []string{step.rows}, s.query(`SELECT count(*)::text FROM reconcile_results WHERE outcome = 'pending'`), step.day)
	}
}
