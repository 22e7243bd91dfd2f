package model_test

import (
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"waybill/test/faultpoints"
	"waybill/test/testfile"
)

var (
	mistakes = regexp.MustCompile(`\b(?:BUG|LIMIT)_[A-Z_]+`)

	inlines = regexp.MustCompile(`(?m)^inline (\w+)\(`)
	stepRow = regexp.MustCompile("(?m)^\\| (`.+?) \\| (.+?) \\| (.+?) \\|$")
	quoted  = regexp.MustCompile("`([^`]+)`")
)

// TestStepsAreMapped: the table in README.md has every step of the models; each names functions
// that there are, and fault points that are in the code.
func TestStepsAreMapped(t *testing.T) {
	t.Parallel()
	page := testfile.Read(t, "README.md")
	inCode, err := faultpoints.InCode("../..")
	require.NoError(t, err)
	mapped := map[string]bool{}
	for _, row := range stepRow.FindAllStringSubmatch(page, -1) {
		for _, step := range quoted.FindAllStringSubmatch(row[1], -1) {
			mapped[step[1]] = true
		}
		for _, function := range quoted.FindAllStringSubmatch(row[2], -1) {
			file, name, ok := strings.Cut(function[1], ":")
			require.True(t, ok, "%s: not a file and a function", function[1])
			require.Regexp(t, `(?m)^func (\([^)]*\) )?`+name+`\(`, testfile.Read(t, filepath.Join("../..", file)), "%s is gone", function[1])
		}
		for _, point := range quoted.FindAllStringSubmatch(row[3], -1) {
			require.Contains(t, inCode, point[1], "%s: no such fault point", row[1])
		}
	}
	for _, file := range models {
		for _, step := range inlines.FindAllStringSubmatch(testfile.Read(t, file), -1) {
			require.True(t, mapped[step[1]], "%s: the table says nothing of %s", file, step[1])
		}
	}
}
