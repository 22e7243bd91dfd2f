package policy

import (
	"math"
	"time"
)

const (
	// paceLife is how quickly old releases stop counting towards the pace.
	paceLife = time.Minute

	// minPaceSample is the number of releases from which the measured pace is used.
	minPaceSample = 10
)

// pace measures how fast a backlog is served.
type pace struct {
	// Seconds and Released are decaying sums over the times in which work was waiting.
	Seconds  float64 `json:"seconds"`
	Released float64 `json:"released"`

	// At is the time of the last release. It is zero if that left nothing waiting.
	At time.Time `json:"at"`
}

func (p *pace) add(released int, backlog bool, spacing time.Duration, now time.Time) {
	if released == 0 {
		return
	}
	// A longer gap was a hold, which says nothing about the pace.
	if gap := now.Sub(p.At); gap >= 0 && gap < 2*TrialEvery+quoteEvery*spacing {
		decay := math.Exp(-gap.Seconds() / (paceLife + minPaceSample*quoteEvery*spacing).Seconds())
		p.Seconds, p.Released = p.Seconds*decay+gap.Seconds(), p.Released*decay+float64(released)
	}
	if p.At = now; !backlog {
		p.At = time.Time{}
	}
}

// Interval estimates the time between two releases while work is waiting. It is 0 if that is unknown.
func (a *Account) Interval() time.Duration {
	interval := max(a.Spacing(), a.purchaseSpacing())
	if a.Pace.Released >= minPaceSample {
		interval = max(interval, time.Duration(a.Pace.Seconds/a.Pace.Released*float64(time.Second)))
	}
	return interval
}
