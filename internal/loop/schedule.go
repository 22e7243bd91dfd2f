package loop

import (
	"math"
	"math/rand/v2"
	"time"
)

// Schedule is an exponential backoff. It has no state, because the number of failures is usually stored in the
// database. For example, this schedule has full jitter and never waits longer than 30 seconds:
//
//	Schedule{Initial: 500 * time.Millisecond, Factor: 1.5, Max: 30 * time.Second, Jitter: Jitter{Below: 1, Above: 1}, Strict: true}
type Schedule struct {
	// Initial is the first delay. Each further delay is Factor times the previous one, up to Max.
	Initial time.Duration
	Factor  float64
	Max     time.Duration

	// Jitter is applied after Max, so it can make a delay longer than Max unless Strict is set.
	Jitter Jitter
	Strict bool
}

// Doubling returns the schedule of 1 s, 2 s, 4 s and so on up to limit, without jitter.
func Doubling(limit time.Duration) Schedule {
	return Schedule{Initial: time.Second, Factor: 2, Max: limit}
}

// Delay returns the time to wait after a failure, given the number of failures before that one.
func (s Schedule) Delay(earlierFailures int) time.Duration {
	grown := float64(s.Initial) * math.Pow(s.Factor, float64(earlierFailures))
	delay := s.Jitter.Apply(time.Duration(min(grown, float64(s.Max))))
	if s.Strict {
		return min(delay, s.Max)
	}
	return delay
}

// Jitter randomises delays, so that processes that start or fail together do not stay in step. Below and Above are
// the largest fractions of a delay that are subtracted from it and added to it. The zero value changes nothing.
type Jitter struct{ Below, Above float64 }

// Apply returns a uniformly distributed duration around d.
func (j Jitter) Apply(d time.Duration) time.Duration {
	fraction := rand.Float64()*(j.Below+j.Above) - j.Below //nolint:gosec // G404: not a secret.
	return d + time.Duration(fraction*float64(d))
}
