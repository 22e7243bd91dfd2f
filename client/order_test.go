package client

import (
	"io"
	"net/http"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// Stored orders are found by these keys, so they must never change.
func TestDerivedKeys(t *testing.T) {
	t.Parallel()
	for r, want := range map[LabelRequest]string{
		{OrderID: 1001}:                  "1001",
		{OrderText: "1001"}:              "1001",
		{OrderText: "01001"}:             "01001",
		{Shop: "eu", OrderID: 1001}:      "eu/1001",
		{OrderText: "eu/1001"}:           "eu%2F1001",
		{Shop: "eu", OrderText: "#1 :é"}: "eu/%231+%3A%C3%A9",
	} {
		r.ParcelNo = 2
		require.Equal(t, "label:"+want+":2:v1", r.IdempotencyKey())
	}
	require.Regexp(t, `^label:sha256=\w{64}:0:v1$`, LabelRequest{OrderText: strings.Repeat("é", 64)}.IdempotencyKey())
}

func TestTextOrderIDs(t *testing.T) {
	t.Parallel()
	const record = `{"label_id": "l", "intent_id": "i", "order_id": "#1", "held": true, "cost_cents": null, "cost_unknown": true}`
	c := answering(t, func(r *http.Request) (*http.Response, error) {
		if r.Method == http.MethodPost {
			sent, _ := io.ReadAll(r.Body)
			require.Contains(t, string(sent), `"order_id":"#1"`)
			require.NotContains(t, string(sent), "order_text")
		}
		return says(http.StatusOK, record)(r)
	})
	want := BoughtLabel{LabelID: "l", IntentID: "i", OrderText: "#1", CostUnknown: true}
	bought, err := c.Buy(t.Context(), LabelRequest{OrderText: "#1"})
	require.NoError(t, err)
	require.Equal(t, want, bought)
	label, err := c.Label(t.Context(), "l")
	require.NoError(t, err)
	require.Equal(t, Label{BoughtLabel: want, Held: true}, label)
	intent, err := c.Cancel(t.Context(), "i")
	require.NoError(t, err)
	require.Equal(t, "#1", intent.OrderText)
}

func TestOrderBatchRetriesOnlyTemporaryFailures(t *testing.T) {
	t.Parallel()
	c := answering(t, func(r *http.Request) (*http.Response, error) {
		if r.URL.Path == "/v1/labels" {
			return says(http.StatusAccepted, `{"intent_id": "retried"}`)(r)
		}
		return says(http.StatusOK, `{"results": [{"intent": {"intent_id": "a"}}, {"label": {"intent_id": "b"}},
			{"problem": {"code": "request_in_progress", "intent_id": "c"}},
			{"problem": {"code": "rate_limited"}}, {"problem": {"code": "invalid_request"}}]}`)(r)
	})
	results := c.OrderBatch(t.Context(), make([]LabelRequest, 5))
	require.Equal(t, []OrderResult{{IntentID: "a"}, {IntentID: "b"}, {IntentID: "c"}, {IntentID: "retried"}}, results[:4])
	require.ErrorIs(t, results[4].Err, ErrRefused)
}
