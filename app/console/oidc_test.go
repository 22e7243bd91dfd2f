package console

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"encoding/json/v2"
	"maps"
	"net/http"
	"net/http/httptest"
	"net/url"
	"testing"
	"time"

	"github.com/coreos/go-oidc/v3/oidc"
	"github.com/coreos/go-oidc/v3/oidc/oidctest"
	"github.com/stretchr/testify/require"

	"waybill/app/caller"
)

// startProvider starts an OIDC provider that signs the authorization code as the ID token's claims.
func startProvider(t *testing.T) Settings {
	t.Helper()
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	require.NoError(t, err)
	provider := &oidctest.Server{
		PublicKeys: []oidctest.PublicKey{{PublicKey: key.Public(), KeyID: "1", Algorithm: oidc.ES256}}, Algorithms: []string{oidc.ES256},
	}
	mux := http.NewServeMux()
	mux.Handle("GET /", provider)
	mux.HandleFunc("POST /", func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Content-Type", "application/json")
		_ = json.MarshalWrite(w, claims{"access_token": "unused", "id_token": oidctest.SignIDToken(key, "1", oidc.ES256, r.FormValue("code"))})
	})
	server := httptest.NewServer(mux)
	t.Cleanup(server.Close)
	provider.SetIssuer(server.URL)
	return Settings{
		Enabled: true, URL: "https://localhost", Issuer: server.URL, ClientID: "waybill", GroupsClaim: "groups",
		ViewerGroups: []string{"support"}, OperatorGroups: []string{"dispatch"}, FinanceGroups: []string{"payables"},
	}
}

func TestOIDC(t *testing.T) {
	t.Parallel()
	f := setup(t, startProvider(t))
	require.NoError(t, f.Check())
	require.Empty(t, f.signIn(caller.Operator).cookie.Value, "OIDC turns key sign-in off")
	for _, tt := range []struct {
		changes claims
		shows   string
	}{
		{nil, "user@example.com<small>Viewer"},
		{claims{"groups": []string{"payables", "dispatch"}}, "<small>Operator, finance"},
		{claims{"email_verified": false}, "user@example.com (17)"},
		{claims{"groups": []string{"sales"}}, "is in no group"},
		{claims{"groups": nil}, "sent no &#34;groups&#34; claim"},
		{claims{"groups": nil, "_claim_names": claims{"groups": "src1"}, "_claim_sources": claims{"src1": claims{"endpoint": f.Issuer}}}, "is in too many groups"},
		{claims{"nonce": "other"}, "Single sign-on failed"},
		{claims{"aud": "other"}, "Single sign-on failed"},
		{claims{"exp": 1}, "Single sign-on failed"},
	} {
		v := f.visitor()
		start := v.get("/oidc/start").requireStatus(t, http.StatusSeeOther)
		target, err := url.Parse(start.header.Get("Location"))
		require.NoError(t, err)
		token := claims{
			"iss": f.Issuer, "aud": "waybill", "sub": "17", "exp": time.Now().Add(time.Hour).Unix(), "nonce": target.Query().Get("nonce"),
			"email": "user@example.com", "email_verified": true, "groups": "support",
		}
		maps.Copy(token, tt.changes)
		code, err := json.Marshal(token)
		require.NoError(t, err)
		callback := "/oidc/callback?code=" + url.QueryEscape(string(code)) + "&state=" + target.Query().Get("state")
		v.get(callback).requireStatus(t, http.StatusBadRequest) // Another browser lacks the cookie.
		v.cookie = start.cookies[0]
		v.get(callback+"x").requireStatus(t, http.StatusBadRequest)
		got := v.get(callback)
		if v.cookie = got.cookies[len(got.cookies)-1]; v.cookie.Name == sessionCookie {
			got = v.get("/runs")
		}
		require.Contains(t, got.body, tt.shows)
	}
}

func TestIncompleteSettings(t *testing.T) {
	t.Parallel()
	err := Settings{Enabled: true, Issuer: "http://provider.test", URL: "https://waybill.test/path"}.Check()
	for _, want := range []string{"ISSUER must", "CONSOLE_URL must", "CLIENT_ID is required", "no group has a role"} {
		require.ErrorContains(t, err, want)
	}
}
