package e2e

import (
	"context"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"waybill/test"
	"waybill/test/rig"
)

// binaries is the folder of the programs under test, built once for all tests.
var binaries string

func TestMain(m *testing.M) {
	rig.SetParallel(6)
	flag.Parse()
	if *allPooled {
		if err := leaveOutUnpooled(); err != nil {
			fmt.Fprintln(os.Stderr, "e2e:", err)
			os.Exit(1)
		}
	}
	if err := buildPrograms(); err != nil {
		fmt.Fprintln(os.Stderr, "e2e:", err)
		os.Exit(1)
	}
	test.Main(m)
}

// buildPrograms keeps the programs under bin/, so that Go links them again only when their source has changed.
// Each set of build flags has its own directory.
func buildPrograms() (err error) {
	if binaries, err = filepath.Abs("../../bin/e2e" + strings.Join(buildFlags(), "")); err != nil {
		return err
	}
	return build(binaries+"/", "./cmd/api", "./cmd/worker", "./cmd/carriersim", "./client/example", "./examples/kafkaconsumer")
}

// buildFlags builds the programs as the tests themselves were built.
func buildFlags() []string {
	if raceEnabled {
		return append([]string{"-race"}, buildTags...)
	}
	return buildTags
}

// build builds packages of this checkout. It omits debug information, which doubles the link time, and the commit, which
// would force a link after each commit.
func build(output string, args ...string) error {
	args = slices.Concat([]string{"build", "-C", "../..", "-buildvcs=false", "-ldflags", "-s -w", "-o", output}, buildFlags(), args)
	if out, err := exec.CommandContext(context.Background(), "go", args...).CombinedOutput(); err != nil {
		return fmt.Errorf("building %s: %w\n%s", output, err, out)
	}
	return nil
}
