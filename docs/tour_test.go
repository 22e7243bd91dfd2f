package docs

import (
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// functionLink matches a link such as [`Store.Claim`](../../outbox/internal/intent/claim.go).
var functionLink = regexp.MustCompile("\\[`(?:\\w+\\.)?(\\w+)`\\]\\(\\.\\./([^)]+\\.go)\\)")

// The tour of one purchase must name functions that exist, and stay short enough to read in half an hour.
func TestTour(t *testing.T) {
	t.Parallel()
	tour, _, found := strings.Cut(read(t, "contributors/architecture.md"), "\n## Layers\n")
	require.True(t, found)
	links := functionLink.FindAllStringSubmatch(tour, -1)
	require.NotEmpty(t, links)
	require.Len(t, links, strings.Count(tour, ".go)"), "every link to code names a function")

	lengths := map[string]int{}
	for _, link := range links {
		function, file := link[1], link[2]
		source := read(t, file)
		require.True(t, regexp.MustCompile(`(?m)^func (\([^)]*\) )?`+function+`\(`).MatchString(source), "%s has no function %s", file, function)
		lengths[file] = strings.Count(source, "\n")
	}
	total := 0
	for _, n := range lengths {
		total += n
	}
	t.Logf("%d files, %d lines", len(lengths), total)
	require.LessOrEqual(t, len(lengths), 10)
	require.LessOrEqual(t, total, 2000)
}
