package main

import "time"

// rivals compares this build with DBOS Transact.
func (r *run) rivals() error {
	before, err := r.burstOn("ours", r.settings.Duration)
	if err != nil {
		return err
	}
	dbos, err := r.dbos()
	if err != nil {
		return err
	}
	after, err := r.burstOn("ours", r.settings.Duration)
	if err != nil {
		return err
	}
	bought := (before.bought + after.bought) / 2
	r.report.add(
		figure{What: "bought, mean of before and after DBOS Transact", Value: bought, Unit: "/s"},
		figure{What: "bought by DBOS Transact", Value: dbos.bought, Unit: "/s"},
		figure{What: "ratio to DBOS Transact", Value: bought / dbos.bought, AtLeast: 5},
	)
	return nil
}

// burstOn measures a burst on a stack of its own.
func (r *run) burstOn(name string, duration time.Duration) (w work, err error) {
	err = r.on(name, nil, func(s *stack) error {
		if err := s.serve(nil); err != nil {
			return err
		}
		w, err = s.burst(duration)
		return err
	})
	return w, err
}

// dbos lets DBOS Transact do the same, for the same callers and the same carrier.
func (r *run) dbos() (w work, err error) {
	err = r.on("dbos", nil, func(s *stack) error {
		if err := s.serveDBOS(); err != nil {
			return err
		}
		w, err = s.burst(r.settings.Duration)
		return err
	})
	return w, err
}

// serveDBOS starts DBOS Transact in place of the API and the worker.
func (s *stack) serveDBOS() (err error) {
	s.books = books{
		open: `SELECT EXISTS (SELECT 1 FROM dbos.workflow_status WHERE status IN ('PENDING', 'ENQUEUED'))`,
		bought: `
			SELECT count(*), max(bought_at), count(*) FILTER (WHERE bought_at > $2)
			FROM dbos_labels
			WHERE bought_at >= $1`,
		sold: `SELECT count(*) FROM dbos_labels`,
	}
	s.api, err = s.start("bench-dbos", map[string]string{"CARRIER_URL": s.carrier.URL, "DATABASE_URL": "&pool_max_conns=50"})
	if err != nil {
		return err
	}
	return s.api.AwaitService(s.run.ctx)
}
