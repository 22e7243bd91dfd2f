package e2e

import (
	"encoding/hex"
	"io"
	"net/http"
	"net/http/httptest"
	"sync"
	"testing"

	"github.com/stretchr/testify/require"
	tracepb "go.opentelemetry.io/proto/otlp/trace/v1"
	"google.golang.org/protobuf/proto"

	"waybill/simulator"
)

// TestTrace receives one purchase's trace over OTLP and checks its shape.
func TestTrace(t *testing.T) {
	t.Parallel()
	const traceID, callerSpan = "4bf92f3577b34da6a3ce929d0e0e4736", "00f067aa0ba902b7"
	var mu sync.Mutex
	var received []byte // Concatenated protobuf messages decode as their union.
	collector := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		if body, err := io.ReadAll(r.Body); err == nil {
			mu.Lock()
			defer mu.Unlock()
			received = append(received, body...)
		}
	}))
	t.Cleanup(collector.Close)
	s := newStack(t, startCarrier(t, simulator.Faults{}, hooks{}), settings{env: []string{
		allowLoopback, "OTEL_EXPORTER_OTLP_ENDPOINT=" + collector.URL, "OTEL_TRACES_SAMPLER=parentbased_always_off",
	}})
	s.listen("fulfilment", nil)
	api, worker := s.startAPI(), s.startWorker()
	_, err := s.post(t.Context(), api, canaryOrder(1), "traceparent", "00-"+traceID+"-"+callerSpan+"-01")
	require.NoError(t, err)
	_, err = s.post(t.Context(), api, orderOf(2)) // Not sampled.
	require.NoError(t, err)
	s.awaitCount(2, `SELECT count(*) FROM webhook_deliveries WHERE state = 'delivered'`)
	for _, p := range []*process{api, worker} {
		p.terminate()
		require.Contains(t, p.log(), `"trace_id":"`+traceID)
	}

	mu.Lock()
	defer mu.Unlock()
	for _, personal := range canaries {
		require.NotContains(t, string(received), personal)
	}
	var data tracepb.TracesData
	require.NoError(t, proto.Unmarshal(received, &data))
	var spans []*tracepb.Span
	for _, service := range data.GetResourceSpans() {
		spans = append(spans, service.GetScopeSpans()[0].GetSpans()...)
	}
	names := map[string]string{callerSpan: "caller"}
	for _, span := range spans {
		require.Equal(t, traceID, hex.EncodeToString(span.GetTraceId()))
		names[hex.EncodeToString(span.GetSpanId())] = span.GetName()
	}
	parents := map[string]string{}
	for _, span := range spans {
		parents[span.GetName()] = names[hex.EncodeToString(span.GetParentSpanId())]
	}
	require.Equal(t, map[string]string{
		"POST /v1/labels": "caller",
		"commit intent":   "POST /v1/labels",
		"buy_label":       "commit intent",
		"carrier rates":   "buy_label",
		"carrier buy":     "buy_label",
		"commit result":   "buy_label",
		"webhook":         "commit intent",
	}, parents)
}
