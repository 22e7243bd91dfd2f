package loop

import "time"

// Retries says how often deferred work is attempted before it is given up. Voids, document downloads, manifests and
// events all follow this rule.
//
// Only a real attempt that has failed counts. Elapsed time never does, so work survives any downtime or wait. The
// number of failures belongs in the work's own row, because a job can be lost or replaced.
type Retries struct {
	Schedule

	// Attempts is the number of failed attempts after which the work is given up.
	Attempts int
}

// For returns the retries that last at least d on average, if every attempt is made when it is due and fails at once.
// The schedule's delays must be positive.
func (s Schedule) For(d time.Duration) Retries {
	mean := s
	mean.Jitter = Jitter{}
	scale := 1 + (s.Jitter.Above-s.Jitter.Below)/2
	r := Retries{Schedule: s, Attempts: 1}
	for ; d > 0; r.Attempts++ {
		d -= time.Duration(scale * float64(mean.Delay(r.Attempts-1)))
	}
	return r
}

// Spent reports whether work that has failed so many times is given up.
func (r Retries) Spent(failures int) bool { return failures >= r.Attempts }
