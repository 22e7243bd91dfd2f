//go:build install

// Package install tests Waybill as a new user gets it. TestInstalled builds from a clone, so it sees
// committed code only. Run it with "make test-install", which needs Node.js 26.
//
// It runs the bash, ts and python blocks of the README, the introductory pages and the integrators' pages, in both Bash and
// zsh. Put no comment in a command, because an interactive zsh reads it as arguments. Each line of a text block must appear
// in the output, where … matches any text. As root, it also runs the demo as nobody with Postgres hidden, to check the set-up.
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

	"github.com/stretchr/testify/require"

	"waybill/test"
	"waybill/test/rig"
)

func TestMain(m *testing.M) {
	rig.SetParallel(5)
	test.Main(m)
}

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
		release=$(cat checkout/internal/command/VERSION)
		test "$(bin/waybill version) $(dpkg-deb -f checkout/dist/*.deb Version)" = "$release $release"
		dpkg --compare-versions "$release" gt 0.0.99999+e7ae5a9f # Releases 0.2 to 0.4 counted their commits.
		build=$(checkout/scripts/source-checksum)
		echo >> checkout/README.md; test "$(GOOS=darwin checkout/scripts/source-checksum)" = "$build"
		echo >> checkout/outbox/outbox.go; test "$(checkout/scripts/source-checksum)" != "$build"
		rm -rf checkout`, repository, runtime.GOARCH)

	t.Run("without root or Postgres", func(t *testing.T) {
		t.Parallel()
		testSetUp(t, filepath.Join(root, "bin/waybill"))
	})
	t.Run("go live", func(t *testing.T) {
		t.Parallel()
		testGoLive(t, filepath.Join(root, "deb"))
	})
	for method, pasteInto := range map[string][]string{"source": zsh, "deb": bash} {
		t.Run("introduction from "+method, func(t *testing.T) {
			t.Parallel()
			testIntroduction(t, pasteInto, filepath.Join(root, method, "usr"))
		})
		t.Run(method, func(t *testing.T) {
			t.Parallel()
			prefix, dir := filepath.Join(root, method, "usr"), t.TempDir()
			require.Contains(t, shell(t, dir, `"$1/bin/waybill" demo`, prefix), "checks passed")
			guide := startRun(t, dir, prefix)
			shell(t, dir, `. run/env; waybill doctor`)
			require.Equal(t, "migrate\n", shell(t, dir, `. run/env; . "$1/share/bash-completion/completions/waybill"
				COMP_WORDS=(waybill mi) COMP_CWORD=1; _waybill waybill mi; echo "${COMPREPLY[@]}"`, prefix))
			if method == "source" {
				testClients(t, dir, repository)
			}
			// The API guide says how to follow it without an installation.
			examples := codeBlocks(t, readPage(t, "docs/integrators/api.md"), "bash")[1:]
			require.Regexp(t, `(?s)"tracking_no":"SIM.*"cost_cents":645.*\^XA.*"from":"Reno"`,
				shell(t, dir, ". run/env\n"+strings.ReplaceAll(strings.Join(examples, ""), "GroundAdvantage", "ground")))
			for _, name := range []string{"migrating", "shipments", "after-purchase", "clients"} {
				page := "docs/integrators/" + name + ".md"
				requireShown(t, page, openTerminal(t, pasteInto, dir).run(blocks(t, page, "bash")))
			}
			// The pages have used the printed order numbers.
			printed := strings.ReplaceAll(strings.Join(regexp.MustCompile(`(?m)^  .*\n`).FindAllString(guide, -1), ""), "buy 100", "buy 9900")
			require.Equal(t, 3, strings.Count(openTerminal(t, pasteInto, dir).run(printed), "201 Created"))
			if method == "source" {
				testValidators(t, dir)
			}
		})
	}
}

// requireShown checks that every line of a page's text blocks appears in out, with "…" matching any text.
func requireShown(t *testing.T, page, out string) {
	t.Helper()
	for line := range strings.SplitSeq(blocks(t, page, "text"), "\n") {
		require.Regexp(t, strings.ReplaceAll(regexp.QuoteMeta(line), "…", ".*"), out, page)
	}
}

// testClients lints the contract, buys with a generated TypeScript client, and replays from Python and from Go.
func testClients(t *testing.T, dir, repository string) {
	t.Helper()
	require.NoError(t, os.CopyFS(dir, os.DirFS("testdata")))
	require.NoError(t, os.WriteFile(filepath.Join(dir, "buy.ts"), []byte(blocks(t, "docs/integrators/clients.md", "ts")), 0o600))
	t.Log(shell(t, dir, `. run/env
		npm install --engine-strict --ignore-scripts --no-audit --no-fund --prefer-offline
		curl -fsSO "$WAYBILL_URL/v1/openapi.json"
		REDOCLY_TELEMETRY=off REDOCLY_SUPPRESS_UPDATE_NOTICE=true npx redocly lint --format=stylish openapi.json
		npx openapi-typescript openapi.json -o waybill.d.ts
		npx tsc --strict --target es2022 --module nodenext buy.ts types.ts`))
	bought := shell(t, dir, `. run/env; node --no-warnings buy.js`)
	require.Regexp(t, `^bought: SIM`, bought)
	require.Equal(t, bought, shell(t, dir, `. run/env; python3 -c "$1"`, blocks(t, "docs/integrators/clients.md", "python")))

	recipe := codeBlocks(t, readPage(t, "docs/integrators/clients.md"), "sh")[0]
	shell(t, dir, `mkdir fulfilment; cd fulfilment; cp "$1/client/example/main.go" .
		printf 'module example.com/fulfilment\n\ngo 1.21\n' > go.mod
		`+strings.ReplaceAll(recipe, "PATH_TO_THIS_REPOSITORY", `"$1"`)+`go build`, repository)
	require.Equal(t, bought, shell(t, dir, `. run/env; fulfilment/fulfilment`))
	version := regexp.MustCompile(`(?m)^go (\S+)$`).FindStringSubmatch(readFile(t, filepath.Join(dir, "fulfilment", "go.mod")))
	require.Contains(t, readPage(t, "docs/integrators/clients.md"), "`go` version to "+version[1]+".")
}

// testValidators checks real requests and responses against generated validators. It uses the packages and the contract
// that testClients has downloaded. It runs last, so that the lists also contain what the manual's examples have ordered.
func testValidators(t *testing.T, dir string) {
	t.Helper()
	t.Log(shell(t, dir, `. run/env
		npx openapi-ts
		npx tsc --noCheck --target es2022 --module nodenext validators/zod.gen.ts
		node --test-reporter=spec validators.js`))
}

// startRun keeps "waybill run" running on free ports until the test ends, and returns the guide that it prints.
func startRun(t *testing.T, dir, prefix string) string {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), filepath.Join(prefix, "bin/waybill"), "run", "--api-addr=127.0.0.1:0", "--grpc-addr=127.0.0.1:0",
		"--api-admin-addr=127.0.0.1:0", "--worker-admin-addr=127.0.0.1:0", "--carrier-addr=127.0.0.1:0")
	guide, err := os.Create(filepath.Join(t.TempDir(), "guide"))
	require.NoError(t, err)
	defer func() { require.NoError(t, guide.Close()) }()
	cmd.Dir, cmd.Stdout, cmd.Stderr = dir, guide, t.Output()
	cmd.Env = append(cmd.Environ(), "DATABASE_URL=", "WAYBILL_CARRIERS=carriers.yaml")
	cmd.Cancel = func() error { return cmd.Process.Signal(syscall.SIGINT) }
	require.NoError(t, cmd.Start())
	t.Cleanup(func() {
		_ = cmd.Wait() // It reports the cancelled context.
		removeRunDatabase(t, dir)
		require.Zero(t, cmd.ProcessState.ExitCode())
	})
	rig.Await(t, "waybill run has printed its guide", func() bool { return strings.Contains(readFile(t, guide.Name()), "Console:") })
	return readFile(t, guide.Name())
}

// removeRunDatabase removes the data that "waybill run" keeps outside its folder when root runs it.
func removeRunDatabase(t *testing.T, dir string) {
	t.Helper()
	if cluster, err := os.Readlink(filepath.Join(dir, "run/postgres")); err == nil {
		require.NoError(t, os.RemoveAll(cluster))
	}
}

// blocks joins a page's code blocks of one language.
func blocks(t *testing.T, page, language string) string {
	t.Helper()
	return strings.Join(codeBlocks(t, readPage(t, page), language), "")
}

func readPage(t *testing.T, page string) string {
	t.Helper()
	return readFile(t, filepath.Join("../..", page))
}

func codeBlocks(t *testing.T, markdown, language string) (code []string) {
	t.Helper()
	for _, block := range regexp.MustCompile("(?s)```"+language+"\n(.*?)```").FindAllStringSubmatch(markdown, -1) {
		code = append(code, block[1])
	}
	require.NotEmpty(t, code, "no %s block in:\n%s", language, markdown)
	return code
}

func shell(t *testing.T, dir, script string, args ...string) string {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), "bash", append([]string{"-eo", "pipefail", "-c", script, "bash"}, args...)...)
	cmd.Dir = dir
	out, err := cmd.CombinedOutput()
	require.NoError(t, err, "%s", out)
	return string(out)
}
