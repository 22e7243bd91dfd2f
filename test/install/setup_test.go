//go:build install

package install

import (
	"os"
	"os/exec"
	"testing"

	"github.com/stretchr/testify/require"
)

// testSetUp runs the demo as a user without root, on a machine whose Postgres is hidden.
func testSetUp(t *testing.T, program string) {
	t.Helper()
	if out, err := exec.CommandContext(t.Context(), "unshare", "--mount", "true").CombinedOutput(); err != nil {
		t.Skipf("hiding Postgres needs root and a mount namespace: %v: %s", err, out)
	}
	home, err := os.MkdirTemp("", "waybill user's home ") //nolint:usetesting // Another user cannot reach t.TempDir.
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, os.RemoveAll(home)) })
	shell(t, home, `cp "$1" waybill; chown -R nobody .`, program)
	demo := func(hidden ...string) string {
		return shell(t, home, `unshare --mount bash -ec '
			for dir in /usr/lib/postgresql /usr/share/postgresql "$@"; do
				[ ! -d "$dir" ] || mount -t tmpfs hidden "$dir"
			done
			unset DATABASE_URL WAYBILL_POSTGRES_BIN XDG_CACHE_HOME
			HOME=$PWD PATH=/usr/bin:/bin setpriv --reuid=nobody --regid=nogroup --clear-groups ./waybill demo || echo "status $?"
			' bash "$@"`, hidden...)
	}
	const sources = "/etc/apt"
	require.Regexp(t, "(?s)run `sudo apt-get update && sudo apt-get install .* postgresql`.*status 1", demo(sources), "nothing can be downloaded")
	require.Regexp(t, `(?s)unpacking it into .*/\.cache/waybill/.*checks passed`, demo())
	require.Contains(t, demo(sources), "checks passed", "a later run uses the cache")
}
