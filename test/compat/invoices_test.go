//go:build compat

package compat

import (
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// TestInvoiceVersionsSurvive upgrades a database with an accepted version, an undecided one, an
// invoice in parts, a feed and an unreadable file.
func TestInvoiceVersionsSurvive(t *testing.T) {
	t.Parallel()
	const samples = "../../internal/cli/reconcile/testdata"
	s := newStack(t, released, startSimulator(t, simKind).carriersFile)
	night := func(status int, name string, args ...string) string {
		for i, arg := range args {
			if strings.Contains(arg, ".") {
				args[i] = writeFile(t, arg, readFile(t, samples, arg))
			}
		}
		return s.run(status, "reconcile", append([]string{"run", "--carrier", name, "--as-of=2026-03-31", "--out", t.TempDir()}, args...)...)
	}
	acme := strings.Fields("acme-good.csv acme-changed.csv acme-part-1.csv acme-part-2-and-3.csv wallet-map.yaml")
	night(1, "acme", "acme-good.csv")
	night(3, "acme", slices.Clone(acme)...)
	s.run(0, "reconcile", "findings", "accept", s.query(`SELECT finding_id FROM findings WHERE kind = 'invoice_changed'`)[0], "--actor=a", "--why=valid")
	night(3, "acme", slices.Clone(acme)...)
	night(1, "ups", "ups-correction.csv")
	cheaper := writeFile(t, "b.csv", strings.NewReplacer("950.00", "1.00", "982.50", "33.50").Replace(readFile(t, samples, "ups-correction.csv")))
	conflict := func() {
		s.run(3, "reconcile", "run", "--carrier=ups", "--as-of=2026-03-31", "--out", t.TempDir(), cheaper)
	}
	conflict()
	night(1, "easypost", "easypost-recharge.csv")
	list := func() string { return s.run(0, "reconcile", "findings", "list", "--state=all") }
	before := list()

	s.switchTo(current)
	require.Contains(t, night(3, "acme", "--allow-empty"), "1265.05")
	night(3, "ups", "--allow-empty")
	require.Regexp(t, `transfers +-500.00`, night(1, "easypost", "--allow-empty"))
	require.Equal(t, before, list(), "from stored data alone")

	night(3, "acme", acme...)
	conflict()
	night(3, "ups", "ups-correction.csv")
	night(1, "easypost", "easypost-good.csv")
	require.Equal(t, before, list(), "after the files are read again")
}
