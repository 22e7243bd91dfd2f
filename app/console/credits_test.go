package console

import (
	"net/http"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"waybill/app/caller"
	"waybill/reconcile"
	"waybill/reconcile/store"
)

// lumpCredit imports a credit note without a tracking number, and returns the path of the credit's page.
func (v *visitor) lumpCredit(number string, cents int64) string {
	v.t.Helper()
	v.bill(number, today(), "USD", line{"service_credit", "", -cents})
	return "/credits/" + v.value(`SELECT credit_id FROM invoice_credits WHERE invoice_no = $1`, number)
}

// twoDisputes imports an invoice with 6.45 USD approved, and disputes an excess of 10.00 USD and a charge of 9.00 USD.
func (v *visitor) twoDisputes() (invoice, excess, stray string) {
	v.t.Helper()
	invoice = v.bill("A1", today()-2, "USD", line{"freight", "TRACK1", 1645}, line{"freight", "STRAY", 900})
	return invoice, v.decide(reconcile.OverBilled, store.Dispute), v.decide(reconcile.BilledNoLabel, store.Dispute)
}

// amountFor returns the name of a finding's field on a credit's page.
func amountFor(findingPath string) string {
	return "amount:" + strings.TrimPrefix(findingPath, "/findings/")
}

// refuses submits a form that must be refused with a message.
func (v *visitor) refuses(status int, message, path string, pairs ...string) response {
	v.t.Helper()
	page := v.post(path, pairs...).requireStatus(v.t, status)
	require.Contains(v.t, page.text(), message)
	require.NotContains(v.t, page.body, "<i>")
	return page
}

func TestAllocateCreditForm(t *testing.T) {
	t.Parallel()
	v := clerk(t)
	v.sees("/credits", "No credits to allocate")
	invoice, excess, stray := v.twoDisputes()
	credit := v.lumpCredit("C1", 1900)
	require.Contains(t, v.sees("/credits", markup, "19.00 USD 0.00 USD 0.00 USD 19.00 USD").body, `href="/console`+credit+`"`)
	v.sees("/credits?carrier=backup", "No credits to allocate")
	page := v.sees(credit, "Unallocated 19.00 USD", "Suggested", markup)
	require.Equal(t, []string{"10.00", "9.00"}, []string{page.input(t, amountFor(excess)), page.input(t, amountFor(stray))})
	require.NotContains(t, v.signIn(caller.FinanceRead).sees(credit).body, `action="/console/credits`)
	require.NotContains(t, v.sees(v.sees(stray).linkTo(t, "Allocate the credit of "+today().String()), "STRAY").text(), "TRACK1")
	v.sees(v.sees("/findings/"+v.value(`SELECT finding_id FROM findings WHERE invoice_no = 'C1'`)).linkTo(t, "Go to the unallocated credits"), "C1")
	v.sees(invoice, "16.45 USD Dispute the rest")
	v.sees(credit+"?finding=unknown", "No open finding matches")

	for _, notice := range []string{"Allocated. 5.00 USD of the credit is left.", "already made"} {
		v.does(credit, amountFor(excess), "10", amountFor(stray), "4.00", "why", markup)
		page = v.sees(credit, notice, "Allocated to charges 14.00 USD", "Unallocated 5.00 USD", "10.00 USD to Overbilled Invoice A1 TRACK1", markup)
		require.NotContains(t, page.body, "<i>")
	}
	v.sees(excess, "State Credited", "Difference 10.00 USD Credited so far 10.00 USD Withheld", "amounts before the credits", "Allocated by")
	v.sees(stray, "Partly credited", "Withheld 5.00 USD")
	v.sees(invoice, "or a credit 5.00 USD", "To pay 1.45 USD")

	v.does(credit, "amount:", "5", "why", "Volume discount")
	require.NotContains(t, v.sees(credit, "The credit is now fully allocated.", "5.00 USD kept as a rebate").text(), "Allocate this credit")
	v.sees("/credits", "No credits to allocate")
	v.sees("/credits?show=all", "19.00 USD 14.00 USD 5.00 USD 0.00 USD")

	v.refuses(http.StatusBadRequest, "reason", credit+"/undo", "why", " ")
	for _, notice := range []string{"Undid the allocations.", "nothing was changed"} {
		v.does(credit+"/undo", "why", "Wrong claim")
		v.sees(credit, notice, "Unallocated 19.00 USD")
	}
	v.sees(excess, "State Disputed", "Withheld 10.00 USD", "Wrong claim")
	v.sees("/audit", "Volume discount", "Wrong claim")

	v.breakEvaluations()
	v.does(credit, "amount:", "19", "why", "Volume discount")
	v.sees(credit, "The amounts could not be updated yet.", "Kept as a rebate 19.00 USD")
}

func TestRefusedAllocationKeepsTheInput(t *testing.T) {
	t.Parallel()
	v := clerk(t)
	_, excess, stray := v.twoDisputes()
	credit := v.lumpCredit("C1", 1200)
	for _, tt := range []struct {
		amount, message string
		status          int
	}{
		{markup, "Enter a positive amount in USD", http.StatusBadRequest},
		{"1,000.00", "Enter a positive amount in USD", http.StatusBadRequest},
		{"0", "Enter a positive amount in USD", http.StatusBadRequest},
		{"-1", "Enter a positive amount in USD", http.StatusBadRequest},
		{"9.01", "has only 9.00 USD that a credit can settle", http.StatusConflict},
	} {
		page := v.refuses(tt.status, tt.message, credit, amountFor(excess), "1", amountFor(stray), tt.amount, "why", markup)
		require.Equal(t, []string{"1", tt.amount, markup},
			[]string{page.input(t, amountFor(excess)), page.input(t, amountFor(stray)), page.input(t, "why")})
	}
	v.refuses(http.StatusConflict, "that is left of credit", credit, amountFor(excess), "10", amountFor(stray), "9", "why", "Both")
	v.refuses(http.StatusBadRequest, "at least one finding", credit, amountFor(excess), "", "why", "None")
	v.refuses(http.StatusBadRequest, "reason", credit, amountFor(excess), "1", "why", " ")
	v.refuses(http.StatusNotFound, "not found", credit, "amount:"+markup, "1", "why", "Unknown")
	v.refuses(http.StatusNotFound, "not found", "/credits/C-0", "amount:", "1", "why", "Unknown")
	v.sees(credit, "Unallocated 12.00 USD")
}

func TestRecordCredit(t *testing.T) {
	t.Parallel()
	v := clerk(t)
	invoice, excess, _ := v.twoDisputes()
	require.NotContains(t, v.signIn(caller.FinanceRead).sees(excess).text(), "Record credit")
	valid := []string{"amount", "4.00", "date", today().String(), "reference", markup}
	for message, form := range map[string][]string{
		"positive amount":    {"amount", "-4"},
		"YYYY-MM-DD":         {"date", "01/02/2026"},
		"in the future":      {"date", (today() + 3).String()},
		"before its invoice": {"date", (today() - 3).String()},
		"1 to 100 character": {"reference", strings.Repeat("x", 101)},
	} {
		page := v.refuses(http.StatusBadRequest, message, excess, slices.Concat(form, valid)...)
		require.Equal(t, form[1], page.input(t, form[0]))
		require.Equal(t, root+excess, page.input(t, "next"))
	}
	v.refuses(http.StatusConflict, "has only 10.00 USD", excess, append([]string{"amount", "10.01"}, valid...)...)

	for _, notice := range []string{"Recorded a credit of 4.00 USD.", "already recorded"} {
		v.does(excess, valid...)
		v.sees(excess, notice, "Credited so far 4.00 USD", "Withheld 6.00 USD", "Recorded by")
	}
	v.refuses(http.StatusConflict, "already has this reference", excess, append([]string{"amount", "5"}, valid...)...)
	v.sees(invoice, "or a credit 15.00 USD", "4.00 USD was recorded without an invoice line", "To pay 6.45 USD")

	credit := v.sees("/credits?show=all", "Recorded without a line: "+markup).linkTo(t, "Credit of "+today().String())
	require.NotContains(t, v.sees(credit, "Reference "+markup, "Delete credit").body, "<i>")
	v.does(credit+"/undo", "why", "Typo")
	v.sees(excess, "Deleted the recorded credit.", "Withheld 10.00 USD")
	v.get(credit).requireStatus(t, http.StatusNotFound)
}

func TestMarkAsCreditedSaysWhatItDid(t *testing.T) {
	t.Parallel()
	v := clerk(t)
	_, excess, stray := v.twoDisputes()
	v.sees(v.decide(reconcile.OverBilled, store.Credit),
		"Updated 1 finding. Recorded 10.00 USD as credited without an invoice line", "Nothing remains withheld for these findings.", "State Credited")
	v.sees(v.decide(reconcile.OverBilled, store.Reopen), "Withheld 10.00 USD")

	v.lumpCredit("C1", 600)
	v.sees(v.decide(reconcile.OverBilled, store.Credit), "Allocated 6.00 USD of the credit on invoice C1. 4.00 USD is still withheld.")
	item := func(path string) string {
		return v.value(`SELECT finding_id || ':' || state FROM findings WHERE finding_id = $1`, strings.TrimPrefix(path, "/findings/"))
	}
	v.refuses(http.StatusConflict, "are all allocated", "/findings", "item", item(stray), "action", "credit", "why", "Checked")

	v.lumpCredit("C2", 500)
	v.lumpCredit("C3", 700)
	v.does("/findings", "item", item(excess), "item", item(stray), "action", "credit", "why", "Checked")
	v.sees("/findings", "Updated 2 findings. Allocated 12.00 USD of the credits on invoices C2, C3. 1.00 USD is still withheld.")

	v.lumpCredit("C4", 100)
	v.breakEvaluations()
	v.does("/findings", "item", item(stray), "action", "credit", "why", "Checked")
	page := v.sees("/findings", "Allocated 1.00 USD of the credit on invoice C4. The amounts could not be updated yet.")
	require.NotContains(t, page.text(), "still withheld")
}

func TestDisputeCharge(t *testing.T) {
	t.Parallel()
	v := clerk(t)
	invoice := v.bill("A1", today(), "USD", line{"freight", "TRACK1", 645}, line{"tax", "TRACK1", 45}, line{"freight", "STRAY", 900}, fee(-100))
	page := v.sees(invoice, "To pay 5.90 USD")
	require.Equal(t, 1, strings.Count(page.body, ">Dispute</a>"), "tax, credits and fully withheld charges have no link")
	require.NotContains(t, v.signIn(caller.FinanceRead).sees(invoice).body, ">Dispute</a>")
	form := v.sees(page.linkTo(t, "Dispute"), "Description "+markup, "Billed 6.45 USD")
	require.NotContains(t, form.body, "<i>")
	path, charge := invoice+"/dispute", []string{"line", form.input(t, "line"), "tracking", form.input(t, "tracking")}

	for amount, message := range map[string]string{markup: "Enter a positive amount", "0": "Enter a positive amount", "6.46": "at most the line's 6.45 USD"} {
		page := v.refuses(http.StatusBadRequest, message, path, slices.Concat(charge, []string{"amount", amount, "why", markup})...)
		require.Equal(t, []string{amount, markup}, []string{page.input(t, "amount"), page.input(t, "why")})
	}
	v.refuses(http.StatusBadRequest, "reason", path, charge...)
	v.refuses(http.StatusConflict, "has no approved amount to dispute", path, "line", "3", "why", "Not ours")
	v.refuses(http.StatusNotFound, "no such charge", path, "line", "9", "why", "Lost")
	v.get(path+"?line=4").requireStatus(t, http.StatusNotFound)
	v.get(path).requireStatus(t, http.StatusNotFound)
	v.sees(invoice, "To pay 5.90 USD")

	submission := slices.Concat(charge, []string{"why", markup, "nonce", "same"})
	finding := v.post(path, submission...).location(t)
	page = v.sees(finding, "Disputed charge", "The charge is disputed, and 6.90 USD is withheld.", "State Disputed", markup)
	require.NotContains(t, page.body, "<i>")
	v.does(path, submission...)
	require.NotContains(t, v.sees(invoice, "already submitted", "Disputed charge 6.45 USD withheld", "Disputed charge 0.45 USD withheld").body, ">Dispute</a>")
	v.sees("/disputes", "TRACK1", "6.90 USD")
}

func TestCreditThatReversesAChargeOnItsInvoice(t *testing.T) {
	t.Parallel()
	v := clerk(t)
	v.bill("A1", today(), "USD", line{"freight", "", 700}, line{"freight", "", -700})
	credit := v.sees("/credits?show=all").linkTo(t, "Credit of "+today().String())
	page := v.sees(credit, "Unallocated 0.00 USD", "7.00 USD to a charge of the same amount Automatic")
	require.NotContains(t, page.text(), "Undo allocations")
}

func TestBalanceNamesTheInvoiceWithItsCredit(t *testing.T) {
	t.Parallel()
	for name, tt := range map[string]struct {
		fee                  int64
		first, second, never string
	}{
		"RegularInvoice": {3000, "To pay 16.45 USD The carrier credited 10.00 USD of these charges on invoice B", "credit of 10.00 USD for charges on invoice A", "from invoice"},
		"CreditNote":     {0, "10.00 USD from invoice B .* To pay 6.45 USD", "10.00 USD given to invoice A", "charges on invoice"},
		"Both":           {300, "7.00 USD from invoice B .* To pay 9.45 USD The carrier credited 3.00 USD", "7.00 USD given to invoice A .* credit of 3.00 USD", "invoice OTHER"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			v := clerk(t)
			first, other := v.bill("A", today()-1, "USD", line{"freight", "TRACK1", 1645}), v.bill("OTHER", today(), "USD", fee(100))
			second := v.bill("B", today(), "USD", line{"service_credit", "TRACK1", -1000}, fee(tt.fee))
			page := v.sees(first)
			require.Regexp(t, "To pay .* Difference by cause .*"+tt.first, page.text())
			require.Contains(t, page.body, root+second)
			require.NotContains(t, page.text(), tt.never)
			require.Regexp(t, tt.second, v.sees(second).text())
			require.NotRegexp(t, `invoice [AB]\b`, v.sees(other).text())
		})
	}
}
