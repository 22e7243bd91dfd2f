package webhook

import (
	"cmp"
	"net/http"
	"slices"
	"time"
)

const (
	// atOnce and maxAtOnce bound the number of events that one worker sends to one endpoint at the same time.
	atOnce    = 32
	maxAtOnce = 512

	// enoughPerSecond is the rate beyond which a batch does not grow.
	enoughPerSecond = 1000

	// slowBatch is the response time from which a batch does not grow, so that a doubled batch ends well before [Timeout].
	slowBatch = 2 * time.Second

	// maxSlowdown is the factor by which doubling a batch may raise the response time. The factor is about 1 if the
	// receiver has spare capacity, and 2 if it queues requests. It is less than 2 if other workers share the queue.
	maxSlowdown = 1.3

	// slowdownWait is how many response times pass before a size that slowed the receiver is tried again.
	// Such trials therefore take about 3% of the time.
	slowdownWait = 100

	// maxBaselineAge is the number of batches after which the last doubling is tested again. A baseline that was
	// measured behind another worker's large batch is too high, and would otherwise keep the size too large.
	maxBaselineAge = 150

	// A receiver that cannot take atOnce events gets as few as minAtOnce.
	minAtOnce = 4

	// triesPerFailure tolerates 0.5% of failures, because a large batch would otherwise shrink after any stray error.
	triesPerFailure = 200

	// shortestLimit and longestLimit bound how long batches stay smaller after one has overloaded the receiver.
	shortestLimit, longestLimit = 10 * time.Second, 10 * time.Minute
)

// pace is the size of an endpoint's batches. A fixed size would either limit a distant receiver, or overload a small one.
// The size therefore doubles while there is a backlog, and halves if the receiver refuses events.
//
// A doubled batch delivers more only if the response time stays about the same. If the response time rises, the size
// is limited to half for a while. It also starts again from atOnce, because the smaller sizes may have become too large as well.
type pace struct {
	size int

	// baseline was measured before the size last doubled, and age is the number of batches since then.
	baseline responseTimes
	age      int

	// slowed is true if a batch was much slower than the baseline, until a full, large batch is not. One slow batch
	// proves nothing, because it may have had to open new connections.
	slowed bool

	// limit, if set, caps the size until limitEnds. Only a limit makes a batch smaller than atOnce.
	limit     int
	limitEnds time.Time
}

func (p pace) batchSize() int { return min(max(p.size, atOnce), p.ceiling()) }

func (p pace) ceiling() int { return cmp.Or(p.limit, maxAtOnce) }

// after returns the pace that follows a batch.
func (p pace) after(tries []try, now time.Time) pace {
	failed, shed := countOverload(tries)
	size, times := p.batchSize(), measure(tries)
	took := times.typical
	full, large := len(tries) == size, len(tries) > atOnce
	failing := failed > len(tries)/triesPerFailure
	slowed := large && times.slowerThan(p.baseline)
	// A receiver that accepts nothing is down, and a few failures may be caused by their events.
	overwhelmed := full && shed >= size/4 && shed < size
	wantsMore := full && took < slowBatch && float64(size) < enoughPerSecond*took.Seconds()
	if !now.Before(p.limitEnds) {
		p.limit = 0
	}
	switch {
	case large && failing:
		p.size, p.limit, p.limitEnds = size/2, size/2, now.Add(longestLimit)
	case overwhelmed || slowed && p.slowed:
		wait := min(max(slowdownWait*took, shortestLimit), longestLimit)
		return pace{limit: max(size/2, minAtOnce), limitEnds: now.Add(wait)}
	case large && p.age >= maxBaselineAge && size != p.limit: // A size at its limit is tested by the next trial.
		p.size, p.age = size/2, 0
	case wantsMore && !failing && !slowed && size >= atOnce && 2*size <= p.ceiling():
		p.size, p.baseline, p.age = 2*size, times, 0
	default:
		p.size = min(size, 2*len(tries))
	}
	if slowed || large && full {
		p.slowed = slowed
	}
	p.age++
	return p
}

// responseTimes summarizes a batch without its fastest and its slowest eighth, so that a few outliers do not count.
type responseTimes struct {
	shortest time.Duration
	typical  time.Duration // the mean of the slower half, where a queue shows most
}

func measure(tries []try) responseTimes {
	n := len(tries)
	if n == 0 {
		return responseTimes{}
	}
	durations := make([]time.Duration, n)
	for i := range tries {
		durations[i] = tries[i].took
	}
	slices.Sort(durations)
	slower := durations[n/2 : n-n/8]
	var sum time.Duration
	for _, d := range slower {
		sum += d
	}
	return responseTimes{shortest: durations[n/8], typical: sum / time.Duration(len(slower))}
}

// slowerThan reports whether the response time has risen by more than maxSlowdown. Time that all requests have saved
// is added back, because less traffic from other workers would otherwise hide the batch's own queue.
func (r responseTimes) slowerThan(baseline responseTimes) bool {
	saved := max(baseline.shortest-r.shortest, 0)
	return (r.typical + saved).Seconds() > maxSlowdown*baseline.typical.Seconds()
}

// countOverload returns how many of a batch's failures may be due to its size, and how many of those very likely are.
//
// A 5xx may be due to its event instead, and smaller batches would then only delay the other events. It is strong evidence
// only if the receiver has accepted a retry in the same batch, which shows that its failures are temporary.
func countOverload(tries []try) (possible, likely int) {
	temporary := slices.ContainsFunc(tries, func(t try) bool { return t.failures > 0 && t.accepted() })
	for _, t := range tries {
		switch status := t.answer.status; {
		case status == 0, status == http.StatusTooManyRequests, status >= http.StatusInternalServerError && temporary:
			possible, likely = possible+1, likely+1
		case t.answer.suggestsOverload():
			possible++
		}
	}
	return possible, likely
}

// suggestsOverload is false if the receiver has accepted the event, has rejected its content, or has failed on it with a plain 500.
func (a answer) suggestsOverload() bool {
	return a.status == 0 || a.status == http.StatusTooManyRequests || a.status > http.StatusInternalServerError
}
