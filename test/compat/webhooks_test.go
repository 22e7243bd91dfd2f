//go:build compat

package compat

import (
	"bytes"
	"encoding/base64"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"

	standardwebhooks "github.com/standard-webhooks/standard-webhooks/libraries/go"
	"github.com/stretchr/testify/require"

	"waybill/test/stack"
)

func testUndeliveredWebhookSurvives(t *testing.T, released string) {
	redeliverAfterUpgrade(t, newInstallation(t, released, stack.StartSimulator(t, stack.SimKind).CarriersFile))
}

func testEncryptedWebhookSecret(t *testing.T, released string) {
	key := base64.StdEncoding.EncodeToString(bytes.Repeat([]byte{7}, 32))
	s := newInstallation(t, released, stack.StartSimulator(t, stack.SimKind).CarriersFile, "WAYBILL_WEBHOOK_ENCRYPTION_KEYS="+key)
	redeliverAfterUpgrade(t, s)
	require.Equal(t, []string{"aes-256-gcm"}, s.Query(`SELECT encode(substr(secret, 1, 11), 'escape') FROM webhook_endpoints`))
}

// redeliverAfterUpgrade refuses the release's delivery, and verifies the retry that this build sends.
func redeliverAfterUpgrade(t *testing.T, s *installation) {
	type delivery struct {
		header http.Header
		body   []byte
	}
	var refused, accepted atomic.Pointer[delivery]
	var upgraded atomic.Bool
	endpoint := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		if upgraded.Load() {
			accepted.Store(&delivery{r.Header, body})
			return
		}
		refused.Store(&delivery{r.Header, body})
		w.WriteHeader(http.StatusServiceUnavailable)
	}))
	t.Cleanup(endpoint.Close)
	verifier, err := standardwebhooks.NewWebhook(s.Run(0, "api", "webhooks", "create", "--caller=shop", "--url", endpoint.URL))
	require.NoError(t, err)
	s.Start("api", "serve")
	worker := s.Start("worker")
	s.Finish(stack.SimKind.Order(1), http.StatusCreated)
	s.Await("a delivery fails", func() bool { return len(s.Query(`SELECT '' FROM webhook_deliveries WHERE failures > 0`)) > 0 })
	worker.Kill()

	s.migrate()
	upgraded.Store(true)
	s.Start("worker")
	s.Await("the event is delivered", func() bool { return accepted.Load() != nil })
	before, after := refused.Load(), accepted.Load()
	require.Equal(t, strings.Replace(string(before.body), `"tracking_no"`, `"service":"ground","tracking_no"`, 1), string(after.body),
		"the event gains the service, and is otherwise the same")
	require.Equal(t, before.header.Get("Webhook-Id"), after.header.Get("Webhook-Id"))
	require.NoError(t, verifier.Verify(after.body, after.header))
}
