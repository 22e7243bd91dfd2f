package docs

import (
	"path/filepath"
	"regexp"
	"testing"

	"github.com/stretchr/testify/require"

	"waybill/test/testfile"
)

// Without --fail, curl would save a problem document under the label's name.
func TestExamplesNeverSaveAnErrorAsADocument(t *testing.T) {
	t.Parallel()
	files, err := filepath.Glob("*/*.md")
	require.NoError(t, err)
	download := regexp.MustCompile(`(.*\\\n)*.* -o \S+\.(pdf|png|zpl)\b.*`)
	var found int
	for _, file := range append(files, "../README.md", "../examples/connector/README.md", "../examples/caller/README.md") {
		for _, command := range download.FindAllString(testfile.Read(t, file), -1) {
			require.Regexp(t, ` (--fail|-fsS) `, command, file)
			found++
		}
	}
	require.NotZero(t, found)
}

// An example without a shop would take a real order number, and a key without one would collide between shops.
func TestExamplesNameTheirShop(t *testing.T) {
	t.Parallel()
	files, err := filepath.Glob("*/*.md")
	require.NoError(t, err)
	order := regexp.MustCompile(`(?i)("purchased", |shop"?: "example",\s+)?"?order_?id"?: ["'\d].*`)
	for _, file := range append(files, "../README.md", "../app/httpapi/openapi.json", "../app/cli/dev/guide.go") {
		text := testfile.Read(t, file)
		require.Empty(t, regexp.MustCompile(`label:[^/:\s]+:\S+:v\d`).FindAllString(text, -1), "%s has keys without a shop", file)
		for _, match := range order.FindAllStringSubmatch(text, -1) {
			require.NotEmpty(t, match[1], `%s: put "shop": "example" before %s`, file, match[0])
		}
	}
}
