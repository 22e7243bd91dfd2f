package test_test

import (
	"fmt"
	"go/build"
	"io"
	"io/fs"
	"os"
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/stretchr/testify/require"

	"waybill/test/testfile"
)

// declaration is a top-level test function.
type declaration struct {
	dir string

	// plain is false if the test needs a build tag or belongs to another module. make test-long does not build such a test.
	plain bool
}

var testFunc = regexp.MustCompile(`(?m)^func (Test\w+)\(\w+ \*testing\.T\)`)

// declarations returns the tests of a source tree by name.
func declarations(t *testing.T, tree fs.FS) map[string][]declaration {
	t.Helper()
	linux := build.Default
	linux.GOOS, linux.JoinPath = "linux", path.Join
	linux.OpenFile = func(name string) (io.ReadCloser, error) { return tree.Open(name) }
	inNestedModule := func(dir string) bool {
		for ; dir != "."; dir = path.Dir(dir) {
			if _, err := fs.Stat(tree, dir+"/go.mod"); err == nil {
				return true
			}
		}
		return false
	}
	tests := map[string][]declaration{}
	require.NoError(t, fs.WalkDir(tree, ".", func(name string, entry fs.DirEntry, err error) error {
		if err == nil && (slices.Contains([]string{".git", "bin", "dist", "run"}, name) || entry.Name() == "node_modules") && entry.IsDir() {
			return fs.SkipDir
		}
		if err != nil || !strings.HasSuffix(name, "_test.go") {
			return err
		}
		source, err := fs.ReadFile(tree, name)
		require.NoError(t, err)
		dir := path.Dir(name)
		built, err := linux.MatchFile(dir, entry.Name())
		require.NoError(t, err)
		for _, match := range testFunc.FindAllSubmatch(source, -1) {
			tests[string(match[1])] = append(tests[string(match[1])], declaration{dir, built && !inNestedModule(dir)})
		}
		return nil
	}))
	return tests
}

// entries returns the lines of a list that are neither empty nor comments.
func entries(list string) []string {
	return slices.DeleteFunc(strings.Split(list, "\n"), func(line string) bool { return line == "" || line[0] == '#' })
}

// listProblems describes each entry that does not name exactly one test that make test-long can run.
func listProblems(list string, tests map[string][]declaration) (problems []string) {
	seen := map[string]bool{}
	for _, name := range entries(list) {
		var dirs []string
		for _, d := range tests[name] {
			dirs = append(dirs, d.dir)
		}
		slices.Sort(dirs)
		switch dirs = slices.Compact(dirs); {
		case seen[name]:
			problems = append(problems, fmt.Sprintf("%q is listed twice", name))
		case len(dirs) == 0:
			problems = append(problems, fmt.Sprintf("%q is not the name of a top-level test", name))
		case len(dirs) > 1:
			problems = append(problems, fmt.Sprintf("%q is in the packages %s: rename all but one", name, strings.Join(dirs, ", ")))
		case !slices.ContainsFunc(tests[name], func(d declaration) bool { return d.plain }):
			problems = append(problems, fmt.Sprintf("%q needs a build tag or another module, so make test-long cannot run it", name))
		}
		seen[name] = true
	}
	return problems
}

func TestEachLongTestIsInOnePackage(t *testing.T) {
	t.Parallel()
	for _, problem := range listProblems(testfile.Read(t, "long-tests.txt"), declarations(t, os.DirFS(".."))) {
		t.Error("long-tests.txt:", problem)
	}
}

func TestWrongEntriesAreReported(t *testing.T) {
	t.Parallel()
	file := func(header string, names ...string) *fstest.MapFile {
		source := header + "package p\n\nfunc TestMain(m *testing.M) {}\n"
		for _, name := range names {
			source += "func " + name + "(t *testing.T) {}\n"
		}
		return &fstest.MapFile{Data: []byte(source)}
	}
	tests := declarations(t, fstest.MapFS{
		"a/a_test.go":       file("", "TestOne", "TestOneMore", "TestShared", "TestAlsoTagged"),
		"a/a_linux_test.go": file("", "TestLinux"),
		"a/a_other_test.go": file("//go:build !linux\n\n", "TestLinux"),
		"b/b_test.go":       file("", "TestShared"),
		"c/c_test.go":       file("//go:build compat\n\n", "TestTagged", "TestAlsoTagged"),
		"d/go.mod":          {},
		"d/e/e_test.go":     file("", "TestNested"),
	})
	require.Empty(t, listProblems("# A comment.\n\nTestOne\nTestLinux\n", tests))
	for list, want := range map[string]string{
		"TestGone":         "is not the name of a top-level test",
		"TestMain":         "is not the name of a top-level test",
		"TestOne/Subtest":  "is not the name of a top-level test",
		"TestOne.*":        "is not the name of a top-level test",
		" TestOne":         "is not the name of a top-level test",
		"TestOne\nTestOne": "is listed twice",
		"TestShared":       "is in the packages a, b",
		"TestAlsoTagged":   "is in the packages a, c",
		"TestTagged":       "needs a build tag or another module",
		"TestNested":       "needs a build tag or another module",
	} {
		problems := listProblems(list, tests)
		require.Len(t, problems, 1, list)
		require.Contains(t, problems[0], want, list)
	}
}
