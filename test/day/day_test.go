package day

import (
	"cmp"
	"context"
	"encoding/json/jsontext"
	"encoding/json/v2"
	"flag"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"golang.org/x/sync/errgroup"

	"waybill/internal/loop"
	"waybill/test"
	"waybill/test/day/chart"
	"waybill/test/day/promise"
	"waybill/test/day/record"
)

var (
	length     = flag.Duration("day.length", 0, "length of the day, at least 1m; 0 skips it")
	seedFlag   = flag.Uint64("day.seed", 0, "seed of the orders and faults; 0 takes one from the clock")
	programs   = flag.String("day.bin", "../../bin", "directory of the api, worker and reconcile under test")
	carriersim = flag.String("day.simulator", "../../bin/carriersim", "the carrier simulator")
	output     = flag.String("day.out", "../../run/day", "directory in which each seed gets a directory of results")
)

func TestMain(m *testing.M) { test.Main(m) }

// activities run concurrently. Each has its own random numbers, so adding one does not change the others.
var activities = map[string]func(*activity) error{
	"waves":     waves,
	"packers":   packers,
	"checkout":  checkout,
	"backfill":  backfill,
	"cancel":    cancellations,
	"reprint":   reprints,
	"deadline":  deadlines,
	"cheapest":  cheapest,
	"doubt":     doubt,
	"outage":    outage,
	"balance":   emptyBalance,
	"runaway":   runawayBatch,
	"lost":      lostResponses,
	"kill":      killWorker,
	"dashboard": dashboard,
	"pieces":    pieces,
	"goods":     declaredGoods,
	"economy":   economyParcels,
	"dock":      dock,
	"closing":   closing,
	"connector": connectorOrders,
	"restart":   killConnector,
}

func TestDay(t *testing.T) {
	t.Parallel()
	if *length == 0 {
		t.Skip("run make day")
	}
	require.GreaterOrEqual(t, *length, time.Minute, "request limits apply per minute")
	seed := cmp.Or(*seedFlag, uint64(time.Now().UnixNano()%1_000_000)+1)
	dir, err := filepath.Abs(filepath.Join(*output, fmt.Sprint(seed)))
	require.NoError(t, err)
	require.NoError(t, os.RemoveAll(dir))
	require.NoError(t, os.MkdirAll(filepath.Join(dir, "invoices"), 0o750))
	t.Logf("make day SEED=%d DAY=%s writes to %s", seed, *length, dir)
	require.NoError(t, loop.Sleep(t.Context(), untilSafeStart(time.Now(), 2**length+3*patience)))

	w := openWarehouse(t, seed, dir)
	mirrored, err := w.whileMirroring(t.Context())
	require.NoError(t, err)
	require.Positive(t, mirrored)
	t.Logf("a mirror that was built by polling equals all %d labels", mirrored)

	verdicts := promise.Judge(w.day)
	text := summary(w.day, verdicts)
	evidence, err := json.Marshal(w.day, jsontext.WithIndent(" "))
	require.NoError(t, err)
	for name, content := range map[string][]byte{"summary.txt": []byte(text), "day.svg": chart.SVG(w.day), "record.json": evidence} {
		require.NoError(t, os.WriteFile(filepath.Join(dir, name), content, 0o600))
	}
	fmt.Printf("\n%s\nChart: %s\n\n", text, filepath.Join(dir, "day.svg"))
	for _, v := range verdicts {
		if v.Failed() {
			t.Errorf("broken promise with seed %d:\n%s", seed, v.String())
		}
	}
}

// work runs all activities to their end, and then removes the faults.
func (w *warehouse) work(ctx context.Context) error {
	w.day.Start = time.Now()
	group, running := errgroup.WithContext(ctx)
	for name, run := range activities {
		a := w.newActivity(running, name, group)
		a.spawn(func() error { return run(a) })
	}
	if err := group.Wait(); err != nil {
		return err
	}
	for _, c := range w.carriers {
		if err := c.clear(ctx); err != nil {
			return err
		}
	}
	w.day.Close = time.Now()
	return nil
}

func summary(d *record.Day, verdicts []promise.Verdict) string {
	var b strings.Builder
	ends := map[string]int{}
	for _, o := range d.Orders {
		ends[cmp.Or(o.Intent.Reason, o.Intent.State)]++
	}
	fmt.Fprintf(&b, "Seed %d: %d orders in %s: %s\n", d.Seed, len(d.Orders), d.Clock(d.Close), tally(ends))
	for _, s := range chart.Waits(d) {
		var waits []float64
		for _, o := range s.Orders {
			waits = append(waits, chart.Wait(o))
		}
		if slices.Sort(waits); len(waits) > 0 {
			fmt.Fprintf(&b, "Wait of %s: median %.1f s, maximum %.1f s (%d labels)\n", s.Name, waits[len(waits)/2], waits[len(waits)-1], len(waits))
		}
	}
	for _, note := range slices.Sorted(slices.Values(d.Notes)) {
		fmt.Fprintln(&b, note)
	}
	b.WriteString("\n")
	for _, v := range verdicts {
		b.WriteString(v.String())
	}
	return b.String()
}

// tally formats counts as "2 cancelled, 5 purchased".
func tally(counts map[string]int) string {
	var parts []string
	for _, name := range slices.Sorted(maps.Keys(counts)) {
		parts = append(parts, fmt.Sprintf("%d %s", counts[name], name))
	}
	return strings.Join(parts, ", ")
}
