package reconcile

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"waybill/test/testfile"
)

// entries writes a carriers file from "name kind number" triples, and buys label n for 12.00 from the nth of them.
func (b *bundle) entries(triples ...string) (path string) {
	text := "carriers:\n"
	for i, triple := range triples {
		words := strings.Fields(triple)
		text += fmt.Sprintf("  - {name: %s, kind: %s, account: %q}\n", words[0], words[1], words[2])
		if i >= b.count("labels") {
			b.buy(label{n: i + 1, cents: 1200, account: words[2]})
			b.exec(`UPDATE labels SET carrier = $1 WHERE carrier = 'sim'`, words[0])
			b.exec(`UPDATE label_intents SET carrier = $1 WHERE carrier = 'sim'`, words[0])
		}
	}
	return testfile.Temp(b.t, "carriers.yaml", text)
}

// fedexBill writes an invoice for the account 510087020, with one amount in dollars for each of the labels.
func (b *bundle) fedexBill(number string, dollars int, labels ...int) {
	text := "Bill to Account Number,Invoice Date,Invoice Number,Original Amount Due,Express or Ground Tracking ID," +
		"Transportation Charge Amount,Net Charge Amount,Shipment Date,Tracking ID Charge Description,Tracking ID Charge Amount\n"
	for _, n := range labels {
		text += fmt.Sprintf("510087020,20150312,%s,%d.00,%s,%d.00,%[4]d.00,20150302,,\n", number, dollars*len(labels), tracking(n), dollars)
	}
	b.file(number+".csv", text)
}

func (b *bundle) walletLog(amounts ...string) {
	text := "created_at,id,status,source_type,target_type,charge_type,amount,tracking_code\n"
	for i, amount := range amounts {
		text += fmt.Sprintf("2015-03-01T12:00:00Z,paylog_%d,complete,user,easypost,service_fee,$%s,%s\n", i, amount, tracking(i+1))
	}
	b.file("payments.csv", text)
}

func TestWarehousesShareTheirInvoices(t *testing.T) {
	t.Parallel()
	b := setup(t)
	b.fedexBill("F1", 12, 1)
	require.Equal(t, exitClean, b.nightly(b.nightlyConfig("carriers: "+b.entries("west fedex 510087020")), 20).status)
	b.must("payments", "record", "F1", "--amount=12", "--reference=r", "--date=2015-03-20")

	config := b.nightlyConfig("carriers: " + b.entries("west fedex 510087020", "east fedex 510087020", "other ups 510087020") +
		"\nrules: " + b.rulesFile("carriers: {east: {tolerances: {price: {}}}}"))
	b.nightly(config, 21)
	require.Equal(t, 2, b.count("findings WHERE kind = 'never_billed' AND state = 'new'"))
	b.fedexBill("F2", 13, 2, 3)
	require.Contains(t, b.nightly(config, 22).stdout, "east: clean, 0 to review\n  Shared invoices and their findings are listed under west.")
	require.Contains(t, b.nightly(config, 21).stdout, "These results were not saved")
	require.Equal(t, []string{"west F2 14.00 12.00", "west F1 0.00 0.00"}, b.columns(b.must("invoices"), "carrier", "invoice_no", "held", "to_pay"),
		"the invoices stay together, east's tolerance applies to its label, and another carrier's label does not match")
	require.Equal(t, map[string]int64{"freight": 3600, "accrued": -1200, "held": 1400, "payable": -2600, "cash": -1200}, b.marchLedger())

	b.must("files", "withdraw", "F2.csv", "--why=a draft")
	require.Equal(t, 1, b.count("findings WHERE carrier = 'east' AND state = 'open'"))
}

func TestFreightAndAResellersFeeAreEachBookedOnce(t *testing.T) {
	t.Parallel()
	for name, second := range map[string]string{"WithAWalletEntry": "postal easypost easypost", "Alone": "own easypost 510087020"} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			b := setup(t)
			config := b.nightlyConfig("carriers: " + b.entries("own easypost 510087020", second))
			b.walletLog("0.08", "12.00")
			require.Equal(t, exitClean, b.nightly(config, 3).status)
			require.Equal(t, map[string]int64{"freight": 2400, "fees": 8, "accrued": -1200, "prepaid": -1208}, b.marchLedger())
			b.fedexBill("F1", 12, 1)
			require.Equal(t, exitClean, b.nightly(config, 31).status)
			require.Equal(t, map[string]int64{"freight": 2400, "fees": 8, "payable": -1200, "prepaid": -1208}, b.marchLedger())

			b.fedexBill("F2", 12, 2)
			b.nightly(config, 31)
			require.NotEmpty(t, b.findingID("billed_twice", "F2"), "the wallet has already paid this postage")
		})
	}
}

func TestAFileThatIsImportedForTwoAccountsCountsOnce(t *testing.T) {
	t.Parallel()
	importTwice := func(b *bundle, account string) {
		carriers := b.entries("east "+account, "west "+account)
		for _, name := range []string{"west", "east"} {
			got := b.run("--carrier="+name, "--carriers="+carriers)
			require.Equal(b.t, exitClean, got.status, got)
		}
	}
	wallet := setup(t)
	wallet.walletLog("12.00", "12.00")
	importTwice(wallet, "easypost easypost")
	require.Equal(t, map[string]int64{"freight": 2400, "prepaid": -2400}, wallet.marchLedger())

	b := setup(t)
	b.fedexBill("F1", 12, 1, 2)
	importTwice(b, "fedex 510087020")
	require.Equal(t, []string{"west 24.00"}, b.columns(b.must("invoices"), "carrier", "to_pay"))
	require.Equal(t, map[string]int64{"freight": 2400, "payable": -2400}, b.marchLedger())

	// An earlier release listed both copies, so each may have a payment.
	b.exec(`
		INSERT INTO invoice_payments (carrier, account, invoice_no, currency, cents, paid_on, reference, actor, why)
		SELECT carrier, account, invoice_no, currency, 1200, invoice_date, 'r', 'ann', '' FROM invoices`)
	b.runOver(nil, "--carrier=west", "--allow-empty", "--save")
	require.NotEmpty(t, b.findingID("invoice_filed_twice"))
	require.Contains(t, b.owed(), "F1 24.00 0.00")
}
