//go:build faultinject

package crash

import (
	"flag"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"waybill/carrier"
	"waybill/test"
)

func TestMain(m *testing.M) { test.Main(m) }

var (
	full = flag.Bool("full", false, "every script, every way, every hit, and all ordered pairs of deaths")
	only = flag.String("cell", "", "only the cells whose name matches this regular expression, to see one fail again")
)

// picked returns the cells that -cell selects. A pattern that matches none only counts them.
func picked(t *testing.T, cells []cell) []cell {
	t.Helper()
	t.Logf("%d cells in all", len(cells))
	wanted := regexp.MustCompile(*only)
	return slices.DeleteFunc(cells, func(c cell) bool { return !wanted.MatchString(c.String()) })
}

// theatre is where cells are played, as many at once as it has stages. A new stage costs more than ten stories: every
// session plans each statement anew.
type theatre []*stage // They wait for Postgres more than they compute.

func newTheatre(t *testing.T, stages int) *theatre {
	t.Helper()
	th := make(theatre, stages)
	for i := range th {
		th[i] = newStage(t)
	}
	return &th
}

// playAll plays cells and returns what they showed; those that failed, fail the test.
func (th *theatre) playAll(t *testing.T, cells []cell) []outcome {
	t.Helper()
	queue := make(chan int)
	outcomes := make([]outcome, len(cells))
	var playing sync.WaitGroup
	for _, st := range *th {
		playing.Go(func() {
			for i := range queue {
				outcomes[i] = st.playUntilBroken(cells[i])
			}
		})
	}
	for i := range cells {
		if i > 0 && i%1000 == 0 {
			t.Logf("%d of %d cells are played", i, len(cells))
		}
		queue <- i
	}
	close(queue)
	playing.Wait()
	for i, o := range outcomes {
		if o.failure != "" {
			t.Errorf("cell %d, %s: %s", i, o.cell, o.failure)
		}
		if !o.broken {
			t.Errorf("cell %d, %s: nothing was broken", i, o.cell)
		}
	}
	return outcomes
}

// hits are the moments of a story, in order; with every repetition of a point or only the first.
func hits(points []string, all bool) []hit {
	counts := map[string]int{}
	var found []hit
	for _, p := range points {
		counts[p]++
		if all || counts[p] == 1 {
			found = append(found, hit{p, counts[p]})
		}
	}
	return found
}

// TestEveryPoint breaks every story at every point in every way.
func TestEveryPoint(t *testing.T) {
	t.Parallel()
	began := time.Now()
	var whole []cell
	for class := range classes {
		for name, sc := range scenarios {
			if *full && sc.caps == nil || sc.quickClass == class {
				whole = append(whole, cell{class: class, script: name, way: way{name: "unbroken"}})
			}
		}
		for script := range scripts {
			if *full || script == hard[class] {
				whole = append(whole, cell{class: class, script: script, way: way{name: "unbroken"}})
			}
		}
	}
	var cells []cell
	reached := map[string]bool{}
	stages := 2
	if *full {
		stages = 5 // This test outlasts the others.
	}
	th := newTheatre(t, stages)
	for _, o := range th.playAll(t, whole) {
		hardest := o.cell.script == hard[o.cell.class]
		sc, varied := scenarios[o.cell.script]
		for _, h := range hits(o.first, *full && (hardest || varied && sc.quickClass == o.cell.class)) {
			reached[h.point] = true
			if varied && !sc.covers(h) || !varied && h.dispatches() {
				continue
			}
			if varied || !h.alike() || hardest && h.n == 1 { // Once in each class says all of them.
				cells = append(cells, broken(o.cell, h)...)
			}
		}
	}
	outcomes := th.playAll(t, picked(t, cells))
	if *only == "" {
		requireAll(t, reached, outcomes)
	}
	t.Logf("%d points; %d stories unbroken, %d broken once:\n%sin %s",
		len(reached), len(whole), len(outcomes), table(outcomes), time.Since(began).Round(time.Second))
}

// broken are the cells of one moment of a story.
func broken(unbroken cell, h hit) []cell {
	all := ways
	if strings.HasSuffix(h.point, ".before_commit") {
		all = slices.Concat(ways, cuts)
	}
	var cells []cell
	for _, w := range all {
		c := unbroken
		c.hit, c.way = h, w
		if c.chosen() {
			cells = append(cells, c)
		}
	}
	return cells
}

// requireAll is the proof that nothing was left out: the points in the code are those that were
// reached, and those at which a process died.
func requireAll(t *testing.T, reached map[string]bool, outcomes []outcome) {
	t.Helper()
	killed := map[string]bool{}
	for _, o := range outcomes {
		if o.broken && o.cell.way.name == death.name {
			killed[o.cell.hit.point] = true
		}
	}
	// The archiver is killed in test/e2e, where DuckDB checks its files.
	inCode := slices.DeleteFunc(pointsInCode(t), func(point string) bool { return strings.HasPrefix(point, "archive.") })
	require.Equal(t, inCode, slices.Sorted(maps.Keys(reached)), "points in the code, points reached")
	require.Equal(t, inCode, slices.Sorted(maps.Keys(killed)), "points in the code, points killed at")
}

// worst are the points around which a death leaves the most to others; their pairs are always played.
var worst = []string{"accept.after_commit", "claim.after_commit", "call.after_answer", "record.after_commit", "complete.before_commit"}

// TestEveryPairOfDeaths: whoever recovers from a death dies too, at every point that it reaches.
func TestEveryPairOfDeaths(t *testing.T) {
	t.Parallel()
	began := time.Now()
	var whole []cell
	for class, script := range hard {
		whole = append(whole, cell{class: class, script: script, way: way{name: "unbroken"}})
	}
	chosen := func(h hit) bool {
		if h.dispatches() || h.beforeBegin() {
			return false
		}
		return *full || slices.Contains(worst, h.point)
	}
	outcomes := playPairs(t, whole, death, chosen)
	t.Logf("%d ordered pairs of deaths:\n%sin %s", len(outcomes), table(outcomes), time.Since(began).Round(time.Second))
}

// TestSleepersMeet: a process sleeps beyond its lease; another takes over, and while that is held up in
// the middle of its own attempt, the first wakes and goes on.
func TestSleepersMeet(t *testing.T) {
	t.Parallel()
	began := time.Now()
	var whole []cell
	for class := range classes {
		for _, script := range []string{"Never", "Lost", "Refused", "Deferred"} {
			whole = append(whole, cell{class: class, script: script, way: way{name: "unbroken"}})
		}
	}
	chosen := func(h hit) bool {
		if *full {
			return slices.Contains([]string{"claim", "look_up", "record", "call", "complete"}, h.event())
		}
		return h.event() == "call"
	}
	outcomes := playPairs(t, whole, crossed, chosen)
	t.Logf("%d ordered pairs of sleepers:\n%sin %s", len(outcomes), table(outcomes), time.Since(began).Round(time.Second))
}

// TestSearchesMeet breaks a search twice: with two deaths, and with two pauses that overlap.
func TestSearchesMeet(t *testing.T) {
	t.Parallel()
	began := time.Now()
	var whole []cell
	for _, script := range []string{"Found", "Replaced"} {
		whole = append(whole, cell{class: carrier.Blind, script: script, way: way{name: "unbroken"}})
	}
	chosen := func(h hit) bool {
		if *full {
			return slices.Contains([]string{"claim", "call", "complete", "search"}, h.event())
		}
		return h.point == "call.after_answer" || h.point == "search.after_answer"
	}
	outcomes := slices.Concat(playPairs(t, whole, death, chosen), playPairs(t, whole, crossed, chosen))
	t.Logf("%d ordered pairs around searches:\n%sin %s", len(outcomes), table(outcomes), time.Since(began).Round(time.Second))
}

// TestDispatchersMeet breaks the dispatcher twice: with two deaths, and with two pauses that overlap.
func TestDispatchersMeet(t *testing.T) {
	t.Parallel()
	began := time.Now()
	var whole []cell
	for _, script := range []string{"Parked", "Reserved", "Returned"} {
		whole = append(whole, cell{class: scenarios[script].quickClass, script: script, way: way{name: "unbroken"}})
	}
	chosen := func(h hit) bool {
		if h.point == "route.after_commit" || h.point == "release.before_commit" {
			return true
		}
		return *full && (h.point == "call.after_answer" || h.dispatches() && !h.beforeBegin())
	}
	outcomes := slices.Concat(playPairs(t, whole, death, chosen), playPairs(t, whole, crossed, chosen))
	t.Logf("%d ordered pairs around the dispatcher:\n%sin %s", len(outcomes), table(outcomes), time.Since(began).Round(time.Second))
}

// TestManifestersMeet breaks a manifest twice: with two deaths, and with two pauses that overlap.
func TestManifestersMeet(t *testing.T) {
	t.Parallel()
	began := time.Now()
	var whole []cell
	for _, script := range []string{"ManifestLost", "ManifestNever"} {
		whole = append(whole, cell{class: scenarios[script].quickClass, script: script, way: way{name: "unbroken"}})
	}
	chosen := func(h hit) bool {
		return h.event() == "manifest" || *full && slices.Contains(manifestEvents, h.event()) && !h.beforeBegin()
	}
	outcomes := slices.Concat(playPairs(t, whole, death, chosen), playPairs(t, whole, crossed, chosen))
	t.Logf("%d ordered pairs around manifests:\n%sin %s", len(outcomes), table(outcomes), time.Since(began).Round(time.Second))
}

// playPairs breaks stories at every chosen moment, and whoever recovers at every chosen moment too.
func playPairs(t *testing.T, whole []cell, w way, chosen func(hit) bool) []outcome {
	t.Helper()
	var singles []cell
	th := newTheatre(t, 2)
	for _, o := range th.playAll(t, whole) {
		for _, h := range hits(o.first, false) {
			if chosen(h) {
				c := o.cell
				c.hit, c.way = h, w
				if c.promised() {
					singles = append(singles, c)
				}
			}
		}
	}
	var pairs []cell
	for _, o := range th.playAll(t, singles) {
		for _, h := range hits(o.second, false) {
			// One class stands for all where neither event knows of classes.
			if chosen(h) && (o.cell.class == carrier.Blind || !h.alike() || !o.cell.hit.alike()) {
				c := o.cell
				c.second = &h
				pairs = append(pairs, c)
			}
		}
	}
	return th.playAll(t, picked(t, pairs))
}

// table counts cells by way and class.
func table(outcomes []outcome) string {
	counts := map[string]map[carrier.Class]int{}
	for _, o := range outcomes {
		if counts[o.cell.way.name] == nil {
			counts[o.cell.way.name] = map[carrier.Class]int{}
		}
		counts[o.cell.way.name][o.cell.class]++
	}
	var text strings.Builder
	row := func(cells ...any) { fmt.Fprintf(&text, "%-36s %7v %7v %7v\n", cells...) }
	row("way", "keyed", "lookup", "blind")
	for _, w := range slices.Concat(ways, cuts, []way{crossed}) {
		if n := counts[w.name]; n != nil {
			row(w.name, n[carrier.Keyed], n[carrier.ByLookup], n[carrier.Blind])
		}
	}
	return text.String()
}
