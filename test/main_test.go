package test_test

import (
	"flag"
	"fmt"
	"os"
	"os/exec"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	_ "pgregory.net/rapid" // It defines -rapid.seed.

	"waybill/test"
)

// childEnv makes the test program print its settings instead of running tests.
const childEnv = "WAYBILL_TEST_CHILD"

func TestMain(m *testing.M) {
	if os.Getenv(childEnv) != "" {
		test.Main(child{})
	}
	test.Main(m)
}

type child struct{}

func (child) Run() int {
	var skipped []string
	for _, name := range []string{"TestChaos", "TestChaosWithALongerName"} {
		if skip := flag.Lookup("test.skip").Value.String(); skip != "" && regexp.MustCompile(skip).MatchString(name) {
			skipped = append(skipped, name)
		}
	}
	fmt.Printf("quick=%t skipped=%s seed=%s", test.Quick(), skipped, flag.Lookup("rapid.seed").Value)
	if os.Getenv(childEnv) == "leak" {
		go func() { select {} }()
	}
	return 0
}

func runChild(t *testing.T, args, env string) (string, error) {
	t.Helper()
	self, err := os.Executable()
	require.NoError(t, err)
	cmd := exec.CommandContext(t.Context(), self, strings.Fields(args)...)
	cmd.Env = strings.Fields(childEnv + "=1 " + env)
	out, err := cmd.CombinedOutput()
	return string(out), err
}

func TestDefaultsApplyUnlessOverridden(t *testing.T) {
	t.Parallel()
	for name, tc := range map[string]struct{ args, env, want string }{
		"Plain":        {want: "quick=true skipped=[TestChaos] seed=1"},
		"NamedTest":    {args: "-test.run=^TestChaos$", want: "quick=false skipped=[] seed=1"},
		"EmptySkip":    {args: "-test.skip=", want: "quick=false skipped=[] seed=1"},
		"SeedFlag":     {args: "-rapid.seed=7", want: "seed=7"},
		"SeedVariable": {env: "RAPID_SEED=0", want: "seed=0"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			out, err := runChild(t, tc.args, tc.env)
			require.NoError(t, err, out)
			require.Contains(t, out, tc.want)
		})
	}
}

func TestLeakedGoroutineFailsTheProgram(t *testing.T) {
	t.Parallel()
	out, err := runChild(t, "", childEnv+"=leak")
	require.Error(t, err)
	require.Contains(t, out, "found unexpected goroutines")
}
