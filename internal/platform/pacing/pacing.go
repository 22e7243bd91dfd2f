// Package pacing spreads postponed jobs over time, so that a backlog does not return all at once.
package pacing

import (
	"cmp"
	"sync"
	"time"
)

// Window bounds the spread, so that a recovered carrier is noticed soon however many jobs wait.
const Window = 30 * time.Second

// DefaultRate is the number of jobs that return per second if no rate is given.
const DefaultRate = 500

// Pacer assigns evenly spaced return times.
type Pacer struct {
	spacing time.Duration
	now     func() time.Time

	mu   sync.Mutex
	last time.Time
}

// New returns a Pacer for the given number of jobs per second, or DefaultRate if that is 0.
func New(perSecond float64, now func() time.Time) *Pacer {
	return &Pacer{spacing: time.Duration(float64(time.Second) / cmp.Or(perSecond, DefaultRate)), now: now}
}

// Delay returns a delay of at least the given length that ends after those returned before. When the
// window is full, it starts again at the beginning.
func (p *Pacer) Delay(least time.Duration) time.Duration {
	now := p.now()
	p.mu.Lock()
	defer p.mu.Unlock()
	earliest := now.Add(least)
	p.last = p.last.Add(p.spacing)
	if p.last.Before(earliest) || p.last.After(now.Add(max(Window, least))) {
		p.last = earliest
	}
	return p.last.Sub(now)
}
