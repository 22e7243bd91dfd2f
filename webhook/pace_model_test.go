package webhook

import (
	"fmt"
	"math/rand/v2"
	"net/http"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// model is a receiver that accepts every event. Requests wait for a free handler in the order of their arrival.
type model struct {
	handlers  int           // 0 means that no request waits
	latency   time.Duration // the mean time in a handler
	jitter    float64       // the share by which that time varies in either direction
	distance  time.Duration // the round trip, which occupies no handler
	slowOneIn int           // one in this many responses takes three seconds longer
	handshake time.Duration // the extra time of a request that opens a connection
}

// simulation runs workers, each with its own pace, against one modelled receiver on a virtual clock.
type simulation struct {
	model

	random  *rand.Rand
	workers []modelWorker
	free    []time.Duration // when each handler becomes free
	tries   [maxAtOnce]try
}

type modelWorker struct {
	pace        pace
	clock       time.Duration
	connections int
}

// traffic is what a simulation measured.
type traffic struct {
	perSecond float64
	meanBatch float64 // weighted by each batch's duration
	largest   int
}

func simulate(m model, workers int, seed uint64) *simulation {
	return &simulation{model: m, workers: make([]modelWorker, workers), random: rand.New(rand.NewPCG(seed, 0))}
}

// next returns the worker that is the first to send another batch.
func (s *simulation) next() *modelWorker {
	first := &s.workers[0]
	for i := range s.workers {
		if s.workers[i].clock < first.clock {
			first = &s.workers[i]
		}
	}
	return first
}

// respond returns the response time of a request that arrives now.
func (s *simulation) respond(now time.Duration) time.Duration {
	took := time.Duration(float64(s.latency) * (1 + s.jitter*(2*s.random.Float64()-1)))
	if s.handlers > 0 {
		if len(s.free) != s.handlers {
			s.free = make([]time.Duration, s.handlers)
		}
		handler := slices.Index(s.free, slices.Min(s.free))
		s.free[handler] = max(s.free[handler], now) + took
		took = s.free[handler] - now
	}
	if s.slowOneIn > 0 && s.random.IntN(s.slowOneIn) == 0 {
		took += 3 * time.Second
	}
	return took + s.distance
}

// send sends one batch and returns its duration.
func (s *simulation) send(w *modelWorker, events int) time.Duration {
	tries := s.tries[:events]
	var took time.Duration
	for i := range tries {
		tries[i].answer.status, tries[i].took = http.StatusOK, s.respond(w.clock)
		if i >= w.connections {
			tries[i].took += s.handshake
		}
		took = max(took, tries[i].took)
	}
	w.connections = max(w.connections, events)
	w.clock += took
	w.pace = w.pace.after(tries, time.Unix(0, 0).Add(w.clock))
	return took
}

// run sends for the period. Events arrive in successive backlogs of the given size, or in an endless one if it is 0.
func (s *simulation) run(period time.Duration, backlog int) traffic {
	var result traffic
	var delivered int
	var busy, open float64
	for end := s.next().clock + period; s.next().clock < end; {
		w := s.next()
		events := w.pace.batchSize()
		if backlog > 0 {
			events = min(events, backlog-delivered%backlog)
		}
		seconds := s.send(w, events).Seconds()
		delivered += events
		busy += seconds
		open += seconds * float64(events)
		result.largest = max(result.largest, events)
	}
	result.perSecond = float64(delivered*len(s.workers)) / busy
	result.meanBatch = open / busy
	return result
}

func TestPaceKeepsBatchesSmallForAReceiverWithFourHandlers(t *testing.T) {
	t.Parallel()
	got := simulate(model{handlers: 4, latency: 100 * time.Millisecond}, 1, 1).run(time.Hour, 0)
	require.Less(t, got.meanBatch, 1.05*atOnce)
	require.LessOrEqual(t, got.largest, 2*atOnce)
	require.InDelta(t, 40, got.perSecond, 0.1)
}

func TestPaceDoesNotQueueRequestsAtASmallReceiver(t *testing.T) {
	t.Parallel()
	for _, load := range []struct {
		workers, backlog int
		tolerance        float64 // the highest mean batch, as a multiple of the size that occupies every handler
	}{
		{workers: 1, tolerance: 1.5},
		{workers: 1, backlog: 100, tolerance: 1.5},
		{workers: 1, backlog: 1500, tolerance: 1.5},
		{workers: 2, tolerance: 2},
		{workers: 4, tolerance: 2},
	} {
		t.Run(fmt.Sprintf("%d workers, backlog %d", load.workers, load.backlog), func(t *testing.T) {
			t.Parallel()
			var seed uint64
			for _, handlers := range []int{1, 2, 4, 8, 16, 24, 32, 48, 64} {
				for _, milliseconds := range []int{5, 20, 100, 300, 1000} {
					for _, jitter := range []float64{0, 0.2, 0.5} {
						seed++
						m := model{handlers: handlers, latency: time.Duration(milliseconds) * time.Millisecond, jitter: jitter}
						got := simulate(m, load.workers, seed).run(600*m.latency*time.Duration(1+atOnce/handlers), load.backlog)
						require.Less(t, got.meanBatch, load.tolerance*float64(max(atOnce, handlers)), "%+v", m)
					}
				}
			}
		})
	}
}

func TestPaceReachesLargeBatchesForADistantReceiver(t *testing.T) {
	t.Parallel()
	for name, m := range map[string]model{
		"300 ms":          {latency: 300 * time.Millisecond, jitter: 0.5},
		"1 s":             {latency: time.Second, jitter: 0.2},
		"300 ms to 1 s":   {latency: 650 * time.Millisecond, jitter: 0.54},
		"slow responses":  {latency: 300 * time.Millisecond, jitter: 0.2, slowOneIn: 5000},
		"new connections": {latency: 300 * time.Millisecond, jitter: 0.2, handshake: 600 * time.Millisecond},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			for seed := range uint64(10) {
				s := simulate(m, 1, seed)
				s.workers[0].connections = atOnce
				require.Equal(t, maxAtOnce, s.run(15*time.Second, 0).largest, "seed %d", seed)
				require.Greater(t, s.run(time.Minute, 0).perSecond, 400.0, "seed %d", seed)
			}
		})
	}
}

func TestPaceToleratesAQueueThatIsShortForTheDistance(t *testing.T) {
	t.Parallel()
	m := model{handlers: 4, latency: 4 * time.Millisecond, jitter: 0.2, distance: 300 * time.Millisecond}
	require.Greater(t, simulate(m, 1, 1).run(5*time.Minute, 0).perSecond, 400.0)
}

func TestSlowResponsesDoNotKeepBatchesSmall(t *testing.T) {
	t.Parallel()
	var p pace
	for range 10 {
		tries := slices.Repeat([]try{{answer: answer{status: http.StatusOK}, took: 500 * time.Millisecond}}, p.batchSize())
		tries[0].took = 10 * time.Second
		p = p.after(tries, time.Unix(0, 0))
	}
	require.Equal(t, maxAtOnce, p.batchSize())
}

func TestPaceFollowsAReceiverThatChanges(t *testing.T) {
	t.Parallel()
	small := model{handlers: 4, latency: 20 * time.Millisecond, jitter: 0.2}
	distant := model{latency: 300 * time.Millisecond, jitter: 0.2}
	for name, c := range map[string]struct {
		before, after model
		batch         int
	}{
		"gains handlers": {model{handlers: 8, latency: 300 * time.Millisecond}, distant, maxAtOnce},
		"loses handlers": {distant, small, atOnce},
		"becomes slower": {distant, model{latency: time.Second, jitter: 0.2}, maxAtOnce},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := simulate(c.before, 1, 1)
			s.run(time.Minute, 0)
			s.model = c.after
			s.run(5*time.Minute, 0)
			require.InEpsilon(t, c.batch, s.run(5*time.Minute, 0).meanBatch, 0.1)
		})
	}
}

func TestPaceCorrectsABaselineThatIsTooHigh(t *testing.T) {
	t.Parallel()
	s := simulate(model{handlers: 16, latency: 20 * time.Millisecond}, 1, 1)
	s.workers[0].pace = pace{size: maxAtOnce, baseline: responseTimes{typical: time.Second}}
	s.run(5*time.Minute, 0)
	require.Less(t, s.run(time.Minute, 0).meanBatch, 1.1*atOnce)
}

func TestPaceIgnoresAnEmptyBatch(t *testing.T) {
	t.Parallel()
	require.Equal(t, atOnce, pace{}.after(nil, time.Unix(0, 0)).batchSize())
}
