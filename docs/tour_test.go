package docs

import (
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"waybill/test/testfile"
)

// functionLink matches a link such as [`Store.Claim`](../../outbox/internal/intent/claim.go).
var functionLink = regexp.MustCompile("\\[`(?:\\w+\\.)?(\\w+)`\\]\\(\\.\\./([^)]+\\.go)\\)")

// The page must name functions that exist, and its tour of one purchase must stay short enough to read in half an hour.
func TestTour(t *testing.T) {
	t.Parallel()
	page := testfile.Read(t, "contributors/architecture.md")
	for _, link := range functionLink.FindAllStringSubmatch(page, -1) {
		function, file := link[1], link[2]
		require.True(t, regexp.MustCompile(`(?m)^func (\([^)]*\) )?`+function+`\(`).MatchString(testfile.Read(t, file)), "%s has no function %s", file, function)
	}

	tour, _, found := strings.Cut(page, "\n## How a call closes\n")
	require.True(t, found)
	links := functionLink.FindAllStringSubmatch(tour, -1)
	require.NotEmpty(t, links)
	require.Len(t, links, strings.Count(tour, ".go)"), "every link to code names a function")

	lengths := map[string]int{}
	for _, link := range links {
		lengths[link[2]] = strings.Count(testfile.Read(t, link[2]), "\n")
	}
	total := 0
	for _, n := range lengths {
		total += n
	}
	t.Logf("%d files, %d lines", len(lengths), total)
	require.LessOrEqual(t, len(lengths), 10)
	require.LessOrEqual(t, total, 2000)
}
