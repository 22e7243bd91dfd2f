package httpapi

import (
	"encoding/json/v2"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/tidwall/gjson"

	"waybill/outbox/problem"
	"waybill/reconcile/books"
	"waybill/reconcile/store"
)

// change sends a PUT request with an actor and a reason. The changes are those of edit.
func (b *testBundle) change(t *testing.T, path string, changes ...string) answer {
	t.Helper()
	return b.ask(t, "PUT "+path, edit(map[string]string{"actor": `"ann"`, "why": `"test"`}, changes...))
}

func (b *testBundle) findingID(t *testing.T, tracking string) string {
	t.Helper()
	return fmt.Sprint(b.financeList(t, as(b.key), findingsPath+"?state=all&tracking_no="+tracking, "finding_id")[0])
}

// lumpCredit imports a credit of 4.00 USD without a tracking number, and returns its path.
func (b *testBundle) lumpCredit(t *testing.T) string {
	t.Helper()
	b.reconcile(t, "c.csv", "10,42,sim,2026-03-25,USD,1,service_credit,,-4.00,-4.00,")
	return fmt.Sprint(creditsPath, "/", b.financeList(t, as(b.key), creditsPath+"?unallocated=true", "credit_id")[0])
}

func (b *testBundle) requireInvoice(t *testing.T, number, want string) {
	t.Helper()
	b.get(t, b.invoicePath(t, number)).requireJSON(t, http.StatusOK, `{"invoice": `+want+`}`)
}

func TestAllocateCredit(t *testing.T) {
	t.Parallel()
	b := setupFinance(t)
	b.decideAll(t, "dispute", "invoice_no=7")
	credit, first, second := b.lumpCredit(t), b.findingID(t, "A"), b.findingID(t, "B")
	got := b.get(t, credit)
	got.requireJSON(t, http.StatusOK, `{"invoice_no": "10", "credited_on": "2026-03-25", "recorded": false, "amount_cents": 400,
		"unallocated_cents": 400, "allocations": [], "suggestions": [{}, {}]}`)
	allocate := func(shares string, changes ...string) answer {
		return b.change(t, credit+"/allocations", append([]string{"allocations", shares}, changes...)...)
	}

	for _, shares := range []string{
		"", `[]`, `{}`, `[{}]`, `[null]`, `["F-0"]`, `[{"finding_id": ""}]`, `[{"rebate": false}]`, `[{"rebate": true, "amount": 1}]`,
		`[{"rebate": true, "amount_cents": 0}]`, `[{"rebate": true, "amount_cents": -1}]`, `[{"rebate": true, "amount_cents": 401}]`,
		`[{"finding_id": "$A", "rebate": true}]`, `[{"finding_id": "$A", "amount_cents": 101}]`, `[{"finding_id": "$A"}, {"finding_id": "$A"}]`,
		`[{"finding_id": "$A"}, {"rebate": true, "amount_cents": 301}]`, `[{"finding_id": "\u0000"}]`,
		"[" + strings.Repeat(`{"rebate": true},`, books.MaxShares) + `{"rebate": true}]`,
	} {
		got := allocate(strings.ReplaceAll(shares, "$A", first))
		require.Equal(t, http.StatusBadRequest, got.status, shares)
		got.requireProblem(t, problem.InvalidRequest)
	}
	allocate(`[{"rebate": true}]`, "why", "").requireProblem(t, problem.InvalidRequest)
	most := make([]string, books.MaxShares)
	for i := range most {
		most[i] = fmt.Sprintf(`{"finding_id": "F-%020d", "amount_cents": 1000000}`, i)
	}
	allocate("["+strings.Join(most, ",")+"]").requireProblem(t, problem.NotFound)
	allocate("["+strings.Join(most[1:], ",")+","+most[1]+"]").requireProblem(t, problem.InvalidRequest)
	allocate(`[{"finding_id": "F-0"}]`).requireProblem(t, problem.NotFound)
	b.change(t, creditsPath+"/C-0/allocations", "allocations", `[{"rebate": true}]`).requireProblem(t, problem.NotFound)
	b.get(t, credit).requireJSON(t, http.StatusOK, got.body)

	suggested := gjson.Get(got.body, "suggestions").Raw
	allocate(suggested).requireJSON(t, http.StatusCreated, `{"changed": true, "amounts_updated": true, "credit": {"allocated_cents": 400}}`)
	allocate(suggested).requireJSON(t, http.StatusOK, `{"changed": false, "credit": {"allocated_cents": 400}}`)
	b.requireInvoice(t, "7", `{"hold_cents": 0, "to_pay_cents": 0}`)
	b.get(t, findingsPath+"/"+second).requireJSON(t, http.StatusOK, `{"state": "credited", "credited": {"cents": 300}}`)
	b.get(t, creditsPath+"?unallocated=true").requireJSON(t, http.StatusOK, `{"credits": []}`)

	b.change(t, credit+"/reversal", "why", "").requireProblem(t, problem.InvalidRequest)
	for _, changed := range []string{"true", "false"} {
		b.change(t, credit+"/reversal").requireJSON(t, http.StatusOK, `{"changed": `+changed+`, "credit": {"unallocated_cents": 400}}`)
	}
	b.requireInvoice(t, "7", `{"hold_cents": 400}`)

	for _, status := range []int{http.StatusCreated, http.StatusOK} {
		allocate(fmt.Sprintf(`[{"finding_id": %q}, {"rebate": true}]`, first)).requireJSON(t, status, `{"credit": {"rebate_cents": 300}}`)
	}
	b.get(t, credit).requireJSON(t, http.StatusOK, fmt.Sprintf(`{"suggestions": [], "allocations": [
		{"finding_id": %q, "amount_cents": 100, "actor": "fulfilment/ann", "why": "test"}, {"rebate": true, "amount_cents": 300}]}`, first))
}

func TestCreditPages(t *testing.T) {
	t.Parallel()
	b := setupFinance(t)
	b.reconcile(t, "c.csv", "10,42,sim,2026-03-27,USD,1,service_credit,,-0.30,-0.30,", "11,42,sim,2026-03-25,USD,1,service_credit,,-0.10,-0.10,",
		"12,42,sim,2026-03-26,USD,1,service_credit,,-0.20,-0.20,")
	require.Equal(t, []any{10.0, 20.0, 30.0}, b.financeList(t, as(b.key), creditsPath+"?carrier=sim", "amount_cents"))
	b.get(t, creditsPath+"?carrier=ups").requireJSON(t, http.StatusOK, `{"credits": []}`)

	var page struct {
		Credits []creditBody `json:"credits"`
		Next    string       `json:"next_cursor"`
	}
	require.NoError(t, json.Unmarshal([]byte(b.get(t, creditsPath+"?unallocated=true&limit=1").body), &page))
	b.change(t, creditsPath+"/"+page.Credits[0].ID+"/allocations", "allocations", `[{"rebate": true}]`).requireJSON(t, http.StatusCreated, `{}`)
	b.get(t, creditsPath+"?unallocated=true&cursor="+page.Next).requireJSON(t, http.StatusOK,
		`{"credits": [{"amount_cents": 20}, {"amount_cents": 30}], "next_cursor": null}`)
}

func TestRecordCredit(t *testing.T) {
	t.Parallel()
	b := setupFinance(t)
	valid := []string{"amount_cents", "100", "credited_on", `"2026-04-02"`, "reference", `"ADJ-1"`}
	record := func(changes ...string) answer {
		return b.change(t, findingsPath+"/"+b.findingID(t, "B")+"/credits", slices.Concat(valid, changes)...)
	}
	first := record()
	first.requireJSON(t, http.StatusCreated, `{"amounts_updated": true,
		"credit": {"recorded": true, "invoice_no": "007", "credited_on": "2026-04-02", "text": "ADJ-1", "amount_cents": 100}}`)
	record().requireJSON(t, http.StatusOK, `{"changed": false}`)
	record("amount_cents", "50").requireProblem(t, problem.InvalidRequest)
	for _, changes := range [][]string{
		{"amount_cents", "0"},
		{"amount_cents", "-1"},
		{"amount_cents", "201"},
		{"credited_on", ""},
		{"credited_on", `"04/02/2026"`},
		{"credited_on", `"2026-03-15"`},
		{"credited_on", `"2026-06-01"`},
		{"reference", ""},
		{"why", ""},
	} {
		require.Equal(t, http.StatusBadRequest, record(append([]string{"reference", `"ADJ-2"`}, changes...)...).status, changes)
	}
	b.change(t, findingsPath+"/F-0/credits", valid...).requireProblem(t, problem.NotFound)
	b.requireInvoice(t, "7", `{"hold_cents": 300, "credit_applied_cents": 100, "to_pay_cents": 0}`)

	reversal := creditsPath + "/" + gjson.Get(first.body, "credit.credit_id").String() + "/reversal"
	b.change(t, reversal).requireJSON(t, http.StatusOK, `{"changed": true}`)
	b.change(t, reversal).requireProblem(t, problem.NotFound)
	b.requireInvoice(t, "7", `{"hold_cents": 400, "credit_applied_cents": 0}`)
	record("amount_cents", "").requireJSON(t, http.StatusCreated, `{"credit": {"amount_cents": 300}}`)
}

func TestDecisionUpdatesAmounts(t *testing.T) {
	t.Parallel()
	b := setupFinance(t)
	credit := b.lumpCredit(t)
	decide := func(action, want string) {
		t.Helper()
		b.decideAll(t, action, "state=all&tracking_no=B").requireJSON(t, http.StatusOK, want)
	}
	decide("credit", `{"changed": 1, "amounts_updated": true}`)
	b.requireInvoice(t, "7", `{"hold_cents": 100, "to_pay_cents": 0}`)
	decide("reopen", `{"changed": 1, "amounts_updated": true}`)
	b.requireInvoice(t, "7", `{"hold_cents": 400}`)

	// While the process is evaluating, a decision is saved, and other changes are refused.
	require.True(t, b.api.evaluations.Take())
	decide("dispute", `{"changed": 1, "amounts_updated": true}`)
	decide("credit", `{"changed": 1, "amounts_updated": false}`)
	refused := b.change(t, credit+"/allocations", "allocations", `[{"rebate": true}]`)
	refused.requireProblem(t, problem.Overloaded)
	refused.requireRetryAfter(t)
	b.requireInvoice(t, "7", `{"hold_cents": 400}`)
	b.api.evaluations.Leave()
	decide("credit", `{"changed": 0, "amounts_updated": true}`)
	b.requireInvoice(t, "7", `{"hold_cents": 100}`)
	b.get(t, credit).requireJSON(t, http.StatusOK, `{"allocated_cents": 300, "unallocated_cents": 100}`)
}

func TestChangesAreSavedIfTheEvaluationFails(t *testing.T) {
	t.Parallel()
	b := setupFinance(t, func(a *api) { a.books.Evaluator.Config.Database = "missing" })
	credit := b.lumpCredit(t)
	b.decideAll(t, "credit", "tracking_no=B").requireJSON(t, http.StatusOK, `{"changed": 1, "amounts_updated": false}`)
	b.change(t, credit+"/allocations", "allocations", `[{"rebate": true}]`).requireJSON(t, http.StatusCreated,
		`{"amounts_updated": false, "credit": {"allocated_cents": 300, "rebate_cents": 100}}`)
}

func TestSlowDecisionOutlastsTheServersTimeouts(t *testing.T) {
	t.Parallel()
	b, started, resume := setupPausedEvaluation(t)
	const timeout = time.Second
	b = b.serveWith(t, func(s *http.Server) { s.ReadTimeout, s.WriteTimeout = timeout, timeout })
	go func() { <-started; time.AfterFunc(timeout+timeout/2, resume) }()
	b.decideAll(t, "credit", "tracking_no=B").requireJSON(t, http.StatusOK, `{"amounts_updated": true}`)
}

func TestDisputeCharge(t *testing.T) {
	t.Parallel()
	b := setupFinance(t)
	b.reconcile(t, "b.csv", "9,42,sim,2026-03-20,USD,1,invoice_level,,10.00,15.00,", "9,42,sim,2026-03-20,USD,2,invoice_level,,5.00,15.00,")
	path := b.invoicePath(t, "9") + "/disputes"
	for _, changes := range [][]string{
		{"line_no", ""},
		{"line_no", "1"},
		{"line_no", `"3"`},
		{"line_no", `"\u0000"`},
		{"tracking_no", `"A"`},
		{"amount_cents", "0"},
		{"amount_cents", "1001"},
		{"why", ""},
	} {
		got := b.change(t, path, append([]string{"line_no", `"1"`}, changes...)...)
		require.Equal(t, http.StatusBadRequest, got.status, changes)
	}
	b.change(t, invoicesPath+"/I-0/disputes", "line_no", `"1"`).requireProblem(t, problem.NotFound)
	withheld := b.change(t, b.invoicePath(t, "7")+"/disputes", "tracking_no", `"B"`).requireProblem(t, problem.InvalidRequest)
	require.Contains(t, withheld.Detail, "has no approved amount to dispute")
	b.requireInvoice(t, "9", `{"hold_cents": 0}`)

	first := b.change(t, path, "line_no", `"1"`, "amount_cents", "400")
	first.requireJSON(t, http.StatusCreated, `{"kind": "disputed_charge", "state": "disputed", "line_no": "1", "held": {"cents": 400}}`)
	b.change(t, path, "line_no", `"1"`, "amount_cents", "400").requireJSON(t, http.StatusOK, first.body)
	b.requireInvoice(t, "9", `{"hold_cents": 400, "to_pay_cents": 1100}`)
	unseen := b.change(t, path, "line_no", `"1"`).requireProblem(t, problem.InvalidRequest)
	require.Contains(t, unseen.Detail, "already has a claim of 4.00 USD")
	b.change(t, path, "line_no", `"2"`, "replaces_cents", "400").requireProblem(t, problem.InvalidRequest)
	b.requireInvoice(t, "9", `{"hold_cents": 400}`)
	b.change(t, path, "line_no", `"1"`, "replaces_cents", "400").requireJSON(t, http.StatusCreated, `{"held": {"cents": 1000}}`)
	b.get(t, findingsPath+"?state=disputed&kind=disputed_charge").requireJSON(t, http.StatusOK, `{"findings": [{"invoice_no": "9"}]}`)
}

func TestCreditsAreInNumericOrderAcrossPages(t *testing.T) {
	t.Parallel()
	var want []store.AccountCredit
	for _, id := range []string{"C-9", "C-10", "C-99", "C-100", "C-073a2ae93371c44d52e2", "C-8"} {
		var c store.AccountCredit
		c.ID, c.Date = id, 20_000
		want = append(want, c)
	}
	want[len(want)-1].Date++
	for limit := 1; limit <= len(want); limit++ {
		paging := store.Paging{Limit: limit}
		for chunk := range slices.Chunk(want, limit) {
			page, err := pageOfCredits(slices.Concat(want[3:], want[:3]), paging)
			require.NoError(t, err)
			require.Equal(t, chunk, page.Items)
			paging.Cursor = page.Next
		}
		require.Empty(t, paging.Cursor)
	}
}
