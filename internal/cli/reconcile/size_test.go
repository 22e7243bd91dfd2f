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
)

var sizeLines = flag.Int("size.lines", 200_000, "lines and labels of the larger history")

const linesPerInvoice = 5000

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
		b.measure(binary, fmt.Sprint("first run, ", history, " lines"), "run", "--carrier=sim", "--as-of=2026-03-01", "--out="+b.out, b.in)
		config := "--config=" + b.nightlyConfig("settle: true")
		b.measure(binary, "first nightly", "nightly", config, "--as-of=2026-03-01")
		nights[i] = func(day int) time.Duration {
			b.buyAndBill(*sizeLines+day*linesPerInvoice, linesPerInvoice, day)
			return b.measure(binary, fmt.Sprint("night after ", history, " lines"), "nightly", config, fmt.Sprint("--as-of=2026-03-0", day))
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

func (b *bundle) measure(binary, what string, args ...string) time.Duration {
	run := exec.CommandContext(b.t.Context(), binary, args...)
	run.Env = append(os.Environ(), "DATABASE_URL="+b.url)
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

// buyAndBill buys n labels on a day of March and writes their invoices. One in 1,000 is overbilled.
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
	for first := after; first < after+n; first += linesPerInvoice {
		lines := min(linesPerInvoice, after+n-first)
		total := 840*lines + lines/1000*100
		for i := 1; i <= lines; i++ {
			fmt.Fprintf(w, "INV-%d,%s,sim,SIM-1,USD,%d,freight,SIM%012d,%s,%d.40,%d.%02d\n",
				first, date, i, (first+i)*7919%1000000007, reference(first+i), 9-min(i%1000, 1), total/100, total%100)
		}
	}
	require.NoError(b.t, errors.Join(w.Flush(), file.Close()))
}
