package console

import (
	"html"
	"net/http"
	"net/url"
	"regexp"
	"strings"
	"sync"
	"testing"

	"github.com/stretchr/testify/require"

	"waybill/app/caller"
	"waybill/migrations"
	"waybill/webhook"
)

var secretElement = regexp.MustCompile(`<code id="secret">([^<]+)</code>`)

// secret returns the secret that a response reveals, and requires that it is neither cached nor stored.
func (v *visitor) secret(r response) string {
	v.t.Helper()
	match := secretElement.FindStringSubmatch(r.requireStatus(v.t, http.StatusOK).body)
	require.NotNil(v.t, match)
	require.Equal(v.t, "no-store", r.header.Get("Cache-Control"))
	value := html.UnescapeString(match[1])
	for _, table := range []string{"audit_log", "console_sessions", "console_submissions", "api_keys"} {
		require.NotContains(v.t, v.value(`SELECT json_agg(t) FROM `+table+` AS t`), value[len(value)-30:], table)
	}
	return value
}

func (f *fixture) addWorker() {
	f.t.Helper()
	f.exec(`
		INSERT INTO processes (process_id, program, version, host, accounts, defaults, document_store, webhook_networks, release)
		VALUES (gen_random_uuid(), 'worker', '', '', '{}', '', '', '{}', '0.9.0')`)
}

func TestCreateAndRevokeKey(t *testing.T) {
	t.Parallel()
	v := setup(t, Settings{}).signIn(caller.Admin)
	form := []string{"caller", "packer", "scope", "labels:read", "scope", "labels:write", "days", "30", "nonce", "same"}
	key := v.secret(v.post("/keys/new", form...))
	who, err := v.Keys.Authenticate(t.Context(), "Bearer "+key)
	require.NoError(t, err)
	require.Equal(t, caller.Caller{ID: "packer", KeyID: who.KeyID, Scopes: caller.Scopes{caller.LabelsWrite, caller.LabelsRead}}, who)
	require.Equal(t, "30 days", v.value(`SELECT expires_at - created_at FROM api_keys WHERE caller_id = 'packer'`))

	v.does("/keys/new", form...) // A reload.
	require.NotContains(t, v.sees("/keys", "no second key was created", "packer "+who.KeyID).body, key)
	require.Equal(t, "1", v.value(`SELECT count(*) FROM api_keys WHERE caller_id = 'packer'`))

	for why, want := range map[string]string{" ": "Give a reason.", strings.Repeat("ж", 192): "Give a reason that is at least 42 characters shorter."} {
		require.Contains(t, v.post("/keys/"+who.KeyID+"/revoke", "why", why).requireStatus(t, http.StatusBadRequest).text(), want)
	}
	v.does("/keys/"+who.KeyID+"/revoke", "why", "Leaked")
	_, err = v.Keys.Lookup(t.Context(), who.KeyID)
	require.ErrorIs(t, err, caller.ErrUnauthenticated)
	require.NotContains(t, v.sees("/keys", "Revoked the API key").text(), "packer")
	v.sees("/keys?state=all", "packer "+who.KeyID+" labels:write , labels:read Revoked")
	entry := "Key " + who.KeyID + " staff/key:" + v.keyID
	v.sees("/audit", "Created API key", entry+" Caller packer, scopes labels:write,labels:read", "Revoked API key", entry+" Leaked")

	for _, id := range []string{"AAAAAAAA", "%00", "%ff"} {
		v.post("/keys/"+id+"/revoke", "why", "Unknown").requireStatus(t, http.StatusNotFound)
	}
	v.sees("/keys", "This is the last active key with the scope admin")
	v.signIn(caller.Admin)
	require.NotContains(t, v.sees("/keys").text(), "last active key")
	v.does("/keys/"+v.keyID+"/revoke", "why", "My own")
	require.Contains(t, v.get("/keys").header.Get("Location"), "/sign-in")
}

func TestKeyFormTicksOnlyChosenScopes(t *testing.T) {
	t.Parallel()
	v := setup(t, Settings{}).signIn(caller.Admin)
	ticked := func(page response) []string {
		return regexp.MustCompile(`"[\w:]+" checked`).FindAllString(page.body, -1)
	}
	require.Empty(t, ticked(v.get("/keys/new").requireStatus(t, http.StatusOK)))
	require.Equal(t, []string{`"support" checked`}, ticked(v.post("/keys/new", "caller", "No Name", "scope", "support")))

	// The checklist asks for a key that can order.
	link := html.UnescapeString(regexp.MustCompile(`/keys/new[^"]*`).FindString(v.get("/").body))
	require.Equal(t, []string{`"labels:write" checked`, `"labels:read" checked`}, ticked(v.get(link)))
}

func TestNewKeyPageSaysHowToUseTheKey(t *testing.T) {
	t.Parallel()
	const signIn, header = "To sign in, open https://waybill.test/console/sign-in and paste the key.", "Authorization: Bearer KEY"
	v := setup(t, Settings{URL: "https://waybill.test"}).signIn(caller.Admin)
	for scope, want := range map[string]struct{ console, api bool }{
		"support": {true, false}, "operator": {true, true}, "labels:write": {false, true}, "finance:write": {false, true},
	} {
		text := v.post("/keys/new", "caller", "desk", "scope", scope).requireStatus(t, http.StatusOK).text()
		require.Contains(t, text, "Its scopes: "+scope+".")
		require.Equal(t, want.console, strings.Contains(text, signIn), text)
		require.Equal(t, want.api, strings.Contains(text, header), text)
	}
	onlyOIDC := Console{Config: Config{Settings: Settings{Issuer: googleIssuer}}}
	require.Contains(t, onlyOIDC.keyUses(nil, caller.Scopes{caller.Support}), "accepts only single sign-on")
}

func TestSimultaneousSubmissionsCreateOneKey(t *testing.T) {
	t.Parallel()
	v := setup(t, Settings{}).signIn(caller.Admin)
	statuses := make([]int, 4)
	var submitting sync.WaitGroup
	for i := range statuses {
		submitting.Go(func() {
			statuses[i] = v.post("/keys/new", "caller", "packer", "scope", "operator", "nonce", "same").status
		})
	}
	submitting.Wait()
	require.ElementsMatch(t, []int{http.StatusOK, http.StatusSeeOther, http.StatusSeeOther, http.StatusSeeOther}, statuses)
	require.Equal(t, "1", v.value(`SELECT count(*) FROM api_keys WHERE caller_id = 'packer'`))
}

func TestRefusedFormsKeepTheirInput(t *testing.T) {
	t.Parallel()
	v := setup(t, Settings{}).signIn(caller.Admin)
	for _, tt := range []struct{ path, form, want string }{
		{"/keys/new", "scope=admin&caller=" + url.QueryEscape(markup), "lower-case letters"},
		{"/keys/new", "caller=packer", "at least one"},
		{"/keys/new", "caller=packer&scope=root", "at least one"},
		{"/keys/new", "caller=packer&scope=admin&days=0", "1 to 3650 days"},
		{"/keys/new", "caller=packer&scope=admin&days=99999999999", "1 to 3650 days"},
		{"/webhooks/new", "caller=shop&url=" + url.QueryEscape(markup), "is like https://"},
		{"/webhooks/new", "caller=shop&url=http://example.com/", "must begin with https://"},
		{"/webhooks/new", "caller=shop&url=https://example.com/&event=label.lost", "not an event type"},
		{"/webhooks/new", "caller=nobody&url=https://example.com/", "caller does not exist"},
	} {
		form, err := url.ParseQuery(tt.form)
		require.NoError(t, err)
		pairs := []string{"nonce", "same"}
		for name := range form {
			pairs = append(pairs, name, form.Get(name))
		}
		for range 2 { // A refused form was not applied, so it may be sent again.
			page := v.post(tt.path, pairs...).requireStatus(t, http.StatusBadRequest)
			require.Contains(t, page.text(), tt.want)
			require.NotContains(t, page.body, "<i>")
			kept := map[string]string{"/keys/new": "caller", "/webhooks/new": "url"}[tt.path]
			require.Equal(t, form.Get(kept), page.input(t, kept))
		}
	}
	require.Equal(t, "(1,0)", v.value(`SELECT (count(*), (SELECT count(*) FROM webhook_endpoints)) FROM api_keys`))
}

func TestCreateAndDisableEndpoint(t *testing.T) {
	t.Parallel()
	v := setup(t, Settings{}).signIn(caller.Admin)
	form := []string{"caller", "shop", "url", "https://orders.example.com/" + personal, "event", "label.voided", "nonce", "same"}
	secret := v.secret(v.post("/webhooks/new", form...))
	require.Equal(t, secret, v.value(`SELECT 'whsec_' || encode(secret, 'base64') FROM webhook_endpoints WHERE types = '{label.voided}'`))
	v.does("/webhooks/new", form...)
	v.sees("/webhooks", "no second endpoint was created", "orders.example.com", "label.voided Active")
	require.Contains(t, v.post("/webhooks/new", form[:4]...).requireStatus(t, http.StatusConflict).text(), "already has an enabled endpoint")

	path := "/webhooks/" + v.value(`SELECT endpoint_id FROM webhook_endpoints`)
	v.post(path+"/disable").requireStatus(t, http.StatusBadRequest)
	v.does(path+"/disable", "why", "Moved")
	v.sees("/webhooks", "label.voided Disabled")
	v.does(path + "/enable")
	v.sees("/webhooks", "label.voided Active")
	log := v.sees("/audit", "Created webhook endpoint", "Disabled webhook endpoint", "Moved (Caller shop, host orders.example.com)", "Enabled webhook endpoint")
	require.NotContains(t, log.body, personal, "the URL's path may hold a secret")
	v.post("/webhooks/x/disable", "why", "Unknown").requireStatus(t, http.StatusNotFound)
}

func TestEndpointOnAPrivateNetwork(t *testing.T) {
	t.Parallel()
	v := setup(t, Settings{}).signIn(caller.Admin)
	create := func(path string) response {
		return v.post("/webhooks/new", "caller", "shop", "url", "http://127.0.0.1:1/"+path)
	}
	const remedy = "Add 127.0.0.1/32 to the workers' WAYBILL_WEBHOOK_NETWORKS"

	v.addWorker()
	require.Contains(t, create("refused").requireStatus(t, http.StatusBadRequest).text(), remedy)
	require.Equal(t, "0", v.value(`SELECT count(*) FROM webhook_endpoints`))

	v.exec(`UPDATE processes SET webhook_networks = '{127.0.0.0/8}'`)
	require.NotContains(t, create("allowed").requireStatus(t, http.StatusOK).text(), remedy)

	v.addWorker() // The two workers now disagree.
	require.Regexp(t, "Deliveries may fail.*"+remedy, create("warned").requireStatus(t, http.StatusOK).text())
}

func TestEndpointSecretsStayEncrypted(t *testing.T) {
	t.Parallel()
	v := setup(t, Settings{}).signIn(caller.Admin)
	keyring, err := webhook.ParseKeyring(strings.Repeat("A", 43) + "=")
	require.NoError(t, err)
	_, _, err = webhook.NewEndpoints(v.owner, keyring).Create(t.Context(), "shop", "https://example.com/1", nil)
	require.NoError(t, err)
	form := []string{"caller", "shop", "url", "https://example.com/2"}
	require.Contains(t, v.post("/webhooks/new", form...).requireStatus(t, http.StatusConflict).text(), webhook.KeysVariable)
	for _, c := range v.consoles {
		c.Webhooks = webhook.NewEndpoints(c.Records.DB, keyring)
	}
	v.secret(v.post("/webhooks/new", form...))
	require.Equal(t, "2", v.value(`SELECT count(*) FROM webhook_endpoints WHERE encrypted`))
}

func TestAdminNeedsItsDatabaseRole(t *testing.T) {
	t.Parallel()
	v := setupAs(t, Settings{}, func(role string) migrations.Roles { return migrations.Roles{Console: role} }).signIn(caller.AllScopes()...)
	endpoint, event, redelivery := v.delivery()
	for _, path := range []string{"/keys", "/webhooks"} {
		require.NotRegexp(t, "Create (key|endpoint)|Revoke|Disable", v.sees(path, "--console-admin-role").text())
	}
	for _, path := range []string{"/keys/new", "/keys/" + v.keyID + "/revoke", "/webhooks/new", endpoint + "/disable"} {
		require.Contains(t, v.post(path, "why", "Try").requireStatus(t, http.StatusForbidden).text(), "--console-admin-role")
	}
	v.does(endpoint+event, redelivery...)
	v.sees("/", "Buy your first label")
}

func TestAdminGroups(t *testing.T) {
	t.Parallel()
	s := Settings{OperatorGroups: []string{"dispatch"}, FinanceGroups: []string{"payables"}, AdminGroups: []string{"it"}}
	require.Equal(t, "admin", s.roleOfGroups([]string{"it"}).String())
	require.Equal(t, "operator, finance", s.roleOfGroups([]string{"dispatch", "payables"}).String())
	require.Equal(t, "operator, finance, admin", s.roleOfGroups([]string{"it", "dispatch", "payables"}).String())
}
