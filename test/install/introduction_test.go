//go:build install

package install

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/jackc/pgx/v5"
	"github.com/stretchr/testify/require"

	"waybill/internal/pgcluster"
	"waybill/test/rig"
)

const installPage = "docs/operators/install.md"

// reader follows the manual in one terminal.
type reader struct {
	*terminal

	postgres *pgcluster.Cluster

	// addresses replaces the manual's ports with the test's.
	addresses *strings.Replacer
}

// testIntroduction follows the README and the six introductory pages, in the order of the manual's index. It changes
// only the ports, and uses the simulator as the pages describe. All pages share the same ports, so a program that one
// page leaves running is in the way of the next, as it would be for a reader.
func testIntroduction(t *testing.T, shell []string, prefix string) {
	t.Helper()
	r := newReader(t, shell, prefix)
	steps := map[string]func(page string){
		"getting-started.md": r.getStarted, "install.md": r.install, "carriers.md": r.connectAccount,
		"api.md": r.followPage, "reconcile.md": r.followPage, "go-live.md": r.followPage,
	}
	pages := regexp.MustCompile(`(?m)^\| \d \| \[.*?\]\((.*?)\)`).FindAllStringSubmatch(readPage(t, "docs/README.md"), -1)
	require.Len(t, pages, len(steps))

	// TestInstalled runs the real targets.
	pasted := r.run("make() { printf '<%s>' \"$@\"; }\n" + blocks(t, "README.md", "sh"))
	require.Equal(t, "<demo><test><install><PREFIX="+os.Getenv("HOME")+"/.local>", pasted)
	shown := strings.Join(strings.Fields(blocks(t, "README.md", "json")), "")
	require.Regexp(t, strings.ReplaceAll(regexp.QuoteMeta(shown), "…", `[^"]+`), r.follow(readPage(t, "README.md")))
	for _, page := range pages {
		require.Contains(t, steps, filepath.Base(page[1]))
		steps[filepath.Base(page[1])]("docs/" + page[1])
	}
	require.Empty(t, r.run("jobs -pr"), "the pages stop every program that they start")
	r.checkGuards()
}

func newReader(t *testing.T, shell []string, prefix string) reader {
	t.Helper()
	postgres, err := pgcluster.Start(t.Context(), pgcluster.Config{Durable: true, Log: t.Output()})
	require.NoError(t, err)
	dir, api, simulator := t.TempDir(), rig.FreeAddr(t), rig.FreeAddr(t)
	t.Cleanup(func() {
		require.NoError(t, postgres.Close())
		removeRunDatabase(t, dir)
	})
	term := openTerminal(t, shell, dir, "PATH="+prefix+"/bin:"+os.Getenv("PATH"), "scratch="+t.TempDir(),
		"WAYBILL_API_ADDR="+api, "CARRIERSIM_ADDR="+simulator, "WAYBILL_API_ADMIN_ADDR="+rig.FreeAddr(t), "WAYBILL_WORKER_ADMIN_ADDR="+rig.FreeAddr(t))
	term.run("unset DATABASE_URL WAYBILL_CARRIERS")
	return reader{term, postgres, strings.NewReplacer(
		"127.0.0.1:8080", api, "127.0.0.1:8090", simulator, "@localhost/", fmt.Sprintf("@127.0.0.1:%d/", postgres.Port()))}
}

// follow enters each bash block, and returns the output. Like a person, it waits for a background program to start.
func (r reader) follow(markdown string) string {
	var all strings.Builder
	for _, block := range codeBlocks(r.t, markdown, "bash") {
		out := r.run(r.addresses.Replace(block))
		if strings.Contains(block, "waybill run &") {
			out = r.readThrough(out, "Waybill is running")
		}
		for program, url := range map[string]string{
			"carriersim": "$CARRIERSIM_ADDR/_sim/ledger", "api serve": "$WAYBILL_API_ADMIN_ADDR/readyz", "worker": "$WAYBILL_WORKER_ADMIN_ADDR/readyz",
		} {
			if strings.Contains(block, "waybill "+program) {
				r.run("curl -fsS --retry 60 --retry-delay 1 --retry-connrefused -o /dev/null http://" + url)
			}
		}
		all.WriteString(out)
	}
	require.NotRegexp(r.t, "Ignoring|environment overrides", all.String(), "an earlier page left settings in the shell")
	return all.String()
}

func (r reader) followPage(page string) { requireShown(r.t, page, r.follow(readPage(r.t, page))) }

// find returns the pattern's first group in text.
func (r reader) find(text, pattern string) string {
	match := regexp.MustCompile(pattern).FindStringSubmatch(text)
	require.NotNil(r.t, match, "no %s in:\n%s", pattern, text)
	return match[1]
}

func (r reader) section(page, heading string) string {
	return r.find(readPage(r.t, page), `(?s)\n## `+heading+`\n(.*?)(?:\n## |$)`)
}

// getStarted also compares each response's status with the one that the page states.
func (r reader) getStarted(page string) {
	out := r.follow(readPage(r.t, page))
	requireShown(r.t, page, out)
	status := regexp.MustCompile(`HTTP (\d+(?:., or \d+)?)`)
	want, got := status.FindAllStringSubmatch(readPage(r.t, page), -1), status.FindAllStringSubmatch(out, -1)
	require.Len(r.t, got, len(want), out)
	for i := range want {
		require.Contains(r.t, want[i][1], got[i][1], "request %d of:\n%s", i+1, out)
	}
	require.Regexp(r.t, `(?s)"reason":"cancelled".*status 1\n\nStopping`, out)
}

// install also sends the order that init prints, and signs in to the console.
func (r reader) install(page string) {
	t, text := r.t, readPage(r.t, page)
	five := strings.Join(codeBlocks(t, r.section(page, "Five commands"), "bash"), "")
	require.Equal(t, 5, strings.Count(regexp.MustCompile(`'[^']*'|\\\n`).ReplaceAllString(five, ""), "\n"), five)

	admin, err := pgx.Connect(t.Context(), r.postgres.URL("postgres"))
	require.NoError(t, err)
	for statement := range strings.Lines(blocks(t, page, "sql")) {
		_, err := admin.Exec(t.Context(), statement)
		require.NoError(t, err)
	}
	require.NoError(t, admin.Close(t.Context()))

	require.Contains(t, five, "@localhost/")
	out := r.follow(strings.ReplaceAll(text, "waybill init", "waybill init "+r.find(text, "`(--base-url http://127.0.0.1:8090.*?)`")))
	requireShown(t, page, out)
	require.NotContains(t, out, "PASSWORD")
	require.Contains(t, r.run(r.addresses.Replace(r.find(out, `(?s)(curl http.*?}')`))), `"state":"purchased"`)
	require.Regexp(t, `>1001`, r.run(`
		browse() { curl -fsSL -b "$scratch/cookies" -c "$scratch/cookies" "http://$WAYBILL_API_ADDR/console/$@"; }
		browse sign-in > /dev/null
		browse sign-in --data-urlencode "key=$(cat admin.key)" > /dev/null
		browse orders`))
	require.Regexp(t, `(?s)ok    worker running.*ok    nightly run`, r.run("waybill doctor"))
}

// connectAccount edits the two files, runs the page's commands and restarts the programs.
func (r reader) connectAccount(page string) {
	t, text := r.t, r.section(page, "Connect and verify an account")
	entry := codeBlocks(t, text, "yaml")[0] + "    " + r.find(text, "`(base_url: http://127.0.0.1:8090.*?)`") + "\n"
	r.run("cat >> carriers.yaml <<'END'\n" + r.addresses.Replace(entry) + "END")
	r.run("cat >> waybill.env <<'END'\n" + codeBlocks(t, text, "sh")[0] + "END")
	for _, block := range codeBlocks(t, text, "console") {
		out := r.run(r.find(block, `^\$ (.*)`))
		// Tracking numbers and references differ in each run, so only the successes are compared.
		for _, row := range regexp.MustCompile(`(?m)^(\w+) .*\bok\b`).FindAllStringSubmatch(block, -1) {
			require.Regexp(t, `(?m)^`+row[1]+` .*\bok\b`, out)
		}
	}
	r.follow(r.section(installPage, "Restart after a change"))
	require.Contains(t, r.run(`curl -fsS -H "Authorization: Bearer $(cat admin.key)" "http://$WAYBILL_API_ADDR/v1/carriers"`), `"ups"`)
}

// checkGuards makes the mistakes that could harm the finished installation.
func (r reader) checkGuards() {
	r.run(`refused() { if timeout 60 waybill "$@"; then exit 1; fi; }; database=$(. ./waybill.env; echo "$DATABASE_URL")`)
	require.Regexp(r.t, `^Ignoring waybill.env, .*\nUsing database "waybill" .*\nThe database is up to date.\n$`,
		r.run(`DATABASE_URL=$database waybill migrate > /dev/null`))
	require.Contains(r.t, r.run(`refused run --dir "$scratch/run"`), "accounts of an installation")
	require.Contains(r.t, r.run(`refused init "$scratch/second" --carrier sim --base-url "http://$CARRIERSIM_ADDR" --database-url "$database" \
		--sender-name A --sender-street B --sender-city Reno --sender-state NV --sender-postal-code 89501`), "already holds the orders")
	require.Contains(r.t, r.run(`cd "$scratch"; DATABASE_URL=$database refused run`), "holds real orders")
}
