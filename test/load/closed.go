package load

import (
	"context"
	"sync"
	"time"
)

// Closed is a load in a closed loop: so many clients, each sending its next order when the last one is
// answered. What it gets done is what the service can do. It returns when everything is answered, with
// the moment from which the shots count.
func (l *Load) Closed(ctx context.Context, duration time.Duration, clients int, key string) ([]Shot, time.Time, error) {
	conns := make([]*conn, clients)
	for i := range conns {
		var err error
		if conns[i], err = l.dial(); err != nil {
			collect(conns[:i])
			return nil, time.Time{}, err
		}
	}
	began := time.Now()
	var running sync.WaitGroup
	for _, c := range conns {
		running.Go(func() {
			// Each client sends at least one order, even if a busy machine starts it after the load's end.
			for ctx.Err() == nil && (len(c.shots) == 0 || time.Since(began) < duration) {
				l.fire(c, began, Shot{Meant: time.Since(began)}, key)
			}
		})
	}
	running.Wait()
	return collect(conns), began, ctx.Err()
}
