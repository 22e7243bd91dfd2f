package console

import (
	"net/http"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"waybill/reconcile"
	"waybill/reconcile/store"
)

func TestInvoiceThatLostARowHasAWarning(t *testing.T) {
	t.Parallel()
	v := clerk(t)
	v.bought("3", "TRACK3")
	v.exec(`UPDATE labels SET bought_at = $1`, lastMonth().FirstDay().Start(time.UTC))
	day := (today() - 3).String()
	preview, form := v.startMapping("rejected-row.csv",
		"Invoice,Date,Parcel,Net,VAT\nM1,"+day+",TRACK1,6.45,0.45\nM1,"+day+",TRACK2,abc,1.00\nM2,"+day+",TRACK3,6.50,0.45\n", "Map columns")
	preview = v.submitColumns(preview, form, "every_currency", "USD").location(t)
	require.NotRegexp(t, `(?i)(amount|net): (amount|net)`, v.sees(preview, "Row 3").text())
	v.post(preview)
	path := func(number string) string {
		return "/invoices/" + reconcile.InvoiceKey{Carrier: "sim", Account: "SIM-1", InvoiceNo: number, Currency: "USD"}.ID()
	}

	const warning = "1 row of invoice M1 of the account sim could not be read"
	page := v.sees(path("M1"), "To pay 6.90 USD", warning)
	require.NotContains(t, page.text(), "Nothing on this invoice needs review")
	require.Contains(t, v.sees(page.linkTo(t, "Review the unreadable rows")).body, v.value(`SELECT finding_id FROM findings WHERE kind = 'row_rejected'`))
	v.sees("/invoices", warning, "6.90 USD May be wrong")
	require.NotContains(t, v.sees(path("M2"), "Nothing on this invoice needs review").text(), "could not be read")
	export := v.get("/exports/invoices.csv").body
	require.Regexp(t, `,M1,.*,6\.90,open,unread_rows\n`, export)
	require.Regexp(t, `,M2,.*,open,\n`, export)

	v.decide(reconcile.RowRejected, store.Dispute)
	v.sees(path("M1"), warning)
	v.decide(reconcile.RowRejected, store.Acknowledge)
	require.NotContains(t, v.sees(path("M1"), "Nothing on this invoice needs review").text(), warning)
}

func TestExportOfInvoicesWarnsOfUnallocatedCredits(t *testing.T) {
	t.Parallel()
	v := clerk(t)
	v.twoDisputes()
	v.lumpCredit("C1", 100)
	require.Regexp(t, `,A1,.*,unallocated_credits\n`, v.get("/exports/invoices.csv").body)
}

func TestInvoiceFromTheFutureIsListed(t *testing.T) {
	t.Parallel()
	v := clerk(t)
	v.bill("NOW", today(), "USD", fee(100))
	v.bill("LATER", today()+5, "USD", fee(1234))
	page := v.sees("/invoices", "Not counted yet", "LATER sim · SIM-1 "+(today()+5).String()+" LATER.csv 12.34 USD", "USD 1 invoice 1.00 USD")
	require.NotContains(t, page.text(), "NOW.csv")
	require.NotContains(t, v.sees("/invoices?invoice=NOW").text(), "Not counted yet")
	v.does(v.file("LATER.csv"), "action", "withdraw", "why", "Day and month are swapped")
	require.NotContains(t, v.sees("/invoices").text(), "Not counted yet")
}

func TestDisputeFileGivesTheAmountOnTheInvoice(t *testing.T) {
	t.Parallel()
	v := clerk(t)
	v.bill("A1", today()-2, "USD", line{"freight", "TRACK1", 2645}, line{"tax", "TRACK1", 132})
	v.decide(reconcile.OverBilled, store.Dispute)
	v.bill("C1", today(), "USD", line{"service_credit", "TRACK1", -500}, line{"tax", "TRACK1", -25})
	require.Regexp(t, `,15\.75,USD,.*,26\.45,6\.45,.*,0\.75,5\.25\n`, v.get("/exports/disputes.csv?carrier=sim").body)
}

func TestBalanceExplainsAPaidHold(t *testing.T) {
	t.Parallel()
	v := clerk(t)
	path := v.bill("A1", today(), "USD", line{"freight", "TRACK1", 1645})
	require.NotContains(t, v.sees(path).text(), "withheld but paid")
	v.refuses(http.StatusBadRequest, "must not be zero.", path, "amount", "0", "reference", "BANK-0")
	v.does(path, "amount", "16.45", "reference", "BANK-1")
	v.sees(path, "Less paid 16.45 USD Plus withheld but paid", "credits it 10.00 USD To pay 0.00 USD")
	v.sees("/invoices", "16.45 USD Of which withheld: 10.00 USD 0.00 USD")
}

func TestErrorsNameWhatTheFormShows(t *testing.T) {
	t.Parallel()
	v := clerk(t)
	_, _, stray := v.twoDisputes()
	v.refuses(http.StatusConflict, "STRAY on invoice A1", v.lumpCredit("C1", 1900), amountFor(stray), "9.01", "why", "Agreed")

	preview, form := v.startMapping("mapped.csv", "Invoice,Date,Parcel,Net\nM1,"+today().String()+",OTHER,5.00\n", "Map columns")
	v.post(v.submitColumns(preview, form, "every_currency", "USD").location(t))
	invoice := "/invoices/" + reconcile.InvoiceKey{Carrier: "sim", Account: "SIM-1", InvoiceNo: "M1", Currency: "USD"}.ID()
	refused := v.refuses(http.StatusConflict, "freight charge for OTHER", invoice+"/dispute", "line", "freight", "tracking", "OTHER", "why", "Lost")
	require.NotContains(t, refused.text(), "ine freight")
	require.NotContains(t, v.sees("/findings/"+v.value(`SELECT finding_id FROM findings WHERE invoice_no = 'M1'`)).text(), "line freight")
}
