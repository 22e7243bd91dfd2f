package pgrig

import (
	"testing"

	"github.com/stretchr/testify/require"

	"waybill/internal/daemon"
	"waybill/internal/pgcluster"
)

// BreakFlushes restarts a durable cluster with a fault in fdatasync, in strace's syntax, such as
// "error=EIO:when=30". RestartUnder without a wrapper removes the fault.
func BreakFlushes(t testing.TB, c *pgcluster.Cluster, fault string) {
	t.Helper()
	strace, err := daemon.Ensure(t.Context(), t.Output(), "strace", "strace")
	require.NoError(t, err)
	// With -D the server remains our child, and strace exits with it.
	require.NoError(t, c.RestartUnder(t.Context(),
		strace, "-D", "-f", "-qq", "-o", "/dev/null", "-e", "trace=fdatasync", "-e", "inject=fdatasync:"+fault))
}
