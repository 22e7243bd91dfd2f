package docs

import (
	"regexp"
	"testing"

	"github.com/stretchr/testify/require"
)

// Package e2e runs the page's commands and its SQL.
func TestTransactionsPageQuotesTheExample(t *testing.T) {
	t.Parallel()
	source := lines(t, "../examples/caller/pack.go") + lines(t, "../examples/caller/work.go")
	excerpts := regexp.MustCompile("(?s)```go\n(.*?)```").FindAllStringSubmatch(lines(t, "integrators/transactions.md"), -1)
	require.NotEmpty(t, excerpts)
	for _, excerpt := range excerpts {
		require.Contains(t, source, "\n"+excerpt[1])
	}
}
