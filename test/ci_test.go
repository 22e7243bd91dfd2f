package test_test

import (
	"os"
	"os/exec"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"waybill/test/testfile"
)

// goTest is a go test command of a suite.
type goTest struct {
	packages []string
	run      *regexp.Regexp
}

func (c goTest) runs(dir, test string) bool {
	return c.run.MatchString(test) && slices.ContainsFunc(c.packages, func(pattern string) bool {
		parent, recursive := strings.CutSuffix(pattern, "...")
		return strings.TrimSuffix(pattern, "/") == "./"+dir || recursive && strings.HasPrefix("./"+dir+"/", parent)
	})
}

// planned returns the commands that test-long and test-race would run as a part of the given suites.
func planned(t *testing.T, suites string, variables ...string) (commands []goTest) {
	t.Helper()
	targets := slices.DeleteFunc(strings.Fields(suites), func(suite string) bool { return suite != "test-long" && suite != "test-race" })
	// The empty PREVIOUS_TREE keeps make from building the previous release, which it would do even in a dry run.
	args := slices.Concat([]string{"-C", "..", "--dry-run", "PREVIOUS_TREE=", "ALL_SUITES=" + suites}, variables, targets)
	cmd := exec.CommandContext(t.Context(), "make", args...)
	cmd.Env = []string{"PATH=" + os.Getenv("PATH"), "HOME=" + os.Getenv("HOME")} // An outer make exports its own variables.
	out, err := cmd.CombinedOutput()
	require.NoError(t, err, "%s", out)
	for _, match := range regexp.MustCompile(`(?m) -skip= (?:-run '(.*)')?(.*)`).FindAllStringSubmatch(string(out), -1) {
		commands = append(commands, goTest{strings.Fields(match[2]), regexp.MustCompile(match[1])})
	}
	return commands
}

// A long test must not be lost between test-long and test-race, each of which leaves some packages to the other.
func TestEachLongTestRunsOnce(t *testing.T) {
	t.Parallel()
	var ci []string
	var ciSuites string
	for _, match := range regexp.MustCompile(`(?m)^\t([A-Z]+)='(.*)'$`).FindAllStringSubmatch(testfile.Read(t, "../.ci/run"), -1) {
		if ci = append(ci, match[1]+"="+match[2]); match[1] == "SUITES" {
			ciSuites = match[2]
		}
	}
	tests, long := declarations(t, os.DirFS("..")), entries(testfile.Read(t, "long-tests.txt"))
	for name, tc := range map[string]struct {
		suites    string
		variables []string
		leftOut   string
	}{
		"CI":                  {suites: ciSuites, variables: ci, leftOut: "test/e2e"},
		"TestLong":            {suites: "test-long"},
		"TestAll":             {suites: "test-race test-long"},
		"TestAllWithPackages": {suites: "test-race test-long", variables: []string{"PACKAGES=./webhook"}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			commands := planned(t, tc.suites, tc.variables...)
			wrong := map[string]int{}
			for _, test := range long {
				for _, d := range tests[test] {
					runs := len(slices.DeleteFunc(slices.Clone(commands), func(c goTest) bool { return !c.runs(d.dir, test) }))
					if leftOut := d.dir == tc.leftOut; leftOut && runs != 0 || !leftOut && runs != 1 {
						wrong[d.dir] = runs
					}
				}
			}
			require.Empty(t, wrong, "the number of commands that run the long tests of each package")
		})
	}
}
