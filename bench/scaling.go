package main

import (
	"errors"
	"fmt"
	"time"
)

// scaling runs the same burst with one, two and four APIs and workers on one database.
func (r *run) scaling() error {
	for _, n := range []int{1, 2, 4} {
		if err := r.on(fmt.Sprint("scaling/", n), nil, func(s *stack) error { return s.burstWithInstances(n) }); err != nil {
			return err
		}
	}
	return nil
}

func (s *stack) burstWithInstances(n int) error {
	for range n - 1 {
		if err := errors.Join(s.startAPI(nil), s.startWorker(nil)); err != nil {
			return err
		}
	}
	if err := s.serve(nil); err != nil {
		return err
	}
	if err := s.warm(); err != nil {
		return err
	}
	var heavy, lightweight time.Duration
	stop := s.sample(lockInterval, func(elapsed time.Duration) error {
		var locks, lwLocks int64
		err := s.db.QueryRow(s.run.ctx, lockWaiters).Scan(&locks, &lwLocks)
		heavy, lightweight = heavy+time.Duration(locks)*elapsed, lightweight+time.Duration(lwLocks)*elapsed
		return err
	})
	w, err := s.warmBurst(s.run.settings.Duration / 2)
	if err := errors.Join(err, stop()); err != nil {
		return err
	}
	r, thousands := &s.run.report, float64(w.labels)/1000
	r.add(figure{What: fmt.Sprintf("%d of each: bought, announced and downloaded", n), Value: w.bought, Unit: "/s"})
	r.add(w.spent.service(figure{What: "  CPU per label", Unit: "ms"}, thousands)...)
	r.add(
		figure{What: "  waits per label for row, table and advisory locks", Value: heavy.Seconds() / thousands, Unit: "ms"},
		figure{What: "  waits per label for lightweight locks", Value: lightweight.Seconds() / thousands, Unit: "ms"},
	)
	return nil
}

// lockInterval is the time between two counts of the backends that wait for a lock. Each of them is taken to have
// waited since the previous count.
const lockInterval = 20 * time.Millisecond

const lockWaiters = `
	SELECT count(*) FILTER (WHERE wait_event_type = 'Lock'), count(*) FILTER (WHERE wait_event_type = 'LWLock')
	FROM pg_stat_activity WHERE application_name IN ('api', 'worker')`
