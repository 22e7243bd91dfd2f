//go:build install

package install

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"testing"

	"github.com/stretchr/testify/require"

	"waybill/carrier/catalog"
	"waybill/reconcile/nightly"
)

// tryCompose runs a copy of scripts/try-compose that is expected to fail. A shell script with the given body stands in
// for every engine. It returns the output, the engines' arguments, and the copy's repository.
func tryCompose(t *testing.T, engine string) (out, calls, repository string) {
	t.Helper()
	repository, bin := t.TempDir(), t.TempDir()
	for _, name := range []string{"scripts/try-compose", "docker-compose.yml", "deploy/postgres-entrypoint.sh"} {
		writeFile(t, filepath.Join(repository, name), readFile(t, "../../"+name))
	}
	for _, name := range []string{".env", "compose.env", "deploy/carriers.yaml", "deploy/reconcile.yaml", "invoices/a.csv"} {
		writeFile(t, filepath.Join(repository, name), "PRIVATE=1\n")
	}
	// A child process writes the programs, because a file that this process has open for writing cannot be run.
	shell(t, bin, `for name in docker podman docker-compose; do printf '#!/bin/sh\n%s\n' "$1" > $name; chmod +x $name; done`,
		`echo "$*" >> '`+bin+`/calls'; `+engine)
	cmd := exec.CommandContext(t.Context(), "sh", filepath.Join(repository, "scripts/try-compose"))
	cmd.Env = []string{"PATH=" + bin + ":" + os.Getenv("PATH"), "WAYBILL_IMAGE=production", "COMPOSE_PROJECT_NAME=production"}
	output, err := cmd.CombinedOutput()
	require.Error(t, err, "%s", output)
	return string(output), readFile(t, filepath.Join(bin, "calls")), repository
}

func TestComposeScriptNeedsAnEngine(t *testing.T) {
	t.Parallel()
	out, calls, _ := tryCompose(t, `exit 1`)
	require.Contains(t, out, "no container engine is running, so nothing was tried")
	require.Equal(t, "info\ninfo\n", calls)
}

func TestComposeScriptRemovesOnlyItsOwnProject(t *testing.T) {
	t.Parallel()
	out, calls, repository := tryCompose(t, `case "$*" in *" up "*) exit 1;; esac`)
	require.Contains(t, out, "try-compose: failed.")
	project := regexp.MustCompile(`waybill-try-[0-9a-f]{12}`).FindString(calls)
	require.NotEmpty(t, project, calls)
	compose := `compose --project-name ` + project + ` .* `
	require.Regexp(t, `^info\ncompose version\n`+compose+`up .*\n`+compose+`logs .*\n`+compose+`down --volumes .*\nimage rm `+project+`\n$`, calls)
	left, err := os.ReadDir(filepath.Join(repository, "run"))
	require.NoError(t, err)
	require.Empty(t, left)
}

// Compose resolves every relative path from the folder of its first file.
func TestComposeScriptUsesNoFileOfAnInstallation(t *testing.T) {
	t.Parallel()
	project := t.TempDir()
	_, _, repository := tryCompose(t, `case "$*" in *" up "*)
		until [ "$1" = --file ]; do shift; done; cp -R "$(dirname "$2")/." '`+project+`'; exit 1;; esac`)
	require.Empty(t, shell(t, project, `grep -rl PRIVATE . || true`))
	require.Contains(t, readFile(t, filepath.Join(project, "override.yml")), `context: "`+repository+`"`)
	require.FileExists(t, filepath.Join(project, "deploy/postgres-entrypoint.sh"))
	_, err := catalog.Load(filepath.Join(project, "deploy/carriers.yaml"), func(string) string { return "" })
	require.NoError(t, err)
	_, err = nightly.Load(filepath.Join(project, "deploy/reconcile.yaml"))
	require.NoError(t, err)
}
