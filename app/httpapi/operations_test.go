package httpapi

import (
	"net/http"
	"strings"
	"testing"
	"uuid"

	"github.com/stretchr/testify/require"
	"github.com/tidwall/gjson"

	"waybill/app/caller"
	"waybill/outbox/problem"
)

func (b *testBundle) sql(t *testing.T, sql string, args ...any) {
	t.Helper()
	_, err := b.pool.Exec(t.Context(), sql, args...)
	require.NoError(t, err)
}

func TestCancel(t *testing.T) {
	t.Parallel()
	b := setup(t)
	cancel := func(id uuid.UUID, status int, contains string) {
		t.Helper()
		b.ask(t, "DELETE /v1/intents/"+id.String(), "", as(b.other)).requireProblem(t, problem.NotFound)
		for range 2 {
			got := b.ask(t, "DELETE /v1/intents/"+id.String(), "")
			require.Equal(t, status, got.status, got.body)
			require.Contains(t, got.body, contains)
		}
	}
	o := b.order()
	id := b.accepted(t, o)
	next := testOrder{key: "v2", body: strings.Replace(o.body, `"label_version": 1`, `"label_version": 2`, 1)}
	require.Contains(t, b.post(t, next).requireProblem(t, problem.LabelVersionConflict).Detail, "Version 1 is still pending")
	cancel(id, http.StatusOK, `"reason":"cancelled"`)
	require.Regexp(t, `"code":"carrier_rejected".*"reason":"cancelled"`, b.post(t, o).body)
	pending := b.accepted(t, next)

	_, inDoubt := b.doubtful(t)
	cancel(inDoubt, http.StatusAccepted, `"cancel_requested":true`)

	purchased := b.accepted(t, b.order())
	_, label := b.purchase(t, purchased, "%PDF")
	cancel(purchased, http.StatusOK, `"state":"purchased"`)
	require.Contains(t, b.get(t, labelsPath+"/"+label.String()).body, `"void_state":"requested"`)

	for state, want := range map[string]uuid.UUID{"rejected": id, "PENDING": pending, "in_doubt": inDoubt, "purchased": purchased} {
		for _, query := range []string{"?carrier=sim&state=", "?callers=all&state="} {
			listed := b.get(t, intentsPath+query+state).listed(t).Intents
			require.Len(t, listed, 1, state)
			require.Equal(t, want, listed[0].ID)
		}
	}
}

func TestAccounts(t *testing.T) {
	t.Parallel()
	b := setup(t)
	const pause = `{"on": true, "actor": "jane", "why": "ticket 7"}`
	require.Contains(t, b.get(t, accountsPath).body, `"carrier":"sim","state":"active"`)
	b.ask(t, "PUT /v1/accounts/other/pause", pause).requireProblem(t, problem.NotFound)
	b.ask(t, "PUT /v1/accounts/sim/pause", `{"on": true}`).requireProblem(t, problem.InvalidRequest)
	first := b.ask(t, "PUT /v1/accounts/sim/pause", pause).body
	require.Contains(t, first, `"state":"paused","paused_by":"fulfilment/jane","pause_reason":"ticket 7"`)
	require.Equal(t, first, b.ask(t, "PUT /v1/accounts/sim/pause", pause).body)

	o := b.order()
	id := b.accepted(t, o)
	require.Equal(t, "paused", b.post(t, o).requireProblem(t, problem.RequestInProgress).Reason)
	require.Contains(t, b.get(t, intentsPath+"?state=pending").body, `"account_state":"paused"`)
	require.Contains(t, b.ask(t, "PUT /v1/accounts/sim/pause", strings.Replace(pause, "true", "false", 1)).body, `"state":"active"`)
	require.Empty(t, b.post(t, o).requireProblem(t, problem.RequestInProgress).Reason)

	b.sql(t, `INSERT INTO unreadable_responses (carrier, intent_id, code, status, content_type, excerpt)
		VALUES ('sim', $1, 'malformed', 200, 'text/html', '<html>')`, id)
	require.Contains(t, b.get(t, accountsPath+"/sim/unreadable-responses").body, `"excerpt":"<html>"`)
	b.get(t, accountsPath+"/sim/unreadable-responses?limit=501").requireProblem(t, problem.InvalidRequest)
}

func TestOperatorsAndCallersSeeAnAccountsHealth(t *testing.T) {
	t.Parallel()
	b := setup(t)
	check := func(want string) {
		t.Helper()
		require.Equal(t, want, gjson.Get(b.get(t, accountsPath).body, "accounts.0.[state,health]").Raw)
		offered := b.get(t, "/v1/carriers", as(b.other)).body
		require.Equal(t, want, gjson.Get(offered, "carriers.0.[state,health]").Raw)
		require.NotRegexp(t, `cents|in doubt|jane`, offered)
	}
	check(`["active","healthy"]`)
	b.sql(t, `INSERT INTO carrier_accounts (carrier) VALUES ('sim'); INSERT INTO dispatch_accounts (carrier) VALUES ('sim')`)
	check(`["active","healthy"]`)
	for _, breaker := range []string{"down", "recovering"} { // The breaker is recovering while a trial is due or in flight.
		b.sql(t, `UPDATE dispatch_accounts SET down = true, memory = $1`, `{"health": {"state": "`+breaker+`", "cause": "too many orders are in doubt"}}`)
		check(`["active","down"]`)
	}
	require.Contains(t, b.ask(t, "PUT /v1/accounts/sim/pause", `{"on": true, "actor": "jane", "why": "outage"}`).body, `"health":"down"`)
	check(`["paused","down"]`)
	b.ask(t, "PUT /v1/accounts/sim/pause", `{"on": false, "actor": "jane", "why": "It is over"}`)
	check(`["active","recovering"]`)
	b.get(t, accountsPath, as(b.other)).requireProblem(t, problem.Forbidden)
}

func TestOperatorsSeeDiscardedLabelsOnly(t *testing.T) {
	t.Parallel()
	b := setup(t)
	operator := as(b.newKey(t, "ops", caller.Operator))
	_, id := b.purchase(t, b.accepted(t, b.order()), "%PDF")
	document := labelsPath + "/" + id.String() + "/document?callers="
	b.get(t, document+"all", operator).requireProblem(t, problem.NotFound)
	require.Empty(t, b.get(t, "/v1/discarded-labels", operator).listed(t).Labels)

	b.sql(t, `UPDATE labels SET discarded = 'over_price', void_state = 'refused', test_mode = true`)
	require.Regexp(t, `"cost_cents":\d+.*"test":true,"discarded":"over_price"`, b.get(t, "/v1/discarded-labels?state=refused", operator).body)
	require.Equal(t, "%PDF", b.get(t, document+"all", operator).body)
	b.get(t, document+"all", as(b.other)).requireProblem(t, problem.Forbidden)
	b.get(t, document+"some", operator).requireProblem(t, problem.InvalidRequest)
	b.get(t, "/v1/discarded-labels?state=lost", operator).requireProblem(t, problem.InvalidRequest)
}

func TestForms(t *testing.T) {
	t.Parallel()
	b := setup(t)
	_, id := b.purchase(t, b.accepted(t, b.order()), "%PDF")
	label := labelsPath + "/" + id.String()
	requireProblem := func(code problem.Code, changes ...change) {
		t.Helper()
		b.get(t, label+"/forms", changes...).requireProblem(t, code)
		b.get(t, label+"/forms/1", changes...).requireProblem(t, code)
	}
	require.Equal(t, `{"forms":[]}`, b.get(t, label+"/forms").body)
	b.sql(t, `UPDATE labels SET forms_due = true, document_state = 'due'`)
	requireProblem(problem.DocumentPending)

	b.sql(t, `UPDATE labels SET forms_due = false, document_state = 'stored';
		INSERT INTO label_forms SELECT * FROM label_documents;
		UPDATE label_forms SET file_no = 1, kind = 'customs_form', content = '%PDF form'`)
	require.Contains(t, b.get(t, label+"/forms").body, `"copies":1,"document":"`+label+`/forms/1"`)
	require.Equal(t, "%PDF form", b.get(t, label+"/forms/1").body)
	b.get(t, label+"/forms/0").requireProblem(t, problem.NotFound)
	requireProblem(problem.NotFound, as(b.other))

	// Released clients download and print all of forms, and fail on a receipt's HTML or an unknown format.
	b.sql(t, `
		INSERT INTO label_forms (label_id, file_no, kind, format, content)
		SELECT label_id, f.*, 'content' FROM label_documents, (
			VALUES (2, 'receipt', 'html'), (3, 'high_value_report', 'html'), (4, 'customs_form', 'bin'), (5, 'receipt', 'pdf'),
				(6, 'unknown', 'html'), (7, 'unknown', 'pdf')
		) AS f`)
	require.Equal(t, `[[1,3,7],[2,4,5,6]]`, gjson.Get(b.get(t, label+"/forms").body, `[forms.#.form_no,other_forms.#.form_no]`).Raw)
	require.Equal(t, "content", b.get(t, label+"/forms/4").body)

	b.sql(t, `DELETE FROM label_forms; DELETE FROM label_documents`)
	requireProblem(problem.DocumentExpired)
	b.get(t, label+"/document").requireProblem(t, problem.DocumentExpired)
}

func TestErase(t *testing.T) {
	t.Parallel()
	b := setup(t)
	const route, body = "PUT " + erasuresPath, `{"order_id": "1", "actor": "jane", "why": "ticket 7"}`
	b.ask(t, route, `{"order_id": 1}`).requireProblem(t, problem.InvalidRequest)
	b.ask(t, route, body).requireProblem(t, problem.NotFound)
	o := b.order()
	id := b.accepted(t, o)
	b.ask(t, route, body).requireProblem(t, problem.OrderUnresolved)
	saved, label := b.purchase(t, id, "%PDF")
	for range 2 {
		require.Equal(t, `{"intents":1}`, b.ask(t, route, body).body)
	}
	require.Contains(t, b.get(t, intentsPath+"/"+id.String()).body, `"erased":true`)
	b.get(t, labelsPath+"/"+label.String()+"/document").requireProblem(t, problem.DocumentExpired)
	require.Equal(t, saved, b.post(t, o).body)
}
