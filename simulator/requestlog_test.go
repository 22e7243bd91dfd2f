package simulator_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"waybill/simulator"
	"waybill/simulator/internal/simtest"
)

func TestRequestLog(t *testing.T) {
	t.Parallel()
	path := filepath.Join(t.TempDir(), "new", "requests.jsonl")
	s := simtest.New(t, func(c *simulator.Config) {
		c.RequestLogPath = path
		c.Faults.Rules = []simulator.Rule{{Fault: simulator.RateLimited, Count: 1}, {Fault: simulator.ResetAfterCharge, Count: 1}}
	})
	s.Buy(t, "REF1")
	s.Do(t, "POST", "/labels", simtest.Order("REF2"))
	s.Call(t, "GET", "/_sim/faults", "")
	// The server does not wait for a connection that it has reset.
	var lines []string
	logged := func(n int) func() bool {
		return func() bool {
			text, err := os.ReadFile(path)
			lines = strings.Split(strings.TrimSpace(string(text)), "\n")
			return err == nil && len(lines) == n
		}
	}
	require.Eventually(t, logged(2), 10*time.Second, time.Millisecond)
	s.Restart(t)
	s.Advance(time.Second)
	s.Call(t, "GET", "/labels?reference=REF2", "")
	require.Eventually(t, logged(3), 10*time.Second, time.Millisecond)

	const start = `{"at":"2026-11-30T22:30:00Z","ended":"2026-11-30T22:30:00Z",`
	require.ElementsMatch(t, []string{
		start + `"route":"POST /labels","status":429,"reference":"REF1","fault":"rate_limited"}`,
		start + `"route":"POST /labels","status":0,"reference":"REF2","fault":"reset_after_charge"}`,
		`{"at":"2026-11-30T22:30:01Z","ended":"2026-11-30T22:30:01Z","route":"GET /labels","status":200}`,
	}, lines)
}
