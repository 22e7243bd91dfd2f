package dispatch

import (
	"slices"
	"sync"
	"time"
)

// creditLife returns how long the place of a finished purchase stays open for the next. It is short at a blind account,
// because every call in flight there may need manual review if the carrier has stopped responding since the sale.
func (a Account) creditLife() time.Duration {
	if a.Resolves {
		return 30 * time.Second
	}
	return time.Second
}

// credits spare a healthy account the two transactions of a counted purchase. Each sale lets one new purchase of the same
// process take its place, as an acknowledgement does in TCP. When sales stop, so do these purchases. Until then, the purchases
// in flight can exceed the concurrency limit by the unused sales of one creditLife. A busy keyed or lookup account needs no credits.
type credits struct {
	mu     sync.Mutex
	earned []time.Time
}

func (c *credits) add(now time.Time, life time.Duration) {
	c.mu.Lock()
	defer c.mu.Unlock()
	expired, _ := slices.BinarySearchFunc(c.earned, now.Add(-life), time.Time.Compare)
	c.earned = append(c.earned[expired:], now)
}

// take uses the newest credit, so that a surplus expires.
func (c *credits) take(now time.Time, life time.Duration) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	last := len(c.earned) - 1
	if last < 0 || now.Sub(c.earned[last]) > life {
		return false
	}
	c.earned = c.earned[:last]
	return true
}
