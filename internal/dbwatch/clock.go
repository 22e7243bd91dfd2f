package dbwatch

import (
	"sync"
	"sync/atomic"
	"time"
)

// A difference between the two clocks is a step if it exceeds minStep plus 10% of the time between two
// readings. Time daemons slew more slowly than that.
const (
	minStep     = 2 * time.Second
	slewDivisor = 10
)

// reading is the server's time at some moment between two times of the process's own clock.
type reading struct{ sent, server, received time.Time }

// clockWatch counts the steps of the server's clock. It is safe for concurrent use.
type clockWatch struct {
	mu    sync.Mutex
	last  reading
	steps atomic.Int64
}

func (w *clockWatch) observe(r reading) {
	w.mu.Lock()
	defer w.mu.Unlock()
	last := w.last
	w.last = r
	if last.server.IsZero() {
		return
	}
	least, most := r.sent.Sub(last.received), r.received.Sub(last.sent)
	slack := minStep + most.Abs()/slewDivisor
	if passed := r.server.Sub(last.server); passed < least-slack || passed > most+slack {
		w.steps.Add(1)
	}
}
