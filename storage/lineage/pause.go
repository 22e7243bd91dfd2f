package lineage

import (
	"context"
	"sync"
	"time"

	"waybill/internal/loop"
)

// longestStall is the longest time for which a busy process may get no CPU time. After a longer gap, the process
// counts as having been paused, as a suspended virtual machine is.
const longestStall = 5 * time.Second

// pauseWatch counts the pauses of this process. It counts nothing unless [Witness.WatchForPauses] is running.
type pauseWatch struct {
	mu     sync.Mutex
	now    func() time.Time
	lastAt time.Time
	pauses int
}

// count includes a pause that has only just ended.
func (p *pauseWatch) count() int {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.now != nil {
		now := p.now().Round(0) // The monotonic clock stands still while a machine is suspended.
		if !p.lastAt.IsZero() && now.Sub(p.lastAt) > longestStall {
			p.pauses++
		}
		p.lastAt = now
	}
	return p.pauses
}

// WatchForPauses runs until ctx ends. A process that was paused cannot tell how much it has missed, so it does
// not confirm the next server.
func (w *Witness) WatchForPauses(ctx context.Context, now func() time.Time) {
	w.pauses.mu.Lock()
	w.pauses.now = now
	w.pauses.mu.Unlock()
	loop.Run(ctx, func() time.Duration {
		w.pauses.count()
		return HeartbeatEvery
	})
}
