package webhook

import (
	"net/http"
	"time"

	"waybill/internal/loop"
)

const (
	// longestRest caps the pause between two probes, and so the time until a recovery is noticed.
	longestRest = 30 * time.Second

	// recoveryTime is how long after a successful probe the new events are still chosen instead of taken in order. The oldest
	// events may be the ones that the receiver refuses.
	recoveryTime = 10 * time.Second

	// A request is a straggler if a later one has been accepted, and it has been open for stragglerFactor times as long as
	// that one took, plus stragglerMargin.
	stragglerFactor = 4
	stragglerMargin = 250 * time.Millisecond
)

// probeRetries spaces the probes of a failing endpoint.
var probeRetries = loop.Doubling(longestRest).For(retryFor)

// health is what one worker knows about an endpoint. It decides what may be sent, and does no I/O.
type health struct {
	lanes    [lanes]places
	open     map[*try]struct{}
	suspects suspects

	// latest is the accepted request that began last, and acceptedAt is when any was last accepted.
	latest     try
	acceptedAt time.Time

	// failures is the endpoint's stored count, which all workers share.
	failures int

	recoversUntil time.Time
}

func newHealth() health {
	return health{
		lanes: [lanes]places{newPlaces(newEventBounds), newPlaces(retryBounds), newPlaces(retryBounds)}, open: map[*try]struct{}{},
		suspects: suspects{types: map[string]int{}, shops: map[string]int{}},
	}
}

func (h *health) fresh() *places { return &h.lanes[newEvents] }

// observe takes the endpoint's stored failures, so that an outage or a recovery that one worker finds applies to all.
func (h *health) observe(failures int) {
	for l := range lanes {
		if p := &h.lanes[l]; failures > 1 || failures == 1 && h.fresh().allowance <= 0 {
			p.allowance = min(p.allowance, 0)
		} else if failures == 0 && h.failures > 0 {
			p.renew()
		}
	}
	h.failures = failures
}

// probing reports whether the endpoint has used up its allowance of new events.
func (h *health) probing() bool { return h.failures > 1 || h.fresh().probing() }

// chooses reports whether new events are chosen by [suspects.choose] instead of taken in order.
func (h *health) chooses(now time.Time) bool {
	return h.fresh().allowance <= 0 || now.Before(h.recoversUntil)
}

func (h *health) patience() time.Duration { return stragglerFactor*h.latest.took + stragglerMargin }

func (h *health) straggles(t *try, now time.Time) bool {
	return t.began.Before(h.latest.began) && now.Sub(t.began) > h.patience()
}

// count returns each lane's open requests, and those among them that are not stragglers.
func (h *health) count(now time.Time) (open, active [lanes]int) {
	for t := range h.open {
		if open[t.lane()]++; !h.straggles(t, now) {
			active[t.lane()]++
		}
	}
	return open, active
}

// room returns the number of requests that each lane may send now.
func (h *health) room(now time.Time) (free [lanes]int) {
	open, active := h.count(now)
	for l := range lanes {
		free[l] = h.lanes[l].free(open[l], active[l], h.patience(), now)
	}
	return free
}

// begin opens a request for each event.
func (h *health) begin(due []delivery, now time.Time) (tries []*try) {
	var sent [lanes]int
	for _, d := range due {
		t := &try{delivery: d, began: now, last: eventRetries.Spent(d.failures + 1)}
		tries, h.open[t] = append(tries, t), struct{}{}
		sent[d.lane()]++
		h.suspects.add(d.event)
	}
	_, active := h.count(now)
	for l, n := range sent {
		if n > 0 {
			h.lanes[l].fill(n, active[l], now)
		}
	}
	return tries
}

// verdict is what a group of results shows about its endpoint.
type verdict struct {
	accepted, gone bool

	// failure is a response that counts against the whole endpoint, or nil.
	failure *answer

	// rest follows a failed probe, and retryAfter is the pause that the receiver has asked for.
	rest, retryAfter time.Duration
}

// end takes the results of requests that have ended. The accepted ones go first, because they show that the others failed on their own.
func (h *health) end(tries []*try, now time.Time) (v verdict) {
	for _, t := range tries {
		if delete(h.open, t); t.accepted() {
			v.accepted = true
			h.accept(t, now)
		}
	}
	for _, t := range tries {
		if t.err == nil && !t.accepted() {
			h.fail(t, &v)
		}
	}
	return v
}

func (h *health) accept(t *try, now time.Time) {
	if h.fresh().probing() && !t.began.Before(h.fresh().lastSent) {
		h.recoversUntil = now.Add(recoveryTime)
	}
	if !h.straggles(t, t.began.Add(t.took)) {
		h.lanes[t.lane()].accepted(t, now)
	}
	if !t.began.Before(h.latest.began) {
		h.latest = *t
	}
	h.acceptedAt = now
	for l := range lanes {
		h.lanes[l].renew()
	}
	h.suspects.clear(t.event)
}

func (h *health) fail(t *try, v *verdict) {
	v.gone, v.retryAfter = v.gone || t.answer.status == http.StatusGone, max(v.retryAfter, t.answer.retryAfter)
	retry := t.failures > 0
	switch {
	case t.answer.unavailable() && !h.straggles(t, t.began.Add(t.took)):
		h.lanes[t.lane()].overloaded()
	case retry && !t.answer.unavailable() && h.failures == 0:
		h.lanes[t.lane()].allowance++ // A working receiver has rejected the event again, which says nothing new.
	}
	if !v.accepted && !h.acceptedAt.After(t.began) && (!retry || h.failures > 0) {
		if v.failure = &t.answer; h.probing() && !h.sentWith(t) {
			v.rest = probeRetries.Delay(h.failures)
		}
	}
}

// sentWith reports whether a request that began with t is still open. A probe has failed only when all its requests have.
func (h *health) sentWith(t *try) bool {
	for other := range h.open {
		if other.began.Equal(t.began) {
			return true
		}
	}
	return false
}
