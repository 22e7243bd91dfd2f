package webhook

import (
	"cmp"
	"math"
	"net/http"
	"time"
)

// lane is a kind of request that has places of its own, so that it waits for no other kind.
type lane int

const (
	newEvents lane = iota
	retries
	slowRetries // The last attempt timed out.
	lanes
)

func (d delivery) lane() lane {
	switch {
	case d.failures == 0:
		return newEvents
	case d.timedOut:
		return slowRetries
	}
	return retries
}

// bounds are the usual and the most requests that a worker has open for one lane of an endpoint.
type bounds struct{ usual, most int }

var (
	newEventBounds = bounds{usual: 32, most: 512}
	retryBounds    = bounds{usual: 8, most: 128}
)

const (
	// A lane gets growth times the places that it has used without queueing at the receiver, and spare more.
	growth = 1.3
	spare  = 4

	// measureEvery is how often a lane that a long response time holds back measures its baseline again. All workers do so at
	// the same time by the clock, because each would otherwise take the others' queue for the receiver's own response time.
	measureEvery = time.Minute

	// regained is the part of a place that an accepted event gives back after an overload. Up to 3% of events can
	// therefore be throttled without slowing the others.
	regained = 0.03

	// leastAllowance keeps a few refusals in a row from looking like an outage.
	leastAllowance = 8

	// outageProbes is the number of probes that show an outage. Its failures say nothing about the receiver's capacity.
	outageProbes = 3
)

// places decides how many requests one lane may open. The package comment explains the rules.
type places struct {
	bounds

	// size follows the response time, and shed is the part of it that signs of overload have withdrawn.
	size int
	shed float64

	// allowance is the number of requests that may be sent before an event is accepted. Below 0, it counts the probes.
	allowance int
	lastSent  time.Time

	// baseline is the shortest mean response time of a round since measuredAt, when the lane had its usual size.
	baseline   time.Duration
	measuredAt time.Time
	round      round
}

// round measures as many accepted requests as the lane has places.
type round struct {
	accepted, mostActive int
	took                 time.Duration
}

func newPlaces(b bounds) places { return places{bounds: b, size: b.usual, allowance: b.usual} }

func (p *places) limit() int { return max(p.size-int(math.Ceil(p.shed)), 1) }

// free returns the number of requests that may be sent now. active counts the open requests that are not stragglers. If they
// fill the lane for longer than patience, only a probe can show whether they hang on their own.
func (p *places) free(open, active int, patience time.Duration, now time.Time) int {
	if active >= p.limit() && now.Sub(p.lastSent) > patience {
		p.allowance = min(p.allowance, 0)
	}
	n := min(p.limit()-active, p.allowance)
	if p.allowance <= 0 && now.Sub(p.lastSent) >= probeRetries.Delay(-p.allowance) {
		n = 1
	}
	return max(min(n, p.most-open), 0)
}

// fill notes that n requests are sent, after which the lane has the given number of active ones.
func (p *places) fill(n, active int, now time.Time) {
	p.allowance, p.lastSent, p.round.mostActive = max(p.allowance-n, min(p.allowance-1, 0)), now, max(p.round.mostActive, active)
}

func (p *places) probing() bool { return p.allowance < 0 }

// renew restores the allowance, because the receiver has shown that it works.
func (p *places) renew() {
	if p.allowance <= -outageProbes {
		p.shed = 0
	}
	p.allowance = max(p.limit(), leastAllowance)
}

// overloaded withdraws a place.
func (p *places) overloaded() { p.shed = min(p.shed+1, float64(p.size-1)) }

// accepted takes an accepted request, and resizes the lane at the end of a round.
func (p *places) accepted(t *try, now time.Time) {
	if p.shed = max(p.shed-regained, 0); t.began.Before(p.measuredAt) {
		return
	}
	p.round.accepted++
	if p.round.took += t.took; p.round.accepted >= p.size {
		p.resize(now)
		p.round = round{}
	}
}

func (p *places) resize(now time.Time) {
	mean := max(p.round.took/time.Duration(p.round.accepted), time.Nanosecond)
	p.baseline = min(cmp.Or(p.baseline, mean), mean)
	slowdown := mean.Seconds() / p.baseline.Seconds()
	switch {
	case p.shed > spare: // The receiver's refusals already limit the lane.
	case slowdown > growth && p.round.mostActive >= p.limit() && p.measuredAt.Before(now.Truncate(measureEvery)):
		p.size, p.baseline, p.measuredAt = p.usual, 0, now
	default:
		p.size = min(max(int(growth*float64(p.round.mostActive)/slowdown)+spare, p.usual), p.most)
	}
}

// unavailable is false if the receiver has accepted the event, has rejected its content, or has failed on it with a plain 500.
func (a answer) unavailable() bool {
	return a.status == 0 || a.status == http.StatusTooManyRequests || a.status > http.StatusInternalServerError
}
