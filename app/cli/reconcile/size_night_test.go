//go:build size

package reconcile

import (
	"bufio"
	"context"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/stretchr/testify/require"

	"waybill/test/testdb"
)

var sizeParcels = flag.Int("size.parcels", 1_000_000, "the labels and billed parcels of TestLargeNight")

// TestLargeNight measures the nights of one UPS account, with this build and with the previous release. It asserts only the
// amounts. It reads the CPU time of the whole server, so it must run alone.
func TestLargeNight(t *testing.T) {
	t.Parallel()
	current := filepath.Join(t.TempDir(), "reconcile")
	out, err := exec.CommandContext(t.Context(), "go", "build", "-o", current, "waybill/cmd/reconcile").CombinedOutput()
	require.NoError(t, err, string(out))
	now := setup(t).playLargeNights(current)
	previous := os.Getenv("PREVIOUS_RELEASE")
	if previous == "" {
		return
	}
	for i, before := range setup(t).playLargeNights(filepath.Join(previous, "bin", "reconcile")) {
		t.Logf("%-14s %.3f times the previous release's CPU time", before.what, (now[i].process+now[i].postgres).Seconds()/(before.process+before.postgres).Seconds())
	}
}

func (b *bundle) playLargeNights(binary string) (costs []commandCost) {
	parcels, config := *sizeParcels, "--config="+b.nightlyConfig("")
	night := func(what, day string) {
		costs = append(costs, b.cost(binary, what, "nightly", config, "--as-of="+day))
	}
	b.buyFromUPS(parcels + 1)
	b.writeUPS("U0", "2015-03-02", parcels+1, parcels+1, "90.00")
	night("new labels", "2015-03-02")
	night("idle night", "2015-03-03")
	require.Contains(b.t, b.reported("2015-03-03/ups/accruals.csv"), fmt.Sprintf(",USD,%d,%d.00,", parcels, 15*parcels))
	finding := testdb.Value[string](b.t, b.pool, `SELECT finding_id FROM findings`)
	costs = append(costs, b.cost(binary, "one credit", "credits", "record", finding, "--amount=1.00", "--date=2015-03-03", "--reference=R1", "--actor=clerk"))

	cents := b.writeUPS("U1", "2015-03-07", 1, parcels, "10.00")
	night("billed night", "2015-03-07")
	require.Equal(b.t, cents, testdb.Value[int64](b.t, b.pool, `SELECT sum(cents)::bigint FROM invoice_totals WHERE invoice_no <> 'U0' AND foots`))
	require.Equal(b.t, 1, strings.Count(b.reported("2015-03-07/ups/accruals.csv"), "\n"), "nothing is accrued")
	require.NoError(b.t, os.RemoveAll(b.in))
	return costs
}

// upsNumber spreads consecutive orders over the index, as several warehouses do.
func upsNumber(n int) string { return fmt.Sprintf("1Z5100010%09d", n*7919%100_000_007) }

// buyFromUPS stores labels of 15.00, with their intents, calls and completed keys.
func (b *bundle) buyFromUPS(labels int) {
	b.exec(`
		WITH orders AS (
			SELECT n, '1Z5100010' || lpad((n * 7919 % 100000007)::text, 9, '0') AS number, 'key-' || n AS key, 'WB' || n AS reference,
				lpad(to_hex(n), 32, '0')::uuid AS id, timestamptz '2015-03-02Z' + n * interval '23 hours' / $1::bigint AS at
			FROM generate_series(1, $1::bigint) AS n
		), intents AS (
			INSERT INTO label_intents (intent_id, caller_id, idem_key, request_hash, request_id, order_id, parcel_no, label_version, carrier,
				reference, request, state, label_id, created_at, finished_at)
			SELECT id, 'shop', key, sha256(''), 'r', n, 1, 1, 'ups', reference, '{}', 'purchased', id, at, at FROM orders
		), bought AS (
			INSERT INTO labels (label_id, intent_id, caller_id, order_id, parcel_no, label_version, carrier, account, service, tracking_no,
				cost_cents, currency, label_format, created_by_key, carrier_key, reference, carrier_label_id, learned_by, bought_at)
			SELECT id, id, 'shop', n, 1, 1, 'ups', '510001', 'ground', number, 1500, 'USD', 'pdf', key, key, reference, number, 'call', at FROM orders
		), calls AS (
			INSERT INTO carrier_calls (intent_id, kind, outcome, reason, carrier_label_id, tracking_no, recorded_at)
			SELECT id, 'buy', 'bought', 'bought_at_once', number, number, at FROM orders
		)
		INSERT INTO idempotency_keys (caller_id, idem_key, request_hash, state, response_status, response_body, created_at, expires_at)
		SELECT 'shop', key, sha256(''), 'completed', 201, convert_to(json_build_object('label_id', id, 'tracking_no', number)::text, 'UTF8'),
			at, now() + interval '1 day'
		FROM orders`, labels)
	b.exec(`VACUUM ANALYZE`)
}

// writeUPS writes a Billing Data file with about 3 KB for each parcel, as on a real bill, and returns its total. Every tenth
// parcel has a correction.
func (b *bundle) writeUPS(number, day string, first, last int, freight string) (cents int64) {
	type charge struct{ section, name, amount string }
	charges := func(n int) []charge {
		all := []charge{
			{"SHP,ISS", "FRT,003,Ground Residential", freight},
			{"SHP,ISS", "INF,003,Ground Residential", "0.00"},
			{"SHP,ISS", "ACC,RES,Residential Surcharge", "2.50"},
			{"SHP,ISS", "FSC,FSC,Fuel Surcharge", "2.50"},
		}
		if n%10 == 0 {
			all = append(all, charge{"ADJ,SCC", "FRT,003,Shipping Charge Correction Ground", "1.20"})
		}
		return all
	}
	for n := first; n <= last; n++ {
		for _, c := range charges(n) {
			amount, err := strconv.ParseInt(strings.Replace(c.amount, ".", "", 1), 10, 64)
			require.NoError(b.t, err)
			cents += amount
		}
	}
	file, err := os.Create(filepath.Join(b.in, number+".csv"))
	require.NoError(b.t, err)
	out, empty := bufio.NewWriter(file), func(n int) string { return strings.Repeat(",", n) }
	head := fmt.Sprintf("2.1,510001,510001,US,%s,%s,E,,,USD,%d.%02d,2015-03-02%s", day, number, cents/100, cents%100, empty(9))
	tail := strings.Repeat(",0.00", 96) + empty(101) + "\n"
	for n := first; n <= last; n++ {
		for _, c := range charges(n) {
			fmt.Fprint(out, head, upsNumber(n), empty(14), c.section, empty(8), c.name, ",,,,,USD,0.00,", c.amount, tail)
		}
	}
	require.NoError(b.t, out.Flush())
	size, err := file.Seek(0, 1)
	require.NoError(b.t, err)
	require.NoError(b.t, file.Close())
	b.t.Logf("%s.csv has %d MB", number, size/1e6)
	return cents
}

// commandCost is the CPU time of a command.
type commandCost struct {
	what              string
	process, postgres time.Duration
}

// cost runs a command, and logs its CPU time, its memory and its longest transaction.
func (b *bundle) cost(binary, what string, args ...string) commandCost {
	var longest float64
	var statement string
	var sessions []string
	var watcher sync.WaitGroup
	ctx, stop := context.WithCancel(b.t.Context())
	watcher.Go(func() {
		for tick := time.Tick(100 * time.Millisecond); ctx.Err() == nil; <-tick {
			rows, _ := b.pool.Query(b.t.Context(), `SELECT pid::text FROM pg_stat_activity WHERE application_name = 'measured'`)
			pids, _ := pgx.CollectRows(rows, pgx.RowTo[string]) // The next reading makes up for a failed one.
			sessions = append(sessions, pids...)
			var age float64
			var query string
			err := b.pool.QueryRow(b.t.Context(), `
				SELECT extract(epoch FROM now() - xact_start), query FROM pg_stat_activity
				WHERE datname = current_database() AND backend_type = 'client backend' AND xact_start IS NOT NULL ORDER BY xact_start LIMIT 1`,
			).Scan(&age, &query)
			if err == nil && age > longest {
				longest, statement = age, strings.Join(strings.Fields(query), " ")
			}
		}
	})
	before, run := b.postgresTime(), b.process(binary, args...)
	run.Env = append(run.Env, "PGAPPNAME=measured")
	out, err := run.CombinedOutput()
	stop()
	watcher.Wait()
	require.Eventually(b.t, func() bool {
		return !slices.ContainsFunc(sessions, func(pid string) bool { _, err := os.Stat("/proc/" + pid); return err == nil })
	}, time.Minute, 100*time.Millisecond, "the server counts a session's time once it has ended")
	require.LessOrEqual(b.t, run.ProcessState.ExitCode(), exitFindings, "%s %v", out, err)
	usage, ok := run.ProcessState.SysUsage().(*syscall.Rusage)
	require.True(b.t, ok)
	c := commandCost{what, run.ProcessState.UserTime() + run.ProcessState.SystemTime(), b.postgresTime() - before}
	b.t.Logf("%-14s process %6.1f s, Postgres %6.1f s, %4d MB, longest transaction %5.1f s (%.50s)",
		what, c.process.Seconds(), c.postgres.Seconds(), usage.Maxrss>>10, longest, statement)
	return c
}

// postgresTime returns the CPU time of the server's processes that have ended.
func (b *bundle) postgresTime() time.Duration {
	stat := func(pid string) []string {
		text, err := os.ReadFile("/proc/" + pid + "/stat")
		require.NoError(b.t, err)
		return strings.Fields(string(text[strings.LastIndexByte(string(text), ')')+1:]))
	}
	const parent, childrenUser, childrenSystem = 1, 13, 14
	server := stat(stat(testdb.Value[string](b.t, b.pool, `SELECT pg_backend_pid()::text`))[parent])
	var ticks int64
	for _, field := range []int{childrenUser, childrenSystem} {
		n, err := strconv.ParseInt(server[field], 10, 64)
		require.NoError(b.t, err)
		ticks += n
	}
	return time.Duration(ticks) * 10 * time.Millisecond
}
