package reconcile

import (
	"fmt"
	"maps"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"waybill/carrier"
)

const numberedLedger = "{freight: 6100, fees: 6200, held: 1400, cash: 1090, payable: 2000, accrued: 2150}"

// setupPaidMarch closes a March that has an opening accrual, and two invoices that one transfer paid.
func setupPaidMarch(t *testing.T) *bundle {
	t.Helper()
	b := setup(t)
	b.buy(label{n: 1, cents: 1000, boughtAt: bought.AddDate(0, 0, -3)})
	b.buy(label{n: 2, cents: 2000})
	b.assignShop(2, "=outlet")
	b.bill("I1", "2015-03-09", "freight 1 14.00")
	b.bill("I2", "2015-03-10", "freight 2 20.00")
	b.setLedger("ledger: {}")
	for number, amount := range map[string]string{"I1": "10", "I2": "20"} {
		b.must("payments", "record", number, "--amount="+amount, "--reference==ACH;=1", "--date=2015-03-12")
	}
	b.must("close", "2015-03")
	return b
}

// setLedger reconciles with the given rules, and withholds any overcharge.
func (b *bundle) setLedger(rules string) {
	b.t.Helper()
	b.run("--rules=" + b.rulesFile("carriers: {sim: {tolerances: {price: {}}, "+rules+"}}"))
}

func TestJournalDetail(t *testing.T) {
	t.Parallel()
	b := setupPaidMarch(t)
	detail := b.must("journal", "2015-03", "--detail")
	rows := b.columns(detail, "date", "period", "type", "ledger_account", "credit", "invoice_no", "payment_reference", "document_date")
	require.Subset(t, rows, []string{
		"2015-02-28 opening accrual accrued 10.00   ",
		"2015-03-09 current invoice payable 14.00 I1  2015-03-09",
		"2015-03-12 current payment cash 20.00 I2 '=ACH;'=1 2015-03-12",
	})

	b.decide("ack", b.findingID("over_billed"))
	b.must("payments", "record", "I1", "--amount=4", "--reference=late", "--date=2015-03-30")
	b.must("close", "2015-04")
	require.Equal(t, detail, b.must("journal", "2015-03", "--detail"), "the detail is frozen")
	require.Contains(t, b.must("journal", "2015-04", "--detail"), "2015-04-30,WB-2015-04-D2,adjustment,payment,sim,SIM-1,,cash,cash,USD,0.00,4.00,I1,late,2015-03-30\n")
	for _, month := range []string{"2015-03", "2015-04"} {
		columns := []string{"period", "type", "account", "shop", "ledger_code"}
		require.Equal(t, b.netBy(b.must("journal", month), columns...), b.netBy(b.must("journal", month, "--detail"), columns...))
	}
}

func TestJournalPresets(t *testing.T) {
	t.Parallel()
	b := setupPaidMarch(t)
	refused := func(says string, args ...string) {
		t.Helper()
		got := b.command(append([]string{"journal", "2015-03"}, args...)...)
		require.Equal(t, result{status: exitUsage, stderr: got.stderr}, got)
		require.Contains(t, got.stderr, says)
	}
	export := func(args ...string) string {
		return b.must(append([]string{"journal", "2015-03", "--current-codes"}, args...)...)
	}
	frozen := b.must("journal", "2015-03")
	refused("use one of netsuite, quickbooks, xero", "--preset=sage")
	b.setLedger("ledger: {freight: 6100, held: 1400}")
	refused("these accounts have none: accrued, cash, payable", "--preset=netsuite", "--current-codes")
	b.setLedger("ledger: " + strings.Replace(numberedLedger, "2000", "800", 1))
	refused("Xero's own Accounts Payable", "--preset=xero", "--current-codes")
	b.setLedger("supplier: Sim Parcels Inc, ledger: " + numberedLedger)
	refused("export with the current codes", "--preset=xero")
	refused("QuickBooks needs the account's name", "--preset=quickbooks", "--current-codes")
	refused("the tax rate must start with a letter or digit", "--preset=xero", "--tax-rate==1")
	require.Equal(t, map[string]int64{"6100": 3000, "1400": 400, "1090": -3000, "2000": -400}, b.netBy(export(), "ledger_code"))
	require.Equal(t, frozen, b.must("journal", "2015-03"))

	require.Equal(t, `*Narration,*Date,Description,*AccountCode,*TaxRate,*Amount,TrackingName1,TrackingOption1,TrackingName2,TrackingOption2
WB-2015-03-1 sim 2015-03 (opening),28 Feb 2015,"accrual, sim, account SIM-1",6100,No VAT,10.00,,,,
WB-2015-03-1 sim 2015-03 (opening),28 Feb 2015,"accrual, sim, account SIM-1",2150,No VAT,-10.00,,,,
WB-2015-03-2 sim 2015-03,31 Mar 2015,"invoice, sim, account SIM-1",6100,No VAT,14.00,,,,
WB-2015-03-2 sim 2015-03,31 Mar 2015,"invoice, sim, account SIM-1",2000,No VAT,-34.00,,,,
WB-2015-03-2 sim 2015-03,31 Mar 2015,"invoice, sim, account SIM-1, shop =outlet",6100,No VAT,20.00,,,,
WB-2015-03-2 sim 2015-03,31 Mar 2015,"hold, sim, account SIM-1",1400,No VAT,4.00,,,,
WB-2015-03-2 sim 2015-03,31 Mar 2015,"hold, sim, account SIM-1",6100,No VAT,-4.00,,,,
WB-2015-03-2 sim 2015-03,31 Mar 2015,"accrual, sim, account SIM-1",6100,No VAT,-10.00,,,,
WB-2015-03-2 sim 2015-03,31 Mar 2015,"accrual, sim, account SIM-1",2150,No VAT,10.00,,,,
WB-2015-03-2 sim 2015-03,31 Mar 2015,"payment, sim, account SIM-1",2000,No VAT,30.00,,,,
WB-2015-03-2 sim 2015-03,31 Mar 2015,"payment, sim",1090,No VAT,-30.00,,,,
`, export("--preset=xero", "--tax-rate=No VAT"))

	netSuite := export("--preset=netsuite", "--detail")
	require.Subset(t, b.columns(netSuite, "External ID", "Date", "Currency", "Account", "Debit", "Credit", "Name"), []string{
		"WB-2015-03-5 03/12/2015 USD 2000 10.00  Sim Parcels Inc",
		"WB-2015-03-5 03/12/2015 USD 2000 20.00  Sim Parcels Inc",
		"WB-2015-03-5 03/12/2015 USD 1090  30.00 ", // One line matches the transfer.
	})
	require.NotContains(t, netSuite, ";=")

	b.setLedger("ledger: {freight: 'Shipping:Freight', held: Claims, cash: Checking, payable: Accounts Payable (A/P), accrued: Accruals}")
	require.Contains(t, b.columns(export("--preset=quickbooks"), "Journal No.", "Journal Date", "Account Name", "Debits", "Credits", "Name", "Currency"),
		"WB-2015-03-2 03/31/2015 Accounts Payable (A/P)  34.00 sim USD")
	refused("at most 10 characters", "--preset=xero", "--current-codes")
}

func TestXeroFilesHaveOneCurrencyAndAtMost300Rows(t *testing.T) {
	t.Parallel()
	b := setup(t)
	const shops = 160
	for n := 1; n <= shops; n++ {
		b.buy(label{n: n, cents: 100})
	}
	b.exec(`UPDATE labels SET shop = 'shop ' || order_id, order_text = 'A', order_id = NULL`)
	b.invoiceFile("eur.csv", "E1", "5.00", row{kind: "invoice_level", amount: "5.00", currency: "EUR"})
	b.setLedger("ledger: " + numberedLedger)
	b.must("close", "2015-03")
	xero := func(args ...string) result {
		return b.command(append([]string{"journal", "2015-03", "--preset=xero"}, args...)...)
	}
	require.Contains(t, xero().stderr, "this journal has EUR, USD; choose a currency")
	require.Len(t, b.columns(xero("--currency=eur").stdout, "*Amount"), 2)
	require.Contains(t, xero("--currency=USD").stderr, "needs 2 files")
	require.Contains(t, xero("--currency=USD", "--part=3").stderr, "there is no part 3")

	totals := map[string]int64{}
	for part := 1; part <= 2; part++ {
		file := xero("--currency=USD", fmt.Sprint("--part=", part)).stdout
		require.LessOrEqual(t, strings.Count(file, "\n"), 300)
		narrations, codes := b.columns(file, "*Narration"), b.columns(file, "*AccountCode")
		for i, amount := range b.columns(file, "*Amount") {
			cents, err := carrier.ParseCents(amount, "USD")
			require.NoError(t, err)
			totals[codes[i]] += cents
			totals[fmt.Sprint(part, narrations[i])] += cents
		}
	}
	maps.DeleteFunc(totals, func(_ string, cents int64) bool { return cents == 0 })
	require.Equal(t, map[string]int64{"6100": shops * 100, "2150": -shops * 100}, totals, "each journal balances within its file")
}
