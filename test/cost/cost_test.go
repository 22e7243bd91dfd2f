package cost

import (
	"flag"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"waybill/test/rig"
	"waybill/test/testdb"
)

var smallHistory = flag.Int("cost.orders", 5000, "the orders in the smaller history, a multiple of 25")

// negligible is a cost that needs no comparison.
var negligible = cost{buffers: 150, rows: 500}

const maxPage, costPerRow = 501, 60

// lookupBuffers is the cost of finding a returned row by its key. A small table is cheaper, because its indexes are shallow.
const lookupBuffers = 5

// periodic stands in place of a request, for the statements that run without one.
const periodic = "periodic tasks"

func TestCostDoesNotGrowWithHistory(t *testing.T) {
	t.Parallel()
	bin := build(t)
	// Stale statistics are those of the installation's first day.
	for name, maintenance := range map[string]string{"FreshStatistics": `VACUUM ANALYZE`, "StaleStatistics": `VACUUM`} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			in := install(t, bin)
			in.age(*smallHistory, maintenance)
			requests := slices.Compact(slices.Sorted(slices.Values(append(in.apiRequests(), in.consoleRequests()...))))
			small := in.measure(requests)
			in.age(10**smallHistory, maintenance)
			in.compare(small, in.measure(requests))
		})
	}
	t.Run("FirstWave", func(t *testing.T) {
		t.Parallel()
		in := install(t, bin)
		in.age(*smallHistory, `VACUUM ANALYZE`)
		in.checkWave()
	})
}

func (in *installation) awaitIndex() {
	in.get("/console/orders?q=nothing") // A search indexes the newest orders at once.
	rig.Drain(in.t, "the search index", func() int {
		return testdb.Value[int](in.t, in.db, `SELECT count(*) - (SELECT count(*) FROM order_search) FROM label_intents`)
	})
}

// age adds history, and lets the periodic tasks catch up with it.
func (in *installation) age(orders int, maintenance string) {
	require.NoError(in.t, in.api.Terminate()) // Its search indexer would race with the history's own rows.
	in.growTo(orders)
	in.exec(maintenance)
	in.startAPI()
	require.NoError(in.t, in.runTasks().Terminate())
	in.exec(maintenance)
}

// measure returns the statements of each request.
func (in *installation) measure(requests []string) map[string][]statement {
	in.log.skip(in.t)
	require.NoError(in.t, in.api.Terminate()) // A new process has nothing cached, and runs its own tasks.
	in.startAPI()
	require.NoError(in.t, in.runTasks().Terminate())
	measured := map[string][]statement{periodic: in.log.take(in.t)}
	var served int
	for _, request := range requests {
		status := in.get(request).status
		require.Less(in.t, status, http.StatusInternalServerError, request)
		if measured[request] = in.log.take(in.t); status == http.StatusOK {
			served++
		}
	}
	require.Greater(in.t, served, len(requests)*3/4, "too many combinations of filters are refused")
	in.measureShopOrder(measured)
	return measured
}

// compare reports each statement that costs over twice as much in the larger history, with the requests that show it.
func (in *installation) compare(small, large map[string][]statement) {
	t := in.t
	before, returned := map[[2]string]cost{}, map[[2]string]int{}
	for request, statements := range small {
		for _, s := range statements {
			for _, key := range [][2]string{{request, s.SQL}, {"", s.SQL}} {
				before[key], returned[key] = before[key].atLeast(s.Plan.cost()), max(returned[key], int(s.Plan.Rows))
			}
		}
	}
	grown, distinct := map[string][]string{}, map[string]bool{}
	for _, request := range slices.Sorted(maps.Keys(large)) {
		for _, s := range large[request] {
			distinct[s.SQL] = true
			key := [2]string{request, s.SQL}
			if _, known := before[key]; !known { // A periodic statement has coincided with the request, or the request had nothing to read before.
				key[0] = ""
			}
			was := before[key]
			added := max(0, min(int(s.Plan.Rows), maxPage)-returned[key]) // A page that was not full before may cost more now.
			limit := negligible.atLeast(cost{2*was.buffers + costPerRow*added, 2*was.rows + costPerRow*added})
			limit.buffers = max(limit.buffers, negligible.buffers+lookupBuffers*min(int(s.Plan.Rows), maxPage))
			if now := s.Plan.cost(); !now.within(limit) && !excepted(request, s) && !in.wasCold(request, s, limit) {
				grown[s.SQL] = append(grown[s.SQL], fmt.Sprintf("%s: from %+v to %+v\n%s", request, was, now, s.Plan.scans()))
			}
		}
	}
	t.Logf("%d requests ran %d distinct statements", len(large)-1, len(distinct))
	for sql, cases := range grown {
		t.Errorf("%s%s", strings.Join(cases, ""), sql)
	}
}

// wasCold reports whether a statement exceeded only its limit of buffers, and keeps it when the request is repeated. A session's
// first call of a function reads the catalogs, and Postgres counts those buffers as the statement's.
func (in *installation) wasCold(request string, s statement, limit cost) bool {
	const catalogBuffers = 2000
	if request == periodic || !s.Plan.cost().within(cost{limit.buffers + catalogBuffers, limit.rows}) {
		return false
	}
	repeats := slices.DeleteFunc(in.repeat(request), func(r statement) bool { return r.SQL != s.SQL })
	return len(repeats) > 0 && !slices.ContainsFunc(repeats, func(r statement) bool { return !r.Plan.cost().within(limit) })
}

// repeat returns the statements of a further run of a request. The requests of measureShopOrder have names instead of paths,
// and need another order.
func (in *installation) repeat(request string) []statement {
	if strings.HasPrefix(request, "/") {
		in.get(request)
		return in.log.take(in.t)
	}
	measured := map[string][]statement{}
	in.measureShopOrder(measured)
	return measured[request]
}

// checkWave sends the morning's first wave, while the statistics say that the queues are empty. A statement may read
// the whole wave, but not once for each of its orders.
func (in *installation) checkWave() {
	const wave = 1500
	in.exec(`TRUNCATE river_job; DELETE FROM pg_statistic WHERE starelid = 'river_job'::regclass`)
	in.exec(`VACUUM river_job`)
	for n := range wave {
		if n == 7 {
			in.exec(`DELETE FROM river_job`)
			in.exec(`REINDEX INDEX CONCURRENTLY river_job_pkey`) // River does this each midnight.
			require.Equal(in.t, "1 0", testdb.Value[string](in.t, in.db, `SELECT relpages || ' ' || reltuples FROM pg_class WHERE relname = 'river_job'`))
			in.log.skip(in.t)
		}
		r := in.order(100_000+n, []string{"sim", "primary"}[n%2]) // The sample has paused primary.
		require.Equal(in.t, http.StatusAccepted, r.status, r.body)
	}
	in.runTasks()
	rig.Drain(in.t, "the wave", func() int {
		return testdb.Value[int](in.t, in.db, `
			SELECT count(*) FROM label_intents WHERE order_id BETWEEN 100000 AND 200000 AND carrier = 'sim' AND finished_at IS NULL`)
	})
	reported := map[string]bool{}
	for _, s := range in.log.take(in.t) {
		if c := s.Plan.cost(); !c.within(cost{20 * wave, 20 * wave}) && !excepted(periodic, s) && !reported[s.SQL] {
			reported[s.SQL] = true
			in.t.Errorf("the wave: %+v\n%s%s", c, s.Plan.scans(), s.SQL)
		}
	}
}
