// Package pgrig adds what tests need to a private Postgres cluster: standbys, backups, a wrong clock,
// failing flushes, passwords, proxies and PgBouncer.
package pgrig

import (
	"testing"

	"github.com/stretchr/testify/require"

	"waybill/internal/pgcluster"
)

// Start starts a cluster that is closed when the test ends.
func Start(t testing.TB, config pgcluster.Config) *pgcluster.Cluster {
	t.Helper()
	config.Log = t.Output()
	c, err := pgcluster.Start(t.Context(), config)
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, c.Close()) })
	return c
}
