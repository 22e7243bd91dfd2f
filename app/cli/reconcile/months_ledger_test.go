package reconcile

import (
	"fmt"
	"maps"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"waybill/carrier"
)

// netBy adds up a journal's debits less its credits by the named columns, and leaves out the sums that are zero.
func (b *bundle) netBy(journal string, columns ...string) map[string]int64 {
	b.t.Helper()
	sums := map[string]int64{}
	debits, credits := b.columns(journal, "debit"), b.columns(journal, "credit")
	for i, key := range b.columns(journal, columns...) {
		for sign, amount := range map[int64]string{1: debits[i], -1: credits[i]} {
			cents, err := carrier.ParseCents(amount, "USD")
			require.NoError(b.t, err)
			sums[strings.TrimSpace(key)] += sign * cents
		}
	}
	maps.DeleteFunc(sums, func(_ string, cents int64) bool { return cents == 0 })
	return sums
}

// marchLedger returns the balances by ledger code that closing March would give.
func (b *bundle) marchLedger() map[string]int64 {
	b.t.Helper()
	return b.netBy(b.must("journal", "2015-03", "--preview"), "ledger_code")
}

func (b *bundle) assignShop(n int, shop string) {
	b.t.Helper()
	b.exec(`UPDATE labels SET shop = $2, order_text = 'A' || order_id, order_id = NULL WHERE tracking_no = $1`, tracking(n), shop)
}

func TestHoldOnAWholeInvoiceKeepsItsCost(t *testing.T) {
	t.Parallel()
	lines := []row{{tracking: tracking(1), amount: "500.00"}, {tracking: tracking(2), amount: "300.00"}}
	setupLabels := func(t *testing.T, total string) *bundle {
		t.Helper()
		b := setup(t)
		b.buy(label{n: 1, cents: 50000})
		b.buy(label{n: 2, cents: 30000})
		b.invoiceFile("I1.csv", "I1", total, lines...)
		return b
	}

	t.Run("NotFooting", func(t *testing.T) {
		t.Parallel()
		b := setupLabels(t, "800.02")
		b.run()
		require.Equal(t, []string{"I1 800.02 0.00"}, b.owed())
		require.Equal(t, map[string]int64{"freight": 80000, "held": 2, "payable": -80002}, b.marchLedger())
		b.decide("ack", b.findingID("invoice_not_footing"))
		require.Equal(t, map[string]int64{"freight": 80000, "fees": 2, "payable": -80002}, b.marchLedger())
	})

	t.Run("ConflictingVersionsOfAPaidInvoice", func(t *testing.T) {
		t.Parallel()
		b := setupLabels(t, "800.00")
		b.run()
		b.must("payments", "record", "I1", "--amount=800", "--reference=r", "--date=2015-03-20")
		b.invoiceFile("again.csv", "I1", "801.00", lines[0], row{tracking: tracking(2), amount: "301.00"})
		b.run()
		require.NotEmpty(t, b.findingID("invoice_changed"))
		require.Equal(t, map[string]int64{"freight": 80000, "cash": -80000}, b.marchLedger())
	})

	t.Run("UnknownAccount", func(t *testing.T) {
		t.Parallel()
		b := setupLabels(t, "800.00")
		b.run("--rules=" + b.rulesFile("carriers: {sim: {accounts: [{number: SIM-2}]}}"))
		require.Equal(t, []string{"I1 800.00 0.00"}, b.owed())
		require.Equal(t, map[string]int64{"freight": 80000, "payable": -80000}, b.marchLedger())
	})

	t.Run("AnOverchargeOnItStaysHeld", func(t *testing.T) {
		t.Parallel()
		b := setupLabels(t, "800.02")
		b.exec(`UPDATE labels SET cost_cents = 25000 WHERE cost_cents = 30000`)
		b.setLedger("ledger: {}")
		require.Equal(t, map[string]int64{"freight": 75000, "held": 5002, "payable": -80002}, b.marchLedger())
	})
}

func TestAmbiguousMatchStaysACost(t *testing.T) {
	t.Parallel()
	b := setup(t)
	b.buy(label{n: 1, cents: 1000})
	b.buy(label{n: 2, cents: 1000, tracking: tracking(1)})
	b.bill("I1", "2015-03-09", "freight 1 10.00")
	b.run()
	require.NotEmpty(t, b.findingID("ambiguous_match"))
	require.Equal(t, []string{"I1 10.00 0.00"}, b.owed())
	require.Equal(t, map[string]int64{"freight": 1000, "payable": -1000}, b.marchLedger())
}

func TestLedgerAccounts(t *testing.T) {
	t.Parallel()
	b := setup(t)
	b.buy(label{n: 1, cents: 10000})
	b.buy(label{n: 2, cents: 20000, boughtAt: bought.AddDate(0, 0, 19), voidedAt: bought.AddDate(0, 0, 24)})
	b.assignShop(1, "outlet")
	b.bill("I1", "2015-03-09", "freight 1 150.00", "tax 1 30.00")
	b.bill("I2", "2015-03-21", "freight 2 200.00")
	b.run("--rules=" + b.rulesFile("carriers: {sim: {ledger: {payable: 2000}, shop_ledger: {outlet: {payable: 2010}}}}"))
	b.decide("write-off", b.findingID("over_billed"))
	b.must("payments", "record", "I1", "--amount=180", "--reference=r", "--date=2015-03-25")
	require.Equal(t, map[string]int64{"freight": 10000, "tax": 3000, "write_offs": 5000, "receivable": 20000, "cash": -18000, "2000": -20000}, b.marchLedger())

	b.must("close", "2015-03")
	b.bill("CN", "2015-04-03", "void_credit 2 -200.00")
	b.run("--as-of=2015-04-30")
	require.Equal(t, map[string]int64{"receivable": -20000, "2000": 20000}, b.netBy(b.must("journal", "2015-04", "--preview"), "ledger_code"))
}

func TestVoidPrepaidPostageIsAReceivable(t *testing.T) {
	t.Parallel()
	b := setup(t)
	b.buy(label{n: 1, cents: 2000, boughtAt: bought.AddDate(0, 0, 24), voidedAt: bought.AddDate(0, 0, 24)})
	b.bill("I1", "2015-03-25", "freight 1 20.00")
	b.run("--rules=" + b.rulesFile("carriers: {sim: {prepaid: true}}"))
	require.Equal(t, map[string]int64{"receivable": 2000, "prepaid": -2000}, b.marchLedger())
	b.decide("ack", b.findingID("void_credit_missing"))
	require.Equal(t, map[string]int64{"freight": 2000, "prepaid": -2000}, b.marchLedger(), "no refund is expected any more")
}

func TestPaymentsClearEachShopsPayable(t *testing.T) {
	t.Parallel()
	b := setup(t)
	for n, shop := range []string{"north", "south", "west"} {
		b.buy(label{n: n + 1, cents: 1000 * int64(n+1)})
		b.assignShop(n+1, shop)
	}
	b.bill("I0", "2015-03-02", "freight 3 30.00")
	b.bill("I1", "2015-03-09", "freight 1 10.00", "freight 2 24.00", "invoice_level - 1.00")
	rules := "--rules=" + b.rulesFile("carriers: {sim: {tolerances: {price: {}}, shop_ledger: {north: {payable: N}, south: {payable: S}, west: {payable: W}}}}")
	b.run(rules)
	payables := func() map[string]int64 {
		balances := b.marchLedger()
		maps.DeleteFunc(balances, func(code string, _ int64) bool { return code == "freight" || code == "fees" || code == "held" })
		return balances
	}
	pay := func(number, amount string) {
		b.must("payments", "record", number, "--amount="+amount, fmt.Sprint("--reference=paid ", amount), "--date=2015-03-20")
	}
	pay("I0", "30.00")
	pay("I1", "15.50")
	require.Equal(t, map[string]int64{"N": -500, "S": -1400, "payable": -50, "cash": -4550}, payables(), "half of each approved amount is paid")

	b.bill("CN", "2015-03-12", "service_credit 3 -7.00")
	b.run(rules)
	pay("I1", "8.00")
	b.exec(`
		INSERT INTO invoice_payments (carrier, account, invoice_no, currency, cents, paid_on, reference, actor, why, difference)
		VALUES ('sim', 'SIM-1', 'I1', 'USD', 50, '2015-03-21', 'discount', 'ann', '', true)`)
	require.Equal(t, map[string]int64{"S": -400, "cash": -5350, "differences": -50}, payables(), "only the withheld amount is left")

	b.bill("CN2", "2015-03-25", "adjustment 2 -4.00")
	b.run(rules)
	require.Equal(t, map[string]int64{"cash": -5350, "differences": -50}, payables())
}
