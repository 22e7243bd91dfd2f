package reconcile

import (
	"context"
	"fmt"
	"regexp"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/jackc/pgx/v5/pgconn"
	"github.com/stretchr/testify/require"

	"waybill/reconcile/books"
	"waybill/reconcile/evaluate"
	"waybill/test/testdb"
)

// scanned matches a plan's node that reads one of the tables that grow with the labels, and the rows that it discards.
var scanned = regexp.MustCompile(`Scan.* on (?:labels|label_intents|invoice_lines|findings|reconcile_results) .*actual rows=([\d.]+) loops=(\d+)\)` +
	`(?:\n\s+\w.*?(?:Removed by Filter: (\d+))?(?m:$))*`)

// rowsToClose closes a month, and returns how many rows that read.
func (b *bundle) rowsToClose(month string, full bool) (rows float64) {
	b.exec(`VACUUM ANALYZE`)
	pool, take := testdb.Explained(b.t, b.url)
	config := pool.Config().ConnConfig
	config.AfterConnect = func(ctx context.Context, conn *pgconn.PgConn) error {
		return conn.Exec(ctx, `LOAD 'auto_explain';
			SET auto_explain.log_min_duration = 0; SET auto_explain.log_level = notice;
			SET auto_explain.log_analyze = on; SET auto_explain.log_buffers = on; SET auto_explain.log_timing = off`).Close()
	}
	m, err := books.ParseMonth(month)
	require.NoError(b.t, err)
	ledger := books.Books{DB: pool, Evaluator: &evaluate.Service{Config: config}, Now: time.Now, Full: full}
	_, _, err = ledger.Close(b.t.Context(), m, books.Signature{Actor: "clerk"}, nil)
	require.NoError(b.t, err)
	number := func(text string) float64 {
		n, _ := strconv.ParseFloat(text, 64) // A missing count is zero.
		return n
	}
	for _, plan := range take() {
		for _, node := range scanned.FindAllStringSubmatch(plan.Text, -1) {
			n := (number(node[1]) + number(node[3])) * number(node[2])
			if rows += n; n > 100 && !full {
				b.t.Logf("%s: %s", month, node[0])
			}
		}
	}
	return rows
}

func TestCloseReadsOnlyItsMonth(t *testing.T) {
	t.Parallel()
	b := setup(t)
	var early, late float64
	var month string
	for n := range 13 {
		switch month = b.addMonth(n, 500); n {
		case 1:
			early = b.rowsToClose(month, false)
		case 12:
			late = b.rowsToClose(month, false)
		default:
			b.must("close", month)
		}
	}
	journal := b.must("journal", month, "--detail")
	b.must("months", "reopen", month, "--why=to compare")
	full := b.rowsToClose(month, true)
	t.Logf("rows read: %.0f after one month, %.0f after 12, %.0f with --full", early, late, full)
	require.Less(t, late, 1.5*early)
	require.Greater(t, full, 5*late)
	columns := []string{"period", "type", "ledger_account", "debit", "credit"}
	require.Equal(t, b.columns(b.must("journal", month, "--detail"), columns...), b.columns(journal, columns...))
}

// previewMarch requires that the journal is that of a full evaluation, and reports whether the preview had to start again as one.
func (b *bundle) previewMarch() (fellBack bool) {
	var steps int
	ledger := books.Books{DB: b.pool, Evaluator: &evaluate.Service{Config: b.pool.Config().ConnConfig}, Now: time.Now, Full: true}
	month, err := books.ParseMonth("2015-03")
	require.NoError(b.t, err)
	full, err := ledger.Preview(b.t.Context(), month)
	require.NoError(b.t, err)
	ledger.Full, ledger.OnStep = false, func(string) { steps++ }
	got, err := ledger.Preview(b.t.Context(), month)
	require.NoError(b.t, err)
	require.Equal(b.t, full, got)
	return steps > 2
}

func TestCloseFallsBackIfStoredCostsDoNotAddUp(t *testing.T) {
	t.Parallel()
	b := setup(t)
	b.buy(label{n: 1})
	b.bill("I1", "2015-03-09", "freight 1 28.40")
	config := b.nightlyConfig("")
	b.nightly(config, 31)
	require.False(t, b.previewMarch())
	b.exec(`UPDATE reconcile_results SET cents = cents + 1 WHERE starts_with(outcome, 'cost:')`)
	require.True(t, b.previewMarch())
	for range 2 { // The first night discards the checkpoint, and the second replaces it.
		b.nightly(config, 31)
		require.False(t, b.previewMarch())
	}
}

func TestCloseFallsBackIfSharedTaxDiffersFromTheCheckpoint(t *testing.T) {
	t.Parallel()
	b := setup(t)
	b.buy(label{n: 1})
	b.buy(label{n: 2})
	b.bill("I2", "2015-03-16", "freight 1 8.40", "freight 2 8.40", "tax - 1.68", "tax - 1.68")
	config := b.nightlyConfig("")
	b.nightly(config, 31)
	require.False(t, b.previewMarch())
	b.exec(`UPDATE reconcile_checkpoints SET checkpoint = jsonb_set(checkpoint, ARRAY['RepeatedTax', invoice_id::text], '1') FROM invoices`)
	require.True(t, b.previewMarch())
}

// An invoice's small differences are withheld if most of its parcels have them. A label that is recorded late is one more parcel.
func TestCloseSeesALabelThatWasRecordedAfterItsInvoice(t *testing.T) {
	t.Parallel()
	b := setup(t)
	const parcels = 40
	var lines []string
	for n := 1; n <= parcels; n++ {
		if lines = append(lines, fmt.Sprintf("freight %d 8.4%d", n, n%2*5)); n < parcels {
			b.buy(label{n: n})
		}
	}
	b.bill("I1", "2015-03-09", lines...)
	config := b.nightlyConfig("")
	b.nightly(config, 31)
	require.Contains(t, strings.Join(b.toReview(), " "), "small_differences")
	b.recordLate(label{n: parcels})
	require.False(t, b.previewMarch())
	b.nightly(config, 31)
	require.Empty(t, b.toReview())
	require.False(t, b.previewMarch())
}

// recordLate inserts a label with the call that found it.
func (b *bundle) recordLate(l label) {
	b.exec(`INSERT INTO carrier_calls (intent_id, kind, outcome, reason) VALUES ($1, 'find', 'found', 'lookup_found')`, b.buy(l).intentID())
}

func TestAuditOfALargeHistoryTakesInvoicesInTurn(t *testing.T) {
	t.Parallel()
	b := setup(t)
	for n := 1; n <= 2; n++ {
		b.buy(label{n: n, boughtAt: bought.AddDate(0, -2, 0)})
		b.bill(fmt.Sprint("I", n), "2015-01-09", fmt.Sprintf("freight %d 8.40", n))
	}
	config := b.nightlyConfig("")
	b.nightly(config, 30)
	b.exec(`UPDATE invoices SET lines = 1000000; UPDATE labels SET cost_cents = 1`)
	for n := range 3 {
		require.Empty(t, b.nightly(config, 31).stderr)
		require.Len(t, b.toReview(), n)
		b.exec(`UPDATE reconcile_checkpoints SET checkpoint = checkpoint || jsonb_build_object('FullAt', now() - interval '31 days')`)
	}
}

func TestCloseIgnoresTheWriteOffOfARefundThatWasNotOverdueYet(t *testing.T) {
	t.Parallel()
	b := setup(t)
	b.buy(label{n: 1, voidedAt: bought.AddDate(0, 0, 10)})
	b.bill("I1", "2015-03-09", "freight 1 8.40")
	night := []string{"nightly", "--config=" + b.nightlyConfig(""), "--as-of=2015-04-30"}
	b.command(night...)
	b.must("findings", "write-off", b.findingID("void_credit_missing"), "--why=refused")
	b.must(night...)
	require.False(t, b.previewMarch())
}
