//go:build compat

package compat

import (
	"fmt"
	"go/importer"
	"go/token"
	"go/types"
	"io"
	"os"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// TestMovedTypes covers types that became aliases into another package, which apidiff compares by name only.
func TestMovedTypes(t *testing.T) {
	t.Parallel()
	before := exportedTypes(t, released)
	require.NotEmpty(t, before)
	for name, now := range exportedTypes(t, current) {
		if old := before[name]; old != nil && now.IsAlias() {
			require.Subset(t, typeFacts(now.Type()), typeFacts(old.Type()), name)
		}
	}
}

func exportedTypes(t *testing.T, tree string) map[string]*types.TypeName {
	t.Helper()
	found := map[string]*types.TypeName{}
	for line := range strings.Lines(tool(t, tree, "go", "list", "-export", "-f", "{{.ImportPath}} {{.Export}}", "./...")) {
		path, file, compiled := strings.Cut(strings.TrimSpace(line), " ")
		if !compiled || strings.Contains(path, "/internal/") {
			continue
		}
		pkg, err := importer.ForCompiler(token.NewFileSet(), "gc", func(string) (io.ReadCloser, error) { return os.Open(file) }).Import(path)
		require.NoError(t, err)
		for _, name := range pkg.Scope().Names() {
			if object, ok := pkg.Scope().Lookup(name).(*types.TypeName); ok && object.Exported() {
				found[path+"."+name] = object
			}
		}
	}
	return found
}

// typeFacts lists what a program can rely on, without package names.
func typeFacts(of types.Type) []string {
	spell := func(t types.Type) string { return types.TypeString(t, func(*types.Package) string { return "" }) }
	var facts []string
	if types.Comparable(of) {
		facts = append(facts, "comparable")
	}
	if s, ok := of.Underlying().(*types.Struct); ok {
		for field := range s.Fields() {
			if field.Exported() {
				facts = append(facts, field.Name()+" "+spell(field.Type()))
			}
		}
	} else {
		facts = append(facts, spell(of.Underlying()))
	}
	for receiver, t := range map[string]types.Type{"value": of, "pointer": types.NewPointer(of)} {
		for method := range types.NewMethodSet(t).Methods() {
			if method.Obj().Exported() {
				facts = append(facts, fmt.Sprintln(receiver, method.Obj().Name(), spell(method.Type())))
			}
		}
	}
	return facts
}
