package httpapi

import (
	"encoding/json/v2"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/jackc/pgx/v5/pgxpool"
	"github.com/stretchr/testify/require"

	"waybill/app/caller"
	"waybill/carrier/invoice"
	"waybill/migrations"
	"waybill/outbox/problem"
	"waybill/reconcile/books"
	"waybill/reconcile/evaluate"
	"waybill/reconcile/store"
	"waybill/test/testdb"
)

func (a *api) useBooks(pool *pgxpool.Pool) {
	a.books = books.Books{DB: pool, Evaluator: &evaluate.Service{Config: pool.Config().ConnConfig}, Now: func() time.Time {
		return time.Date(2026, time.May, 10, 12, 0, 0, 0, time.UTC)
	}}
}

// setupFinance returns an API whose finance routes have only the privileges of the API's database role. It
// has two invoices with three charges for unknown labels.
func setupFinance(t *testing.T, change ...func(*api)) *testBundle {
	t.Helper()
	b := setup(t)
	role := testdb.Role(t, b.pool)
	require.NoError(t, migrations.Grant(t.Context(), b.pool, migrations.Roles{API: role}))
	b.api.useBooks(testdb.Pool(t, testdb.As(b.pool.Config().ConnString(), role)))
	for _, f := range change {
		f(b.api)
	}
	b.reconcile(t, "a.csv", "007,42,sim,2026-03-16,USD,1,freight,A,1.00,4.00,2026-03-30", "007,42,sim,2026-03-16,USD,2,freight,B,3.00,4.00,",
		"008,42,sim,2026-03-09,USD,1,freight,C,2.00,2.00,")
	return b
}

// reconcile imports a neutral file and evaluates its carrier as of 2026-03-31.
func (b *testBundle) reconcile(t *testing.T, name string, rows ...string) {
	t.Helper()
	day, err := invoice.ParseDate("2026-03-31")
	require.NoError(t, err)
	_, err = store.New(b.pool).Ingest(t.Context(), store.Ingestion{Name: name, Received: day, Content: strings.NewReader(
		"invoice_no,account,carrier,invoice_date,currency,line_no,kind,tracking_no,amount,invoice_total,due_date\n" + strings.Join(rows, "\n"))})
	require.NoError(t, err)
	service := evaluate.Service{Config: b.pool.Config().ConnConfig}
	require.NoError(t, service.RefreshToday(t.Context(), "sim", day.Start(time.UTC), evaluate.Settings{Rules: evaluate.Rules{DisputeDays: 30}}))
}

// requireJSON checks the status, and that the body has at least the fields of want. Arrays must have the same length.
func (a answer) requireJSON(t *testing.T, status int, want string) {
	t.Helper()
	require.Equal(t, status, a.status, a.body)
	var wanted, got any
	require.NoError(t, json.Unmarshal([]byte(want), &wanted))
	require.NoError(t, json.Unmarshal([]byte(a.body), &got))
	require.Equal(t, wanted, onlyFieldsOf(wanted, got), a.body)
}

func onlyFieldsOf(shape, got any) any {
	switch shape := shape.(type) {
	case map[string]any:
		if object, ok := got.(map[string]any); ok {
			kept := make(map[string]any)
			for name, field := range shape {
				kept[name] = onlyFieldsOf(field, object[name])
			}
			return kept
		}
	case []any:
		items, _ := got.([]any)
		for i := range min(len(items), len(shape)) {
			items[i] = onlyFieldsOf(shape[i], items[i])
		}
	}
	return got
}

// decideAll applies an action to the findings that match a query.
func (b *testBundle) decideAll(t *testing.T, action, query string) answer {
	t.Helper()
	ids, err := json.Marshal(b.financeList(t, as(b.key), findingsPath+"?"+query, "finding_id"))
	require.NoError(t, err)
	return b.ask(t, "PUT /v1/finding-decisions", fmt.Sprintf(`{"finding_ids": %s, "action": %q, "actor": "ann", "why": "test"}`, ids, action))
}

func (b *testBundle) invoicePath(t *testing.T, number string) string {
	t.Helper()
	return fmt.Sprint(invoicesPath, "/", b.financeList(t, as(b.key), invoicesPath+"?invoice_no="+number, "invoice_id")[0])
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
			Lines    []map[string]any `json:"lines"`
			Files    []map[string]any `json:"files"`
			Runs     []map[string]any `json:"runs"`
			Credits  []map[string]any `json:"credits"`
			Next     string           `json:"next_cursor"`
		}
		require.NoError(t, json.Unmarshal([]byte(got.body), &page))
		for _, item := range slices.Concat(page.Findings, page.Invoices, page.Lines, page.Files, page.Runs, page.Credits) {
			values = append(values, item[field])
		}
		if cursor = "&cursor=" + page.Next; page.Next == "" || len(values) > 10 {
			return values
		}
	}
}

func TestFinanceLists(t *testing.T) {
	t.Parallel()
	b := setupFinance(t)
	reader := as(b.newKey(t, "books", caller.FinanceRead))
	require.Equal(t, []any{"B", "C", "A"}, b.financeList(t, reader, "/v1/findings?sort=amount", "tracking_no"))
	require.Equal(t, []any{"008", "007", "007"}, b.financeList(t, reader, "/v1/findings?sort=deadline", "invoice_no"))
	require.ElementsMatch(t, []any{"A", "B"}, b.financeList(t, reader, "/v1/findings?invoice_no=7&kind=billed_no_label", "tracking_no"))
	require.Equal(t, []any{"007", "008"}, b.financeList(t, reader, "/v1/invoices?carrier=sim", "invoice_no"))
	require.Equal(t, []any{"008"}, b.financeList(t, reader, "/v1/invoices?to=2026-03-09", "invoice_no"))
	for _, path := range []string{
		"findings?state=x", "findings?kind=x", "findings?sort=x", "findings?cursor=x", "invoices?from=x", "invoices?x=1", "invoices?open=1",
		"invoices?cursor=x", "invoices.csv?to=x", "invoices.csv?limit=1", "invoices/x/lines?limit=501", "invoices/x/lines?kind=tax",
		"invoice-files?cursor=x", "invoice-files?name=%00", "invoice-files?x=1", "disputes?carrier=sim", "months?limit=1",
		"reconciliation-runs?cursor=x", "reconciliation-runs?limit=0", "reconciliation-runs?x=1",
		"credits?cursor=x", "credits?cursor=eHh4", "credits?unallocated=1", "credits?limit=501", "credits?x=1", "credits/%00",
		"months/2026-13", "months/%00", "months/2026-03?preview=yes", "months/2026-03?x=1", "months/march/journal.csv",
	} {
		b.get(t, "/v1/"+path, reader).requireProblem(t, problem.InvalidRequest)
		b.get(t, "/v1/"+path, as(b.other)).requireProblem(t, problem.Forbidden)
	}
	for _, path := range []string{
		"findings/F-0", "credits/C-0", "invoices/I-0", "invoices/%00", "invoices/I-0/lines", "invoices/I-0/lines.csv", "months/2026-03",
		"months/2026-03/journal.csv", "reconciliation-runs/1/report", "reconciliation-runs/99999999999999999999/report",
	} {
		b.get(t, "/v1/"+path, reader).requireProblem(t, problem.NotFound)
	}
}

func TestFinanceDecisions(t *testing.T) {
	t.Parallel()
	b := setupFinance(t)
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

	require.JSONEq(t, `{"changed": 2, "amounts_updated": true}`, decide(writer, "ack", ids[1]).body)
	require.JSONEq(t, `{"changed": 0, "amounts_updated": true}`, decide(writer, "ack", ids[1]).body)
	require.Equal(t, []any{300.0, 200.0}, b.financeList(t, reader, "/v1/invoices?carrier=sim", "pay_cents"))
	require.Contains(t, b.get(t, fmt.Sprint("/v1/findings/", ids[0]), reader).body, `"state":"acknowledged","actor":"books/ann","why":"ours"`)
}

func TestDecisionWithExpectedDigests(t *testing.T) {
	t.Parallel()
	b := setupFinance(t)
	reader, writer := as(b.newKey(t, "books", caller.FinanceRead)), as(b.newKey(t, "books", caller.FinanceWrite))
	ids, digests := b.financeList(t, reader, "/v1/findings?sort=amount", "finding_id"), b.financeList(t, reader, "/v1/findings?sort=amount", "digest")
	decide := func(id, digest any) answer {
		return b.ask(t, "PUT /v1/finding-decisions",
			fmt.Sprintf(`{"finding_ids": [%q], "expected_digests": {%q: %q}, "action": "ack", "actor": "ann", "why": "ours"}`, ids[0], id, digest), writer)
	}
	decide(ids[1], digests[1]).requireProblem(t, problem.InvalidRequest)
	require.Contains(t, decide(ids[0], digests[1]).requireProblem(t, problem.InvalidRequest).Detail, "have changed since they were shown")
	require.JSONEq(t, `{"changed": 1, "amounts_updated": true}`, decide(ids[0], digests[0]).body)
	require.JSONEq(t, `{"changed": 0, "amounts_updated": true}`, decide(ids[0], digests[0]).body)
}

func TestFinanceDisputes(t *testing.T) {
	t.Parallel()
	b := setupFinance(t)
	b.get(t, "/v1/disputes").requireJSON(t, http.StatusOK, `{"disputes": []}`)
	b.reconcile(t, "b.csv", "9,42,sim,2026-03-20,EUR,1,freight,D,10.00,12.00,", "9,42,sim,2026-03-20,EUR,2,tax,D,2.00,12.00,")
	b.decideAll(t, "dispute", "invoice_no=9").requireJSON(t, http.StatusOK, `{"changed": 1}`)
	b.get(t, findingsPath+"?state=disputed").requireJSON(t, http.StatusOK, `{"findings": [{"dispute_status": "claimed",
		"tax": {"cents": 200, "currency": "EUR"}, "held": {"cents": 1200, "currency": "EUR"}, "credited": null, "holds_invoice": null}]}`)

	b.decideAll(t, "dispute", "tracking_no=B")
	b.reconcile(t, "c.csv", "10,42,sim,2026-03-25,USD,1,service_credit,B,-1.00,-1.00,")
	b.get(t, findingsPath+"?state=disputed&tracking_no=B").requireJSON(t, http.StatusOK,
		`{"findings": [{"dispute_status": "partly_credited", "credited": {"cents": 100}, "held": {"cents": 200}}]}`)

	b.decideAll(t, "write_off", "state=all&invoice_no=9").requireJSON(t, http.StatusOK, `{"changed": 1}`)
	b.decideAll(t, "write_off", "state=all&invoice_no=9").requireJSON(t, http.StatusOK, `{"changed": 0}`)
	b.get(t, findingsPath+"?state=acknowledged").requireJSON(t, http.StatusOK, `{"findings": [{"dispute_status": "written_off", "held": null}]}`)
	b.get(t, "/v1/disputes").requireJSON(t, http.StatusOK, `{"disputes": [
		{"carrier": "sim", "currency": "EUR", "open": 0, "awaiting_cents": 0, "recovered_cents": 0, "written_off_cents": 1200},
		{"carrier": "sim", "currency": "USD", "open": 1, "awaiting_cents": 200, "recovered_cents": 100, "written_off_cents": 0}]}`)
}

func TestFinanceFiles(t *testing.T) {
	t.Parallel()
	b := setupFinance(t)
	b.reconcile(t, "b.csv", "9,42,sim,2026-03-20,USD,1,freight,D,10.00,10.00,")
	require.Equal(t, []any{"b.csv", "a.csv"}, b.financeList(t, as(b.key), "/v1/invoice-files?carrier=sim", "name"))
	_, _, err := store.New(b.pool).Withdraw(t.Context(), store.Withdrawal{File: "a.csv", Actor: "ann", Why: "not ours"})
	require.NoError(t, err)
	b.get(t, "/v1/invoice-files?name=A.").requireJSON(t, http.StatusOK, `{"files": [{"name": "a.csv", "format": "neutral", "carriers": ["sim"],
		"received_on": "2026-03-31", "lines": 3, "invoice_nos": ["007", "008"], "withdrawn": true, "actor": "ann", "why": "not ours"}]}`)
	b.get(t, "/v1/invoice-files?carrier=ups").requireJSON(t, http.StatusOK, `{"files": []}`)
}

func TestFinanceRuns(t *testing.T) {
	t.Parallel()
	b := setupFinance(t)
	log := store.New(b.pool)
	for _, page := range []string{"<p>first", "<p>second"} {
		require.NoError(t, log.LogRun(t.Context(), store.Run{Carrier: "sim", AsOf: 20543, ExitStatus: 1, ToReview: 3}, []byte(page), nil))
	}
	require.NoError(t, log.LogRun(t.Context(), store.Run{Carrier: "ups", AsOf: 20543, ExitStatus: 4, Error: "no files"}, nil, nil))
	b.get(t, runsPath+"?carrier=ups").requireJSON(t, http.StatusOK,
		`{"runs": [{"as_of": "2026-03-31", "exit_status": 4, "error": "no files", "report": null}]}`)
	var pages []string
	for _, link := range b.financeList(t, as(b.key), runsPath+"?carrier=sim", "report") {
		pages = append(pages, b.get(t, link.(string)).body)
	}
	require.Equal(t, []string{"<p>second", "<p>first"}, pages)
}

func TestFailedDownloadIsIncomplete(t *testing.T) {
	t.Parallel()
	for _, size := range []int{10, 1 << 20} {
		server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
			_ = download(w, csvType, "a.csv", func() error {
				_, _ = w.Write(make([]byte, size))
				return io.ErrUnexpectedEOF
			})
		}))
		t.Cleanup(server.Close)
		r, err := http.NewRequestWithContext(t.Context(), http.MethodGet, server.URL, nil)
		require.NoError(t, err)
		got, err := server.Client().Do(r)
		if err == nil {
			_, err = io.Copy(io.Discard, got.Body)
			_ = got.Body.Close()
		}
		require.Error(t, err, size)
	}
}
