package reconcile

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"

	"waybill/storage/archive/archivetest"
)

func (b *bundle) statement() []string {
	b.t.Helper()
	return b.columns(b.must("prepaid"), "month", "opening", "top_ups", "charges", "refunds", "closing")
}

func TestPrepaidStatement(t *testing.T) {
	t.Parallel()
	b := setup(t)
	b.buy(label{n: 1, cents: 800})
	b.buy(label{n: 2, cents: 600, voidedAt: bought.AddDate(0, 0, 1)})
	config := b.nightlyConfig("  columns: " + b.rulesFile(`
columns: {transaction_id: ID, invoice_date: Date, kind: Type, tracking_no: Tracking, amount: Amount}
constants: {carrier: sim, account: SIM-1, currency: USD}`))
	const header = "ID,Date,Type,Tracking,Amount\n"
	b.file("january.csv", header+"1,2015-01-30,transfer,,-100.00\n2,2015-01-30,invoice_level,,3.00\n")
	b.file("march.csv", header+fmt.Sprintf("3,2015-03-01,freight,%s,8.00\n4,2015-03-01,freight,%s,6.00\n5,2015-03-03,void_credit,%[2]s,-6.00\n", tracking(1), tracking(2))+
		"6,2015-03-03,transfer,,-50.00\n7,2015-03-03,transfer,,10.00\n")
	b.nightly(config, 3)
	want := []string{"2015-01 0.00 100.00 3.00 0.00 97.00", "2015-02 97.00 0.00 0.00 0.00 97.00", "2015-03 97.00 40.00 14.00 6.00 129.00"}
	require.Equal(t, want, b.statement())
	require.Equal(t, "2015-01-30", b.columns(b.must("prepaid", "--carrier=sim"), "counted_since")[2])
	require.Empty(t, b.columns(b.must("prepaid", "--carrier=other"), "month"))

	b.file("other-zone.csv", header+fmt.Sprintf("5,2015-03-04,void_credit,%s,-6.00\n6,2015-03-04,transfer,,-50.00\n", tracking(2)))
	archiver := archivetest.New(t, b.pool, t.TempDir())
	for night, args := range [][]string{nil, nil, {"--full"}} {
		b.nightly(config, 20+night, args...)
		archivetest.Run(t, archiver)
		require.Equal(t, want, b.statement(), "a transaction counts once, whether or not its line is archived")
	}
	require.Positive(t, b.count("archived_charges"))

	b.exec(`UPDATE invoice_totals SET detail = detail - 'movements'`)
	require.Equal(t, "2015-03 97.00 40.00 8.00 0.00 129.00", b.statement()[2], "an earlier release kept only net amounts")

	b.must("files", "withdraw", "january.csv", "--why=another company's")
	require.Equal(t, []string{"2015-03 0.00 40.00 14.00 6.00 32.00"}, b.statement())
}

func TestPrepaidStatementOfUnsignedTransfers(t *testing.T) {
	t.Parallel()
	b := setup(t)
	content := "EPS Account #,EPS Transaction ID,Transaction Amount,Transaction Date/Time,Transaction Type,PIC\n"
	for n, transaction := range [][2]string{{"ACH Deposit", "500.00"}, {"Deposit", "-20.00"}, {"Withdrawal", "100.00"}, {"Annual Fee", "30.00"}} {
		content += fmt.Sprintf("1000,%d,%s,2015-03-02,%s,\n", n+1, transaction[1], transaction[0])
	}
	b.file("usps.csv", content)
	b.nightly(b.nightlyConfig(""), 3)
	require.Equal(t, []string{"2015-03 0.00 420.00 30.00 0.00 390.00"}, b.statement())
}

func TestPrepaidStatementOfAStatedInvoice(t *testing.T) {
	t.Parallel()
	b := setup(t)
	b.bill("I1", "2015-03-09", "invoice_level - 30.00", "transfer - -100.00", "invoice_level - -5.00")
	b.run()
	require.Empty(t, b.statement(), "the account is not prepaid")
	b.run("--rules=" + b.rulesFile("carriers: {sim: {prepaid: true}}"))
	require.Equal(t, []string{"2015-03 0.00 100.00 30.00 5.00 75.00"}, b.statement())
}
