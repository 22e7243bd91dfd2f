//go:build size

package reconcile

import (
	"bufio"
	"errors"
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

const labelsPerInvoice = 5000

// TestSize is the benchmark behind `make bench-reconcile`. It reports the time of a first run, and
// of the same night on a history and on ten times that history, without and with an intent in doubt. Only memory is asserted.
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
		b.buyAndBill(0, history, 1)
		b.measure(binary, fmt.Sprint("first run, ", history, " labels"), "run", "--carrier=sim", "--as-of=2026-03-01", "--out="+b.out, b.in)
		config := "--config=" + b.nightlyConfig("settle: true")
		b.measure(binary, "first nightly", "nightly", config, "--as-of=2026-03-01")
		b.acknowledgeLegitimate(binary, history)
		nights[i] = func(day int) time.Duration {
			b.buyAndBill(*sizeLines+day*labelsPerInvoice, labelsPerInvoice, day)
			spent := b.measure(binary, fmt.Sprint("night after ", history, " labels"), "nightly", config, fmt.Sprint("--as-of=2026-03-0", day))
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
	require.Equal(b.t, exitFindings, run.ProcessState.ExitCode(), "%s %v", out, err)
	usage, ok := run.ProcessState.SysUsage().(*syscall.Rusage)
	require.True(b.t, ok)
	b.t.Logf("%-28s %6.2f s %4d MB", what, spent.Seconds(), usage.Maxrss>>10)
	require.Less(b.t, usage.Maxrss>>10, int64(256))
	return spent
}

// buyAndBill buys n labels on a day of March and writes their invoices.
func (b *bundle) buyAndBill(after, n, day int) {
	date := fmt.Sprint("2026-03-0", day)
	b.exec(`
		WITH intents AS (
			INSERT INTO label_intents (intent_id, label_id, caller_id, idem_key, request_hash, request_id, order_id, parcel_no,
				label_version, carrier, reference, request, state, created_at, finished_at)
			SELECT lpad(n::text, 32, '0')::uuid, lpad(n::text, 32, '0')::uuid, 'fulfilment', 'k' || n, sha256(''), 'r', n, 1,
				1, 'sim', 'WB' || lpad(n::text, 26, '0'), '{}', 'purchased', $3, $3
			FROM generate_series($1::integer + 1, $1 + $2) AS n
			RETURNING *
		)
		INSERT INTO labels (label_id, intent_id, caller_id, order_id, parcel_no, label_version, carrier, account, service, tracking_no,
			cost_cents, currency, label_format, created_by_key, carrier_key, reference, carrier_label_id, learned_by, bought_at)
		SELECT label_id, intent_id, caller_id, order_id, 1, 1, carrier, 'SIM-1', 'ground',
			'SIM' || lpad((order_id * 7919 % 1000000007)::text, 12, '0'), 840, 'USD', 'pdf', idem_key, 'c', reference, 'C' || order_id, 'call', $3
		FROM intents`, after, n, date+" 12:00Z")
	b.exec(`VACUUM ANALYZE`)
	file, err := os.Create(filepath.Join(b.in, date+".csv"))
	require.NoError(b.t, err)
	w := bufio.NewWriter(file)
	fmt.Fprintln(w, "invoice_no,invoice_date,carrier,account,currency,line_no,kind,tracking_no,reference,amount,invoice_total")
	for first := after; first < after+n; first += labelsPerInvoice {
		var lines []sizeLine
		for i := range min(labelsPerInvoice, after+n-first) {
			lines = append(lines, sizeLinesOf(first+i+1)...)
		}
		var total int
		for _, l := range lines {
			total += l.cents
		}
		for i, l := range lines {
			fmt.Fprintf(w, "INV-%d,%s,sim,SIM-1,USD,%d,%s,%s,%s,%d.%02d,%d.%02d\n",
				first, date, i+1, l.kind, l.tracking, l.reference, l.cents/100, l.cents%100, total/100, total%100)
		}
	}
	require.NoError(b.t, errors.Join(w.Flush(), file.Close()))
}

type sizeLine struct {
	kind, tracking, reference string
	cents                     int
}

// sizeLinesOf bills label n. For every 100 labels there are 15 routine differences, 2 large corrections and 3 parcels
// without a label. One label in 1,000 is overbilled.
func sizeLinesOf(n int) []sizeLine {
	charge := func(kind string, cents int) sizeLine {
		return sizeLine{kind, fmt.Sprintf("SIM%012d", n*7919%1000000007), reference(n), cents}
	}
	freight := charge("freight", 840)
	switch percentile := n % 100; {
	case percentile < 12:
		return []sizeLine{freight, charge("residential", 366)}
	case percentile < 15:
		return []sizeLine{freight, charge("weight", 210)}
	case percentile < 17:
		return []sizeLine{freight, charge("weight", 1250)}
	case percentile < 20:
		return []sizeLine{freight, {"freight", fmt.Sprintf("OUT%012d", n), "", 1120}}
	case n%1000 == 999:
		freight.cents += 1000
	}
	return []sizeLine{freight}
}
