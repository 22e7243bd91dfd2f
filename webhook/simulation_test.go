package webhook

import (
	"context"
	"encoding/binary"
	"math/rand/v2"
	"net/http"
	"slices"
	"sync"
	"testing"
	"time"
	"uuid"

	"go.uber.org/zap"
)

// hangs is the status of a request that gets no response.
const hangs = 0

// model is a simulated receiver.
type model struct {
	latency  time.Duration // the mean time in a handler
	jitter   float64       // the share by which that time varies in either direction
	distance time.Duration // the round trip, which occupies no handler

	handlers int // further requests wait in the order of their arrival, unless this is 0
	slots    int // further requests get the status of sheds, unless this is 0
	sheds    int

	// fails returns the status of a request that the receiver does not accept.
	fails func(e *simulated) (status int, failed bool)
}

// simulated is an event, with the simulation's own record of its requests.
type simulated struct {
	delivery

	// mark is a random number from 0 to 1. It stands for anything that the sender cannot see, such as the order's contents.
	mark float64

	created, nextAt, delivered time.Time
	sent                       []time.Time
	open                       bool
}

// simulation is the database, the jobs and the receiver of one endpoint. It runs in a synctest bubble, with real couriers.
type simulation struct {
	t        *testing.T
	couriers []*courier
	running  sync.WaitGroup

	mu sync.Mutex
	model
	random *rand.Rand

	events     []*simulated
	queues     [lanes][]*simulated
	failures   int
	restsUntil time.Time

	free              []time.Time // when each handler becomes free
	open, mostOpen    int
	requests, refused int
	openTime          time.Duration // the sum of all requests' durations
}

func simulate(t *testing.T, m model, workers int, seed uint64) *simulation {
	s := &simulation{t: t, model: m, random: rand.New(rand.NewPCG(seed, 1))}
	for range workers {
		s.couriers = append(s.couriers, newCourier(s, uuid.Nil(), time.Now, zap.NewNop()))
	}
	t.Cleanup(func() {
		s.change(func() { s.restsUntil = time.Now().Add(time.Hour) })
		s.running.Wait()
	})
	return s
}

func (s *simulation) change(f func()) {
	s.mu.Lock()
	defer s.mu.Unlock()
	f()
}

var (
	simulatedTypes = []string{"intent.purchased", "label.voided", "intent.rejected"}
	simulatedShops = []string{"", "north", "south"}
)

// add creates events of random types and shops.
func (s *simulation) add(n int) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for range n {
		e := &simulated{mark: s.random.Float64(), created: time.Now()}
		binary.BigEndian.PutUint64(e.eventID[:], uint64(len(s.events)))
		binary.BigEndian.PutUint64(e.eventID[8:], s.random.Uint64())
		e.event.Type, e.event.Data.Shop = simulatedTypes[s.random.IntN(3)], simulatedShops[s.random.IntN(3)]
		s.events, s.queues[newEvents] = append(s.events, e), append(s.queues[newEvents], e)
	}
}

// run lets time pass, with new events at the given rate. As in a worker, jobs are fetched ten times a second, and an endpoint
// without new events gets one every two seconds.
func (s *simulation) run(period time.Duration, perSecond int) {
	for tick := range int(period / (100 * time.Millisecond)) {
		n := (tick+1)*perSecond/10 - tick*perSecond/10
		s.add(n)
		if c := s.couriers[(tick+tick/20)%len(s.couriers)]; (n > 0 || tick%20 == 0) && c.wake() {
			s.running.Go(func() { c.run(s.t.Context()) })
		}
		<-time.After(100 * time.Millisecond)
	}
}

// traffic is what the receiver got during a period.
type traffic struct {
	requests, refused, mostOpen int
	perSecond, meanOpen         float64
}

func (s *simulation) measure(period time.Duration, perSecond int) (got traffic) {
	s.change(func() { s.requests, s.refused, s.mostOpen, s.openTime = 0, 0, 0, 0 })
	s.run(period, perSecond)
	s.change(func() {
		got = traffic{s.requests, s.refused, s.mostOpen, float64(s.requests-s.refused) / period.Seconds(), s.openTime.Seconds() / period.Seconds()}
	})
	return got
}

func (s *simulation) find(id uuid.UUID) *simulated { return s.events[binary.BigEndian.Uint64(id[:])] }

func (s *simulation) endpoint(context.Context, uuid.UUID) (*endpoint, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if time.Now().Before(s.restsUntil) {
		return nil, nil
	}
	return &endpoint{failures: s.failures}, nil
}

func (s *simulation) candidates(context.Context, uuid.UUID) (found []candidate, _ error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	ends := s.queues[newEvents]
	if len(ends) > 2*candidatesPerEnd {
		ends = slices.Concat(ends[:candidatesPerEnd], ends[len(ends)-candidatesPerEnd:])
	}
	for _, e := range ends {
		found = append(found, candidate{e.eventID, e.event.Type, e.event.Data.Shop, e.created})
	}
	return found, nil
}

func (s *simulation) take(_ context.Context, _ uuid.UUID, w wanted) (due []delivery, _ error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for l, n := range w.places {
		for ; n > 0 && len(s.queues[l]) > 0 && !s.queues[l][0].nextAt.After(time.Now()); n-- {
			due, s.queues[l] = append(due, s.queues[l][0].delivery), s.queues[l][1:]
		}
	}
	for _, id := range w.chosen {
		if i := slices.Index(s.queues[newEvents], s.find(id)); i >= 0 {
			due, s.queues[newEvents] = append(due, s.queues[newEvents][i].delivery), slices.Delete(s.queues[newEvents], i, i+1)
		}
	}
	return due, nil
}

func (s *simulation) record(_ context.Context, _ uuid.UUID, tries []try) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, t := range tries {
		if e := s.find(t.eventID); t.state() == "due" {
			e.failures, e.timedOut, e.nextAt = e.failures+1, t.answer.outcome == timedOut, time.Now().Add(t.retryDelay())
			i, _ := slices.BinarySearchFunc(s.queues[e.lane()], e, func(a, b *simulated) int { return a.nextAt.Compare(b.nextAt) })
			s.queues[e.lane()] = slices.Insert(s.queues[e.lane()], i, e)
		}
	}
	return nil
}

func (s *simulation) judge(_ context.Context, _ uuid.UUID, v verdict) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	switch now := time.Now(); {
	case v.accepted:
		s.failures = 0
	case v.rest > 0 && !now.Before(s.restsUntil):
		s.failures++
	case v.failure != nil:
		s.failures = max(s.failures, 1)
	}
	if until := time.Now().Add(max(v.rest, v.retryAfter)); until.After(s.restsUntil) {
		s.restsUntil = until
	}
	return nil
}

func (s *simulation) send(_ context.Context, _ endpoint, d delivery) (answer, error) {
	var e *simulated
	var status int
	var took time.Duration
	s.change(func() {
		if e = s.find(d.eventID); e.open || !e.delivered.IsZero() {
			s.t.Errorf("event %s was sent twice", e.eventID)
		}
		if status, took = s.respond(e); status == hangs || took > Timeout {
			status, took = hangs, Timeout
		}
		e.open, e.sent = true, append(e.sent, time.Now())
		if s.requests, s.openTime = s.requests+1, s.openTime+took; status != http.StatusOK {
			s.refused++
		}
		if took > 0 {
			s.open++
			s.mostOpen = max(s.mostOpen, s.open)
		}
	})
	<-time.After(max(took, time.Millisecond))
	s.mu.Lock()
	defer s.mu.Unlock()
	if e.open = false; took > 0 {
		s.open--
	}
	switch status {
	case http.StatusOK:
		e.delivered = time.Now()
		return answer{outcome: accepted, status: status}, nil
	case hangs:
		return answer{outcome: timedOut}, nil
	}
	return answer{outcome: refused, status: status}, nil
}

// respond returns the status and the response time of a request that arrives now. A refusal takes no time.
func (s *simulation) respond(e *simulated) (status int, took time.Duration) {
	if s.fails != nil {
		if status, failed := s.fails(e); failed {
			return status, 0
		}
	}
	if s.slots > 0 && s.open >= s.slots {
		return s.sheds, 0
	}
	took = time.Duration(float64(s.latency) * (1 + s.jitter*(2*s.random.Float64()-1)))
	if s.handlers > 0 {
		if len(s.free) != s.handlers {
			s.free = make([]time.Time, s.handlers)
		}
		handler := slices.Index(s.free, slices.MinFunc(s.free, time.Time.Compare))
		took += max(time.Until(s.free[handler]), 0)
		s.free[handler] = time.Now().Add(took)
	}
	return http.StatusOK, took + s.distance
}
