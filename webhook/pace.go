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

	// A receiver that cannot take atOnce events gets as few as minAtOnce, for at least minReduction.
	minAtOnce    = 4
	minReduction = 10 * time.Second

	// triesPerFailure tolerates 0.5% of failures, because a large batch would otherwise shrink after any stray error.
	triesPerFailure = 200

	// growAgainAfter is how long a batch stays small after it has overloaded the receiver.
	growAgainAfter = 10 * time.Minute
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

	// The size does not grow beyond limit until growsFrom.
	limit     int
	growsFrom time.Time

	// reduced, if set, is a size below atOnce that applies until growsFrom.
	reduced int
}

func (p pace) batchSize() int { return cmp.Or(p.reduced, max(p.size, atOnce)) }

// after returns the pace that follows a batch.
func (p pace) after(tries []try, now time.Time) pace {
	var failed int
	for _, t := range tries {
		if t.answer.suggestsOverload() {
			failed++
		}
	}
	size, times := p.batchSize(), measure(tries)
	took := times.typical
	large := len(tries) > atOnce
	slowed := large && times.slowerThan(p.baseline)
	mayGrow := size < maxAtOnce && (2*size <= p.limit || !now.Before(p.growsFrom))
	// A receiver that accepts nothing is down, and a few failures may be caused by their events.
	overwhelmed := !large && len(tries) == size && failed >= size/4 && failed < size
	switch {
	case overwhelmed:
		return pace{reduced: max(size/2, minAtOnce), growsFrom: now.Add(min(max(slowdownWait*took, minReduction), growAgainAfter))}
	case p.reduced > 0 && now.Before(p.growsFrom):
		return p
	case p.reduced > 0:
		return pace{}
	case failed > len(tries)/triesPerFailure:
		if p.size = size / 2; large {
			p.limit, p.growsFrom = size/2, now.Add(growAgainAfter)
		}
	case slowed && p.slowed:
		return pace{limit: size / 2, growsFrom: now.Add(min(slowdownWait*took, growAgainAfter))}
	case large && p.age >= maxBaselineAge && size != p.limit: // A size at its limit is tested by the next trial.
		p.size, p.age = size/2, 0
	case !slowed && mayGrow && len(tries) == size && took < slowBatch && float64(size) < enoughPerSecond*took.Seconds():
		p.size, p.baseline, p.age = min(2*size, maxAtOnce), times, 0
	default:
		p.size = min(size, 2*len(tries))
	}
	if slowed || large && len(tries) == size {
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

// suggestsOverload is false if the receiver has accepted the event, or has rejected its content.
func (a answer) suggestsOverload() bool {
	return a.status == 0 || a.status == http.StatusTooManyRequests || a.status >= http.StatusInternalServerError
}
