package console

import (
	"net/http"
	"testing"

	"github.com/stretchr/testify/require"

	"waybill/app/caller"
)

const (
	calm       = "Nothing needs attention."
	refusedTry = `[{"at": "2026-01-01T00:00:00Z", "outcome": "refused", "status": 500}]`
)

// endpoint creates an endpoint on a host that all of them share, and returns its id and the name that pages give it.
func (f *fixture) endpoint(path string) (id, name string) {
	f.t.Helper()
	created, _, err := f.Webhooks.Create(f.t.Context(), "shop", "https://orders.example.com/"+personal+path+"?token="+personal, nil)
	require.NoError(f.t, err)
	id = created.String()
	return id, "orders.example.com (" + id[len(id)-6:] + ")"
}

// failedEvent stores an event that has failed once a minute, and waits for a retry.
func (f *fixture) failedEvent(endpoint, eventType string, failures int) {
	f.t.Helper()
	f.exec(`
		INSERT INTO webhook_deliveries (endpoint_id, event_id, type, failures, tries, due_since)
		VALUES ($1, gen_random_uuid(), $2, $3, $4, now() - make_interval(mins => $3))`,
		endpoint, eventType, failures, refusedTry)
}

func TestOverviewOpensTheFailingEndpoint(t *testing.T) {
	t.Parallel()
	v := setup(t, Settings{}).signIn(caller.Admin)
	_, working := v.endpoint("a")
	id, failing := v.endpoint("b")
	v.exec(`UPDATE webhook_endpoints SET failures = 3 WHERE endpoint_id = $1`, id)

	overview := v.sees("/", "The webhook endpoint "+failing+" is failing.")
	require.NotContains(t, overview.text(), working)
	require.NotContains(t, overview.text(), calm)
	for _, path := range []string{overview.linkTo(t, "View deliveries"), "/webhooks"} {
		page := v.sees(path, "Deliveries to "+failing, working)
		require.NotContains(t, page.body+overview.body, personal)
		require.Contains(t, page.linkTo(t, "Given up"), id, "the tabs stay with the endpoint after it recovers")
	}

	v.does("/webhooks/"+id+"/disable", "why", "Retired")
	v.sees("/", calm)
	v.sees("/webhooks?endpoint="+id, "by an admin's decision")
	v.sees("/webhooks", "Deliveries to "+working)
	log := v.sees("/audit", working, failing)
	require.NotContains(t, log.body, personal)
}

// An outage of a topic counts against none of its events, so the tab of failed events would be empty.
func TestOverviewShowsTheEventsThatWaitForAFailingTopic(t *testing.T) {
	t.Parallel()
	v := setup(t, Settings{}).signIn(caller.Admin)
	id, _ := v.endpoint("a")
	v.exec(`UPDATE webhook_endpoints SET url = 'kafka:labels', failures = 3`)
	v.failedEvent(id, "label.voided", 0)
	v.sees(v.sees("/", "is failing").linkTo(t, "View deliveries"), "label.voided")
}

func TestEndpointThatFailsForSomeEvents(t *testing.T) {
	t.Parallel()
	v := setup(t, Settings{}).signIn(caller.Admin)
	id, name := v.endpoint("a")
	v.failedEvent(id, "label.voided", 1)
	v.failedEvent(id, "test", 9)
	v.sees("/", calm)
	page := v.sees("/webhooks", "Default events Active", "Failed, retrying Refused, HTTP 500.")
	require.NotContains(t, page.body, `<span class="badge info">Due`)

	v.failedEvent(id, "intent.purchased", 5)
	v.exec(`INSERT INTO webhook_deliveries (endpoint_id, event_id, type) VALUES ($1, gen_random_uuid(), 'intent.rejected')`, id)
	overview := v.sees("/", "The webhook endpoint "+name+" fails for some events.")
	page = v.sees(overview.linkTo(t, "View deliveries"), "Some events fail 4", "intent.purchased")
	require.NotContains(t, page.text(), "intent.rejected", "new events must not hide the failed ones")

	v.exec(`UPDATE webhook_deliveries SET state = 'delivered', ended_at = now() WHERE type = 'intent.purchased'`)
	v.sees("/", calm)
	v.failedEvent(id, "intent.purchased", 5)
	v.does("/webhooks/"+id+"/disable", "why", "Retired")
	v.sees("/", calm)
	require.NotContains(t, v.sees("/webhooks", "Failed Refused, HTTP 500.").text(), "retrying")
}

func TestEndpointDisabledByA410(t *testing.T) {
	t.Parallel()
	f := setup(t, Settings{})
	v := f.signIn(caller.Admin)
	v.endpoint("a")
	id, name := v.endpoint("b")
	const cause = "Waybill disabled this endpoint on Mar 1, 2026, 02:00:00 UTC , because it responded with 410 Gone."
	for _, action := range []string{"enable", "disable"} {
		v.exec(`UPDATE webhook_endpoints SET disabled_at = '2026-03-01T02:00:00Z', gone = true, failures = 1 WHERE endpoint_id = $1`, id)
		page := v.sees("/", "The webhook endpoint "+name+" was disabled by a 410 response.").linkTo(t, "View endpoint")
		v.sees(page, cause, "Keep disabled")
		f.signIn(caller.FinanceRead).sees(page, cause)

		v.does("/webhooks/"+id+"/"+action, "why", "Retired")
		v.sees("/", calm)
		require.NotContains(t, v.sees(page).text(), "410 Gone")
	}
	v.sees("/webhooks?endpoint="+id, "disabled since Mar 1, 2026, 02:00:00 UTC , by an admin's decision")
	v.sees("/audit", "Retired (Caller shop")
}

func TestWhoCanRedeliver(t *testing.T) {
	t.Parallel()
	f := setup(t, Settings{})
	endpoint, event, form := f.delivery()
	const explanation = "Operators and admins can redeliver events."
	for _, scope := range []caller.Scope{caller.Admin, caller.Operator} {
		require.NotContains(t, f.signIn(scope).sees("/webhooks", "Retry all undelivered", "Redeliver").text(), explanation)
	}
	v := f.signIn(caller.FinanceRead)
	require.NotContains(t, v.sees("/webhooks", explanation).text(), "Retry all undelivered")
	require.Contains(t, v.post(endpoint+event, form...).requireStatus(t, http.StatusForbidden).text(), "needs the operator or admin role")
	f.signIn(caller.Admin).does(endpoint+event, form...)
	require.Equal(t, "due", f.value(`SELECT state FROM webhook_deliveries`))
}

func TestEndpointFormPreselectsNoCaller(t *testing.T) {
	t.Parallel()
	v := setup(t, Settings{}).signIn(caller.AllScopes()...)
	form := v.sees("/webhooks/new").body
	require.Regexp(t, `<select name="caller" required[^>]*><option value="">`, form)
	require.NotContains(t, form, "selected")
	require.Contains(t, v.post("/webhooks/new", "url", "https://example.com/").requireStatus(t, http.StatusBadRequest).text(), "Choose a caller.")
	require.Contains(t, v.post("/webhooks/new", "caller", "shop", "url", "x").body, `<option value="shop" selected>`)
}

func TestFailedTestIsAnAlert(t *testing.T) {
	t.Parallel()
	v := setup(t, Settings{}).signIn(caller.Admin)
	v.endpoint("a")
	id, name := v.endpoint("b")
	// The default stands in for a worker that records the attempt.
	v.exec(`ALTER TABLE webhook_deliveries ALTER tries SET DEFAULT '` + refusedTry + `'`)
	page := v.post("/webhooks/"+id+"/test").requireStatus(t, http.StatusFailedDependency)
	require.Contains(t, page.body, `<p class="callout bad" role="alert">The test event was not delivered. Refused, HTTP 500.`)
	require.Contains(t, page.text(), "Deliveries to "+name)
	v.sees(page.linkTo(t, "Given up"), "Deliveries to "+name)

	v.exec(`ALTER TABLE webhook_deliveries ALTER tries SET DEFAULT '[{"at": "2026-01-01T00:00:00Z", "outcome": "accepted"}]'`)
	v.does("/webhooks/" + id + "/test")
	v.sees("/webhooks", "The endpoint accepted the test event.")
}
