package httpapi

import (
	"fmt"
	"net/http"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"waybill/outbox/problem"
	"waybill/storage/accountid"
)

func TestInvoiceTotalsAndExport(t *testing.T) {
	t.Parallel()
	b := setupFinance(t)
	b.reconcile(t, "b.csv", "9,42,sim,2026-03-20,EUR,1,freight,D,10.00,10.00,")
	b.decideAll(t, "ack", "tracking_no=B")
	b.decideAll(t, "ack", "invoice_no=8")
	b.pay(t, b.invoicePath(t, "8"), 200, "T1").requireJSON(t, http.StatusCreated, `{}`)
	b.get(t, invoicesPath+"?limit=1").requireJSON(t, http.StatusOK, `{"invoices": [{"invoice_no": "9", "status": "held"}], "totals": [
		{"currency": "EUR", "invoices": 1, "total_cents": 1000, "pay_cents": 0, "hold_cents": 1000, "paid_cents": 0, "to_pay_cents": 0},
		{"currency": "USD", "invoices": 2, "total_cents": 600, "pay_cents": 500, "hold_cents": 100, "paid_cents": 200, "to_pay_cents": 300}]}`)
	b.get(t, invoicesPath+"?to=2026-03-16&open=false").requireJSON(t, http.StatusOK, `{"invoices": [
		{"invoice_no": "007", "due_date": "2026-03-30", "status": "open", "prepaid": false, "pay_cents": 300, "to_pay_cents": 300},
		{"invoice_no": "008", "due_date": "2026-04-08", "status": "settled", "pay_cents": 200, "paid_cents": 200, "to_pay_cents": 0}]}`)
	require.Equal(t, []any{"9", "007"}, b.financeList(t, as(b.key), invoicesPath+"?open=true", "invoice_no"))
	b.get(t, invoicesPath+"?carrier=ups").requireJSON(t, http.StatusOK, `{"invoices": [], "totals": []}`)

	rows := strings.Split(b.get(t, invoicesPath+".csv?open=true&to=2026-03-16").body, "\n")
	require.Len(t, rows, 3)
	require.Contains(t, rows[1], ",2026-03-16,2026-03-30,USD,4.00,1.00,3.00,0.00,0.00,3.00,open")
}

func TestFinanceFiltersTakeANewCarrierName(t *testing.T) {
	t.Parallel()
	b := setupFinance(t)
	_, err := accountid.Register(t.Context(), b.pool, []accountid.Account{{Name: "main", ID: "sim"}}, "test")
	require.NoError(t, err)
	for _, path := range []string{invoicesPath, invoicesPath + ".csv", findingsPath, "/v1/invoice-files", runsPath} {
		require.Equal(t, b.get(t, path).body, b.get(t, path+"?carrier=main").body, path)
	}
}

func TestInvoiceDetail(t *testing.T) {
	t.Parallel()
	b := setupFinance(t)
	path := b.invoicePath(t, "7")
	b.reconcile(t, "b.csv", "007,42,sim,2026-03-01,EUR,1,freight,D,10.00,10.00,") // Another invoice with the same number.
	b.decideAll(t, "ack", "tracking_no=B")
	b.decideAll(t, "dispute", "tracking_no=A")
	b.pay(t, path, 250, "T1")
	b.get(t, path).requireJSON(t, http.StatusOK, `{"invoice": {"invoice_no": "007", "hold_cents": 100, "to_pay_cents": 50},
		"buckets": [{"bucket": "no_label", "lines": 2, "cents": 400}], "files": [{"name": "a.csv"}],
		"holds": [{"tracking_no": "A", "held": {"cents": 100}}], "hold_count": 1, "payments": [{"reference": "T1", "amount_cents": 250}]}`)

	require.Equal(t, []any{"A", "B"}, b.financeList(t, as(b.key), path+"/lines?", "tracking_no"))
	b.get(t, path+"/lines?limit=1").requireJSON(t, http.StatusOK,
		`{"lines": [{"file": "a.csv", "row": 2, "line_no": "1", "kind": "freight", "amount": {"cents": 100, "currency": "USD"}}]}`)
	b.get(t, path+"/lines?cursor=x").requireProblem(t, problem.InvalidRequest)
	require.Contains(t, b.get(t, path+"/lines.csv").body, "a.csv,3,2,freight,B,,,3.00,USD,,,,\n")
}

func TestInvoiceWithManyHolds(t *testing.T) {
	t.Parallel()
	b := setupFinance(t)
	var rows []string
	for n := range maxLimit + 2 {
		rows = append(rows, fmt.Sprintf("9,42,sim,2026-03-20,USD,%d,freight,T%[1]d,1.00,502.50,", n+1))
	}
	b.reconcile(t, "b.csv", rows...)
	got := b.get(t, b.invoicePath(t, "9"))
	got.requireJSON(t, http.StatusOK, `{"invoice": {"foots": false, "hold_cents": 50250}, "hold_count": 503}`)
	require.Equal(t, maxLimit, strings.Count(got.body, `"finding_id"`))
	b.get(t, findingsPath+"?kind=invoice_not_footing").requireJSON(t, http.StatusOK, `{"findings": [{"holds_invoice": true, "held": null}]}`)
	require.Contains(t, got.body, `"holds_invoice":true`)
	b.decideAll(t, "write_off", "kind=invoice_not_footing").requireProblem(t, problem.InvalidRequest)
}
