package reconcile

import (
	"encoding/csv"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"waybill/carrier"
	"waybill/reconcile/report"
)

// bill writes an invoice whose lines are "kind number amount". The number is a label's n, "-" for none, or any text.
func (b *bundle) bill(number, date string, lines ...string) {
	b.t.Helper()
	var rows []row
	var total int64
	for _, line := range lines {
		words := strings.Fields(line)
		var n int
		if _, err := fmt.Sscan(words[1], &n); err == nil {
			words[1] = tracking(n)
		}
		cents, err := carrier.ParseCents(words[2], "USD")
		require.NoError(b.t, err)
		rows, total = append(rows, row{kind: words[0], tracking: strings.Trim(words[1], "-"), amount: words[2]}), total+cents
	}
	b.file(number+".csv", printInvoiceFile(number, date, carrier.Money{Cents: total, Currency: "USD"}.Decimal(), rows...))
}

// must runs a command that has to succeed, and returns its output.
func (b *bundle) must(args ...string) string {
	b.t.Helper()
	got := b.command(args...)
	require.Equal(b.t, exitClean, got.status, got.stderr)
	return got.stdout
}

// columns joins the named columns of each row of a CSV text.
func (b *bundle) columns(text string, names ...string) (rows []string) {
	b.t.Helper()
	records, err := csv.NewReader(strings.NewReader(text)).ReadAll()
	require.NoError(b.t, err)
	for _, record := range records[1:] {
		var words []string
		for _, name := range names {
			for i := range record {
				if records[0][i] == name {
					words = append(words, record[i])
				}
			}
		}
		rows = append(rows, strings.Join(words, " "))
	}
	return rows
}

// owed returns "invoice held to_pay" for each stored invoice, newest first.
func (b *bundle) owed() []string {
	b.t.Helper()
	return b.columns(b.must("invoices"), "invoice_no", "held", "to_pay")
}

// findingID returns the id of the only stored finding that has all the words.
func (b *bundle) findingID(words ...string) (id string) {
	b.t.Helper()
	require.NoError(b.t, b.pool.QueryRow(b.t.Context(),
		`SELECT (SELECT finding_id FROM findings WHERE ARRAY[kind, invoice_no, tracking_no] @> $1)`, words).Scan(&id))
	return id
}

func TestDisputesRunToTheirEnd(t *testing.T) {
	t.Parallel()
	b := setup(t).strict()
	for n := 1; n <= 3; n++ {
		b.buy(label{n: n, cents: 1000})
	}
	config := b.nightlyConfig("")
	b.bill("I1", "2015-03-09", "freight 1 14.00", "freight 2 10.00", "freight 3 10.00", "freight NOTOURS 25.00")
	b.bill("I2", "2015-03-16", "weight 2 7.00", "freight 3 10.00")
	b.nightly(config, 16)
	require.Contains(t, b.reported("2015-03-16/sim/report.html"), "Left out: 3 findings for 36.00 USD: not marked as disputed yet.")
	twice, over := b.findingID("billed_twice"), b.findingID("over_billed")
	b.must("findings", "dispute", twice, over, b.findingID("late_adjustment"), b.findingID("billed_no_label"), "--why=claim 4711")
	b.exec(`UPDATE findings SET disputed_on = disputed_on - 45 WHERE finding_id = $1`, twice)
	require.Equal(t, "sim\tUSD\t4\t46.00\t36.00\t10.00\t0.00\t0.00\t0.00\t0.00\n", b.must("disputes"))
	b.nightly(config, 17)
	require.Len(t, b.table("2015-03-17/sim/disputes-sim-SIM-1.csv"), 4, "whatever is disputed is claimed")
	b.must("payments", "record", "I1", "--amount=30.00", "--reference=bank-1", "--date=2015-03-17")

	b.bill("I3", "2015-03-23", "adjustment 1 -4.00", "weight 2 -7.00", "adjustment 3 -6.00", "freight NOTOURS -25.00")
	require.Equal(t, exitClean, b.nightly(config, 23).status)
	require.Equal(t, []string{"59.00 0.00 0.00", "13.00 4.00 0.00", "-42.00 0.00 0.00"},
		b.columns(b.reported("2015-03-23/sim/invoices.csv"), "pay", "hold", "to_pay"))
	require.Equal(t, []string{"4.00 6.00"}, b.columns(b.reported("2015-03-23/sim/disputes-sim-SIM-1.csv"), "amount_claimed", "credited"))
	require.Contains(t, b.must("findings", "show", twice), "dispute_status partly_credited")
	require.Regexp(t, `(?s)state +cleared.*dispute_status credited.*cleared by reconcile: credited by the carrier`, b.must("findings", "show", over))
	require.Equal(t, "sim\tUSD\t1\t4.00\t0.00\t4.00\t0.00\t0.00\t42.00\t0.00\n", b.must("disputes"))

	b.must("files", "withdraw", "I3.csv", "--why=a draft")
	require.Equal(t, "sim\tUSD\t4\t46.00\t36.00\t10.00\t0.00\t0.00\t0.00\t0.00\n", b.must("disputes"), "the disputes return as they were")
	b.must("files", "restore", "I3.csv", "--why=it was final")

	b.must("findings", "write-off", twice, "--why=refused twice")
	require.Equal(t, "sim\tUSD\t0\t0.00\t0.00\t0.00\t0.00\t0.00\t42.00\t4.00\n", b.must("disputes"))
	require.Equal(t, []string{"I3 0.00 0.00", "I2 0.00 4.00", "I1 0.00 0.00"}, b.owed())
	require.Regexp(t, `freight .* 30.00\n +write_offs .* 4.00\n +cash .* -30.00\n +payable .* -4.00\n`, b.must("close", "2015-03"))
}

func TestTaxAndFeesOfAWholeInvoice(t *testing.T) {
	t.Parallel()
	b := setup(t).strict()
	b.buy(label{n: 1, cents: 10_000})
	b.buy(label{n: 2, cents: 10_000})
	config := b.nightlyConfig("")
	b.bill("VAT", "2015-03-09", "freight 1 100.00", "freight 2 150.00", "invoice_level - 50.00", "tax - 60.00")
	b.bill("BIG", "2015-03-10", "invoice_level - 5000.00", "invoice_level - 30.00")
	b.bill("SPLIT", "2015-03-11", "invoice_level - 200.01", "invoice_level - 199.99")
	b.bill("TAX", "2015-03-12", "tax - 900.00")
	for night := 12; night <= 13; night++ { // The second night has the invoices' sums from the checkpoint.
		b.nightly(config, night)
		require.Equal(t, []string{"TAX 900.00 0.00", "SPLIT 400.00 0.00", "BIG 5000.00 30.00", "VAT 60.00 300.00"}, b.owed())
		b.decide("dispute", b.findingID("over_billed"))
	}
	require.Equal(t, []string{"60.00 10.00"}, b.columns(b.reported("2015-03-13/sim/disputes-sim-SIM-1.csv"), "amount_claimed", "tax"))

	b.bill("CN1", "2015-03-16", "adjustment 2 -20.00", "tax - -4.00")
	b.bill("CN2", "2015-03-17", "invoice_level - -5000.00")
	b.nightly(config, 17)
	require.Equal(t, []string{"CN2 0.00 0.00", "CN1 0.00 0.00", "TAX 900.00 0.00", "SPLIT 400.00 0.00", "BIG 0.00 30.00", "VAT 36.00 300.00"}, b.owed())

	b.nightly(b.nightlyConfig("rules: "+b.rulesFile("carriers: {sim: {limits: {account_fees: 40000}}}")), 18)
	require.Contains(t, b.owed(), "SPLIT 0.00 400.00")
}

func TestAccrual(t *testing.T) {
	t.Parallel()
	b := setup(t)
	b.buy(label{n: 1, cents: 8000})
	b.buy(label{n: 2, cents: 3000, boughtAt: bought.AddDate(0, 0, 29), voidedAt: bought.AddDate(0, 1, 1)})
	b.bill("I1", "2015-03-09", "address_correction 1 1.00")
	accrued := func(asOf string) []string {
		b.runOver(nil, "--allow-empty", "--as-of="+asOf)
		return b.columns(b.reported(report.AccrualsName), "accrual")
	}
	b.run("--as-of=2015-04-30")
	require.Equal(t, []string{"110.00"}, accrued("2015-03-31"), "a correction is no freight, and the void came later")
	never := b.findingID("never_billed")
	b.decide("ack", never)
	require.Equal(t, []string{"80.00"}, accrued("2015-04-30"))
	b.decide("write-off", never)
	require.Empty(t, accrued("2015-04-30"))
	require.Equal(t, []string{"110.00"}, accrued("2015-03-31"), "an earlier month stays as it was")
	b.decide("reopen", never)
	require.Equal(t, []string{"80.00"}, accrued("2015-04-30"))
}

func TestFeedTransactionCountsOnceOnAnyDay(t *testing.T) {
	t.Parallel()
	b := setup(t)
	b.buy(label{n: 1, cents: 800, boughtAt: bought.Add(time.Hour)})
	config := b.nightlyConfig("  columns: " + b.rulesFile(`
columns: {transaction_id: ID, invoice_date: Date, kind: Type, tracking_no: Tracking, amount: Amount}
constants: {carrier: sim, account: SIM-1, currency: USD}`))
	export := func(name, date, amount string) {
		b.file(name, fmt.Sprintf("ID,Date,Type,Tracking,Amount\n7002,%s,freight,%s,%s\n7003,%[1]s,invoice_level,,3.00\n", date, tracking(1), amount))
	}
	export("utc.csv", "2015-03-03", "8.00")
	b.nightly(config, 3)
	export("local.csv", "2015-03-02", "8.00")
	for night := 4; night <= 5; night++ {
		require.Equal(t, exitClean, b.nightly(config, night).status)
		require.Equal(t, []string{"0.00 0.00 prepaid", "11.00 0.00 prepaid"}, b.columns(b.must("invoices"), "total", "to_pay", "status"))
	}
	require.Contains(t, b.command("payments", "record", b.columns(b.must("invoices"), "invoice_id")[1], "--amount=11", "--reference=x", "--overpay").stderr, "prepaid")

	export("later.csv", "2015-03-05", "7.00")
	require.Equal(t, exitFindings, b.nightly(config, 6).status)
	require.NotEmpty(t, b.findingID("transaction_changed"))
	require.Equal(t, []string{"0.00", "0.00", "11.00"}, b.columns(b.must("invoices"), "total"))
}
