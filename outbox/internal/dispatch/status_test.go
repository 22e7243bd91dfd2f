package dispatch

import (
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
	"go.uber.org/zap"
	"go.uber.org/zap/zaptest/observer"

	"waybill/carrier"
	"waybill/outbox/internal/dispatch/policy"
	"waybill/test"
)

func TestMain(m *testing.M) { test.Main(m) }

func TestStatusLogReportsChanges(t *testing.T) {
	t.Parallel()
	const down, paused, recovered = "carrier_down: not_sent: connection refused", "paused", "<nil>"
	for name, tt := range map[string]struct {
		// second returns the verdict on this worker's call in each second, and may change the account as others would.
		second func(n int, s *state) policy.Verdict
		want   []string
	}{
		"OneOrderFailsFor150Seconds": {func(n int, _ *state) policy.Verdict {
			return map[bool]policy.Verdict{true: policy.Failed, false: policy.Sold}[n < 150]
		}, []string{down, down, down, recovered}},
		"EveryOtherCallFails": {func(n int, _ *state) policy.Verdict { return []policy.Verdict{policy.Failed, policy.Sold}[n%2] }, nil},
		"OrdersAreRefused":    {func(int, *state) policy.Verdict { return policy.Refused }, nil},
		"NoOrderFollowsTheFailures": {func(n int, _ *state) policy.Verdict {
			return map[bool]policy.Verdict{true: policy.Failed}[n < 10]
		}, []string{down}},
		"CallsFailMinutesApart": {func(n int, _ *state) policy.Verdict {
			return map[bool]policy.Verdict{true: policy.Lost}[n%400 == 0]
		}, []string{down}},
		"AnotherWorkerSells": {func(n int, s *state) policy.Verdict {
			s.Observe(policy.Sold, 1, s.now)
			return map[bool]policy.Verdict{true: policy.Failed}[n < 30 && n%3 == 0]
		}, []string{down, recovered}},
		"Pause": {func(n int, s *state) policy.Verdict {
			s.Paused = n < 90
			return policy.NoVerdict
		}, []string{paused, paused, recovered}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			synctest.Test(t, func(t *testing.T) {
				core, logs := observer.New(zap.InfoLevel)
				log, s := newStatusLog(zap.New(core), "ups"), &state{}
				r := Report{Result: carrier.Result{Code: "not_sent", Message: "12 Elm Street", TransportError: "connection refused"}}
				for n := range 600 {
					s.now = <-time.After(time.Second)
					verdict := tt.second(n, s)
					log.observe(r, verdict, s.now)
					s.ObserveOrder(1, r.Traits, verdict, s.now)
					log.report(s, s.now)
				}
				var got []string
				for _, line := range logs.All() {
					got = append(got, fmt.Sprint(line.ContextMap()["error"]))
				}
				require.Equal(t, tt.want, got)
				require.NotContains(t, fmt.Sprint(logs.All()), "Elm")
			})
		})
	}
}

func TestStatusLogNamesOnlyTheCause(t *testing.T) {
	t.Parallel()
	began := time.Now()
	for name, tt := range map[string]struct {
		hungFrom time.Time
		paused   bool
		want     []string
	}{
		"CallsFromBeforeASaleTimeOut": {hungFrom: began.Add(-time.Second)},
		"LaterCallsTimeOut":           {hungFrom: began.Add(time.Second), want: []string{"carrier_down: no_answer"}},
		"PauseAfterATimeout":          {hungFrom: began.Add(time.Second), paused: true, want: []string{"paused"}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			core, logs := observer.New(zap.WarnLevel)
			log, s := newStatusLog(zap.New(core), "ups"), &state{now: began.Add(time.Minute)}
			log.observe(Report{SentAt: began}, policy.Sold, began)
			for _, after := range []time.Duration{50 * time.Second, time.Minute} {
				log.observe(Report{SentAt: tt.hungFrom, Result: carrier.Result{Code: "no_answer"}}, policy.Lost, began.Add(after))
			}
			s.Paused = tt.paused
			log.report(s, s.now)
			var got []string
			for _, line := range logs.All() {
				got = append(got, fmt.Sprint(line.ContextMap()["error"]))
			}
			require.Equal(t, tt.want, got)
		})
	}
}
