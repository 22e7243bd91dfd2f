package httpapi

import (
	"context"
	"net"
	"net/http"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"waybill/outbox/problem"
)

const closeBody = `{"actor": "ann", "why": "reviewed"}`

func (b *testBundle) closeMonth(t *testing.T, month string) answer {
	t.Helper()
	return b.ask(t, "PUT "+monthsPath+"/"+month+"/close", closeBody)
}

func TestMonths(t *testing.T) {
	t.Parallel()
	b := setupFinance(t)
	const march, april = monthsPath + "/2026-03", monthsPath + "/2026-04"
	const balances = `"balances": [
		{"currency": "USD", "ledger_account": "freight", "opening_cents": 0, "change_cents": 200, "closing_cents": 200},
		{"currency": "USD", "ledger_account": "held", "closing_cents": 400},
		{"currency": "USD", "ledger_account": "payable", "closing_cents": -600}]`
	b.decideAll(t, "ack", "invoice_no=8")
	b.get(t, march+"?preview=true").requireJSON(t, http.StatusOK,
		`{"closed": false, "closed_at": null, "journal": "`+march+`/journal.csv?preview=true", `+balances+`}`)
	preview := b.get(t, march+"/journal.csv?preview=true")
	require.Contains(t, preview.header.Get("Content-Disposition"), "journal-2026-03-preview.csv")
	b.get(t, monthsPath).requireJSON(t, http.StatusOK, `{"months": []}`)

	b.ask(t, "PUT "+march+"/close", `{"why": "no actor"}`).requireProblem(t, problem.InvalidRequest)
	for _, month := range []string{"2026-05", "9999-12", "2026-3", "1900-01"} {
		b.closeMonth(t, month).requireProblem(t, problem.InvalidRequest)
	}
	closed := b.closeMonth(t, "2026-03")
	closed.requireJSON(t, http.StatusCreated, `{"month": "2026-03", "closed": true, "actor": "fulfilment/ann", "why": "reviewed", `+balances+`}`)
	b.closeMonth(t, "2026-02").requireProblem(t, problem.InvalidRequest)
	b.get(t, monthsPath+"/2026-05?preview=true").requireProblem(t, problem.InvalidRequest)

	b.decideAll(t, "ack", "invoice_no=7")
	for _, got := range []answer{b.closeMonth(t, "2026-03"), b.get(t, march), b.get(t, march+"?preview=true")} {
		require.Equal(t, http.StatusOK, got.status)
		require.Equal(t, closed.body, got.body)
	}
	require.Equal(t, preview.body, b.get(t, march+"/journal.csv").body)
	require.Contains(t, preview.body, "2026-03-31,WB-2026-03-1,current,invoice,sim,42,")
	b.ask(t, "PUT "+april+"/close", `{"actor": "bob"}`).requireJSON(t, http.StatusCreated, `{"balances": [
		{"ledger_account": "freight", "opening_cents": 200, "adjustment_cents": 400, "closing_cents": 600},
		{"ledger_account": "held", "closing_cents": 0}, {"ledger_account": "payable"}]}`)
	b.get(t, monthsPath).requireJSON(t, http.StatusOK,
		`{"months": [{"month": "2026-04", "balances": null}, {"month": "2026-03", "journal": "`+march+`/journal.csv"}]}`)
}

func TestReopenMonth(t *testing.T) {
	t.Parallel()
	b := setupFinance(t)
	const march = monthsPath + "/2026-03"
	reopen := func(body string) answer { return b.ask(t, "PUT "+march+"/reopening", body) }
	const first = `{"actor": "bob", "why": "an invoice was missing", "revision": 1}`
	reopen(first).requireProblem(t, problem.NotFound)
	require.Contains(t, b.get(t, march+"?preview=true").body, `"code":"open_findings"`)
	closed := b.closeMonth(t, "2026-03")
	closed.requireJSON(t, http.StatusCreated, `{"revision": 1}`)
	require.Contains(t, closed.body, `"code":"open_findings"`)
	journal := b.get(t, march+"/journal.csv").body

	reopen(`{"actor": "bob", "revision": 1}`).requireProblem(t, problem.InvalidRequest)
	reopen(`{"actor": "bob", "why": "x"}`).requireProblem(t, problem.InvalidRequest)
	const reopened = `{"closed": false, "revision": 1, "journal": "` + march + `/journal.csv?revision=1",
		"reopened": {"actor": "fulfilment/bob", "why": "an invoice was missing"}}`
	reopen(first).requireJSON(t, http.StatusCreated, reopened)
	b.get(t, march).requireProblem(t, problem.NotFound)
	b.decideAll(t, "ack", "invoice_no=7")
	b.closeMonth(t, "2026-03").requireJSON(t, http.StatusCreated, `{"revision": 2}`)
	reopen(first).requireJSON(t, http.StatusOK, reopened)
	b.get(t, monthsPath).requireJSON(t, http.StatusOK, `{"months": [{"revision": 2, "closed": true}], "reopened": [`+reopened+`]}`)
	require.Equal(t, journal, b.get(t, march+"/journal.csv?revision=1").body)
	require.NotEqual(t, journal, b.get(t, march+"/journal.csv").body)
	b.get(t, march+"/journal.csv?revision=3").requireProblem(t, problem.NotFound)

	detail := b.get(t, march+"/journal.csv?detail=true&current_codes=true&currency=usd")
	require.Contains(t, detail.header.Get("Content-Disposition"), "journal-2026-03-r2-detail-current-codes-USD.csv")
	require.Contains(t, detail.body, ",invoice_no,payment_reference,document_date\n")
	for _, query := range []string{"preset=xero", "preset=sage", "part=1", "part=0", "tax_rate=x", "currency=EUR", "detail=maybe", "revision=x"} {
		b.get(t, march+"/journal.csv?"+query).requireProblem(t, problem.InvalidRequest)
	}
}

// setupPausedEvaluation returns an API whose evaluations signal started, and then wait for resume.
func setupPausedEvaluation(t *testing.T) (b *testBundle, started <-chan struct{}, resume func()) {
	t.Helper()
	dialling, resumed := make(chan struct{}), make(chan struct{})
	start := sync.OnceFunc(func() { close(dialling) })
	b = setupFinance(t, func(a *api) {
		dial := a.books.Evaluator.Config.DialFunc
		a.books.Evaluator.Config.DialFunc = func(ctx context.Context, network, addr string) (net.Conn, error) {
			start()
			select {
			case <-resumed:
			case <-ctx.Done():
			}
			return dial(ctx, network, addr)
		}
	})
	resume = sync.OnceFunc(func() { close(resumed) })
	t.Cleanup(resume)
	return b, dialling, resume
}

func TestSlowClose(t *testing.T) {
	t.Parallel()

	t.Run("ContinuesWithoutItsClientAndExcludesOthers", func(t *testing.T) {
		t.Parallel()
		b, started, resume := setupPausedEvaluation(t)
		ctx, disconnect := context.WithCancel(t.Context())
		go func() { <-started; disconnect() }()
		r, err := http.NewRequestWithContext(ctx, http.MethodPut, b.server.URL+monthsPath+"/2026-03/close", strings.NewReader(closeBody))
		require.NoError(t, err)
		as(b.key)(r)
		r.Header.Set("Content-Type", "application/json")
		_, err = b.server.Client().Do(r) //nolint:bodyclose // There is no response.
		require.ErrorIs(t, err, context.Canceled)

		for _, got := range []answer{b.closeMonth(t, "2026-03"), b.get(t, monthsPath+"/2026-03?preview=true")} {
			got.requireProblem(t, problem.Overloaded)
			got.requireRetryAfter(t)
		}
		resume()
		require.Eventually(t, func() bool { return len(b.api.evaluations) == 0 }, testTimeout, 10*time.Millisecond)

		// A closed month needs no evaluation.
		require.True(t, b.api.evaluations.Take())
		b.closeMonth(t, "2026-03").requireJSON(t, http.StatusOK, `{"closed": true}`)
	})

	t.Run("OutlastsTheServersTimeouts", func(t *testing.T) {
		t.Parallel()
		b, started, resume := setupPausedEvaluation(t)
		const timeout = time.Second
		b = b.serveWith(t, func(s *http.Server) { s.ReadTimeout, s.WriteTimeout = timeout, timeout })
		go func() { <-started; time.AfterFunc(timeout+timeout/2, resume) }()
		b.closeMonth(t, "2026-03").requireJSON(t, http.StatusCreated, `{"closed": true}`)
	})

	t.Run("EndsWhenTheProcessStops", func(t *testing.T) {
		t.Parallel()
		b, started, _ := setupPausedEvaluation(t)
		go func() { <-started; b.stop() }()
		b.closeMonth(t, "2026-03").requireProblem(t, problem.Unavailable)
		b.get(t, monthsPath).requireJSON(t, http.StatusOK, `{"months": []}`)
	})
}
