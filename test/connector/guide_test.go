package connector

import (
	"context"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"waybill/test/rig"
	"waybill/test/testdb"
	"waybill/test/testfile"
)

const guide = "../../examples/connector/README.md"

// block is a code block of the guide.
type block struct{ language, text string }

func blocks(t *testing.T) (all []block) {
	t.Helper()
	for _, match := range regexp.MustCompile("(?s)```(\\w+)\n(.*?)```").FindAllStringSubmatch(testfile.Read(t, guide), -1) {
		all = append(all, block{match[1], match[2]})
	}
	return all
}

func TestGuideShowsTheExample(t *testing.T) {
	t.Parallel()
	require.Contains(t, blocks(t), block{"yaml", testfile.Read(t, filepath.Join(example, "columns.yaml"))})
	for name := range strings.FieldsSeq("DECLARATION REFUSALS is_refusal call to_shipment from_label prepare buy lookup documents void Handler Server") {
		require.Contains(t, testfile.Read(t, guide), "`"+name+"`")
		require.Regexp(t, `(?m)^(def |class )?`+name+`\b`, testfile.Read(t, filepath.Join(example, "connector.py")))
	}
}

// TestConnectorGuide runs the guide's commands in one shell, with a real API and worker. It changes only the ports and the
// database's URL. Each text block must match the output of the commands before it, where … matches any text.
func TestConnectorGuide(t *testing.T) {
	t.Parallel()
	const separator = "--- end of step ---"
	script, expected := "trap 'kill $(jobs -p); wait' EXIT\n", []string{}
	for _, b := range blocks(t) {
		switch b.language {
		case "bash":
			script += b.text
		case "text":
			script, expected = script+"echo '"+separator+"'\n", append(expected, b.text)
		}
	}
	api := rig.FreeAddr(t)
	script = strings.NewReplacer("127.0.0.1:8080", api, "127.0.0.1:8090", rig.FreeAddr(t), "127.0.0.1:8095", rig.FreeAddr(t),
		"postgres://waybill:PASSWORD@localhost/waybill", "'"+testdb.Empty(t)+"'").Replace(script)

	bin, dir := t.TempDir(), t.TempDir()
	out, err := exec.CommandContext(t.Context(), "go", "build", "-ldflags", "-s -w", "-o", bin, "../../cmd/waybill").CombinedOutput()
	require.NoError(t, err, "%s", out)
	require.NoError(t, os.CopyFS(dir, os.DirFS(example)))

	ctx, cancel := context.WithTimeout(t.Context(), 5*time.Minute)
	defer cancel()
	cmd := exec.CommandContext(ctx, "bash", "-eo", "pipefail", "-c", "unset DATABASE_URL WAYBILL_CARRIERS\n"+script)
	cmd.Dir, cmd.SysProcAttr = dir, &syscall.SysProcAttr{Setpgid: true}
	cmd.Cancel = func() error { return syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL) }
	cmd.Env = append(cmd.Environ(), "PATH="+bin+":"+os.Getenv("PATH"),
		"WAYBILL_API_ADDR="+api, "WAYBILL_API_ADMIN_ADDR=127.0.0.1:0", "WAYBILL_WORKER_ADMIN_ADDR=127.0.0.1:0")
	out, err = cmd.CombinedOutput()
	require.NoError(t, err, "%s", out)

	steps := strings.Split(string(out), separator)
	require.Len(t, steps, len(expected)+1)
	for i, text := range expected {
		lines := strings.Split(strings.ReplaceAll(regexp.QuoteMeta(strings.TrimSpace(text)), "…", ".*"), "\n")
		require.Regexp(t, strings.Join(lines, "(?s:.*)"), steps[i])
	}
	require.NotRegexp(t, "Ada|Elm|Traceback", testfile.Read(t, filepath.Join(dir, "connector.log")))
}
