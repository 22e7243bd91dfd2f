//go:build install

// Package install tests Waybill as a new user gets it. TestInstalled builds from a clone, so it sees
// committed code only. Run it with "make test-install".
package install

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"runtime"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"go.uber.org/goleak"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

func TestInstalled(t *testing.T) {
	t.Parallel()
	root := t.TempDir()
	repository, err := filepath.Abs("../..")
	require.NoError(t, err)
	shell(t, root, `
		git clone -q "file://$1" checkout
		make -C checkout install dist PREFIX="$PWD/source/usr" PLATFORMS="linux/$2"
		(cd checkout/dist && sha256sum -c SHA256SUMS)
		dpkg-deb -x checkout/dist/*.deb deb
		tar -xzf checkout/dist/*.tar.gz --strip-components=1
		cmp bin/waybill deb/usr/bin/waybill
		ls deb/lib/systemd/system/waybill-{api.service,worker.service,reconcile.service,reconcile.timer}
		rm -rf checkout`, repository, runtime.GOARCH)

	t.Run("five commands", func(t *testing.T) {
		t.Parallel()
		testFiveCommands(t, filepath.Join(root, "deb/usr"))
	})
	for _, method := range []string{"source", "deb"} {
		t.Run(method, func(t *testing.T) {
			t.Parallel()
			prefix, dir := filepath.Join(root, method, "usr"), t.TempDir()
			require.Contains(t, shell(t, dir, `"$1/bin/waybill" demo`, prefix), "checks passed")
			startRun(t, dir, prefix)
			shell(t, dir, `. run/env; waybill doctor`)
			require.Equal(t, "migrate\n", shell(t, dir, `. run/env; . "$1/share/bash-completion/completions/waybill"
				COMP_WORDS=(waybill mi) COMP_CWORD=1; _waybill waybill mi; echo "${COMPREPLY[@]}"`, prefix))
			if method == "source" {
				testClients(t, dir)
			}
			testREADME(t, dir)
			testGettingStarted(t, dir)
			runPage(t, dir, "docs/integrators/api.md")
			runPage(t, dir, "docs/integrators/migrating.md")
			runPage(t, dir, "docs/integrators/shipments.md")
			runPage(t, dir, "docs/integrators/printing.md")
			runPage(t, dir, "docs/integrators/manifests.md")
			runPage(t, dir, "docs/integrators/grpc.md")
		})
	}
}

func testREADME(t *testing.T, dir string) {
	t.Helper()
	shown := strings.Join(strings.Fields(blocks(t, "README.md", "json")), "")
	require.Regexp(t, strings.ReplaceAll(regexp.QuoteMeta(shown), "…", `[^"]+`), shell(t, dir, blocks(t, "README.md", "bash")))
}

// runPage runs a page's bash blocks, compares their output with its text blocks, and returns the output.
func runPage(t *testing.T, dir, page string) string {
	t.Helper()
	out := shell(t, dir, blocks(t, page, "bash"))
	requireShown(t, page, out)
	return out
}

// requireShown checks that every line of a page's text blocks appears in out, with "…" matching any text.
func requireShown(t *testing.T, page, out string) {
	t.Helper()
	for line := range strings.SplitSeq(blocks(t, page, "text"), "\n") {
		require.Regexp(t, strings.ReplaceAll(regexp.QuoteMeta(line), "…", ".*"), out, page)
	}
}

// testGettingStarted runs the page and compares each status with the one in its comment.
func testGettingStarted(t *testing.T, dir string) {
	t.Helper()
	const page = "docs/integrators/getting-started.md"
	script, out := blocks(t, page, "bash"), runPage(t, dir, page)
	status := regexp.MustCompile(`HTTP (\d+(?: or \d+)?)`)
	want, got := status.FindAllStringSubmatch(script, -1), status.FindAllStringSubmatch(out, -1)
	require.Len(t, got, len(want), out)
	for i := range want {
		require.Contains(t, want[i][1], got[i][1], "request %d of:\n%s", i+1, out)
	}
	require.Regexp(t, `(?s)"reason":"cancelled".*status 1\n$`, out)
}

// testClients lints the contract, buys with a generated TypeScript client, and replays from Python.
func testClients(t *testing.T, dir string) {
	t.Helper()
	require.NoError(t, os.CopyFS(dir, os.DirFS("testdata")))
	require.NoError(t, os.WriteFile(filepath.Join(dir, "buy.ts"), []byte(blocks(t, "docs/integrators/clients.md", "ts")), 0o600))
	t.Log(shell(t, dir, `. run/env
		npm install --ignore-scripts --no-audit --no-fund --prefer-offline
		curl -fsSO "$WAYBILL_URL/v1/openapi.json"
		REDOCLY_TELEMETRY=off REDOCLY_SUPPRESS_UPDATE_NOTICE=true npx redocly lint --format=stylish openapi.json
		npx openapi-typescript openapi.json -o waybill.d.ts
		npx tsc --strict --target es2022 --module nodenext buy.ts types.ts`))
	bought := shell(t, dir, `. run/env; node --no-warnings buy.js`)
	require.Regexp(t, `^bought: SIM`, bought)
	require.Equal(t, bought, shell(t, dir, `. run/env; python3 -c "$1"`, blocks(t, "docs/integrators/clients.md", "python")))
}

// startRun keeps "waybill run" running on free ports until the test ends.
func startRun(t *testing.T, dir, prefix string) {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), filepath.Join(prefix, "bin/waybill"), "run", "--api-addr=127.0.0.1:0", "--grpc-addr=127.0.0.1:0",
		"--api-admin-addr=127.0.0.1:0", "--worker-admin-addr=127.0.0.1:0", "--carrier-addr=127.0.0.1:0")
	cmd.Dir, cmd.Stderr = dir, t.Output()
	cmd.Env = append(cmd.Environ(), "DATABASE_URL=", "WAYBILL_CARRIERS=carriers.yaml")
	cmd.Cancel = func() error { return cmd.Process.Signal(syscall.SIGINT) }
	require.NoError(t, cmd.Start())
	t.Cleanup(func() {
		_ = cmd.Wait() // It reports the cancelled context.
		if cluster, err := os.Readlink(filepath.Join(dir, "run/postgres")); err == nil {
			require.NoError(t, os.RemoveAll(cluster))
		}
		require.Zero(t, cmd.ProcessState.ExitCode())
	})
	require.Eventually(t, func() bool {
		env, _ := os.ReadFile(filepath.Join(dir, "run/env"))
		return len(env) > 0
	}, 2*time.Minute, 100*time.Millisecond)
}

// blocks joins a page's code blocks of one language.
func blocks(t *testing.T, page, language string) string {
	t.Helper()
	text, err := os.ReadFile(filepath.Join("../..", page))
	require.NoError(t, err)
	var code strings.Builder
	for _, block := range regexp.MustCompile("(?s)```"+language+"\n(.*?)```").FindAllSubmatch(text, -1) {
		code.Write(block[1])
	}
	require.NotZero(t, code.Len())
	return code.String()
}

func shell(t *testing.T, dir, script string, args ...string) string {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), "bash", append([]string{"-eo", "pipefail", "-c", script, "bash"}, args...)...)
	cmd.Dir = dir
	out, err := cmd.CombinedOutput()
	require.NoError(t, err, "%s", out)
	return string(out)
}
