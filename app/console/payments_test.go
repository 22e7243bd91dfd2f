package console

import (
	"fmt"
	"net/http"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"waybill/app/caller"
)

func TestPaymentConfirmationsAndDifferences(t *testing.T) {
	t.Parallel()
	v := clerk(t)
	path := v.bill("A1", today(), "USD", fee(1000))
	longAgo := (today() - 3650).String()
	form := []string{"amount", "9.80", "reference", "BANK-1", "date", longAgo}
	refused := v.post(path, form...).requireStatus(t, http.StatusConflict)
	require.Contains(t, refused.text(), "3650 days before invoice A1")
	require.NotContains(t, refused.body, `name="overpay"`)
	v.post(path, "amount", "1", "reference", "BANK-1", "date", (today()-400).String(), "early", refused.input(t, "early")).requireStatus(t, http.StatusConflict)
	v.does(path, append(form, "early", refused.input(t, "early"))...)

	require.Equal(t, "0.20", v.sees(path+"?type=difference", "Clear difference").input(t, "amount"))
	require.Contains(t, v.post(path, "type", "difference", "amount", "0.20").requireStatus(t, http.StatusBadRequest).text(), "needs a reason")
	refused = v.post(path, "type", "difference", "amount", "0.21", "why", markup).requireStatus(t, http.StatusConflict)
	require.Equal(t, "difference", refused.input(t, "type"))
	require.NotContains(t, refused.body, `name="overpay"`)
	v.does(path, "type", "difference", "amount", "0.20", "why", markup)
	v.sees(path, "Cleared a difference of 0.20 USD.", "Status Settled", "Difference Recorded by")
	v.sees("/payments", "USD 9.80 USD 0.20 USD", markup)
	v.does("/payments/"+v.value(`SELECT payment_id FROM invoice_payments WHERE difference`)+"/reverse", "why", "Too late")
	v.sees(path, "Reversed the difference of 0.20 USD.", "To pay 0.20 USD")
}

func TestRefundFormOfAWithdrawnInvoice(t *testing.T) {
	t.Parallel()
	v := clerk(t)
	path := v.bill("A1", today(), "USD", fee(1000))
	v.does(path, "amount", "10", "reference", "BANK-1")
	v.does(v.file("A1.csv"), "action", "withdraw", "why", "Not ours")
	v.does(path, "amount", v.sees(path).input(t, "amount"), "reference", "BANK-2")
	v.sees(path, "Recorded a refund of 10.00 USD.", "no longer counts", "To pay 0.00 USD", "BANK-1", "BANK-2")
}

func TestImportPayments(t *testing.T) {
	t.Parallel()
	v := clerk(t)
	invoices, file := invoiceHeader, "invoice_no,amount,date,reference\n"
	for n := range 52 {
		invoices += fmt.Sprintf("N%d,%s,sim,SIM-1,USD,1,invoice_level,,,,Fee,1.00,1.00\n", n, today())
		file += fmt.Sprintf("N%d,0.50,%s,\"%s\"\n", n, today(), strings.ReplaceAll(markup, `"`, `""`))
	}
	v.does(v.uploadFile("many.csv", invoices))
	require.Contains(t, v.sees("/invoices").body, `href="/console/payments"`)
	v.sees("/payments", "No payments match")
	upload := func(content string) string { return v.postFile("/payments/import", "bank.csv", content).location(t) }

	require.Contains(t, v.get(upload("a,b\n1,2\n")).requireStatus(t, http.StatusBadRequest).text(), "the header lacks invoice_no")
	preview := upload(file + "N99,1,2026-01-01,x\nN1,0.10,01/02/2026,y\n")
	page := v.sees(preview, "2 rows to correct", `Row 54 invoice "N99" not found`, "Row 55", "set the date order", "Date order")
	require.NotContains(t, page.text(), "Import as shown")
	v.post(preview).requireStatus(t, http.StatusBadRequest)

	preview = upload(file + "N1,5.00," + today().String() + ",too much\n")
	page = v.sees(preview, "1 row to confirm", "53 rows: 53 new", "USD 31.00 USD", markup)
	require.NotContains(t, page.body, "<i>")
	require.Equal(t, 3, strings.Count(v.sees(page.nextPage(t)).text(), "· sim · SIM-1"))
	seen := page.input(t, "seen")
	require.Contains(t, v.post(preview, "seen", seen).requireStatus(t, http.StatusBadRequest).text(), "no payment was recorded")
	require.Equal(t, "0", v.value(`SELECT count(*) FROM invoice_payments`))

	v.does(invoicePath(t, v.sees("/invoices?invoice=N2")), "amount", "1", "reference", "by a colleague")
	page = v.post(preview, "seen", seen, "overpay", "yes").requireStatus(t, http.StatusConflict)
	require.Contains(t, page.text(), "2 rows to confirm")
	v.does(preview, "seen", page.input(t, "seen"), "overpay", "yes")
	page = v.sees("/payments", "Imported 53 rows: 53 new", "USD 32.00 USD")
	require.Equal(t, 4, strings.Count(v.sees(page.nextPage(t), "USD 32.00 USD").text(), "sim · SIM-1"))
	v.sees("/payments?reference=TOO+MUCH", "USD 5.00 USD")
	v.get("/payments?cursor=x").requireStatus(t, http.StatusBadRequest)
	require.NotContains(t, v.signIn(caller.FinanceRead).sees("/payments").text(), "Export CSV")

	v.sees(upload(v.get("/exports/payments.csv").body), "54 rows: 0 new, 54 already recorded", "There is nothing to import")
}

// invoicePath returns the path of the first invoice in a list.
func invoicePath(t *testing.T, list response) string {
	t.Helper()
	for _, target := range list.links() {
		if strings.HasPrefix(target, root+"/invoices/I-") {
			return strings.TrimPrefix(target, root)
		}
	}
	require.Fail(t, "the list has no invoice")
	return ""
}

func TestPrepaidPage(t *testing.T) {
	t.Parallel()
	v := clerk(t)
	v.sees("/prepaid", "No prepaid accounts")
	v.bill("A1", lastMonth().LastDay(), "USD", line{"transfer", "", -5000}, line{"freight", "TRACK1", 645})
	v.bill("A2", today(), "USD", fee(300), line{"service_credit", "TRACK1", -100})
	v.bill("A3", today(), "EUR", fee(700))
	v.exec(`UPDATE invoice_totals SET prepaid = true`)
	v.sees("/prepaid", "sim · SIM-1 · EUR", "The balances start at zero on "+lastMonth().LastDay().String(),
		monthName(thisMonth())+" 43.55 USD 0.00 USD 3.00 USD 1.00 USD 41.55 USD "+monthName(lastMonth())+" 0.00 USD 50.00 USD 6.45 USD 0.00 USD 43.55 USD")
	require.Contains(t, v.get("/exports/prepaid.csv").body, "sim,SIM-1,USD,"+thisMonth().String()+",43.55,0.00,3.00,1.00,41.55,")
}
