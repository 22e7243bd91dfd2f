package reconcile

import (
	"fmt"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"waybill/test/testdb"
)

func TestPayments(t *testing.T) {
	t.Parallel()
	b := setup(t).strict()
	b.buy(label{n: 1, cents: 1000})
	b.bill("I1", "2015-03-09", "freight 1 14.00")
	b.run("--rules=" + b.rulesFile("carriers: {sim: {tolerances: {price: {}}, payment_days: 7}}"))
	require.Equal(t, []string{"2015-03-16 open"}, b.columns(b.must("invoices"), "due_date", "status"))
	for says, args := range map[string][]string{
		"has 10.00 USD left to pay (14.00 USD including the withheld amount), not 14.01 USD": {"I1", "--amount=14.01"},
		"not -1.00 USD":          {"I1", "--amount=-1"},
		"must not be zero":       {"I1", "--amount=0"},
		"--amount":               {"I1", "--amount=1.005"},
		"in the future":          {"I1", "--amount=1", "--date=2999-01-01"},
		`invoice "I9" not found`: {"I9", "--amount=1"},
	} {
		got := b.command(append([]string{"payments", "record", "--reference=r"}, args...)...)
		require.Equal(t, exitUsage, got.status)
		require.Contains(t, got.stderr, says)
	}

	var clerks sync.WaitGroup
	for n := range 4 {
		clerks.Go(func() { b.command("payments", "record", "i-1", "--amount=8", fmt.Sprint("--reference=run ", n)) })
	}
	clerks.Wait()
	require.Equal(t, []string{"I1 4.00 2.00"}, b.owed(), "only one payment fits")
	for range 2 {
		b.must("payments", "record", "I1", "--amount=2", "--reference=rest")
	}
	require.Contains(t, b.command("payments", "record", "I1", "--amount=3", "--reference=REST").stderr, "already has this reference")
	require.Equal(t, []string{"held"}, b.columns(b.must("invoices"), "status"))

	b.must("payments", "record", "I1", "--amount=5", "--reference=too much", "--overpay")
	require.Equal(t, []string{"I1 4.00 -1.00"}, b.owed())
	b.must("payments", "record", "I1", "--amount=-5", "--reference=refund")
	id := testdb.Value[string](t, b.pool, `SELECT payment_id::text FROM invoice_payments WHERE reference = 'rest'`)
	for range 2 {
		b.must("payments", "reverse", id, "--why=it bounced")
	}
	require.Equal(t, []string{"I1 4.00 2.00"}, b.owed())
	require.Contains(t, b.must("payments", "list"), id+"\treversed\t")
	require.Equal(t, 5, b.count("audit_log WHERE action LIKE 'payment.%'"))
}

func TestCreditGoesToTheInvoiceThatItCorrects(t *testing.T) {
	t.Parallel()
	b := setup(t).strict()
	for n := 1; n <= 3; n++ {
		b.buy(label{n: n, cents: 1000})
	}
	b.bill("OLD", "2015-03-02", "freight 1 10.00")
	b.bill("OLDCN", "2015-03-03", "service_credit 1 -3.00")
	b.bill("I1", "2015-03-09", "freight 2 14.00")
	b.bill("I2", "2015-03-16", "freight 3 10.00")
	b.bill("CN", "2015-03-23", "adjustment 2 -4.00")
	b.run()
	require.Equal(t, []string{"CN 0.00 0.00", "I2 0.00 10.00", "I1 0.00 10.00", "OLDCN 0.00 0.00", "OLD 0.00 7.00"}, b.owed())
	require.Equal(t, []string{"0.00", "10.00", "10.00", "7.00", "0.00"}, b.columns(b.reported("invoices.csv"), "to_pay"))

	for range 2 {
		b.must("payments", "opening", "--carrier=sim", "--through=2015-03-03", "--why=paid before the upgrade")
	}
	require.Equal(t, 2, b.count("invoice_payments"))
	require.Equal(t, []string{"CN 0.00 0.00", "I2 0.00 10.00", "I1 0.00 10.00", "OLDCN 0.00 0.00", "OLD 0.00 0.00"}, b.owed())
	require.Equal(t, exitUsage, b.command("payments", "opening", "--carrier=smi", "--through=2015-03-03", "--why=x").status)
}

func TestClosedMonthNeverChanges(t *testing.T) {
	t.Parallel()
	b := setup(t).strict()
	b.buy(label{n: 1, cents: 1000, boughtAt: bought.AddDate(0, 0, -3)})
	b.buy(label{n: 2, cents: 2000, account: "00SIM-1"})
	b.buy(label{n: 3, cents: 4000})
	b.exec(`UPDATE labels SET shop = '=outlet', order_text = 'A', order_id = NULL WHERE cost_cents = 2000`)
	b.exec(`UPDATE labels SET carrier = 'elsewhere' WHERE cost_cents = 4000`)
	b.bill("I1", "2015-03-09", "freight 1 14.00", "tax 1 2.80")
	config := func(code string) string {
		return b.nightlyConfig("skip: [elsewhere]\nrules: " + b.rulesFile(`carriers: {sim: {tolerances: {price: {}}, ledger: {freight: `+code+`}, shop_ledger: {"=outlet": {freight: 06110}}}}`))
	}
	b.nightly(config("6100"), 31)
	journal := func(month string) []string {
		return b.columns(b.must("journal", month), "period", "type", "shop", "ledger_code", "debit", "credit")
	}
	require.Contains(t, b.command("journal", "2015-03").stderr, "closed month 2015-03 not found")
	preview := b.must("journal", "2015-03", "--preview")
	var clerks sync.WaitGroup
	for range 2 {
		clerks.Go(func() { require.Equal(t, exitClean, b.command("close", "2015-03").status) })
	}
	clerks.Wait()
	require.Equal(t, 1, b.count("audit_log WHERE action = 'month.close'"))
	require.Equal(t, []string{
		"opening accrual  6100 10.00 0.00", "opening accrual  accrued 0.00 10.00",
		"current invoice  6100 14.00 0.00", "current invoice  payable 0.00 14.00",
		"current invoice  tax 2.80 0.00", "current invoice  payable 0.00 2.80",
		"current hold  held 4.00 0.00", "current hold  6100 0.00 4.00",
		"current hold  held 0.80 0.00", "current hold  tax 0.00 0.80",
		"current accrual  accrued 10.00 0.00", "current accrual  6100 0.00 10.00",
		"current accrual '=outlet 06110 20.00 0.00", "current accrual '=outlet accrued 0.00 20.00",
	}, journal("2015-03"))

	b.bill("LATE", "2015-03-30", "freight 2 20.00")
	b.nightly(config("6200"), 31)
	b.must("payments", "record", "I1", "--amount=12", "--reference=r", "--date=2015-04-08")
	for month, says := range map[string]string{
		"2015-02": "opening balances of 2015-03", "2015-05": "2015-04 is next", "2015-13": "YYYY-MM", "2015-04-30": "YYYY-MM",
	} {
		got := b.command("close", month)
		require.Equal(t, exitUsage, got.status)
		require.Contains(t, got.stderr, says)
	}
	b.must("close", "2015-04")
	require.Equal(t, []string{
		"adjustment invoice '=outlet 06110 20.00 0.00", "adjustment invoice '=outlet payable 0.00 20.00",
		"adjustment accrual '=outlet accrued 20.00 0.00", "adjustment accrual '=outlet 06110 0.00 20.00",
		"current payment  payable 12.00 0.00", "current payment  cash 0.00 12.00",
	}, journal("2015-04"))
	require.Equal(t, preview, b.must("journal", "2015-03"))
	require.Regexp(t, `^2015-04\t.*\n2015-03\t.*\n$`, b.must("months"))
}

func TestMonthCannotBeClosedBeforeItEnds(t *testing.T) {
	t.Parallel()
	b := setup(t)
	b.buy(label{n: 1})
	month := time.Now().AddDate(0, 0, 3).Format("2006-01")
	require.Contains(t, b.command("close", month).stderr, "has not ended yet")
	require.Contains(t, b.must("close", "2015-03"), "-8.40", "a carrier that was never reconciled is accrued with the default rules")
}
