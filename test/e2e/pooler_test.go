package e2e

import (
	"flag"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
)

// allPooled puts a pooler into every stack; see make pgbouncer.
var allPooled = flag.Bool("pooler", false, "run all programs behind PgBouncer in transaction mode")

// unpooled are the tests that a pooler cannot be put into, and why.
var unpooled = map[string]string{
	"TestChaos": "its programs reach Postgres by links of their own, which are its subject",
}

// leaveOutUnpooled takes the tests of unpooled out of the run, and says so.
func leaveOutUnpooled() error {
	skip := flag.Lookup("test.skip").Value.String()
	var patterns []string
	if skip != "" {
		patterns = append(patterns, skip)
	}
	for _, name := range slices.Sorted(maps.Keys(unpooled)) {
		fmt.Printf("left out behind a pooler: %s: %s\n", name, unpooled[name])
		patterns = append(patterns, "^"+regexp.QuoteMeta(name)+"$")
	}
	return flag.Set("test.skip", strings.Join(patterns, "|"))
}
