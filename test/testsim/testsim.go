// Package testsim runs the carrier simulator inside a test's process.
package testsim

import (
	"fmt"
	"net/http/httptest"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"waybill/simulator"
	"waybill/test/testfile"
)

// Start serves a simulator with an empty ledger until the test ends.
func Start(t testing.TB, cfg simulator.Config) (sim *simulator.Server, url string) {
	t.Helper()
	cfg.LedgerPath = filepath.Join(t.TempDir(), "ledger.jsonl")
	sim, err := simulator.Open(cfg)
	require.NoError(t, err)
	server := httptest.NewServer(sim)
	t.Cleanup(func() {
		sim.Drain()
		server.Close()
		require.NoError(t, sim.Close())
	})
	return sim, server.URL
}

// CarriersFile writes a carriers.yaml with a keyed account for each name and URL, and returns its path.
// The text in more is appended to the fields of every account.
func CarriersFile(t testing.TB, urls map[string]string, more string) string {
	t.Helper()
	text := "default_carrier: sim\ncarriers:\n"
	for name, url := range urls {
		text += fmt.Sprintf("  - {name: %s, kind: sim, base_url: %q, account: SIM-1, currency: USD, class: keyed%s}\n", name, url, more)
	}
	return testfile.Temp(t, "carriers.yaml", text)
}
