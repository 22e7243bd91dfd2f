package console

import (
	"maps"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/tidwall/gjson"

	"waybill/test/testfile"
)

// declared returns the pattern's first group for each match in the source files, which are relative to the repository.
func declared(t *testing.T, files, pattern string) (codes []string) {
	t.Helper()
	paths, err := filepath.Glob("../../" + files)
	require.NoError(t, err)
	for _, path := range slices.DeleteFunc(paths, func(path string) bool { return strings.HasSuffix(path, "_test.go") }) {
		for _, match := range regexp.MustCompile(pattern).FindAllStringSubmatch(testfile.Read(t, path), -1) {
			codes = append(codes, match[1])
		}
	}
	require.NotEmpty(t, codes, "%s in %s", pattern, files)
	return codes
}

// documented returns the codes that a field's description lists in the API reference, with their explanations.
func documented(t *testing.T, schema, field string) map[string]string {
	t.Helper()
	text := gjson.Get(testfile.Read(t, "../httpapi/openapi.json"), "components.schemas."+schema+".properties."+field+".description").String()
	codes := map[string]string{}
	for _, item := range regexp.MustCompile("(?m)^- `(\\w+)`: (.+)").FindAllStringSubmatch(text, -1) {
		codes[item[1]] = item[2]
	}
	return codes
}

func TestReferenceListsEveryKindOfFinding(t *testing.T) {
	t.Parallel()
	require.ElementsMatch(t, declared(t, "reconcile/*.go", `\sKind = "(\w+)"`), slices.Collect(maps.Keys(documented(t, "Finding", "kind"))))
}

func TestConsoleAndReferenceExplainEveryTimelineReason(t *testing.T) {
	t.Parallel()
	require.Equal(t, reasons, documented(t, "Event", "reason"))
	require.Subset(t, slices.Collect(maps.Keys(reasons)), slices.Concat(
		declared(t, "outbox/machine/*.go", `\sReason = "(\w+)"`),
		declared(t, "outbox/*/*.go", `machine\.Reason = "(\w+)"`),
		declared(t, "outbox/void/*.go", `Obstacle = "(\w+)"`),
		declared(t, "outbox/void/*.go", `\sreason\w+ += "(\w+)"`),
		declared(t, "outbox/search/*.go", `\sreason :?= "(\w+)"`),
		declared(t, "order/*.go", `"(unsuitable_\w+)"`),
	))
}
