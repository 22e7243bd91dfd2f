package imports

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// Besides checking for leaked goroutines, test.Main selects the quick tier and removes the private Postgres.
func TestEveryPackageLooksForLeaks(t *testing.T) {
	t.Parallel()
	packages := list(t)
	require.NotEmpty(t, packages)
	var careless []string
	for _, p := range packages {
		dir := filepath.Join("../..", strings.TrimPrefix(p.ImportPath, module))
		tests, err := filepath.Glob(filepath.Join(dir, "*_test.go"))
		require.NoError(t, err)
		looks := len(tests) == 0
		for _, name := range tests {
			text, err := os.ReadFile(name)
			require.NoError(t, err)
			looks = looks || strings.Contains(string(text), "\nfunc TestMain(") && strings.Contains(string(text), "test.Main(")
		}
		if !looks {
			careless = append(careless, p.ImportPath)
		}
	}
	require.Empty(t, careless, "each needs a TestMain that calls test.Main, from waybill/test")
}
