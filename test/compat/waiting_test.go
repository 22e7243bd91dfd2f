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
)

// testWaitingLabels upgrades with unbilled labels, decisions and a closed month. The previous release's reconcile then runs
// between two of this build's runs, as on a host that is upgraded later. Release 0.7.0 stores a row for each waiting label, and
// later ones only sums.
func testWaitingLabels(t *testing.T, released string) {
	s := newInstallation(t, released, stack.StartSimulator(t, stack.SimKind).CarriersFile)
	s.Query(strings.ReplaceAll(sharedAccountLabels, `(8, 'fedex',`, `
		(9, 'fedex', '510087020', '794900000009', 700), (10, 'fedex', '510087020', '794900000010', 900), (8, 'fedex',`))
	s.Query(`UPDATE labels SET bought_at = '2015-03-30 12:00Z' WHERE order_id > 8 RETURNING ''`)
	config := writeSharedAccounts(t)
	books := func(day string) string {
		s.Run(0, "reconcile", "nightly", "--config", config, "--as-of="+day)
		accruals, err := os.ReadFile(filepath.Join(filepath.Dir(config), "out", day, "fedex", "accruals.csv"))
		require.NoError(t, err)
		require.Contains(t, string(accruals), ",USD,2,16.00,16.00,0.00,")
		return s.finance("invoices", "disputes", "journal 2015-03 --detail", "journal 2015-04 --preview --detail") +
			strings.Join(s.Query(`SELECT concat_ws(' ', finding_id, state, difference_cents) FROM findings ORDER BY 1`), "\n")
	}
	s.Run(1, "reconcile", "nightly", "--config", config, "--as-of=2015-03-31")
	ids := s.Query(`SELECT finding_id FROM findings ORDER BY 1`)
	require.Greater(t, len(ids), 1)
	s.finance("findings dispute --actor=ann --why=reviewed "+ids[0], "findings ack --actor=ann --why=reviewed "+strings.Join(ids[1:], " "),
		"close 2015-03 --actor=ann")
	before := books("2015-04-01")

	trees := []string{stack.Current}
	if isPrevious(t, released) {
		trees = append(trees, released, stack.Current)
	}
	s.migrate()
	for i, tree := range trees {
		s.Tree = tree
		day := fmt.Sprint("2015-04-0", 2+i)
		require.Equal(t, before, books(day), day)
		require.Equal(t, before, books(day), "the night after %s", day)
		require.Empty(t, s.Query(`SELECT '' FROM reconcile_results WHERE outcome = 'pending'`), day)
	}
}
