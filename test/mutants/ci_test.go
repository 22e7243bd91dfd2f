package mutants_test

import (
	"go/build"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"waybill/test/testfile"
)

// CI runs every test without a build tag, except the long tests of test/e2e. TestEachLongTestRunsOnce in package test checks that.
func TestCIRunsTheTestOfEveryMutant(t *testing.T) {
	t.Parallel()
	long := strings.Split(testfile.Read(t, "../long-tests.txt"), "\n")
	untagged := map[string]string{}
	for _, m := range table {
		if _, read := untagged[m.pkg]; !read {
			untagged[m.pkg] = untaggedTests(t, m.pkg)
		}
		name, _, _ := strings.Cut(m.red, "/")
		if !strings.Contains(untagged[m.pkg], "func "+name+"(") || m.pkg == "./test/e2e" && slices.Contains(long, name) {
			t.Errorf("%q needs %s in %s, which CI does not run", m.name, name, m.pkg)
		}
	}
}

// untaggedTests returns the source of a package's test files that need no build tag.
func untaggedTests(t *testing.T, dir string) string {
	t.Helper()
	pkg, err := build.ImportDir(filepath.Join(module, dir), 0)
	require.NoError(t, err, "CI builds %s without tags", dir)
	var source strings.Builder
	for _, file := range slices.Concat(pkg.TestGoFiles, pkg.XTestGoFiles) {
		source.WriteString(testfile.Read(t, filepath.Join(pkg.Dir, file)))
	}
	return source.String()
}
