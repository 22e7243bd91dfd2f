package usps_test

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"waybill/carrier/invoice"
	"waybill/carrier/invoice/invoicetest"
	"waybill/carrier/usps"
	"waybill/test/testfile"
)

func TestTransactionsGolden(t *testing.T) {
	t.Parallel()
	invoicetest.Golden(t, usps.Transactions{}, "eps*.csv")
}

func TestTransactionsRefusesAFile(t *testing.T) {
	t.Parallel()
	refused := invoicetest.Refused(t, usps.Transactions{}, "EPS Account #,Transaction Amount,Transaction Date/Time\n")
	require.Equal(t, invoice.ColumnMissing, refused.Fault)
	require.Contains(t, refused.Advice, "EPS Transaction ID, Transaction Type, Package Identification Code (PIC)")
	require.Equal(t, invoice.FileEmpty, invoicetest.Refused(t, usps.Transactions{}, "").Fault)
}

func FuzzTransactions(f *testing.F) {
	testfile.Seed(f, "testdata/*.csv")
	f.Fuzz(func(t *testing.T, file []byte) { invoicetest.Check(t, usps.Transactions{}, file) })
}

func TestACombinedTransactionIsBookedOnce(t *testing.T) {
	t.Parallel()
	const file = `epsAcctNum,epsTranId,tranAmt,tranDate,tranType,pic,postage,assessmentType
1,501,15,2026-03-02 05:26:33,PURCHASE,P1,7,MANIFEST AGGREGATED
1,501,15,2026-03-02 05:26:33,PURCHASE,P2,8,MANIFEST AGGREGATED
1,502,2.1,2026-03-05 00:39:48,REFUND,P1,2.1,POSTAGEDELTA AGGREGATED
`
	var lines []string
	for _, l := range invoicetest.Read(t, usps.Transactions{}, file).Lines {
		lines = append(lines, string(l.Kind)+" "+l.Amount.Decimal())
	}
	require.Equal(t, []string{"freight 7.00", "freight 8.00", "adjustment -2.10"}, lines)

	rejected := invoicetest.Read(t, usps.Transactions{}, strings.Replace(file, "postage", "other", 1)).Rejects
	require.Len(t, rejected, 1)
	require.Contains(t, rejected[0].Advice, "with the column Postage")
}

func TestAnAccountNumberLosesItsThousandsSeparators(t *testing.T) {
	t.Parallel()
	for written, want := range map[string]string{
		"1,000,000,001": "1000000001", "1,000,000,001.00": "1000000001", "1.000.000.001": "1000000001", "1.000.000.001,00": "1000000001",
		"1 000 000 001": "1000000001", "1'000'000'001": "1000000001", "1,000": "1000",
		"0012": "0012", "12.345": "12.345", "A1,000": "A1,000",
	} {
		file := "epsAcctNum,epsTranId,tranAmt,tranDate,tranType,pic\n\"" + written + "\",501,7.00,2026-03-02,PURCHASE,P1\n"
		require.Equal(t, want, invoicetest.Read(t, usps.Transactions{}, file).Lines[0].Account, written)
	}
}
