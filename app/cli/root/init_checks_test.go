package root

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/require"

	"waybill/test/testdb"
)

func TestCommandsShowWhyUSPSRefusesToAuthorisePayments(t *testing.T) {
	t.Parallel()
	var reason atomic.Value
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Content-Type", "application/json")
		if strings.HasSuffix(r.URL.Path, "/token") {
			fmt.Fprint(w, `{"access_token": "token", "expires_in": 3600}`)
			return
		}
		w.WriteHeader(http.StatusUnauthorized)
		fmt.Fprintf(w, `{"error": {"code": "401", "message": %q}}`, reason.Load())
	}))
	t.Cleanup(server.Close)
	dir, env := t.TempDir(), map[string]string{"DATABASE_URL": testdb.URL(t), "USPS_CLIENT_SECRET": "key"}
	args := append([]string{
		"init", dir, "--sandbox", "--carrier=usps", "--base-url", server.URL, "--account=1",
		"--option=client_id=c", "--option=crid=012", "--option=mid=012345", "--option=manifest_mid=012345",
	}, senderFlags...)

	reason.Store("No OAuth scope.")
	require.Contains(t, runWith(t, env, 1, args...), "No OAuth scope. Ask USPS to grant")

	// The settings are correct, so init only warns.
	reason.Store("The credit card has expired.")
	for _, out := range []string{
		runWith(t, env, 0, args...), runWith(t, settingsIn(t, dir), 1, "carriers", "check"), runWith(t, settingsIn(t, dir), 1, "doctor"),
	} {
		require.Contains(t, out, "The credit card has expired. Check the EPS account's balance and payment method")
		require.NotContains(t, out, "the credentials")
	}
}
