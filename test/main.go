// Package test has the TestMain that all packages share, so that go test needs nothing from the Makefile.
package test

import (
	_ "embed"
	"flag"
	"fmt"
	"os"
	"regexp"
	"strings"
	"sync"

	"go.uber.org/goleak"
)

var (
	//go:embed long-tests.txt
	longTests string

	quick bool

	mu       sync.Mutex
	cleanups []func() error
)

// Main runs a package's tests and exits. It fails if a test leaves a goroutine behind.
//
// Without -run or -skip, Main runs the quick tier, which leaves out the tests in long-tests.txt. An empty -skip= runs
// every test. Property tests have a fixed seed, unless RAPID_SEED or -rapid.seed is given.
func Main(m goleak.TestingM) {
	flag.Parse()
	given := map[string]bool{}
	flag.Visit(func(f *flag.Flag) { given[f.Name] = true })
	if quick = !given["test.run"] && !given["test.skip"]; quick {
		names := regexp.MustCompile(`(?m)^Test\w+`).FindAllString(longTests, -1)
		_ = flag.Set("test.skip", "^("+strings.Join(names, "|")+")$") // The flag accepts any string.
	}
	if !given["rapid.seed"] && os.Getenv("RAPID_SEED") == "" {
		_ = flag.Set("rapid.seed", "1") // A package without property tests has no such flag.
	}
	goleak.VerifyTestMain(withCleanups{m})
}

// Quick reports whether this run is the quick tier.
func Quick() bool { return quick }

// AfterAll registers a function that [Main] calls after the last test. It is not called after a panic or a timeout.
func AfterAll(cleanup func() error) {
	mu.Lock()
	defer mu.Unlock()
	cleanups = append(cleanups, cleanup)
}

type withCleanups struct{ tests goleak.TestingM }

func (w withCleanups) Run() int {
	status := w.tests.Run()
	for _, cleanup := range cleanups {
		if err := cleanup(); err != nil {
			fmt.Fprintln(os.Stderr, "cleaning up after the tests:", err)
			status = max(status, 1)
		}
	}
	return status
}
