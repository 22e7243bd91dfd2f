package imports

import (
	"go/build/constraint"
	"io/fs"
	"os"
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"waybill/test/testfile"
)

// The linter silently ignores a file whose build tags it does not set.
func TestEveryBuildTagIsLinted(t *testing.T) {
	t.Parallel()
	configured := regexp.MustCompile(`build-tags: \[(.*)\]`).FindStringSubmatch(testfile.Read(t, "../../.golangci.yml"))
	require.NotNil(t, configured)
	commands := regexp.MustCompile(`\$\(LINT\) run .*--build-tags=(\S+) (.*)`).FindAllStringSubmatch(testfile.Read(t, "../../Makefile"), -1)
	buildLine := regexp.MustCompile(`(?m)^//go:build .*`)
	// The go command sets these tags itself, from the platform and the build mode.
	exempt := []string{"//go:build !linux", "//go:build race"}

	var unlinted []string
	require.NoError(t, fs.WalkDir(os.DirFS("../.."), ".", func(name string, entry fs.DirEntry, err error) error {
		if err == nil && entry.IsDir() && matches(".git bin run .../node_modules", name) {
			return fs.SkipDir
		}
		if err != nil || path.Ext(name) != ".go" {
			return err
		}
		line := buildLine.FindString(testfile.Read(t, "../../"+name))
		if line == "" || slices.Contains(exempt, line) {
			return nil
		}
		expr, err := constraint.Parse(line)
		require.NoError(t, err, name)
		builtWith := func(tags []string) bool {
			return expr.Eval(func(tag string) bool { return tag == "linux" || slices.Contains(tags, tag) })
		}
		linted := builtWith(strings.Split(configured[1], ", "))
		for _, command := range commands {
			linted = linted || builtWith(strings.Split(command[1], ",")) && matches(command[2], "./"+path.Dir(name))
		}
		if !linted {
			unlinted = append(unlinted, name)
		}
		return nil
	}))
	require.Empty(t, unlinted, "add the tags of these files to build-tags in .golangci.yml, or their packages to the Makefile's lint target")
}
