package httpapi

import (
	"encoding/json/v2"
	"fmt"
	"net/http"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"waybill/caller"
	"waybill/internal/problem"
	"waybill/reconcile"
	"waybill/reconcile/evaluate"
	"waybill/reconcile/invoice"
	"waybill/reconcile/store"
)

// reconciled stores two invoices with three charges for unknown labels, and evaluates them.
func (b *testBundle) reconciled(t *testing.T) {
	t.Helper()
	day, err := invoice.ParseDate("2026-03-31")
	require.NoError(t, err)
	_, err = b.api.finance.Ingest(t.Context(), store.Ingestion{Name: "a.csv", Received: day, Content: strings.NewReader(
		"invoice_no,account,carrier,invoice_date,currency,line_no,kind,tracking_no,amount,invoice_total\n" +
			"007,42,sim,2026-03-16,USD,1,freight,A,1.00,4.00\n007,42,sim,2026-03-16,USD,2,freight,B,3.00,4.00\n" +
			"008,42,sim,2026-03-09,USD,1,freight,C,2.00,2.00\n")})
	require.NoError(t, err)
	session, err := evaluate.Open(t.Context(), b.pool.Config().ConnConfig, evaluate.Keep)
	require.NoError(t, err)
	defer session.Close(t.Context())
	request := evaluate.Request{Carrier: "sim", AsOf: day, Settings: evaluate.Settings{Rules: evaluate.Rules{DisputeDays: 30}}}
	_, err = session.Evaluate(t.Context(), request, func(reconcile.Finding) error { return nil })
	require.NoError(t, err)
}

// financeList returns one field of every item of a list, fetched one per page.
func (b *testBundle) financeList(t *testing.T, key change, path, field string) (values []any) {
	t.Helper()
	for cursor := ""; ; {
		got := b.get(t, path+"&limit=1"+cursor, key)
		require.Equal(t, http.StatusOK, got.status, got.body)
		var page struct {
			Findings []map[string]any `json:"findings"`
			Invoices []map[string]any `json:"invoices"`
			Next     string           `json:"next_cursor"`
		}
		require.NoError(t, json.Unmarshal([]byte(got.body), &page))
		for _, item := range append(page.Findings, page.Invoices...) {
			values = append(values, item[field])
		}
		if cursor = "&cursor=" + page.Next; page.Next == "" || len(values) > 10 {
			return values
		}
	}
}

func TestFinanceLists(t *testing.T) {
	t.Parallel()
	b := setup(t)
	b.reconciled(t)
	reader := as(b.newKey(t, "books", caller.FinanceRead))
	require.Equal(t, []any{"B", "C", "A"}, b.financeList(t, reader, "/v1/findings?sort=amount", "tracking_no"))
	require.Equal(t, []any{"008", "007", "007"}, b.financeList(t, reader, "/v1/findings?sort=deadline", "invoice_no"))
	require.ElementsMatch(t, []any{"A", "B"}, b.financeList(t, reader, "/v1/findings?invoice_no=7&kind=billed_no_label", "tracking_no"))
	require.Equal(t, []any{"007", "008"}, b.financeList(t, reader, "/v1/invoices?carrier=sim", "invoice_no"))
	require.Equal(t, []any{"008"}, b.financeList(t, reader, "/v1/invoices?to=2026-03-09", "invoice_no"))
	for _, path := range []string{"findings?state=x", "findings?kind=x", "findings?sort=x", "findings?cursor=x", "invoices?from=x", "invoices?x=1"} {
		b.get(t, "/v1/"+path, reader).requireProblem(t, problem.InvalidRequest)
		b.get(t, "/v1/"+path, as(b.other)).requireProblem(t, problem.Forbidden)
	}
	b.get(t, "/v1/findings/F-0", reader).requireProblem(t, problem.NotFound)
}

func TestFinanceDecisions(t *testing.T) {
	t.Parallel()
	b := setup(t)
	b.reconciled(t)
	reader, writer := as(b.newKey(t, "books", caller.FinanceRead)), as(b.newKey(t, "books", caller.FinanceWrite))
	ids := b.financeList(t, reader, "/v1/findings?sort=amount", "finding_id")
	decide := func(key change, action string, second any) answer {
		return b.ask(t, "PUT /v1/finding-decisions",
			fmt.Sprintf(`{"finding_ids": [%q, %q], "action": %q, "actor": "ann", "why": "ours"}`, ids[0], second, action), key)
	}
	decide(reader, "ack", ids[1]).requireProblem(t, problem.Forbidden)
	decide(writer, "ack", "F-0").requireProblem(t, problem.NotFound)
	decide(writer, "accept", ids[1]).requireProblem(t, problem.InvalidRequest)
	decide(writer, "pay", ids[1]).requireProblem(t, problem.InvalidRequest)
	require.Equal(t, []any{400.0, 200.0}, b.financeList(t, reader, "/v1/invoices?carrier=sim", "hold_cents"), "all or nothing")

	require.JSONEq(t, `{"changed": 2}`, decide(writer, "ack", ids[1]).body)
	require.JSONEq(t, `{"changed": 0}`, decide(writer, "ack", ids[1]).body)
	require.Equal(t, []any{300.0, 200.0}, b.financeList(t, reader, "/v1/invoices?carrier=sim", "pay_cents"))
	require.Contains(t, b.get(t, fmt.Sprint("/v1/findings/", ids[0]), reader).body, `"state":"acknowledged","actor":"books/ann","why":"ours"`)
}
