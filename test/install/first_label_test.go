//go:build install

package install

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"waybill/internal/platform/daemon"
	"waybill/internal/platform/pgcluster"
)

// testFiveCommands runs the installation page on an empty database, with the simulator as EasyPost. It changes
// only the database's URL and the ports, and adds the flag that the page gives for the simulator.
func testFiveCommands(t *testing.T, prefix string) {
	t.Helper()
	const page = "docs/operators/install.md"
	cluster, err := pgcluster.Start(t.Context(), pgcluster.Config{Durable: true, Log: t.Output()})
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, cluster.Close()) })

	script := blocks(t, page, "bash")
	oneLine := regexp.MustCompile(`'[^']*'|\\\n`).ReplaceAllString(script, "")
	require.Equal(t, 5, strings.Count(oneLine, "\n"), oneLine)
	text, err := os.ReadFile(filepath.Join("../..", page))
	require.NoError(t, err)
	simulatorFlag := regexp.MustCompile("--base-url http://127.0.0.1:8090[^`]*").FindString(string(text))
	require.NotEmpty(t, simulatorFlag)
	api, carrier := freeAddr(t), freeAddr(t)
	for _, change := range [][2]string{
		{"waybill init", "waybill init " + simulatorFlag},
		{"postgres://waybill:PASSWORD@localhost/waybill", "'" + cluster.URL("postgres") + "'"},
		{"127.0.0.1:8090", carrier},
		{"127.0.0.1:8080", api},
	} {
		require.Contains(t, script, change[0])
		script = strings.ReplaceAll(script, change[0], change[1])
	}

	out := shell(t, t.TempDir(), fmt.Sprintf(`
		unset DATABASE_URL WAYBILL_CARRIERS
		export PATH="$1/bin:$PATH" WAYBILL_API_ADDR=%[1]s WAYBILL_API_ADMIN_ADDR=127.0.0.1:0 WAYBILL_WORKER_ADMIN_ADDR=127.0.0.1:0
		trap 'kill $(jobs -p); wait' EXIT
		waybill carriersim --addr %[2]s --ledger "$2/ledger" > /dev/null &
		curl -fsS --retry 5 --retry-connrefused http://%[2]s/_sim/ledger > /dev/null
		%[3]s
		curl -fsSL -c "$2/cookies" http://%[1]s/console/sign-in > /dev/null
		curl -fsSL -b "$2/cookies" -c "$2/cookies" --data-urlencode "key=$(cat admin.key)" http://%[1]s/console/sign-in > /dev/null
		curl -fsS -b "$2/cookies" http://%[1]s/console/orders | grep -c '>1001' | sed 's/^/orders in the console: /'
		waybill doctor
		refused() { if timeout 60 waybill run --api-addr 127.0.0.1:0 --carrier-addr 127.0.0.1:0 --dir "$1/run"; then exit 1; fi; }
		refused "$2"
		if waybill init "$2/second" --carrier sim --database-url "$3" --sender-name A --sender-street B --sender-city Reno \
			--sender-state NV --sender-postal-code 89501; then exit 1; fi
		cd "$2" && DATABASE_URL="$3" refused "$2"`,
		api, carrier, script), prefix, t.TempDir(), cluster.URL("postgres"))
	requireShown(t, page, out)
	require.Regexp(t, `(?s)orders in the console: [1-9].*ok    worker running.*ok    nightly run.*accounts of an installation.*already holds the orders.*holds real orders`, out)
}

func freeAddr(t *testing.T) string {
	t.Helper()
	port, err := daemon.FreePort(t.Context())
	require.NoError(t, err)
	return fmt.Sprint("127.0.0.1:", port)
}
