package reconcile

import (
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"waybill/carrier/invoice"
	"waybill/internal/command"
	"waybill/migrations/grants"
	"waybill/reconcile/books"
	"waybill/reconcile/store"
	"waybill/test/testdb"
)

func TestChecklist(t *testing.T) {
	t.Parallel()
	b := setup(t)
	b.buy(label{n: 1, cents: 1000})
	b.buy(label{n: 2})
	b.exec(`UPDATE labels SET cost_cents = 0, cost_unknown = true WHERE tracking_no = $1`, tracking(2))
	b.bill("I1", "2015-03-03", "freight 1 10.00")
	b.file("I2.csv", "Download failed")
	const accounts = "accounts: [{number: SIM-1, invoice_every_days: 7}]"
	rules := b.rulesFile("carriers: {sim: {" + accounts + "}}")
	config := b.nightlyConfig("rules: " + rules)
	b.nightly(config, 30)
	require.NoError(t, os.WriteFile(rules, []byte("carriers: {sim: {ledger: {freight: 6100}, "+accounts+"}}"), 0o600))
	checklist := func() string { return b.command("close", "2015-03", "--preview").stderr }
	before := checklist()
	for _, warning := range []string{
		"No reconciliation of sim has finished since 2015-03 ended.",
		"1 file could not be read in full: I2.csv.",
		"3 expected invoices are missing for account SIM-1 of sim.",
		"The accrual of sim leaves out 1 unbilled label that has no known price.",
		"1 finding still needs review.",
		"The rules of sim in " + rules + " have changed since the last reconciliation.",
	} {
		require.Contains(t, before, "Warning: "+warning+"\n  ")
	}
	require.Equal(t, 6, strings.Count(before, "Warning: "), before)
	require.Contains(t, b.command("journal", "2015-03", "--preview", "--current-codes").stderr, "reconcile again")

	b.must("files", "withdraw", "I2.csv", "--why=the download failed")
	b.bill("I2", "2015-03-10", "freight 2 5.00")
	b.bill("I3", "2015-03-17", "invoice_level - 1.00")
	b.nightly(config, 31)
	gap := testdb.Value[string](t, b.pool, `SELECT finding_id FROM findings WHERE state <> 'cleared'`)
	b.decide("ack", gap)
	got := b.command("close", "2015-03")
	require.Equal(t, exitClean, got.status)
	require.Equal(t, 1, strings.Count(got.stderr, "Warning: "), got.stderr)
	require.Contains(t, got.stderr, "These ledger accounts of sim have no code, so the journal shows their names: fees, payable.")
	require.NotContains(t, got.stdout, "Warning")
	require.Empty(t, b.command("close", "2015-03").stderr)
}

func TestMistypedFirstMonth(t *testing.T) {
	t.Parallel()
	b := setup(t)
	b.buy(label{n: 1})
	for month, warning := range map[string]string{
		"2014-03": "The first month with labels or invoices is 2015-03.",
		"2015-06": "all months from 2015-03 to 2015-05 would become its opening balances",
	} {
		got := b.command("close", month)
		require.Equal(t, exitClean, got.status)
		require.Contains(t, got.stderr, warning)
		require.Equal(t, exitUsage, b.command("close", "2015-03").status)
		b.must("months", "reopen", month, "--why=a typing error")
	}
	require.NotContains(t, b.command("close", "2015-03").stderr, "first closed month")
	require.Equal(t, []string{"current", "current"}, b.columns(b.must("journal", "2015-03"), "period"))
}

// closeOnTerminal closes March as a person who types the input.
func (b *bundle) closeOnTerminal(input string) (string, error) {
	var screen strings.Builder
	p := &command.Process{Ctx: b.t.Context(), Stdout: &screen, Stderr: &screen}
	c := closeCommand{Month: "2015-03", Database: databaseFlags{URL: b.url}}
	err := c.Database.withBooks(p.Ctx, func(books books.Books) error { return c.close(p, books, strings.NewReader(input)) })
	return screen.String(), err
}

func TestCloseAsksOnATerminal(t *testing.T) {
	t.Parallel()
	b := setup(t)
	b.buy(label{n: 1})
	for _, input := range []string{"", "\n", "n\n", "y"} {
		screen, err := b.closeOnTerminal(input)
		require.ErrorContains(t, err, "2015-03 was not closed")
		require.Regexp(t, `(?s)accrued .* -8.40.*Warning: No reconciliation.*Close 2015-03 despite the warnings\? \[y/N\] $`, screen)
	}
	require.Zero(t, b.count("month_closes"))
	screen, err := b.closeOnTerminal("Y\n")
	require.NoError(t, err)
	require.Contains(t, screen, "2015-03 is closed.")
}

func TestReopen(t *testing.T) {
	t.Parallel()
	b := setup(t)
	b.buy(label{n: 1, cents: 1000})
	b.url = testdb.As(b.url, testdb.Role(t, b.pool, grants.Reconcile...))
	b.must("close", "2015-03")
	b.must("close", "2015-04")
	first := b.must("journal", "2015-03")
	for says, args := range map[string][]string{
		"reopen 2015-04 first":           {"2015-03", "--why=x"},
		"closed month 2015-05 not found": {"2015-05", "--why=x"},
		"why must give a reason":         {"2015-04", "--why= "},
	} {
		got := b.command(append([]string{"months", "reopen"}, args...)...)
		require.Equal(t, exitUsage, got.status)
		require.Contains(t, got.stderr, says)
	}
	var clerks sync.WaitGroup
	for range 2 {
		clerks.Go(func() { b.must("months", "reopen", "2015-04", "--why=to reach March") })
	}
	clerks.Wait()
	b.must("months", "reopen", "2015-03", "--why=an invoice was missing", "--actor=ann")
	require.Empty(t, b.must("months"))
	require.Equal(t, 2, b.count("audit_log WHERE action = 'month.reopen' AND reason <> ''"))
	require.Contains(t, b.command("journal", "2015-03").stderr, "not found")

	b.bill("I1", "2015-03-09", "freight 1 10.00")
	b.run()
	b.must("close", "2015-03")
	require.Equal(t, []string{"current invoice", "current invoice"}, b.columns(b.must("journal", "2015-03"), "period", "type"))
	require.Equal(t, first, b.must("journal", "2015-03", "--revision=1"))
	require.Regexp(t, `\n2015-03\t.*\t1\t.*\tann\tan invoice was missing\n$`, b.must("months", "--reopened"))
	require.Contains(t, b.command("journal", "2015-03", "--revision=3").stderr, "revision 3 of 2015-03 not found")
}

func TestCloseFailsIfTheMonthBeforeWasClosedAgainMeanwhile(t *testing.T) {
	t.Parallel()
	b := setup(t)
	b.buy(label{n: 1})
	b.must("close", "2015-03")
	april, err := books.ParseMonth("2015-04")
	require.NoError(t, err)
	require.ErrorContains(t, databaseFlags{URL: b.url}.withBooks(t.Context(), func(ledger books.Books) error {
		_, _, err := ledger.Close(t.Context(), april, books.Signature{Actor: "ann"}, func(books.Journal) error {
			b.must("months", "reopen", "2015-03", "--why=x")
			b.must("close", "2015-03")
			return nil
		})
		return err
	}), "closed or reopened meanwhile")
}

func TestAMonthThatWasClosedWithoutDetail(t *testing.T) {
	t.Parallel()
	b := setup(t)
	b.buy(label{n: 1, cents: 1000})
	b.bill("I1", "2015-03-09", "freight 1 10.00")
	b.run()
	b.must("payments", "record", "I1", "--amount=10", "--reference=ACH 1", "--date=2015-03-20")
	b.must("close", "2015-03")
	journal := b.must("journal", "2015-03")
	b.must("months", "reopen", "2015-03", "--why=x")
	require.Zero(t, b.count("closed_months")+b.count("journal_entries"), "the views omit a reopened month")
	// Schema 49 stored no detail with a close.
	b.exec(`
		INSERT INTO month_closes (month, actor, why) VALUES ('2015-03-01', 'ann', '');
		INSERT INTO month_entries VALUES
			('2015-03-01', 1, 'current', 'invoice', 'sim', 'SIM-1', '', 'USD', 'freight', 'payable', 'freight', 'payable', 1000, 2),
			('2015-03-01', 2, 'current', 'payment', 'sim', 'SIM-1', '', 'USD', 'payable', 'cash', 'payable', 'cash', 1000, 2)`)
	require.Equal(t, journal, b.must("journal", "2015-03", "--revision=2"))
	require.Contains(t, b.command("journal", "2015-03", "--detail").stderr, "closed by an earlier release")

	adjustments := func(month, late string) []string {
		b.bill(late, "2015-03-30", "invoice_level - 2.00")
		b.run()
		b.must("close", month)
		return b.columns(b.must("journal", month, "--detail"), "period", "ledger_account", "debit", "invoice_no")
	}
	require.Equal(t, []string{"adjustment fees 2.00 ", "adjustment payable 0.00 "}, adjustments("2015-04", "L1"), "March has no detail to compare with")
	require.Equal(t, []string{"adjustment fees 2.00 L2", "adjustment payable 0.00 L2"}, adjustments("2015-05", "L2"))
}

func TestChecklistOmitsTheFindingsOfLaterOrders(t *testing.T) {
	t.Parallel()
	b := setup(t)
	b.buy(label{n: 1})
	b.buy(label{n: 2})
	b.exec(`UPDATE labels SET order_id = 1001, label_version = 2 WHERE tracking_no = $1`, tracking(2))
	b.bill("I1", "2015-03-03", "freight 1 8.40")
	b.nightly(b.nightlyConfig(""), 9)
	require.Contains(t, b.command("close", "2015-03", "--preview").stderr, "1 finding still needs review.")
	b.exec(`UPDATE label_intents SET created_at = '2015-04-01T00:00:00Z'`)
	require.NotContains(t, b.command("close", "2015-03", "--preview").stderr, "still needs review")
}

func TestCloseWarnsOfAnInvoiceThatAnInterruptedNightImported(t *testing.T) {
	t.Parallel()
	b := setup(t)
	b.buy(label{n: 1})
	b.bill("I1", "2015-03-09", "freight 1 8.40")
	config := b.nightlyConfig("")
	b.nightly(config, 31)
	b.bill("I2", "2015-03-16", "freight 1 8.40")
	file, err := os.Open(filepath.Join(b.in, "I2.csv"))
	require.NoError(t, err)
	defer func() { require.NoError(t, file.Close()) }()
	_, err = store.New(b.pool).Ingest(t.Context(), store.Ingestion{Name: "I2.csv", Content: file, Received: invoice.DateOf(bought, time.UTC)})
	require.NoError(t, err)

	const warning = "1 file was imported after the last finished reconciliation: I2.csv."
	require.Contains(t, b.command("close", "2015-03", "--preview").stderr, warning)
	b.nightly(config, 31)
	require.NotContains(t, b.command("close", "2015-03", "--preview").stderr, "was imported")
}
