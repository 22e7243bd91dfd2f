package simulator_test

import (
	"context"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"waybill/simulator"
	"waybill/simulator/internal/simtest"
)

func TestFaultsOverHTTP(t *testing.T) {
	t.Parallel()
	s := simtest.New(t, func(c *simulator.Config) { c.Faults.Mode = simulator.Lookup })

	status, resp := s.Call(t, "PUT", "/_sim/faults", `{"mode": "blind", "rules": [{"fault": "refuse", "count": 2}]}`)
	require.Equal(t, 200, status)
	require.Equal(t, "blind", resp["mode"])
	status, resp = s.Buy(t, "REF1")
	require.Equal(t, 422, status)
	require.Equal(t, "address_undeliverable", resp["code"])
	_, resp = s.Call(t, "GET", "/_sim/faults", "")
	require.EqualValues(t, 1, resp["rules"].([]any)[0].(map[string]any)["count"], "one is left")

	status, _ = s.Call(t, "PUT", "/_sim/faults", `{"latency_ms": 0}`)
	require.Equal(t, 200, status)
	_, resp = s.Call(t, "GET", "/_sim/faults", "")
	require.Equal(t, map[string]any{"mode": "blind"}, resp, "the mode is kept, the rules are replaced")

	status, _ = s.Call(t, "DELETE", "/_sim/faults", "")
	require.Equal(t, 204, status)
	_, resp = s.Call(t, "GET", "/_sim/faults", "")
	require.Equal(t, map[string]any{"mode": "lookup"}, resp, "as the server was started")
}

func TestFaultsAreValidated(t *testing.T) {
	t.Parallel()
	s := simtest.New(t, nil)
	for name, body := range map[string]string{
		"NotJSON":          `[`,
		"UnknownField":     `{"latency": 5}`,
		"UnknownMode":      `{"mode": "magic"}`,
		"NegativeLatency":  `{"latency_ms": -1}`,
		"UnknownFault":     `{"rules": [{"fault": "explode"}]}`,
		"LargeProbability": `{"rules": [{"fault": "refuse", "probability": 1.1}]}`,
		"NegativeCount":    `{"rules": [{"fault": "refuse", "count": -1}]}`,
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			status, resp := s.Call(t, "PUT", "/_sim/faults", body)
			require.Equal(t, 400, status)
			require.NotEmpty(t, resp["message"])
		})
	}
	_, err := simulator.Open(simulator.Config{Now: time.Now, Faults: simulator.Faults{Mode: "magic"}})
	require.ErrorContains(t, err, "magic")
}

func TestLateChargeComesAfterItsResponse(t *testing.T) {
	t.Parallel()
	charged := make(chan simulator.Entry, 1)
	s := simtest.New(t, func(c *simulator.Config) {
		c.OnCharge = func(e simulator.Entry) { charged <- e }
		c.Faults = simulator.Faults{Mode: simulator.Lookup, LateMS: 3_600_000, Rules: []simulator.Rule{{Fault: simulator.ChargeLate, Count: 1}}}
	})
	status, resp := s.Buy(t, "REF1")
	require.Equal(t, 504, status)
	require.Equal(t, "timeout", resp["code"])
	require.Empty(t, s.Entries())
	_, found := s.Call(t, "GET", "/labels?reference=REF1", "")
	require.Empty(t, found["labels"], "a lookup made too early sees nothing")

	s.Drain() // ends the hour of waiting
	require.Equal(t, "REF1", (<-charged).Reference)
	_, found = s.Call(t, "GET", "/labels?reference=REF1", "")
	require.Len(t, found["labels"], 1)
}

func TestDrainEndsHangs(t *testing.T) {
	t.Parallel()
	hanging := make(chan struct{})
	s := simtest.New(t, func(c *simulator.Config) {
		c.OnHang = func() { close(hanging) }
		c.Faults.Rules = []simulator.Rule{{Fault: simulator.HangBeforeCharge}}
	})
	go func() {
		<-hanging
		s.Drain()
	}()
	status, _, _ := s.Do(t, "POST", "/labels", simtest.Order("REF1"))
	require.Zero(t, status, "there is no response")
	require.Empty(t, s.Entries())
}

func TestRestartForgetsNothing(t *testing.T) {
	t.Parallel()
	s := simtest.New(t, nil)
	_, kept := s.CallRaw(t, "POST", "/labels", simtest.Order("REF1"), "Idempotency-Key", "k1")
	_, voided := s.Buy(t, "REF2")
	void := "/labels/" + voided["label_id"].(string) + "/void"
	s.Call(t, "POST", void, "")
	before := s.Entries()
	s.Restart(t)

	require.Equal(t, before, s.Entries())
	_, again := s.CallRaw(t, "POST", "/labels", simtest.Order("REF1"), "Idempotency-Key", "k1")
	require.Equal(t, string(kept), string(again))
	_, resp := s.Call(t, "POST", void, "")
	require.Equal(t, "already_voided", resp["code"])
	_, found := s.Call(t, "GET", "/labels?reference=REF1", "")
	require.Len(t, found["labels"], 1)
	_, label := s.Buy(t, "REF3")
	require.NotEqual(t, voided["tracking_no"], label["tracking_no"])
	require.EqualValues(t, 4, s.Entries()[3].Seq)
}

// This is why a timeout does not prove that nothing was bought.
func TestOrderCompletesAfterClientDisconnects(t *testing.T) {
	t.Parallel()
	s := simtest.New(t, nil)
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	req := httptest.NewRequestWithContext(ctx, "POST", "/labels", strings.NewReader(simtest.Order("REF1")))
	s.ServeHTTP(httptest.NewRecorder(), req)
	require.Len(t, s.Entries(), 1)
}
