package httpapi

import (
	"fmt"
	"net/http"
	"testing"

	"github.com/stretchr/testify/require"

	"waybill/outbox/problem"
	"waybill/reconcile/store"
)

// pay records a payment. The changes are those of edit.
func (b *testBundle) pay(t *testing.T, invoicePath string, cents int64, reference string, changes ...string) answer {
	t.Helper()
	return b.ask(t, "PUT "+invoicePath+"/payments",
		edit(map[string]string{"amount_cents": fmt.Sprint(cents), "reference": `"` + reference + `"`, "actor": `"ann"`}, changes...))
}

func TestPayments(t *testing.T) {
	t.Parallel()
	b := setupFinance(t)
	b.decideAll(t, "ack", "state=waiting")
	path := b.invoicePath(t, "7")
	requireBalance := func(want string) {
		t.Helper()
		b.get(t, path).requireJSON(t, http.StatusOK, `{"invoice": `+want+`}`)
	}

	first := b.pay(t, path, 300, "T1", "currency", `"usd"`, "paid_on", `"2026-04-02"`, "why", `"April run"`)
	first.requireJSON(t, http.StatusCreated, `{"payment_id": 1, "amount_cents": 300, "currency": "USD", "paid_on": "2026-04-02",
		"reference": "T1", "actor": "fulfilment/ann", "why": "April run", "reversal": null}`)
	b.pay(t, path, 300, "t1").requireJSON(t, http.StatusOK, first.body)
	requireBalance(`{"pay_cents": 400, "paid_cents": 300, "to_pay_cents": 100}`)

	for _, changes := range [][]string{
		{"reference", `"T1"`},
		{"reference", ""},
		{"reference", `" "`},
		{"actor", ""},
		{"why", `""`},
		{"memo", `"x"`},
		{"amount_cents", ""},
		{"amount_cents", "0"},
		{"amount_cents", "0.5"},
		{"amount_cents", `"1"`},
		{"amount_cents", "-1"},
		{"amount_cents", "9223372036854775807", "overpay", "true"},
		{"amount_cents", "-9223372036854775808", "overpay", "true"},
		{"currency", `"EUR"`},
		{"currency", `""`},
		{"paid_on", `"2026-06-01"`},
		{"paid_on", `"04/02/2026"`},
		{"paid_on", `""`},
		{"overpay", "1"},
	} {
		got := b.pay(t, path, 50, "T2", changes...)
		require.Equal(t, http.StatusBadRequest, got.status, changes)
		got.requireProblem(t, problem.InvalidRequest)
	}
	b.pay(t, invoicesPath+"/I-0", 50, "T2").requireProblem(t, problem.NotFound)
	b.pay(t, path, 150, "T2").requireJSON(t, http.StatusBadRequest, `{"errors": [{"pointer": "/overpay"}]}`)
	requireBalance(`{"paid_cents": 300}`)

	b.pay(t, path, 150, "T2", "overpay", "true").requireJSON(t, http.StatusCreated, `{"payment_id": 2, "paid_on": "2026-05-10"}`)
	requireBalance(`{"paid_cents": 450, "credit_applied_cents": -50, "to_pay_cents": 0}`)

	reverse := func(id, body string) answer { return b.ask(t, "PUT /v1/payments/"+id+"/reversal", body) }
	reverse("2", `{"actor": "bob"}`).requireProblem(t, problem.InvalidRequest)
	for _, why := range []string{"wrong invoice", "a repeat"} {
		reverse("2", `{"actor": "bob", "why": "`+why+`"}`).requireJSON(t, http.StatusOK,
			`{"payment_id": 2, "reversal": {"actor": "fulfilment/bob", "why": "wrong invoice"}}`)
	}
	for _, id := range []string{"3", "0", "x"} { // 3 is the reversal itself.
		reverse(id, `{"actor": "bob", "why": "test"}`).requireProblem(t, problem.NotFound)
	}
	requireBalance(`{"paid_cents": 300, "to_pay_cents": 100}`)
}

func TestConcurrentRepeatsRecordOnePayment(t *testing.T) {
	t.Parallel()
	b := setupFinance(t)
	b.decideAll(t, "ack", "invoice_no=7")
	path := b.invoicePath(t, "7")
	statuses := make(map[int]int)
	for _, got := range b.atOnce(t, 8, func(int) answer { return b.pay(t, path, 100, "T1") }) {
		statuses[got.status]++
	}
	require.Equal(t, map[int]int{http.StatusCreated: 1, http.StatusOK: 7}, statuses)
}

func TestEarlyPayment(t *testing.T) {
	t.Parallel()
	b := setupFinance(t)
	b.decideAll(t, "ack", "invoice_no=7")
	pay := func(cents int64, changes ...string) answer {
		return b.pay(t, b.invoicePath(t, "7"), cents, "T1", append(changes, "paid_on", `"2025-03-20"`)...)
	}
	pay(400).requireJSON(t, http.StatusBadRequest, `{"errors": [{"pointer": "/early"}]}`)
	pay(401).requireJSON(t, http.StatusBadRequest, `{"errors": [{"pointer": "/overpay"}, {"pointer": "/early"}]}`)
	pay(400, "early", "true").requireJSON(t, http.StatusCreated, `{"paid_on": "2025-03-20", "difference": false}`)
}

func TestPaymentDifference(t *testing.T) {
	t.Parallel()
	b := setupFinance(t)
	b.decideAll(t, "ack", "invoice_no=7")
	path := b.invoicePath(t, "7")
	b.pay(t, path, 392, "T1")
	difference := func(cents string, changes ...string) answer {
		return b.change(t, path+"/payments", append(changes, "amount_cents", cents, "difference", "true")...)
	}
	difference("8", "why", "").requireJSON(t, http.StatusBadRequest, `{"errors": [{"pointer": "/why"}]}`)
	difference("9", "overpay", "true").requireProblem(t, problem.InvalidRequest)
	for _, status := range []int{http.StatusCreated, http.StatusOK} {
		difference("8").requireJSON(t, status, `{"payment_id": 2, "difference": true, "reference": "difference"}`)
	}
	b.get(t, path).requireJSON(t, http.StatusOK, `{"invoice": {"to_pay_cents": 0}, "payments": [{"difference": false}, {"difference": true}]}`)
}

func TestRefundOnWithdrawnInvoice(t *testing.T) {
	t.Parallel()
	b := setupFinance(t)
	b.decideAll(t, "ack", "invoice_no=7")
	path := b.invoicePath(t, "7")
	b.pay(t, path, 400, "T1")
	_, _, err := store.New(b.pool).Withdraw(t.Context(), store.Withdrawal{File: "a.csv", Actor: "ann", Why: "not ours"})
	require.NoError(t, err)
	require.NoError(t, b.api.books.Evaluator.Refresh(t.Context(), "sim"))
	b.get(t, path).requireJSON(t, http.StatusOK, `{"invoice": {"to_pay_cents": -400}}`)

	for _, status := range []int{http.StatusCreated, http.StatusOK} {
		b.pay(t, path, -400, "R1").requireJSON(t, status, `{"payment_id": 2}`)
	}
	b.get(t, invoicesPath).requireJSON(t, http.StatusOK, `{"invoices": []}`)
	b.get(t, path).requireJSON(t, http.StatusOK, `{"invoice": {"invoice_no": "007", "paid_cents": 0, "to_pay_cents": 0},
		"payments": [{"amount_cents": 400}, {"amount_cents": -400}]}`)
	b.get(t, path+"/lines").requireJSON(t, http.StatusOK, `{"lines": []}`)
	require.Equal(t, http.StatusOK, b.get(t, path+"/lines.csv").status)
}
