package console

import (
	"fmt"
	"html"
	"net/http"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"waybill/app/caller"
	"waybill/carrier"
	"waybill/carrier/invoice"
	"waybill/reconcile"
	"waybill/reconcile/books"
	"waybill/reconcile/store"
)

func today() invoice.Date    { return invoice.DateOf(time.Now(), time.UTC) }
func thisMonth() books.Month { return books.MonthOf(today()) }
func lastMonth() books.Month { return books.MonthOf(thisMonth().FirstDay() - 1) }

// clerk returns a finance user. The account SIM-1 has one label, TRACK1, bought last month for 6.45 USD.
func clerk(t *testing.T) *visitor {
	t.Helper()
	v := setup(t, Settings{}).signIn(caller.FinanceRead, caller.FinanceWrite)
	v.bought("1", "TRACK1")
	v.exec(`UPDATE labels SET bought_at = $1`, (lastMonth().FirstDay() + 9).Start(time.UTC))
	return v
}

// line is an invoice line.
type line struct {
	kind, tracking string
	cents          int64
}

func fee(cents int64) line { return line{"invoice_level", "", cents} }

// bill imports an invoice of the account SIM-1, and returns the path of its page.
func (v *visitor) bill(number string, date invoice.Date, currency string, lines ...line) string {
	v.t.Helper()
	total, content := carrier.Money{Currency: currency}, invoiceHeader
	for _, l := range lines {
		total.Cents += l.cents
	}
	for n, l := range lines {
		content += fmt.Sprintf("%s,%s,sim,SIM-1,%s,%d,%s,%s,,,\"%s\",%s,%s\n", number, date, currency, n+1, l.kind, l.tracking,
			strings.ReplaceAll(markup, `"`, `""`), carrier.Money{Cents: l.cents, Currency: currency}.Decimal(), total.Decimal())
	}
	v.post(v.uploadFile(number+".csv", content)).requireStatus(v.t, http.StatusSeeOther)
	return "/invoices/" + reconcile.InvoiceKey{Carrier: "sim", Account: "SIM-1", InvoiceNo: number, Currency: currency}.ID()
}

var tags = regexp.MustCompile(`<[^>]*>`)

// text returns a page's content without markup, with one space between words.
func (r response) text() string {
	_, content, _ := strings.Cut(r.body, "<h1>")
	return strings.Join(strings.Fields(html.UnescapeString(tags.ReplaceAllString(content, " "))), " ")
}

// sees requires that a page loads and has all the texts.
func (v *visitor) sees(path string, texts ...string) response {
	v.t.Helper()
	page := v.get(path).requireStatus(v.t, http.StatusOK)
	for _, text := range texts {
		require.Contains(v.t, page.text(), text)
	}
	return page
}

// does submits a form that must be accepted.
func (v *visitor) does(path string, pairs ...string) {
	v.t.Helper()
	v.post(path, pairs...).requireStatus(v.t, http.StatusSeeOther)
}

// input returns the value of a form field.
func (r response) input(t *testing.T, name string) string {
	t.Helper()
	match := regexp.MustCompile(`name="` + name + `"[^>]*? value="([^"]*)"`).FindStringSubmatch(r.body)
	require.NotNil(t, match, "no field %s", name)
	return html.UnescapeString(match[1])
}

// decide applies an action to the one finding of a kind, and returns the path of its page.
func (v *visitor) decide(kind reconcile.Kind, action store.Action) string {
	v.t.Helper()
	path := "/findings/" + v.value(`SELECT finding_id FROM findings WHERE kind = $1`, kind)
	v.decideOn(path, action)
	return path
}

// decideOn applies an action to a finding as its page shows it now.
func (v *visitor) decideOn(path string, action store.Action) {
	v.t.Helper()
	v.does("/findings", "item", v.sees(path).input(v.t, "item"), "action", string(action), "why", "Checked")
}

func (v *visitor) file(name string) string {
	return "/files/" + v.value(`SELECT left(sha256, 12) FROM invoice_files WHERE name = $1`, name)
}

// financePaths are the pages of the records that [fixture.financeRecords] creates.
type financePaths struct{ invoice, file, month string }

// financeRecords creates an invoice with payment 1, a closed month and run 1, all with markup in their texts.
func (f *fixture) financeRecords() financePaths {
	f.t.Helper()
	v := f.signIn(caller.FinanceRead, caller.FinanceWrite)
	path := v.bill("A1", lastMonth().LastDay(), "USD", fee(500), line{"freight", "STRAY", 900})
	v.does(path, "amount", "2.00", "reference", markup, "why", markup)
	_, _, err := f.Books.Close(f.t.Context(), lastMonth(), books.Signature{Actor: markup, Why: markup}, nil)
	require.NoError(f.t, err)
	require.NoError(f.t, store.New(f.Books.DB).LogRun(f.t.Context(), store.Run{Carrier: "sim", AsOf: today()}, []byte("<p>Report"), nil))
	file := v.file("A1.csv")
	f.exec(`UPDATE invoice_files SET name = $1`, markup)
	return financePaths{path, file, "/months/" + lastMonth().String()}
}

func TestInvoiceList(t *testing.T) {
	t.Parallel()
	v := clerk(t)
	old := v.bill("OLD", today()-31, "USD", fee(1000))
	v.bill("HELD", today(), "USD", line{"freight", "TRACK1", 1645})
	v.bill("EURO", today()-30, "EUR", fee(700))
	v.does(v.bill("PAID", today(), "USD", fee(300)), "amount", "3", "reference", "BANK-1")
	page := v.sees("/invoices",
		"EUR 1 invoice 7.00 EUR 0.00 EUR 0.00 EUR 7.00 EUR", "USD 3 invoices 29.45 USD 10.00 USD 3.00 USD 16.45 USD",
		(today()-1).String()+" Overdue Open 10.00 USD", today().String()+" Open 7.00 EUR",
		"Open 16.45 USD 10.00 USD 0.00 USD 6.45 USD", "Settled 3.00 USD 0.00 USD 3.00 USD 0.00 USD")
	require.Contains(t, page.body, `href="/console`+old+`"`)
	require.NotContains(t, v.sees("/invoices?open=1", "USD 2 invoices").text(), "PAID")
	export := v.get("/exports/invoices.csv?open=1&from=" + today().String()).body
	require.Regexp(t, `^invoice_id,.*\n.*,HELD,.*,16.45,10.00,6.45,0.00,0.00,6.45,open,\n$`, export)

	v.exec(`UPDATE invoice_totals SET prepaid = true, due_date = NULL WHERE invoice_no = 'OLD'`)
	v.sees("/invoices?invoice=old", "Prepaid 10.00 USD 0.00 USD 10.00 USD 0.00 USD")
	require.NotContains(t, v.sees(old, "Debited from the prepaid account").text(), "Record a payment")
	require.Contains(t, v.post(old, "amount", "10", "reference", "BANK-2").requireStatus(t, http.StatusConflict).text(), "nothing to pay")
}

func TestInvoiceTotalsCoverAllPages(t *testing.T) {
	t.Parallel()
	v := clerk(t)
	content := invoiceHeader
	for n := range 52 {
		content += fmt.Sprintf("N%d,%s,sim,SIM-1,USD,1,invoice_level,,,,Fee,1.00,1.00\n", n, today())
	}
	v.does(v.uploadFile("many.csv", content))
	next := v.sees("/invoices", "USD 52 invoices 52.00 USD").nextPage(t)
	require.Equal(t, 2, strings.Count(v.sees(next, "USD 52 invoices 52.00 USD").text(), "sim · SIM-1"))
	_, query, _ := strings.Cut(next, "?")
	require.Equal(t, 53, strings.Count(v.get("/exports/invoices.csv?"+query).body, "\n"))
}

func (r response) nextPage(t *testing.T) string {
	t.Helper()
	match := regexp.MustCompile(`rel="next" href="/console(.*?)"`).FindStringSubmatch(r.body)
	require.NotNil(t, match, "no next page")
	return html.UnescapeString(match[1])
}

func TestInvoicePage(t *testing.T) {
	t.Parallel()
	v := clerk(t)
	lines := []line{{"freight", "TRACK1", 1645}}
	for n := range int64(51) {
		lines = append(lines, fee(75+n))
	}
	path := v.bill("A1", today()-1, "USD", lines...)
	euros := v.bill("A1", today(), "EUR", line{"freight", "STRAY", 900})
	v.bill("CREDIT", today(), "USD", fee(-200))
	v.does(path, "amount", "5.00", "reference", "BANK-1")
	page := v.sees(path, "Total 67.45 USD", "or a credit 10.00 USD Approved 57.45 USD", "2.00 USD from invoice CREDIT 2.00 USD",
		"Less paid 5.00 USD To pay 50.45 USD", "Quoted 6.45 USD Billed 67.45 USD Difference 61.00 USD",
		"Account fee 51 51.00 USD 0.00 USD 51.00 USD Higher base rate 1 0.00 USD 10.00 USD 10.00 USD",
		"Source file A1.csv", "1 10.00 USD Decide", "BANK-1", markup)
	require.Equal(t, "50.45", page.input(t, "amount"))
	require.NotContains(t, page.text(), "EUR", "that finding holds the invoice in euros")
	v.sees(euros, "1 9.00 EUR Decide")
	require.Equal(t, 2, strings.Count(v.sees(page.nextPage(t)).text(), markup))
	require.Equal(t, 53, strings.Count(v.get(path+"/lines.csv").body, "\n"))
	v.get(path+"?cursor=x").requireStatus(t, http.StatusBadRequest)

	readOnly := v.signIn(caller.FinanceRead).sees(path, "BANK-1").text()
	for _, control := range []string{"Record payment", "Reverse", "Export lines", "Withdraw"} {
		require.NotContains(t, readOnly, control)
	}
}

func TestPayments(t *testing.T) {
	t.Parallel()
	v := clerk(t)
	path := v.bill("A1", today(), "USD", fee(1000))
	for message, form := range map[string][]string{
		"such as 1234.50":    {"amount", "1,000.00"},
		"Enter the amount":   {"amount", "1.001"},
		"must not be zero":   {"amount", "0"},
		"YYYY-MM-DD":         {"date", "01/02/2026"},
		"in the future":      {"date", (today() + 3).String()},
		"reference must":     {"reference", " "},
		"1 to 100 character": {"reference", strings.Repeat("x", 101)},
	} {
		page := v.post(path, append(form, "amount", "1", "reference", "BANK-1", "why", markup)...).requireStatus(t, http.StatusBadRequest)
		require.Contains(t, page.text(), message)
		require.Equal(t, strings.TrimSpace(form[1]), page.input(t, form[0]))
		require.Equal(t, markup, page.input(t, "why"))
		require.NotContains(t, page.body, `name="overpay"`)
	}
	v.post("/invoices/x", "amount", "1").requireStatus(t, http.StatusNotFound)

	for _, notice := range []string{"Recorded a payment of 4.00 USD.", "form was already submitted"} {
		v.does(path, "amount", "4", "reference", "BANK-1", "nonce", "same")
		v.sees(path, notice, "To pay 6.00 USD")
	}
	v.does(path, "amount", "4", "reference", "BANK-1")
	v.sees(path, "payment was already recorded", "To pay 6.00 USD")
	v.post(path, "amount", "5", "reference", "BANK-1").requireStatus(t, http.StatusConflict)

	refused := v.post(path, "amount", "7", "reference", "BANK-2").requireStatus(t, http.StatusConflict)
	require.Contains(t, refused.text(), "has 6.00 USD left to pay")
	require.Equal(t, root+path, refused.input(t, "next"))
	confirmed := refused.input(t, "overpay")
	v.post(path, "amount", "70", "reference", "BANK-2", "overpay", confirmed).requireStatus(t, http.StatusConflict)
	v.does(path, "amount", "7", "reference", "BANK-2", "overpay", confirmed)
	require.Equal(t, "-1.00", v.sees(path, "The carrier owes this amount -1.00 USD").input(t, "amount"))
	v.does(path, "amount", "-1.00", "reference", "BANK-3")
	v.sees(path, "Recorded a refund of 1.00 USD.", "Status Settled")

	v.post("/payments/1/reverse", "why", " ").requireStatus(t, http.StatusBadRequest)
	require.Contains(t, v.post("/payments/x/reverse", "why", "Typo").requireStatus(t, http.StatusNotFound).text(), "Payment not found.")
	for _, notice := range []string{"Reversed the payment of 4.00 USD.", "already reversed"} {
		v.does("/payments/1/reverse", "why", "Wrong invoice")
		v.sees(path, notice, "To pay 4.00 USD", ": Wrong invoice")
	}
	v.sees("/audit", "Recorded payment", "Reversed payment", "Invoice A1")
}

func TestWithdrawAndRestore(t *testing.T) {
	t.Parallel()
	v := clerk(t)
	v.bill("OTHER", today(), "USD", fee(100))
	wrong := line{"freight", "TRACK1", 1645}
	path, file := v.bill("WRONG", today(), "USD", wrong), v.file("WRONG.csv")
	order := "/orders/" + v.value(`SELECT intent_id FROM labels`)
	require.Contains(t, v.sees(order).body, `href="/console`+path+`"`)
	require.NotContains(t, v.sees("/files?name=wro", "WRONG.csv").text(), "OTHER.csv")
	v.sees("/files?carrier=backup", "No files match")

	v.post(file, "action", "withdraw").requireStatus(t, http.StatusBadRequest)
	v.post(file, "action", "delete", "why", "Not ours").requireStatus(t, http.StatusBadRequest)
	v.post("/files/000000000000", "action", "withdraw", "why", "Not ours").requireStatus(t, http.StatusNotFound)
	for _, notice := range []string{"is now withdrawn. Findings and totals are up to date.", "was already withdrawn."} {
		v.does(file, "action", "withdraw", "why", "Not ours")
		v.sees(file, notice, "Not ours", "Restore file")
	}
	require.Contains(t, v.get(path).requireStatus(t, http.StatusNotFound).text(), "may have been withdrawn")
	v.sees(order, "This label has not been billed.")
	v.bill("WRONG", today(), "USD", wrong)
	v.sees("/invoices", "WRONG.csv was withdrawn and stays withdrawn", "USD 1 invoice 1.00 USD")

	v.does(file, "action", "restore", "why", "Ours after all")
	v.sees(path, "is now restored.", "To pay 6.45 USD")
	v.sees(order, "WRONG.csv")
	v.sees("/findings/"+v.value(`SELECT finding_id FROM findings WHERE kind = 'over_billed'`), "No longer found.", "Found again.", "Automatic, by reconciliation")
	v.sees("/audit", "Withdrew invoice file", "Restored invoice file")

	v.does(path, "amount", "6.45", "reference", "BANK-1")
	v.breakEvaluations()
	v.does(file, "action", "withdraw", "why", "Not ours")
	v.sees(path, "out of date until the next reconciliation run", "6.45 USD is withheld until the next reconciliation run")
	require.NoError(t, v.Books.Evaluator.Refresh(t.Context(), "sim"))
	v.sees(path, "This invoice no longer counts", "BANK-1", "The carrier owes this amount")
}

func TestDisputes(t *testing.T) {
	t.Parallel()
	v := clerk(t)
	v.sees("/disputes", "No disputes yet")
	v.exec(`UPDATE label_intents SET request = jsonb_set(request::jsonb, '{ship_from,country}', '"GB"')`) // VAT is 20% there.
	path := v.bill("A1", today()-1, "USD", line{"freight", "TRACK1", 1645}, line{"tax", "TRACK1", 329})
	v.bill("A2", today(), "EUR", line{"freight", "STRAY", 900})
	v.sees("/disputes", "Nothing to claim from sim", "12.00 USD", "2 findings: may be a valid charge", "STRAY")
	v.sees("/disputes?state=disputed", "Nothing to claim from sim")

	finding := v.decide(reconcile.OverBilled, store.Dispute)
	v.decide(reconcile.BilledNoLabel, store.Dispute)
	for _, query := range []string{"", "&state=", "&state=disputed", "&state=all", "&account=SIM-1"} {
		require.Regexp(t, `^finding_id.*\n.*TRACK1.*,12.00,USD,.*\n.*STRAY.*,9.00,EUR,.*\n$`, v.get("/exports/disputes.csv?carrier=sim"+query).body, query)
	}
	require.NotContains(t, v.get("/exports/disputes.csv?carrier=sim&account=SIM-2").body, "TRACK1")
	v.exec(`UPDATE findings SET disputed_on = disputed_on - 45 WHERE kind = 'over_billed'`)
	for _, page := range []string{"/", "/disputes"} {
		v.sees(page, "9.00 EUR Oldest: 0 days 9.00 EUR – – – 0.00 EUR 0.00 EUR", "12.00 USD Oldest: 45 days – 12.00 USD – – 0.00 USD 0.00 USD")
	}

	v.bill("C1", today(), "USD", line{"service_credit", "TRACK1", -500}, line{"tax", "TRACK1", -100})
	page := v.sees(finding, "Tax on the difference 1.00 USD", "Credited so far 6.00 USD", "Withheld 6.00 USD", "Partly credited", "Write off")
	require.Contains(t, page.body, `href="/console`+path+`"`)
	v.sees("/findings?state=disputed", "Partly credited", "plus 1.00 USD tax 6.00 USD credited", "Write off")

	v.decide(reconcile.OverBilled, store.WriteOff)
	require.NotContains(t, v.sees(finding, "Written off Checked").text(), "Write off:")
	v.sees("/disputes", "No open disputes 0.00 USD – – – – 6.00 USD 6.00 USD")
	require.NotContains(t, v.sees("/audit", "Wrote off finding").text(), store.WriteOffPrefix)
}

func TestWholeInvoiceHolds(t *testing.T) {
	t.Parallel()
	v := clerk(t)
	v.does(v.uploadFile("short.csv", invoiceHeader+"A1,"+today().String()+",sim,SIM-1,USD,1,invoice_level,,,,Fee,1.00,9.00\n"))
	finding := v.decide(reconcile.InvoiceNotFooting, store.Dispute)
	require.NotContains(t, v.sees(finding, "Not included: concerns a whole invoice").text(), "Write off")
	v.post("/findings", "item", strings.TrimPrefix(finding, "/findings/")+":disputed", "action", "write_off", "why", "x").requireStatus(t, http.StatusConflict)
	v.sees("/disputes", "1 finding: concerns a whole invoice.")
	path := "/invoices/" + reconcile.InvoiceKey{Carrier: "sim", Account: "SIM-1", InvoiceNo: "A1", Currency: "USD"}.ID()
	require.NotContains(t, v.sees(path, "Whole invoice", "The lines add up to 1.00 USD", "To pay 0.00 USD").text(), "until the next")
	require.NotContains(t, v.get("/findings").body, `value="pending"`, "no stored finding has this kind")
}

func TestAccruals(t *testing.T) {
	t.Parallel()
	v := clerk(t)
	end := lastMonth().LastDay().String()
	for _, path := range []string{"/invoices", "/months"} {
		page := v.sees(path)
		require.Equal(t, end, page.input(t, "as_of"))
		require.Contains(t, page.body, `<option value="sim"`, "before any run")
	}
	for _, query := range []string{"", "?carrier=&as_of=" + end, "?carrier=sim&as_of=" + end} {
		require.Contains(t, v.get("/exports/accruals.csv"+query).requireStatus(t, http.StatusOK).body, end+",sim,SIM-1,,USD,1,6.45,")
	}
	require.Equal(t, "0", v.value(`SELECT count(*) FROM reconcile_checkpoints`), "an accrual writes nothing")
}

func TestCloseMonth(t *testing.T) {
	t.Parallel()
	v := clerk(t)
	month, name := "/months/"+lastMonth().String(), monthName(lastMonth())
	preview := "/months/preview?month=" + v.sees("/months", "Next to close: "+name, "No closed months").input(t, "month")
	stale := v.sees(preview, "Accrued freight 0.00 USD 0.00 USD -6.45 USD -6.45 USD", "Only the latest closed month can be reopened.").input(t, "seen")
	v.bill("A1", lastMonth().LastDay(), "USD", line{"freight", "TRACK1", 1645})
	v.bill("A2", lastMonth().LastDay(), "EUR", fee(700))
	require.Contains(t, v.post(month, "confirm", "yes", "seen", stale).requireStatus(t, http.StatusConflict).text(), "figures changed")
	seen := v.sees(preview, "1 finding still needs review", "Ledger balances in EUR", "Withheld charges 0.00 USD 0.00 USD 10.00 USD").input(t, "seen")
	require.NotContains(t, v.signIn(caller.FinanceRead).sees(preview).text(), "Close month")
	v.post(month, "seen", seen).requireStatus(t, http.StatusBadRequest)
	v.post("/months/x", "confirm", "yes").requireStatus(t, http.StatusBadRequest)
	require.Equal(t, "0", v.value(`SELECT count(*) FROM closed_months`))

	for _, notice := range []string{"Closed " + name + ".", "was already closed by staff"} {
		v.does(month, "confirm", "yes", "seen", seen, "why", "Agreed")
		v.sees(month, notice, "Note Agreed", "Accounts payable 0.00 USD 0.00 USD -16.45 USD")
	}
	require.Equal(t, root+month, v.get(preview).header.Get("Location"))
	v.sees("/months", "Next to close: "+monthName(thisMonth()), name)
	v.sees("/audit", "Closed month")

	page, journal := v.get(month).text(), v.get(month+"/journal.csv")
	require.Contains(t, journal.header.Get("Content-Disposition"), "journal-"+lastMonth().String()+".csv")
	require.Contains(t, journal.body, ",payable,payable,USD,0.00,16.45\n")
	v.does(v.file("A2.csv"), "action", "withdraw", "why", "Not ours")
	next := v.sees("/months/preview?month="+thisMonth().String(), "Accounts payable -7.00 EUR 7.00 EUR 0.00 EUR 0.00 EUR")
	require.Equal(t, page, v.get(month).text())
	require.Equal(t, journal.body, v.get(month+"/journal.csv").body)

	require.Equal(t, today() == thisMonth().LastDay(), strings.Contains(next.text(), "Close month"))
	current, err := v.Books.Preview(t.Context(), thisMonth())
	require.NoError(t, err)
	refused := v.post("/months/"+thisMonth().String(), "confirm", "yes", "seen", current.Digest()).requireStatus(t, http.StatusConflict)
	require.Contains(t, refused.text(), "has not ended yet")
	require.Contains(t, v.get("/months/preview?month="+thisMonth().Next().String()).requireStatus(t, http.StatusConflict).text(), "in order")
}

func TestReopenMonth(t *testing.T) {
	t.Parallel()
	v := clerk(t)
	month, name := "/months/"+lastMonth().String(), monthName(lastMonth())
	closeMonth := func(sees ...string) {
		v.does(month, "confirm", "yes", "seen", v.sees("/months/preview?month="+lastMonth().String(), sees...).input(t, "seen"))
	}
	closeMonth("Check before closing", "No reconciliation of sim has finished", "accept the warnings")
	v.sees(month, "Warnings at the close", "Reopen month", "checked against their documentation only")
	require.NotContains(t, v.signIn(caller.FinanceRead).sees(month).text(), "Reopen month")
	first := v.get(month + "/journal.csv").body

	v.post(month+"/reopen", "revision", "1").requireStatus(t, http.StatusBadRequest)
	v.does(month+"/reopen", "revision", "1", "why", "<b>Late</b> invoice")
	require.NotContains(t, v.sees("/months", "Reopened "+name+".", "No closed months", "Download revision 1").body, "<b>Late")
	v.bill("A1", lastMonth().LastDay(), "USD", line{"freight", "TRACK1", 645})
	closeMonth()
	v.does(month+"/reopen", "revision", "1", "why", "From a page that was left open")
	v.sees(month, "already reopened", "Revision 2")
	require.Equal(t, first, v.get(month+"/journal.csv?revision=1").body)
	require.Equal(t, "1", v.value(`SELECT count(*) FROM audit_log WHERE action = 'month.reopen'`))

	require.Contains(t, v.get(month+"/journal.csv?preset=&detail=yes&tax_rate=Tax+Exempt&part=").body, ",USD,6.45,0.00,A1,,")
	require.Contains(t, v.get(month+"/journal.csv?preset=xero").requireStatus(t, http.StatusBadRequest).text(), "Xero needs your own ledger codes")
	v.get(month+"/journal.csv?part=x").requireStatus(t, http.StatusBadRequest)
}

func TestRunReports(t *testing.T) {
	t.Parallel()
	v := setup(t, Settings{}).signIn(caller.FinanceRead)
	for _, page := range []string{"first", "second", ""} {
		require.NoError(t, store.New(v.Books.DB).LogRun(t.Context(), store.Run{Carrier: "sim", AsOf: today()}, []byte(page), nil))
	}
	require.Equal(t, 2, strings.Count(v.sees("/runs", "Not stored").body, "/report.html"))
	report := v.get("/runs/1/report.html")
	require.Equal(t, "first", report.body)
	require.True(t, strings.HasPrefix(report.header.Get("Content-Security-Policy"), "sandbox allow-downloads; default-src 'none';"))
	require.Contains(t, v.get("/runs/3/report.html").requireStatus(t, http.StatusNotFound).text(), "Report not found.")
}
