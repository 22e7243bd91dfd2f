package main

import "errors"

// rivals compares this build with the released one, with DBOS Transact and with its own light profile.
func (r *run) rivals() error {
	if r.settings.Against == "" {
		return errors.New("--against must name the folder of the released programs")
	}
	mine := r.settings.Bin
	var failed error
	measure := func(name, bin string, w workload) work {
		r.settings.Bin, r.workload = bin, w
		result, err := r.burstOn(name, nil)
		failed = errors.Join(failed, err)
		return result
	}
	before := measure("ours", mine, realistic)
	dbos, err := r.dbos()
	released := measure("released", r.settings.Against, realistic)
	small := measure("light", mine, light)
	bought := (before.bought + measure("ours", mine, realistic).bought) / 2
	if err := errors.Join(failed, err); err != nil {
		return err
	}
	r.report.add(
		figure{What: "bought, mean of before and after the others", Value: bought, Unit: "/s"},
		figure{What: "bought by the released build", Value: released.bought, Unit: "/s"},
		figure{What: "bought by DBOS Transact", Value: dbos.bought, Unit: "/s"},
		figure{What: "bought with the light profile", Value: small.bought, Unit: "/s"},
		figure{What: "ratio to the released build", Value: bought / released.bought, AtLeast: 3},
		figure{What: "ratio to DBOS Transact", Value: bought / dbos.bought, AtLeast: 5},
		figure{What: "ratio to the light profile", Value: bought / small.bought, AtLeast: .6},
	)
	return nil
}

// burstOn measures a burst on a stack of its own.
func (r *run) burstOn(name string, env map[string]string) (w work, err error) {
	err = r.on(name, nil, func(s *stack) error {
		if err := s.serve(env); err != nil {
			return err
		}
		w, err = s.burst(r.settings.Duration)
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
	}
	s.api, err = s.start("bench-dbos", map[string]string{"CARRIER_URL": s.carrier.url, "DATABASE_URL": "&pool_max_conns=50"})
	if err != nil {
		return err
	}
	return s.api.awaitService(s.run.ctx, "listening")
}
