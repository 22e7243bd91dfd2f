package docs

import (
	"io"
	"net/http"
	"net/http/httptest"
	"strconv"
	"strings"
	"testing"
	"time"

	standardwebhooks "github.com/standard-webhooks/standard-webhooks/libraries/go"
	"github.com/stretchr/testify/require"

	"waybill/test/testfile"
)

func receive(verifier *standardwebhooks.Webhook, apply func(id string, event []byte) error) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		event, err := io.ReadAll(http.MaxBytesReader(w, r.Body, 64<<10))
		if err != nil || verifier.Verify(event, r.Header) != nil {
			http.Error(w, "Invalid signature or timestamp.", http.StatusUnauthorized)
			return
		}
		// apply must store the id in the same transaction as its work, and skip ids it has seen.
		if err := apply(r.Header.Get("webhook-id"), event); err != nil {
			http.Error(w, "Send it again.", http.StatusInternalServerError)
			return
		}
		w.WriteHeader(http.StatusNoContent)
	}
}

// TestReceive: the page shows the function above, and it does what the page says.
func TestReceive(t *testing.T) {
	t.Parallel()
	page := testfile.Read(t, "integrators/events.md")
	source := testfile.Read(t, "receive_test.go")
	_, shown, _ := strings.Cut(page, "```go\n")
	shown, _, _ = strings.Cut(shown, "```")
	require.NotEmpty(t, shown)
	require.Contains(t, source, shown)

	verifier, err := standardwebhooks.NewWebhook("whsec_MfKQ9r8GKYqrTwjUPD8ILPZIo2LaLaSw")
	require.NoError(t, err)
	var broken error
	applied := map[string]string{}
	handler := receive(verifier, func(id string, event []byte) error {
		applied[id] = string(event)
		return broken
	})
	send := func(at time.Time, signed, sent string) int {
		signature, err := verifier.Sign("event-1", at, []byte(signed))
		require.NoError(t, err)
		r := httptest.NewRequestWithContext(t.Context(), http.MethodPost, "/waybill", strings.NewReader(sent))
		r.Header.Set(standardwebhooks.HeaderWebhookID, "event-1")
		r.Header.Set(standardwebhooks.HeaderWebhookTimestamp, strconv.FormatInt(at.Unix(), 10))
		r.Header.Set(standardwebhooks.HeaderWebhookSignature, signature)
		w := httptest.NewRecorder()
		handler(w, r)
		return w.Code
	}
	require.Equal(t, http.StatusUnauthorized, send(time.Now(), "{}", "{ }"))
	require.Equal(t, http.StatusUnauthorized, send(time.Now().Add(-time.Hour), "{}", "{}"))
	require.Empty(t, applied)
	require.Equal(t, http.StatusNoContent, send(time.Now(), "{}", "{}"))
	require.Equal(t, map[string]string{"event-1": "{}"}, applied)
	broken = io.ErrUnexpectedEOF
	require.Equal(t, http.StatusInternalServerError, send(time.Now(), "{}", "{}"))
}
