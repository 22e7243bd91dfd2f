//go:build compat

package compat

import (
	"go/ast"
	"go/importer"
	"go/parser"
	"go/token"
	"go/types"
	"io"
	"maps"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func testExportedGo(t *testing.T, released string) {
	exports := filepath.Join(t.TempDir(), "released")
	tool(t, released, os.Getenv("APIDIFF"), "-m", "-w", exports, "waybill")
	report := tool(t, current, os.Getenv("APIDIFF"), "-m", "-incompatible", exports, "waybill")

	// apidiff reports every use of a type that moved behind an alias, so compareAPI judges type changes.
	const typeChanged = `: changed from `
	before := exportedObjects(t, released)
	require.NotEmpty(t, before)
	requireOnlyAllowed(t, released, "apidiff", typeChanged, report+strings.Join(compareAPI(before, exportedObjects(t, current)), "\n"))
}

// exportedObjects returns the exported declarations of a tree's public packages, by qualified name.
func exportedObjects(t *testing.T, tree string) map[string]types.Object {
	t.Helper()
	found := map[string]types.Object{}
	for line := range strings.Lines(tool(t, tree, "go", "list", "-export", "-f", `{{if ne .Name "main"}}{{.ImportPath}} {{.Export}}{{end}}`, "./...")) {
		path, file, compiled := strings.Cut(strings.TrimSpace(line), " ")
		if !compiled || strings.Contains(path+"/", "/internal/") {
			continue
		}
		pkg, err := importer.ForCompiler(token.NewFileSet(), "gc", func(string) (io.ReadCloser, error) { return os.Open(file) }).Import(path)
		require.NoError(t, err)
		maps.Copy(found, exportsOf(pkg))
	}
	return found
}

func exportsOf(pkg *types.Package) map[string]types.Object {
	found := map[string]types.Object{}
	for _, name := range pkg.Scope().Names() {
		if token.IsExported(name) {
			found[pkg.Path()+"."+name] = pkg.Scope().Lookup(name)
		}
	}
	return found
}

func TestCompareAPI(t *testing.T) {
	t.Parallel()
	const before = `type T struct{ base; N int; Next *T }; type base struct{ B bool }; func (T) M(a ...int) {}
		type I interface{ Do(T) }; func F(map[string][]T) {}; const C = 1; var V int`
	const moved = `type T = u; type u struct{ B bool; N int; Next *u; Added int }; func (u) M(b ...int) {}
		type I = j; type j interface{ Do(u) }; func F(map[string][]u) {}; type other u; const C = 1; var V int`
	load := func(source string) map[string]types.Object {
		files := token.NewFileSet()
		file, err := parser.ParseFile(files, "", "package p; "+source, 0)
		require.NoError(t, err)
		pkg, err := new(types.Config).Check("waybill/p", files, []*ast.File{file}, nil)
		require.NoError(t, err)
		return exportsOf(pkg)
	}
	require.Empty(t, compareAPI(load(before), load(moved)))
	for from, to := range map[string]string{
		"N int": "N int64", "B bool;": "", "Added int": "Added []int", "(u) M": "(*u) M", "...int": "[]int",
		"Do(u)": "Do(u); more()", "Next *u": "Next *other", "[string]": "[int]", "func F": "func G",
		"C = 1": "C = 2", "var V int": "const V int = 0",
	} {
		require.NotEmpty(t, compareAPI(load(before), load(strings.Replace(moved, from, to, 1))), "%s became %s", from, to)
	}
}
