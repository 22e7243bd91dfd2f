package console

import (
	"net/http"
	"net/url"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"waybill/app/caller"
	"waybill/migrations"
)

// visit is a request to a route, the role it needs, and the status that this role gets.
type visit struct {
	route, path, needs string
	status             int
	form               []string
}

func visits(v *visitor) []visit {
	doubt := v.doubtful(markup, markup)
	v.exec(`INSERT INTO kept_documents VALUES ($1, $2, 0, 'label', 'pdf', 1, '%PDF')`, doubt, markup)
	intent, label := v.bought("2", "TRACK2")
	ids := v.financeRecords()
	credit := v.signIn(caller.FinanceRead, caller.FinanceWrite).lumpCredit("C1", 100)
	stray := "/findings/" + v.value(`SELECT finding_id FROM findings WHERE tracking_no = 'STRAY'`)
	finding := v.finding(intent)
	_, unused := v.bought("3", "TRACK3")
	v.unused(unused, 3)
	manifest := v.manifest()
	v.makeForms()
	endpoint, event, redelivery := v.delivery()
	key, err := v.Keys.Create(v.t.Context(), "shop", caller.Scopes{caller.LabelsRead}, 0)
	require.NoError(v.t, err)
	id, _ := v.Sessions.SaveUpload(v.t.Context(), v.cookie.Value, markup, strings.NewReader(markup), int64(len(markup))) // Fails if signed out.
	upload, settlement := "/uploads/"+id.String(), []string{"item", doubt + ":1", "verdict", "not_bought_try_again", "why", markup}
	return []visit{
		{"GET /static/{file}", "/static/console.css", "", 200, nil},
		{"GET /sign-in", "/sign-in?next=" + url.QueryEscape(markup), "", 200, nil},
		{"POST /sign-in", "/sign-in", "", 401, nil},
		{"GET /oidc/start", "/oidc/start", "", 404, nil},
		{"GET /oidc/callback", "/oidc/callback", "", 400, nil},
		{"POST /accounts/{name}", "/accounts/sim", "operator", 303, []string{"action", "pause", "why", markup}},
		{"GET /{$}", "/", "viewer", 200, nil},
		{"GET /orders", "/orders", "user", 200, nil},
		{"POST /orders/search", "/orders/search", "user", 303, []string{"q", markup}},
		{"GET /orders", "/orders?list=1&shop=" + url.QueryEscape(markup) + "&q=" + url.QueryEscape(markup), "user", 200, nil},
		{"GET /orders/export.csv", "/orders/export.csv", "operator", 200, nil},
		{"POST /orders/print", "/orders/print", "operator", 409, []string{"item", doubt, "format", "pdf"}},
		{"GET /orders/{id}", "/orders/" + intent, "user", 200, nil},
		{"GET /labels/{id}/files/{no}", "/labels/" + label + "/files/0", "operator", 200, nil},
		{"GET /waves", "/waves?shop=" + url.QueryEscape(markup), "operator", 200, nil},
		{"POST /waves", "/waves", "operator", 303, []string{"format", "pdf", "dpi", "0"}},
		{"GET /waves/{no}", "/waves/1", "operator", 200, nil},
		{"POST /waves/{no}", "/waves/1", "operator", 409, []string{"first", "1", "last", "1"}},
		{"POST /labels/{id}/files/{no}", "/labels/" + label + "/files/0", "operator", 200, nil},
		{"POST /waves/{no}/skip", "/waves/1/skip", "operator", 303, []string{"why", markup}},
		{"POST /waves/skip", "/waves/skip", "operator", 303, []string{"before", "2015-01-01T00:00", "why", markup}},
		{"POST /labels/{id}/hold", "/labels/" + label + "/hold", "operator", 303, []string{"seen", "1", "why", markup}},
		{"POST /labels/confirm", "/labels/confirm", "operator", 409, []string{"item", label}},
		{"POST /labels/acknowledge", "/labels/acknowledge", "operator", 409, []string{"item", label}},
		{"POST /labels/pulled", "/labels/pulled", "operator", 409, []string{"item", label}},
		{"POST /labels/release", "/labels/release", "operator", 303, []string{"item", label, "seen." + label, "2", "why", markup}},
		{"POST /labels/{id}/void", "/labels/" + label + "/void", "operator", 303, []string{"seen", "3", "why", markup}},
		{"GET /doubt", "/doubt", "viewer", 200, nil},
		{"GET /doubt/{id}", "/doubt/" + doubt, "viewer", 200, nil},
		{"GET /doubt/document/{id}", "/doubt/document/" + doubt + "?tracking=" + url.QueryEscape(markup), "operator", 200, nil},
		{"GET /doubt/history", "/doubt/history", "operator", 200, nil},
		{"POST /doubt/history", "/doubt/history", "operator", 400, nil},
		{"GET /doubt/history/{id}", "/doubt/history/" + id.String() + "?carrier=sim", "operator", 400, nil},
		{"POST /doubt/history/{id}", "/doubt/history/" + id.String() + "?carrier=sim", "operator", 400, settlement},
		{"POST /doubt/{id}", "/doubt/" + strings.TrimSuffix(settlement[1], ":1"), "operator", 200, settlement},
		{"POST /doubt/review", "/doubt/review", "operator", 200, settlement},
		{"POST /doubt/settle", "/doubt/settle", "operator", 303, settlement},
		{"POST /orders/{id}/cancel", "/orders/" + doubt + "/cancel", "operator", 303, []string{"why", markup}},
		{"GET /manifests", "/manifests", "viewer", 200, nil},
		{"POST /manifests", "/manifests", "operator", 303, []string{"carrier", "sim", "date", today().String()}},
		{"GET /manifests/{id}", manifest, "viewer", 200, nil},
		{"GET /manifests/{id}/forms/{no}", manifest + "/forms/1", "operator", 200, nil},
		{"POST /manifests/{id}/cancel", manifest + "/cancel", "operator", 303, []string{"seen", "created", "why", markup}},
		{"GET /unused", "/unused", "viewer", 200, nil},
		{"POST /unused", "/unused", "operator", 303, []string{"item", unused, "why", markup}},
		{"GET /findings", "/findings", "viewer", 200, nil},
		{"POST /findings", "/findings", "finance", 303, []string{"item", finding + ":new", "action", "dispute", "why", markup}},
		{"GET /findings", "/findings?cause=surcharge:" + url.QueryEscape(markup), "viewer", 200, nil},
		{"POST /findings/groups", "/findings/groups", "finance", 409, []string{"seen", markup, "action", "ack", "why", markup}},
		{"GET /findings/{id}/parcels.csv", "/findings/" + finding + "/parcels.csv", "finance", 200, nil},
		{"GET /findings/{id}", "/findings/" + finding, "viewer", 200, nil},
		{"GET /exports/{file}", "/exports/findings.csv", "finance", 200, nil},
		{"GET /uploads", "/uploads", "finance", 200, nil},
		{"POST /uploads", "/uploads", "finance", 400, nil},
		{"GET /uploads/{id}", upload, "finance", 200, nil},
		{"GET /uploads/{id}/columns", upload + "/columns", "finance", 400, nil},
		{"POST /uploads/{id}/columns", upload + "/columns", "finance", 400, nil},
		{"GET /uploads/{id}/columns.yaml", upload + "/columns.yaml", "finance", 400, nil},
		{"GET /payments/import/{id}/preview", "/payments/import/" + id.String() + "/preview", "finance", 400, nil},
		{"POST /payments/import/{id}/preview", "/payments/import/" + id.String() + "/preview", "finance", 400, nil},
		{"POST /uploads/{id}", upload, "finance", 303, nil},
		{"GET /credits", "/credits?show=all", "viewer", 200, nil},
		{"POST /credits/{id}", credit, "finance", 303, []string{amountFor(stray), "0.50", "why", markup}},
		{"GET /credits/{id}", credit + "?finding=" + url.QueryEscape(markup), "viewer", 200, nil},
		{"POST /credits/{id}/undo", credit + "/undo", "finance", 303, []string{"why", markup}},
		{"POST /findings/{id}", stray, "finance", 303, []string{"amount", "1.00", "reference", markup}},
		{"GET /invoices", "/invoices", "viewer", 200, nil},
		{"GET /disputes", "/disputes", "viewer", 200, nil},
		{"POST /disputes", "/disputes", "finance", 409, []string{"carrier", "sim", "seen", markup}},
		{"GET /payments", "/payments", "viewer", 200, nil},
		{"GET /payments/import", "/payments/import", "finance", 200, nil},
		{"POST /payments/import", "/payments/import", "finance", 400, nil},
		{"GET /prepaid", "/prepaid", "viewer", 200, nil},
		{"POST /invoices/{id}", ids.invoice, "finance", 303, []string{"amount", "1.00", "reference", "Second " + markup, "why", markup}},
		{"POST /payments/{id}/reverse", "/payments/1/reverse", "finance", 303, []string{"why", markup}},
		{"GET /invoices/{id}", ids.invoice, "viewer", 200, nil},
		{"GET /invoices/{id}/lines.csv", ids.invoice + "/lines.csv", "finance", 200, nil},
		{"GET /invoices/{id}/dispute", ids.invoice + "/dispute?line=1", "finance", 200, nil},
		{"POST /invoices/{id}/dispute", ids.invoice + "/dispute", "finance", 303, []string{"line", "1", "amount", "1.00", "why", markup}},
		{"POST /files/{id}", ids.file, "finance", 303, []string{"action", "withdraw", "why", markup}},
		{"GET /files", "/files", "viewer", 200, nil},
		{"GET /files/{id}", ids.file, "viewer", 200, nil},
		{"GET /months", "/months", "viewer", 200, nil},
		{"GET /months/progress", "/months/progress", "viewer", 200, nil},
		{"GET /months/preview", "/months/preview?month=" + thisMonth().String(), "viewer", 200, nil},
		{"POST /months/{month}", ids.month, "finance", 303, []string{"confirm", "yes"}},
		{"GET /months/{month}", ids.month, "viewer", 200, nil},
		{"GET /months/{month}/journal.csv", ids.month + "/journal.csv", "finance", 200, nil},
		{"POST /months/{month}/reopen", ids.month + "/reopen", "finance", 303, []string{"why", "Checked"}},
		{"GET /runs", "/runs", "viewer", 200, nil},
		{"GET /runs/{id}/report.html", "/runs/1/report.html", "viewer", 200, nil},
		{"GET /runs/{id}/{file}", "/runs/1/exceptions.csv", "finance", 404, nil},
		{"GET /webhooks", "/webhooks", "viewer", 200, nil},
		{"POST /webhooks/{id}/events/{event}", endpoint + event, "operator|admin", 303, redelivery},
		{"POST /webhooks/{id}/undelivered", endpoint + "/undelivered", "operator|admin", 303, nil},
		{"GET /webhooks/new", "/webhooks/new", "admin", 200, nil},
		{"POST /webhooks/new", "/webhooks/new", "admin", 200, []string{"caller", "shop", "url", "https://example.com/"}},
		{"POST /webhooks/{id}/disable", endpoint + "/disable", "admin", 303, []string{"why", markup}},
		{"POST /webhooks/{id}/test", endpoint + "/test", "admin", 409, nil},
		{"POST /webhooks/{id}/enable", endpoint + "/enable", "admin", 303, nil},
		{"GET /keys/new", "/keys/new", "admin", 200, nil},
		{"POST /keys/new", "/keys/new", "admin", 200, []string{"caller", "shop", "scope", "labels:read"}},
		{"POST /keys/{id}/revoke", "/keys/" + key.ID() + "/revoke", "admin", 303, []string{"why", markup}},
		{"GET /keys", "/keys?state=all", "admin", 200, nil},
		{"GET /recovery", "/recovery", "viewer", 200, nil},
		{"POST /recovery/repeated", "/recovery/repeated", "operator", 303, []string{"seen", v.beginRecovery(), "caller", "shop", "why", markup}},
		{"GET /help", "/help", "user", 200, nil},
		{"GET /audit", "/audit", "viewer", 200, nil},
		{"GET /", "/missing", "user", 404, nil},
		{"POST /sign-out", "/sign-out", "user", 303, nil},
	}
}

func TestEveryRouteAndRole(t *testing.T) {
	t.Parallel()
	for roles, scopes := range map[string]caller.Scopes{
		"signed out":                         {caller.LabelsRead, caller.LabelsWrite, caller.FinanceWrite},
		"user viewer":                        {caller.FinanceRead},
		"user viewer operator":               {caller.Operator},
		"user viewer finance":                {caller.FinanceRead, caller.FinanceWrite},
		"user viewer admin":                  {caller.Admin},
		"user viewer operator finance admin": caller.AllScopes(),
	} {
		t.Run(roles, func(t *testing.T) {
			t.Parallel()
			visitEveryRoute(t, roles, scopes)
		})
	}
}

func TestEveryRouteAsSupport(t *testing.T) {
	t.Parallel()
	visitEveryRoute(t, "user support", caller.Scopes{caller.Support})
}

func visitEveryRoute(t *testing.T, roles string, scopes caller.Scopes) {
	t.Helper()
	// Every role but admin must work with the narrower database role.
	v := setupAs(t, Settings{}, func(role string) migrations.Roles {
		if scopes.Has(caller.Admin) {
			return migrations.Roles{ConsoleAdmin: role}
		}
		return migrations.Roles{Console: role}
	}).signIn(scopes...)
	all := visits(v)
	for _, r := range new(Console).routes() {
		require.True(t, slices.ContainsFunc(all, func(v visit) bool { return v.route == r.method+" "+r.path }), "untested route %s", r.path)
	}
	var seen strings.Builder
	for _, visit := range all {
		seen.WriteString(visit.check(t, v, roles))
	}
	require.Equal(t, scopes.Has(caller.Operator) || scopes.Has(caller.Support), strings.Contains(seen.String(), personal), "personal data")
}

func (visit visit) check(t *testing.T, v *visitor, roles string) string {
	t.Helper()
	var got response
	refusal := http.StatusUnauthorized
	if strings.HasPrefix(visit.route, "GET") {
		got, refusal = v.get(visit.path), http.StatusSeeOther
	} else {
		if visit.needs != "" && roles != "signed out" {
			v.post(visit.path, append([]string{"csrf", "wrong"}, visit.form...)...).requireStatus(t, http.StatusForbidden)
		}
		got = v.post(visit.path, visit.form...)
	}
	if roles != "signed out" && visit.path != "/" { // The overview leads support to the orders.
		refusal = http.StatusForbidden
	}
	if !slices.ContainsFunc(strings.Split(visit.needs, "|"), func(role string) bool { return strings.Contains(roles, role) }) {
		visit.status = refusal
	}
	require.Equal(t, visit.status, got.status, visit.route)
	if !strings.HasPrefix(got.header.Get("Content-Type"), "text/csv") {
		require.NotContains(t, got.body, "<i>", visit.route)
	}
	require.Regexp(t, `script-src '(self|none)';`, got.header.Get("Content-Security-Policy"))
	return got.body
}

func TestOnlyOperatorsSeeTheReasonForARefusedVoid(t *testing.T) {
	t.Parallel()
	f := setup(t, Settings{})
	intent, _ := f.bought("1001", "TRACK1")
	f.exec(`UPDATE labels SET void_state = 'refused', void_requested_at = now(), void_message = 'Left at Oak Road'`)
	f.signIn(caller.Operator).sees("/orders/"+intent, "Oak Road")
	require.NotContains(t, f.signIn(caller.FinanceRead).sees("/orders/"+intent, "TRACK1").body, "Oak Road")
}

func TestMarkupIsText(t *testing.T) {
	t.Parallel()
	v := setup(t, Settings{}).signIn(caller.Operator)
	intent := v.doubtful(markup, "")
	page := v.get("/orders/" + intent).body
	for _, before := range []string{"<h1>Order ", "<dd>" + personal, "<blockquote>" + personal, "note" + escaped + "<dd>" + personal} {
		require.Contains(t, page, before+escaped)
	}
	require.Contains(t, v.get("/findings/"+v.finding(intent)).body, "Charge<dd>"+escaped)
}

func TestSessionEnds(t *testing.T) {
	t.Parallel()
	f := setup(t, Settings{})
	for name, end := range map[string]func(*visitor){
		"revoked":    func(v *visitor) { require.NoError(t, f.Keys.Revoke(t.Context(), v.keyID)) },
		"signed out": func(v *visitor) { v.post("/sign-out") },
		"expired":    func(*visitor) { f.exec(`UPDATE console_sessions SET expires_at = now()`) },
	} {
		v := f.signIn(caller.Operator)
		require.True(t, v.cookie.Secure && v.cookie.HttpOnly)
		require.NoError(t, f.Sessions.Sweep(t.Context()))
		for range f.replicas {
			v.get("/runs").requireStatus(t, http.StatusOK)
		}
		end(v)
		for range f.replicas {
			require.Contains(t, v.get("/runs").header.Get("Location"), "/sign-in", name)
		}
	}
	f.exec(`UPDATE console_sessions SET expires_at = now()`)
	require.NoError(t, f.Sessions.Sweep(t.Context()))
	require.Equal(t, "0", f.value(`SELECT count(*) FROM console_sessions`))
}

func TestSignInGuards(t *testing.T) {
	t.Parallel()
	v := setup(t, Settings{}).visitor()
	key, err := v.Keys.Create(t.Context(), "staff", caller.AllScopes(), 0)
	require.NoError(t, err)
	for _, next := range []string{"", "//other.test", "https://other.test/console/", `/console/../\other.test`, "/console/%2e%2e/v1"} {
		require.Equal(t, "/console/", v.post("/sign-in", "key", key.Reveal(), "next", next).header.Get("Location"), next)
	}
	v.header = http.Header{"Sec-Fetch-Site": {"cross-site"}}
	v.post("/sign-in", "key", key.Reveal()).requireStatus(t, http.StatusForbidden)
	v.header = http.Header{"Origin": {"http://example.com"}}
	require.Contains(t, v.post("/sign-in", "key", key.Reveal()).body, "needs HTTPS")
}

func TestBadInput(t *testing.T) {
	t.Parallel()
	v := setup(t, Settings{}).signIn(caller.AllScopes()...)
	for status, paths := range map[int][]string{
		400: {
			"/?period=x", "/orders?q=%00", "/orders?q=%ff", "/orders?view=x", "/orders?cursor=x", "/audit?cursor=9000000000000000000_1",
			"/findings?state=x", "/findings?cursor=x", "/invoices?from=x", "/exports/disputes.csv", "/exports/findings.csv?sort=x",
			"/invoices?cursor=x", "/exports/invoices.csv?to=x", "/files?cursor=x", "/files?name=%01", "/months/preview", "/months/preview?month=2026-13",
			"/exports/accruals.csv?as_of=x", "/exports/accruals.csv?carrier=x",
			"/orders?from=x", "/orders/export.csv?view=x", "/manifests?date=x", "/manifests?date=1999-01-01", "/manifests?cursor=x",
			"/unused?cursor=x", "/unused?cursor=ffffffff-ffff-ffff-ffff-ffffffffffff",
		},
		404: {
			"/credits/x", "/invoices/x/dispute?line=1", "/orders/x", "/doubt/x", "/findings/%00", "/uploads/x", "/labels/x/files/0", "/exports/x", "/static/x",
			"/invoices/%00", "/invoices/x/lines.csv", "/files/x", "/files/%00", "/files/%ff", "/months/x", "/months/2026-01", "/months/2026-01/journal.csv",
			"/runs/x/report.html", "/runs/1/report.html", "/runs/1/invoices.csv", "/manifests/x", "/manifests/x/forms/99999999999",
		},
	} {
		for _, path := range paths {
			require.Equal(t, status, v.get(path).status, path)
		}
	}
	for _, why := range []string{" ", strings.Repeat("é", 151)} {
		v.post("/accounts/sim", "action", "pause", "why", why).requireStatus(t, http.StatusBadRequest)
	}
	v.post("/findings", "why", strings.Repeat("x", maxForm)).requireStatus(t, http.StatusRequestEntityTooLarge)
}
