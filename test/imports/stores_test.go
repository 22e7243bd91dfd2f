package imports

import (
	"go/ast"
	"go/importer"
	"go/parser"
	"go/token"
	"go/types"
	"io"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// stores are the types that can write to the database without the rules of an operation's owner.
var stores = regexp.MustCompile(`^\*?(waybill/(outbox\.Outbox|outbox/(accountstate|fetch)\.Store|outbox/tracking\.Report|` +
	`outbox/(accept|purchase|revise|settle|maintenance)\.Service|reconcile/store\.(Store|DB)|` +
	`reconcile/evaluate\.(Service|Session))|github.com/jackc/pgx/v5(\.Conn|\.Tx|/pgxpool\.Pool))$`)

// wiring lists the files that open the database and build the owners, and the console's own store of sessions.
const wiring = "app/cli/api/open.go app/cli/api/serve.go app/cli/api/console.go app/cli/api/migrate.go " +
	"app/cli/reconcile/database.go app/console/session/..."

// TestInterfacesHaveNoStore checks types, because an interface imports a store's package for its records and errors.
func TestInterfacesHaveNoStore(t *testing.T) {
	t.Parallel()
	packages := goList(t, "-export", "-deps", "-json=ImportPath,Export,GoFiles,DepOnly", "./app/apicore", "./app/apidocs", "./app/console/...", "./app/grpcapi", "./app/httpapi", "./app/cli/api", "./app/cli/reconcile")
	fset := token.NewFileSet()
	config := types.Config{Importer: importer.ForCompiler(fset, "gc", func(path string) (io.ReadCloser, error) {
		return os.Open(packages[slices.IndexFunc(packages, func(p goPackage) bool { return p.ImportPath == path })].Export)
	})}
	info := types.Info{Types: map[ast.Expr]types.TypeAndValue{}}
	for _, p := range packages {
		if p.DepOnly {
			continue
		}
		var files []*ast.File
		for _, name := range p.GoFiles {
			file, err := parser.ParseFile(fset, filepath.Join("../..", strings.TrimPrefix(p.ImportPath, module), name), nil, parser.SkipObjectResolution)
			require.NoError(t, err)
			files = append(files, file)
		}
		_, err := config.Check(p.ImportPath, fset, files, &info)
		require.NoError(t, err)
	}
	wired := 0
	for expression, value := range info.Types {
		switch at := fset.Position(expression.Pos()); {
		case !stores.MatchString(types.Unalias(value.Type).String()):
		case matches(wiring, strings.TrimPrefix(at.Filename, "../../")):
			wired++
		default:
			t.Errorf("%s: %s is a %s; call the operation's owner instead", at, types.ExprString(expression), value.Type)
		}
	}
	require.NotZero(t, wired, "the check must recognise the stores in the wiring")
}
