package reconcile

import (
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/xuri/excelize/v2"

	"waybill/reconcile/books"
	"waybill/test/testfile"
)

const paymentsHeader = "invoice_no,amount,date,reference\n"

// importArgs writes a payments file outside the folder of invoices, and returns the command that imports it.
func (b *bundle) importArgs(content string, more ...string) []string {
	b.t.Helper()
	path := testfile.Temp(b.t, "payments", content)
	return append([]string{"payments", "import", path}, more...)
}

// imports imports a payments file, and returns what the command says.
func (b *bundle) imports(content string, more ...string) string {
	b.t.Helper()
	got := b.command(b.importArgs(content, more...)...)
	require.Equal(b.t, exitClean, got.status, got.stderr)
	return got.stderr
}

// reversePayments reverses the payments with a reference that still count.
func (b *bundle) reversePayments(reference string) {
	b.t.Helper()
	for line := range strings.Lines(b.must("payments", "list")) {
		if fields := strings.Split(line, "\t"); fields[1] == "recorded" && fields[7] == reference {
			b.must("payments", "reverse", fields[0], "--why==it bounced")
		}
	}
}

// withFees reconciles the invoices I1 to In, each with a fee of 100.00.
func withFees(t *testing.T, n int) *bundle {
	t.Helper()
	b := setup(t)
	content := "invoice_no,invoice_date,carrier,account,currency,line_no,kind,tracking_no,reference,ship_date,description,amount,invoice_total\n"
	for i := 1; i <= n; i++ {
		content += fmt.Sprintf("I%d,2015-03-09,sim,SIM-1,USD,1,invoice_level,,,,Fee,100.00,100.00\n", i)
	}
	b.file("fees.csv", content)
	b.run()
	return b
}

func TestOneTransferForManyInvoices(t *testing.T) {
	t.Parallel()
	const invoices = 2000
	b := withFees(t, invoices)
	var file strings.Builder
	file.WriteString(paymentsHeader)
	for i := 1; i <= invoices; i++ {
		fmt.Fprintf(&file, "i-%d,60.00,2015-03-20,ACH 1\n", i)
	}
	require.Len(t, strings.Split(b.must(b.importArgs(file.String(), "--preview")...), "\tnew\t"), invoices+1)
	require.Zero(t, b.count("invoice_payments"))

	var clerks sync.WaitGroup
	args := b.importArgs(file.String())
	for range 2 {
		clerks.Go(func() { require.Equal(t, exitClean, b.command(args...).status) })
	}
	clerks.Wait()
	require.Contains(t, b.imports(file.String()), "2000 rows: 0 new, 2000 already recorded.")
	require.Equal(t, invoices, b.count("invoice_payments"))
	require.Equal(t, []string{"40.00"}, slices.Compact(b.columns(b.must("invoices"), "to_pay")))
}

func TestPaymentsFileIsAllOrNothing(t *testing.T) {
	t.Parallel()
	b := withFees(t, 3)
	b.invoiceFile("euro.csv", "I3", "7.00", row{kind: "invoice_level", amount: "7.00", currency: "EUR"})
	b.run()
	b.must("payments", "record", "I2", "--amount=1", "--reference=taken")
	taken := strings.Fields(b.must("payments", "list"))[0]
	const header, good = "invoice_no,amount,date,reference,currency,type,note\n", "I1,60.00,2015-03-20,A,,,\n"
	for line, says := range map[string]string{
		"I9,1,2015-03-20,B,,,":              `invoice "I9" not found`,
		",1,2015-03-20,B,,,":                "invoice_no is empty",
		"I3,1,2015-03-20,B,,,":              "several invoices have this number",
		"I2,1,2015-03-20,B,EUR,,":           `invoice "I2" not found for this carrier, account and currency`,
		"I2,€1,2015-03-20,B,,,":             `amount "€1" must be digits`,
		"I2,1.0051,2015-03-20,B,,,":         `amount "1.0051" has more decimals`,
		"I2,0,2015-03-20,B,,,":              "the amount must not be zero",
		"I2,1,,B,,,":                        "date is empty",
		"I2,1,03/04/2015,B,,,":              `date "03/04/2015" is ambiguous`,
		"I2,1,2999-01-01,B,,,":              "the payment date 2999-01-01 is in the future",
		"I2,1,2005-03-20,B,,,":              "the date 2005-03-20 is 3641 days before",
		"I2,1,2015-03-20,,,,":               "the reference must identify the payment",
		"I2,1,2015-03-20,1.23457E+15,,,":    "reference was turned into a number",
		"I2,2,2015-03-20,TAKEN,,,":          "payment " + taken + " of 1.00 USD",
		"I1,60.00,2015-03-20,A,,,":          "row 2 has the same invoice and reference",
		"I1,40.01,2015-03-20,B,,,":          "invoice I1 has 40.00 USD left to pay, not 40.01 USD",
		"I2,1,2015-03-20,B,,refund,":        "a refund must have a negative amount",
		"I2,1,2015-03-20,B,,ACH,":           "type must be",
		"I1,2,2015-03-20,,,difference,":     "a difference needs a reason",
		"I1,41,2015-03-20,,,difference,why": "invoice I1 has 40.00 USD left to pay, so a difference",
		`I2,1,2015-03-20,"B,,,`:             "the row has a stray or unclosed quotation mark",
	} {
		b.refuses(b.importArgs(header+good+line+"\n"), "Row 3: "+says, "no payment was recorded")
		b.refuses(b.importArgs(header+good+line+"\n", "--preview"), "Row 3: "+says)
	}
	for content, says := range map[string]string{
		"":                                 "the file is empty",
		paymentsHeader:                     "no payments below its header",
		"Title\ninvoice,amount\nI1,1.00\n": "the header lacks date, reference",
		"%PDF-1.7":                         "the file is a PDF",
		"PK\x03\x04 and no more":           "no workbook",
		paymentsHeader + strings.Repeat("x,,,\n", books.MaxPaymentRows+1): "limited to 50000 rows",
		strings.Repeat("\n", books.MaxPaymentBytes+1):                     "limited to 32 MiB",
	} {
		b.refuses(b.importArgs(content), says)
	}
	b.refuses([]string{"payments", "import", filepath.Join(b.in, "missing.csv")}, "no such file")
	b.refuses(b.importArgs(header+good, "--date-order=x"), "the date order")
	b.refuses(b.importArgs(header+"I1,101,2015-03-20,,,difference,why\n", "--overpay"), "does not fit")
	require.Equal(t, 1, b.count("invoice_payments"))

	doubtful := header + "I1,101,2005-03-20,A,,,\nI3,7,2015-03-20,A,eur,,\n"
	b.refuses(b.importArgs(doubtful, "--overpay"), "(--overpay and --early)")
	require.Contains(t, b.imports(doubtful, "--overpay", "--early"), "New in EUR: 7.00 EUR paid")
}

func TestRemittanceWithACreditNoteAndADiscount(t *testing.T) {
	t.Parallel()
	b := withFees(t, 1)
	b.bill("CN", "2015-03-10", "invoice_level - -20.00")
	b.run()
	require.Equal(t, []string{"CN 0.00 0.00", "I1 0.00 80.00"}, b.owed())
	const header = "invoice_no,amount,date,reference,type,note\n"
	b.refuses(b.importArgs(header+"I1,98,2015-03-20,A,,\n"), "has 80.00 USD left to pay")
	b.refuses(b.importArgs(header+"I1,98,2015-03-20,A,,\nCN,-10,2015-03-20,A,,\n"), "has 90.00 USD left to pay")
	b.imports(header + "I1,2,2015-03-20,A,difference,discount\nI1,98,2015-03-20,A,,\nCN,-20,2015-03-20,A,,\n")
	require.Equal(t, []string{"-20.00 0.00 0.00", "100.00 0.00 0.00"}, b.columns(b.must("invoices"), "paid", "credit_applied", "to_pay"))
}

func TestPaymentsFileAsSpreadsheetsSaveIt(t *testing.T) {
	t.Parallel()
	b := withFees(t, 2)
	b.imports(paymentsHeader + "I1,10.50,2015-03-04,00123\nI2,20,2015-03-04,00123\n")
	book := excelize.NewFile()
	_, err := book.NewSheet("Payments")
	require.NoError(t, err)
	for n, cells := range [][]any{{"March"}, {"Invoice", "Amount", "Date", "Reference"}, {"I1", 10.5, 42067, 123}, {"I2", 20, 42067, 123}} {
		require.NoError(t, book.SetSheetRow("Payments", fmt.Sprint("A", n+1), &cells))
	}
	saved, err := book.WriteToBuffer()
	require.NoError(t, err)
	require.NoError(t, book.Close())
	for _, content := range []string{
		saved.String(),
		"\ufeffPayment run\r\n\r\nInvoice Number;Amount;Payment Date;Reference\r\nI1;10,50;04.03.2015;123\r\nI2;20,00;04.03.2015;123\r\nTotal;30,50;;\r\n",
		"reference\tdate\tinvoice\tamount\n\"=\"\"00123\"\"\"\t4 Mar 2015\tI1\t$10.50\n'00123\t4 Mar 2015\tI2\tUSD 20\n",
	} {
		require.Contains(t, b.imports(content), "2 rows: 0 new, 2 already recorded.")
	}
	require.Contains(t, b.imports(paymentsHeader+"I1,10.50,3/4/2015,123\n", "--date-order=month-first"), "1 already recorded")
}

func TestExportRestoresEveryBalance(t *testing.T) {
	t.Parallel()
	invoices := func() *bundle {
		b := withFees(t, 4)
		b.bill("OLD", "2015-02-02", "invoice_level - 30.00")
		b.bill("OLDCN", "2015-02-03", "invoice_level - -5.00")
		b.bill("GONE", "2015-03-11", "invoice_level - 9.00")
		b.invoiceFile("dinar.csv", "=K1", "1.500", row{kind: "invoice_level", amount: "1.500", currency: "KWD"}, row{kind: "invoice_level", amount: "0", currency: "KWD"})
		b.run("--decimal-mark=point")
		return b
	}
	b := invoices()
	pay := func(number, amount, reference string, more ...string) {
		b.must(append([]string{"payments", "record", number, "--amount=" + amount, "--reference=" + reference, "--date=2015-03-20"}, more...)...)
	}
	opening := []string{"payments", "opening", "--carrier=sim", "--through=2015-02-28", "--why=matches the statement"}
	b.must(opening...)
	pay("OLD", "-30", "returned", "--overpay")
	b.must(opening...) // OLD now has two equal opening balances.
	pay("=K1", "1.500", "dinar")
	pay("GONE", "9", "gone")
	pay("I1", "98", "ACH 1")
	b.must("payments", "difference", "I1", "--amount=2", "--reference=ACH 1", "--why=-2% discount")
	pay("I2", "50", "bounces later")
	backup := b.must("payments", "export")

	b.reversePayments("bounces later")
	pay("I3", "10", "twice")
	b.reversePayments("twice")
	pay("I3", "10", "twice")
	pay("I4", "500", "too much", "--overpay")
	pay("I4", "-20", "refund", "--overpay")
	b.must("payments", "record", "I2", "--amount=1", "--reference=early", "--date=2005-01-01", "--early", "--overpay")
	for _, text := range []string{"=1+1", "'=1+1", "''x", `a;=b;'c;"@d`, `="0012"`, "-5", "1.2E+15", "0007", "7", "é \"x\", y", "＝1"} {
		pay("I2", "1", text, "--overpay", "--why="+text)
	}
	b.must("files", "withdraw", "GONE.csv", "--why=not ours")
	export := b.must("payments", "export")
	require.NotRegexp(t, `[,;\n]"*[=+@＝]`, export, "no cell is a formula")
	facts := func(b *bundle) []string {
		return slices.Sorted(slices.Values(append(b.columns(b.must("invoices"), "invoice_no", "paid", "credit_applied", "to_pay", "status"),
			b.columns(b.must("payments", "export"), "invoice_no", "amount", "date", "reference", "type", "note", "state", "reversal_reason")...)))
	}
	want := facts(b)

	for _, file := range []string{export, backup} {
		require.Contains(t, b.imports(file), " 0 new")
		require.Equal(t, want, facts(b), "a repeat changes nothing")
	}
	require.Contains(t, b.imports(paymentsHeader+"I2,50,2015-03-20,bounces later\n"), "1 reversed earlier and not recorded again")

	lines := slices.Collect(strings.Lines(export))
	slices.Reverse(lines[1:])
	for name, files := range map[string][]string{
		"without payments": {export, export}, "from a backup": {backup, export, backup}, "sorted differently": {strings.Join(lines, ""), export},
	} {
		restored := invoices()
		restored.must("files", "withdraw", "GONE.csv", "--why=not ours")
		for _, file := range files {
			restored.imports(file)
		}
		require.Equal(t, want, facts(restored), name)
	}

	for _, edit := range [][2]string{{"I4,500.00", "I4,50.00"}, {"I4,500.00", "I3,500.00"}, {",reversed,", ",recorded,"}} {
		b.refuses(b.importArgs(strings.Replace(export, edit[0], edit[1], 1)), "the row was changed after it was exported")
	}
	require.Len(t, b.columns(b.must("payments", "export", "--to=2005-12-31"), "reference"), 1)
	require.Contains(t, b.imports(b.must("payments", "export", "--from=2999-01-01")), "0 rows")
}
