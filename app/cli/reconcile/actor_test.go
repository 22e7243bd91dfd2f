package reconcile

import (
	"io"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"waybill/test/testdb"
)

// A blank --actor reaches the same check as a process without a user name.
func TestADecisionWithoutANameAsksForActor(t *testing.T) {
	t.Parallel()
	env := map[string]string{"DATABASE_URL": testdb.URL(t)}
	for _, args := range []string{"findings ack F-1", "payments reverse 1"} {
		var stderr strings.Builder
		status := Program{}.Run(t.Context(), append(strings.Fields(args), "--why=test", "--actor= "), func(name string) string { return env[name] }, io.Discard, &stderr)
		require.Equal(t, exitUsage, status, stderr.String())
		require.Contains(t, stderr.String(), "give your name with --actor")
	}
}
