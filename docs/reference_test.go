package docs

import (
	"cmp"
	"flag"
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"waybill/internal/contract/problem"
	"waybill/internal/platform/command"
	"waybill/test/testfile"
)

var update = flag.Bool("update", false, "regenerate reference.md")

// TestReference checks that reference.md matches the settings, metrics and error codes in the source.
func TestReference(t *testing.T) {
	t.Parallel()
	r := reference{settings: map[string]string{}, metrics: map[string]string{}, fallbackOf: map[string][]string{}}
	// The services come first: their description of a shared setting is the most complete.
	for _, root := range []string{"internal/platform/service", "internal/worker", "internal/operations", "internal", "document", "outbox", "reconcile", "webhook"} {
		require.NoError(t, filepath.WalkDir(filepath.Join("..", root), r.read))
	}
	for name, settings := range r.fallbackOf {
		r.settings[name] = "Used in place of " + strings.Join(slices.Compact(slices.Sorted(slices.Values(settings))), " or ") +
			" if that is not set. Give it to one program only, because two cannot share the value."
	}
	var warnings strings.Builder
	command.WarnOfUnknownVariables(&warnings, slices.Collect(maps.Keys(r.settings)))
	require.Empty(t, warnings.String(), "add the setting to knownVariables")
	codes := map[string]string{}
	for _, code := range problem.Codes() {
		doc := problem.New(code, "")
		codes[string(code)] = fmt.Sprintf("%d: %s", doc.Status, doc.Title)
	}
	page := "# Reference\n\nGenerated from the source by `go test ./docs -run TestReference -update`. " +
		"Each command's `--help` shows its flags, and the [API guide](integrators/api.md) says how to handle errors.\n" +
		"The fields of `carriers.yaml` have [their own page](operators/carriers-yaml.md).\n" +
		"Secrets have no flag and are described under [security](operators/security.md), [storage](operators/storage.md) and the [console](console.md).\n" +
		section("Settings", r.settings) + section("Metrics", r.metrics) + section("Error codes", codes)
	if *update {
		require.NoError(t, os.WriteFile("reference.md", []byte(page), 0o644))
	}
	require.Equal(t, page, testfile.Read(t, "reference.md"), "run: go test ./docs -run TestReference -update")
}

type reference struct {
	settings, metrics map[string]string

	// fallbackOf lists the settings that a second variable stands in for.
	fallbackOf map[string][]string
}

// metricDeclaration matches a metric's name followed by its help text, as arguments or as options.
var metricDeclaration = regexp.MustCompile(`"(waybill_[a-z_]+)",\s+(?:Help:\s+)?"([^"]+)"`)

func (r reference) read(path string, _ fs.DirEntry, err error) error {
	if err != nil || filepath.Ext(path) != ".go" || strings.HasSuffix(path, "_test.go") {
		return err
	}
	source, err := os.ReadFile(path)
	if err != nil {
		return err
	}
	for _, m := range metricDeclaration.FindAllStringSubmatch(string(source), -1) {
		r.metrics[m[1]] = m[2]
	}
	file, err := parser.ParseFile(token.NewFileSet(), path, source, parser.SkipObjectResolution)
	if err != nil {
		return err
	}
	for node := range ast.Preorder(file) {
		if field, ok := node.(*ast.Field); ok && field.Tag != nil {
			tag := reflect.StructTag(strings.Trim(field.Tag.Value, "`"))
			name, fallback, _ := strings.Cut(tag.Get("env"), ",")
			if name != "" {
				r.settings[name] = cmp.Or(r.settings[name], strings.ReplaceAll(tag.Get("help"), "${default}", tag.Get("default")))
			}
			if fallback != "" {
				r.fallbackOf[fallback] = append(r.fallbackOf[fallback], "`"+name+"`")
			}
		}
	}
	return nil
}

func section(title string, rows map[string]string) string {
	var b strings.Builder
	fmt.Fprintf(&b, "\n## %s\n\n| Name | Description |\n|---|---|\n", title)
	for _, name := range slices.Sorted(maps.Keys(rows)) {
		fmt.Fprintf(&b, "| `%s` | %s |\n", name, strings.ReplaceAll(rows[name], "|", `\|`))
	}
	return b.String()
}
