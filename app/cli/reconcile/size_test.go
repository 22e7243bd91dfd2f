//go:build size

package reconcile

import (
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"waybill/test/testdb"
)

var sizeLines = flag.Int("size.lines", 200_000, "labels of the larger history; its invoices have 20% more lines")

// TestSize is the benchmark behind `make bench-reconcile`. It reports the time of a first run, and
// of the same night on a history and on ten times that history, without and with an intent in doubt.
// It then closes 13 months. Only memory is asserted.
func TestSize(t *testing.T) {
	t.Parallel()
	binary := filepath.Join(t.TempDir(), "reconcile")
	out, err := exec.CommandContext(t.Context(), "go", "build", "-o", binary, "waybill/cmd/reconcile").CombinedOutput()
	require.NoError(t, err, string(out))
	var nights [2]func(day int) time.Duration
	var bundles []*bundle
	for i, history := range []int{*sizeLines / 10, *sizeLines} {
		b := setup(t)
		bundles = append(bundles, b)
		b.buyAndBill(0, history, "2015-03-01")
		b.measure(binary, fmt.Sprint("first run, ", history, " labels"), "run", "--carrier=sim", "--as-of=2015-03-01", "--out="+b.out, b.in)
		config := "--config=" + b.nightlyConfig("settle: true")
		b.measure(binary, "first nightly", "nightly", config, "--as-of=2015-03-01")
		b.acknowledgeLegitimate(binary, history)
		nights[i] = func(day int) time.Duration {
			b.buyAndBill(*sizeLines+day*labelsPerInvoice, labelsPerInvoice, fmt.Sprint("2015-03-0", day))
			spent := b.measure(binary, fmt.Sprint("night after ", history, " labels"), "nightly", config, fmt.Sprint("--as-of=2015-03-0", day))
			b.acknowledgeLegitimate(binary, labelsPerInvoice)
			return spent
		}
	}
	compare := func(what string, firstDay int) {
		var small, large []time.Duration
		for day := firstDay; day < firstDay+3; day++ {
			small, large = append(small, nights[0](day)), append(large, nights[1](day))
		}
		t.Logf("%s, ten times the history takes %.2f times as long (best of 3)", what, slices.Min(large).Seconds()/slices.Min(small).Seconds())
	}
	compare("without doubts", 2)
	for _, b := range bundles {
		b.doubt(10**sizeLines, "SIM-1")
	}
	compare("with an intent in doubt", 5)
	setup(t).measureCloses(binary, *sizeLines/10)
}

// measureCloses compares a close after 12 closed months with one after the first.
func (b *bundle) measureCloses(binary string, labels int) {
	var best []time.Duration
	for n := range 13 {
		month := b.addMonth(n, labels)
		if n == 1 || n == 12 {
			b.measure(binary, fmt.Sprintf("month %d with --full", n+1), "close", month, "--preview", "--full")
			var spent []time.Duration
			for range 3 {
				spent = append(spent, b.measure(binary, fmt.Sprint("close of month ", n+1), "close", month, "--actor=clerk"))
				b.must("months", "reopen", month, "--why=to measure again")
			}
			best = append(best, slices.Min(spent))
		}
		b.must("close", month)
	}
	b.t.Logf("with %d labels a month, a close after 12 months takes %.2f times as long as after one (best of 3)", labels, best[1].Seconds()/best[0].Seconds())
}

func (b *bundle) process(binary string, args ...string) *exec.Cmd {
	run := exec.CommandContext(b.t.Context(), binary, args...)
	run.Env = append(os.Environ(), "DATABASE_URL="+b.url)
	return run
}

// acknowledgeLegitimate acknowledges the findings of the newly billed labels. Overcharges stay open.
func (b *bundle) acknowledgeLegitimate(binary string, labels int) {
	ids := testdb.Column[string](b.t, b.pool, `
		SELECT finding_id FROM findings WHERE state IN ('new', 'open') AND kind IN ('adjustment', 'billed_no_label')`)
	require.InDelta(b.t, labels/20, len(ids), 5, "5%% of %d parcels need a decision", labels)
	for batch := range slices.Chunk(ids, 1000) {
		out, err := b.process(binary, append([]string{"findings", "ack", "--actor=clerk", "--why=correct"}, batch...)...).CombinedOutput()
		require.NoError(b.t, err, string(out))
	}
}

func (b *bundle) measure(binary, what string, args ...string) time.Duration {
	run := b.process(binary, args...)
	began := time.Now()
	out, err := run.CombinedOutput()
	spent := time.Since(began)
	status := exitFindings
	if args[0] == "close" {
		status = exitClean
	}
	require.Equal(b.t, status, run.ProcessState.ExitCode(), "%s %v", out, err)
	usage, ok := run.ProcessState.SysUsage().(*syscall.Rusage)
	require.True(b.t, ok)
	b.t.Logf("%-28s %6.2f s %4d MB", what, spent.Seconds(), usage.Maxrss>>10)
	require.Less(b.t, usage.Maxrss>>10, int64(256))
	return spent
}
