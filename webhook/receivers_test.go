package webhook

import (
	"flag"
	"fmt"
	"math/rand/v2"
	"net/http"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
)

var receivers = flag.Int("receivers", 24, "the number of generated receivers")

// inBubble runs a parallel subtest on a simulated clock.
func inBubble(t *testing.T, name string, test func(*testing.T)) {
	t.Helper()
	t.Run(name, func(t *testing.T) {
		t.Parallel()
		synctest.Test(t, test)
	})
}

func oneOf[T any](random *rand.Rand, choices ...T) T { return choices[random.IntN(len(choices))] }

// requireDelivered checks that every event which the receiver would accept, and which was created in a period, has arrived within a delay.
func (s *simulation) requireDelivered(from, to time.Time, delay time.Duration, acceptable func(*simulated) bool) {
	s.t.Helper()
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, e := range s.events {
		if acceptable(e) && !e.created.Before(from) && e.created.Before(to) && (e.delivered.IsZero() || e.delivered.Sub(e.created) > delay) {
			require.Failf(s.t, "an event is late", "%s: created at %s, sent at %v, delivered at %s", s.t.Name(), e.created, e.sent, e.delivered)
		}
	}
}

// Each receiver always fails on a subset of its events, fails once on a few others, and is down for a while.
func TestAReceiverGetsAllThatItAcceptsAndNoFloodWhileItIsDown(t *testing.T) {
	t.Parallel()
	for seed := range uint64(*receivers) {
		random := rand.New(rand.NewPCG(seed, 0))
		rate, workers := oneOf(random, 1, 10, 10, 10, 40, 400), oneOf(random, 1, 1, 3)
		latency := time.Duration(oneOf(random, 5, 50, 300)) * time.Millisecond
		status := oneOf(random, hangs, hangs, hangs, 404, 422, 500, 429, 503)
		outageStatus := oneOf(random, hangs, 404, 429, 500, 503)

		// The places cover about 25 hanging events a second, and the manual reserves 429 and 503 for a receiver under load.
		subsets := []string{"none", "2%", "2%"}
		if status == hangs && rate <= 40 || !(answer{status: status}).unavailable() {
			subsets = append(subsets, "30%", "type", "type", "shop")
		}
		subset := oneOf(random, subsets...)
		bad := map[string]func(*simulated) bool{
			"none": func(*simulated) bool { return false },
			"2%":   func(e *simulated) bool { return e.mark < 0.02 },
			"30%":  func(e *simulated) bool { return e.mark < 0.3 },
			"type": func(e *simulated) bool { return e.event.Type == "label.voided" },
			"shop": func(e *simulated) bool { return e.event.Data.Shop == "north" },
		}[subset]
		flaky := func(e *simulated) bool { return e.mark > 0.995 && !bad(e) }
		good := func(e *simulated) bool { return !bad(e) && !flaky(e) }

		name := fmt.Sprintf("%d: %d a second, %d workers, %s, %d for %s, then %d", seed, rate, workers, latency, status, subset, outageStatus)
		inBubble(t, name, func(t *testing.T) {
			var down bool
			s := simulate(t, model{latency: latency, jitter: 0.5, fails: func(e *simulated) (int, bool) {
				switch {
				case down:
					return outageStatus, true
				case flaky(e):
					return http.StatusInternalServerError, len(e.sent) == 0
				}
				return status, bad(e)
			}}, workers, seed)

			began := time.Now()
			s.run(50*time.Second, rate)
			s.requireDelivered(began, began.Add(30*time.Second), 5*time.Second, good)
			s.requireDelivered(began.Add(30*time.Second), began.Add(45*time.Second), 2*time.Second, good)
			retryDelay := 15 * time.Second
			if status == http.StatusTooManyRequests || status == http.StatusServiceUnavailable { // Such responses slow all retries.
				retryDelay = 25 * time.Second
			}
			s.requireDelivered(began, began.Add(25*time.Second), retryDelay, flaky)

			s.change(func() { down = true })
			rate := min(rate, 10)
			first := s.measure(3*time.Minute, rate)
			if subset == "none" {
				require.Less(t, first.requests, workers*(newEventBounds.most+100))
			}
			probesPerMinute := 10
			if outageStatus == hangs { // The other workers learn of a probe only when it has failed.
				probesPerMinute *= workers
			}
			require.LessOrEqual(t, s.measure(5*time.Minute, rate).requests, 5*probesPerMinute+2)

			s.change(func() { down = false })
			s.run(3*time.Minute, rate)
			recovered := time.Now()
			s.run(20*time.Second, rate)
			s.requireDelivered(recovered, recovered.Add(10*time.Second), 5*time.Second, good)
			s.run(30*time.Minute, 1)
			s.requireDelivered(began, recovered, time.Hour, func(e *simulated) bool { return !bad(e) })
		})
	}
}

// The manual states the limit of 25 hanging events a second.
func TestEventsThatHangDelayNoOthersUpToTheLimit(t *testing.T) {
	t.Parallel()
	for _, c := range []struct{ rate, hanging int }{{10, 5}, {400, 8}, {400, 25}} {
		inBubble(t, fmt.Sprintf("%d of %d a second", c.hanging, c.rate), func(t *testing.T) {
			bad := func(e *simulated) bool { return e.mark < float64(c.hanging)/float64(c.rate) }
			flaky := func(e *simulated) bool { return e.mark > 0.95 }
			s := simulate(t, model{latency: 100 * time.Millisecond, jitter: 0.5, fails: func(e *simulated) (int, bool) {
				if flaky(e) {
					return http.StatusInternalServerError, len(e.sent) == 0
				}
				return hangs, bad(e)
			}}, 1, 1)
			began := time.Now()
			s.run(2*time.Minute, c.rate)
			s.run(15*time.Second, 0)
			s.requireDelivered(began, time.Now(), 5*time.Second, func(e *simulated) bool { return !bad(e) && !flaky(e) })
			s.requireDelivered(began, time.Now(), 12*time.Second, flaky)
		})
	}
}

func TestAFailedEventIsRetriedDuringALongBacklog(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		s := simulate(t, model{latency: time.Second, handlers: 8, fails: func(e *simulated) (int, bool) {
			return http.StatusInternalServerError, e.mark < 0.05 && len(e.sent) == 0
		}}, 1, 1)
		s.add(5000)
		s.run(2*time.Minute, 0)
		s.change(func() {
			require.NotEmpty(t, s.queues[newEvents])
			var retried int
			for _, e := range s.events {
				if e.mark < 0.05 && len(e.sent) > 0 && time.Since(e.sent[0]) > 10*time.Second {
					require.Len(t, e.sent, 2)
					require.WithinDuration(t, e.sent[0], e.sent[1], 10*time.Second)
					retried++
				}
			}
			require.Greater(t, retried, 20)
		})
	})
}

func TestARunOfBadEventsHidesNoOthers(t *testing.T) {
	t.Parallel()
	for _, status := range []int{hangs, http.StatusUnprocessableEntity} {
		inBubble(t, fmt.Sprint(status), func(t *testing.T) {
			bad := func(e *simulated) bool { return e.mark < 0 }
			s := simulate(t, model{latency: 20 * time.Millisecond, fails: func(e *simulated) (int, bool) { return status, bad(e) }}, 1, 1)
			s.run(10*time.Second, 10)
			began := time.Now()
			s.add(300)
			s.change(func() {
				for _, e := range s.events[len(s.events)-300:] {
					e.mark = -1
				}
			})
			s.run(100*time.Millisecond, 0)
			s.run(time.Minute, 10)
			s.requireDelivered(began, began.Add(50*time.Second), 5*time.Second, func(e *simulated) bool { return !bad(e) })
		})
	}
}

func TestASmallReceiverGetsNoLongQueue(t *testing.T) {
	t.Parallel()
	var seed uint64
	for _, workers := range []int{1, 2, 4} {
		for _, handlers := range []int{1, 16, 64} {
			seed++
			jitter := float64(seed%2) / 2
			m := model{handlers: handlers, latency: time.Duration(handlers) * 15 * time.Millisecond, jitter: jitter}
			inBubble(t, fmt.Sprintf("%d workers, %d handlers, jitter %v", workers, handlers, jitter), func(t *testing.T) {
				s := simulate(t, m, workers, seed)
				s.add(30_000)
				s.run(3*time.Minute, 0)
				got := s.measure(3*time.Minute, 0)
				tolerance := 2.0
				if workers == 1 {
					tolerance = 1.5
				}
				require.Less(t, got.meanOpen/float64(workers), tolerance*float64(max(newEventBounds.usual, handlers)))
				require.Greater(t, got.perSecond, 0.9/0.015)
			})
		}
	}
}

func TestADistantReceiverGetsTheFullLoad(t *testing.T) {
	t.Parallel()
	for name, m := range map[string]model{
		"300 ms":        {latency: 300 * time.Millisecond, jitter: 0.5},
		"300 ms to 1 s": {latency: 650 * time.Millisecond, jitter: 0.54},
		"1 s":           {latency: time.Second, jitter: 0.2},
		"a short queue": {handlers: 4, latency: 4 * time.Millisecond, jitter: 0.2, distance: 300 * time.Millisecond},
	} {
		inBubble(t, name, func(t *testing.T) {
			s := simulate(t, m, 1, 1)
			s.add(60_000)
			s.run(20*time.Second, 0)
			got := s.measure(10*time.Second, 0)
			require.Greater(t, got.perSecond, 400.0)
			require.LessOrEqual(t, got.mostOpen, newEventBounds.most)
		})
	}
}

func TestThePlacesFollowAReceiverThatChanges(t *testing.T) {
	t.Parallel()
	small := model{handlers: 4, latency: 50 * time.Millisecond, jitter: 0.2}
	distant := model{latency: time.Second, jitter: 0.2}
	for name, c := range map[string]struct {
		before, after model
		open          float64
	}{
		"gains handlers": {small, distant, 500},
		"loses handlers": {distant, small, 40},
		"becomes slower": {distant, model{latency: 3 * time.Second, jitter: 0.2}, 500},
	} {
		inBubble(t, name, func(t *testing.T) {
			s := simulate(t, c.before, 1, 1)
			s.add(100_000)
			s.run(20*time.Second, 0)
			s.change(func() { s.model = c.after })
			s.run(2*time.Minute, 0)
			require.InEpsilon(t, c.open, s.measure(15*time.Second, 0).meanOpen, 0.2)
		})
	}
}

func TestAnOverloadedReceiverGetsFewerRequests(t *testing.T) {
	t.Parallel()
	for _, m := range []model{
		{slots: 2, sheds: 429, latency: 600 * time.Millisecond},
		{slots: 4, sheds: 429, latency: 50 * time.Millisecond},
		{slots: 8, sheds: 503, latency: 100 * time.Millisecond},
		{slots: 20, sheds: 429, latency: 300 * time.Millisecond},
		{slots: 100, sheds: 503, latency: time.Second},
		{handlers: 1, latency: 700 * time.Millisecond}, // Its queue would outlast the timeout.
	} {
		m.jitter = 0.2
		inBubble(t, fmt.Sprintf("%d slots, %d handlers", m.slots, m.handlers), func(t *testing.T) {
			s := simulate(t, m, 1, 1)
			s.add(100_000)
			s.run(3*time.Minute, 0)
			got := s.measure(5*time.Minute, 0)
			require.Less(t, float64(got.refused)/float64(got.requests), 0.06)
			require.Greater(t, got.perSecond, float64(m.slots+m.handlers)/m.latency.Seconds()/2)

			s.change(func() { s.model = model{latency: 300 * time.Millisecond} })
			require.Greater(t, s.measure(time.Minute, 0).mostOpen, newEventBounds.usual, "the receiver has recovered")
		})
	}
}

// A probe has several events, and a handler usually refuses faster than it accepts.
func TestAQuickRefusalDoesNotRestAnEndpointThatAcceptsTheSameProbe(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		fixedAt := time.Now().Add(5 * time.Minute)
		good := func(e *simulated) bool { return !e.created.Before(fixedAt) }
		s := simulate(t, model{latency: 200 * time.Millisecond, fails: func(e *simulated) (int, bool) {
			return http.StatusInternalServerError, !good(e)
		}}, 1, 0)
		s.run(5*time.Minute, 1)
		s.run(2*time.Minute, 1)
		s.requireDelivered(fixedAt, fixedAt.Add(time.Minute), longestRest+5*time.Second, good)
	})
}
