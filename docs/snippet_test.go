package docs

import (
	"regexp"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"waybill/outbox/problem"
	"waybill/test/testfile"
)

// TestGoSnippet: what the manual and the package's documentation show is what the example does, and e2e kills.
func TestGoSnippet(t *testing.T) {
	t.Parallel()
	example := lines(t, "../client/example/main.go")
	_, buy, found := strings.Cut(example, "\nfunc buy(ctx context.Context) error {\n")
	require.True(t, found)
	snippet, _, found := strings.Cut(buy, "return nil\n}\n")
	require.True(t, found)
	require.Contains(t, lines(t, "integrators/clients.md"), "```go\n"+snippet+"```\n")
	require.Contains(t, lines(t, "../client/client.go"), "\n"+snippet)
}

// The guide lists the codes that most callers meet. Package apidocs checks that /docs/errors explains all of them.
func TestAPIGuideGivesEachCodeItsStatus(t *testing.T) {
	t.Parallel()
	rows := regexp.MustCompile(`(?m)^\| ([0-9, ]+) \| ([^|]+) \|`).FindAllStringSubmatch(lines(t, "integrators/api.md"), -1)
	require.NotEmpty(t, rows)
	for _, row := range rows {
		for name := range strings.SplitSeq(row[2], ", ") {
			code := problem.Code(strings.Trim(name, "`"))
			require.Contains(t, problem.Codes(), code)
			require.Contains(t, row[1], strconv.Itoa(problem.New(code, "").Status), code)
		}
	}
}

// lines is a file's text without indentation and comment marks.
func lines(t *testing.T, file string) string {
	t.Helper()
	text := testfile.Read(t, file)
	var all strings.Builder
	for line := range strings.Lines(text) {
		all.WriteString(strings.TrimSpace(strings.TrimPrefix(line, "//")) + "\n")
	}
	return all.String()
}
