package main

import (
	"errors"
	"fmt"
	"syscall"
	"time"

	"waybill/test/load"
)

// takeover kills one of two workers in the middle of its calls, and sees when the other has bought what the
// dead one was at. Until a lease ends nobody may; what counts is the time from there.
func (r *run) takeover() error {
	return r.on("takeover", nil, func(s *stack) error {
		// With so few places, neither worker can take all there is and leave the other at nothing.
		env := map[string]string{"WAYBILL_LEASE": "5s", "WAYBILL_CARRIER_TIMEOUT": "3s", "WAYBILL_MAX_WORKERS": "20"}
		if err := s.serve(env); err != nil {
			return err
		}
		if err := sized(r, s.killUnderLoad, s.killAtPausedCarrier)(env); err != nil {
			return err
		}
		if err := s.checkAllBought(); err != nil {
			return err
		}
		var n int
		var median, longest float64
		err := s.db.QueryRow(r.ctx, `
			SELECT
				count(*),
				coalesce(percentile_cont(0.5) WITHIN GROUP (ORDER BY extract(epoch FROM i.finished_at - l.locked_until)), 0),
				coalesce(max(extract(epoch FROM i.finished_at - l.locked_until)), 0)::float8
			FROM leased AS l
			JOIN label_intents AS i USING (caller_id, idem_key)
			WHERE i.finished_at > l.locked_until`).Scan(&n, &median, &longest)
		if err != nil {
			return fmt.Errorf("reading when the dead worker's labels were bought: %w", err)
		}
		if n == 0 {
			return errors.New("the worker that was killed was at nothing")
		}
		r.report.add(
			figure{What: "labels that a killed worker was at", Value: float64(n)},
			figure{What: "bought by another after the lease's end, p50", Value: median, Unit: "s"},
			figure{What: "bought by another after the lease's end, at most", Value: longest, Unit: "s", Below: 10},
		)
		return nil
	})
}

// killUnderLoad starts a second worker, and kills the first halfway through a load.
func (s *stack) killUnderLoad(env map[string]string) error {
	victim := s.worker
	if err := s.startWorker(env); err != nil {
		return err
	}
	l, err := s.load()
	if err != nil {
		return err
	}
	killed := make(chan error, 1)
	time.AfterFunc(2*time.Second, func() {
		_, err := s.killAndNoteLeases(victim)
		killed <- err
	})
	_, _, err = l.Open(s.run.ctx, 4*time.Second, load.Source{Key: s.key, PerSecond: 300})
	return errors.Join(err, <-killed)
}

// killAtPausedCarrier kills and replaces the only worker while the carrier cannot respond. Unlike killUnderLoad, it
// catches the worker with a lease however slow the machine is.
func (s *stack) killAtPausedCarrier(env map[string]string) (err error) {
	if err := s.carrier.Signal(syscall.SIGSTOP); err != nil {
		return fmt.Errorf("pausing the carrier: %w", err)
	}
	defer func() { err = errors.Join(err, s.carrier.Signal(syscall.SIGCONT)) }()
	if _, err := s.order(10 * time.Millisecond); err != nil {
		return err
	}
	// The calls can time out just before the kill. The new worker is then the next victim.
	return s.await("a worker is killed with a lease", func() (bool, error) {
		if err := s.awaitQuery("an order is leased", `SELECT EXISTS (SELECT FROM idempotency_keys WHERE locked_until IS NOT NULL)`); err != nil {
			return false, err
		}
		leases, err := s.killAndNoteLeases(s.worker)
		return leases > 0, errors.Join(err, s.startWorker(env))
	})
}

// killAndNoteLeases kills a worker, and copies the current leases to the table leased. An order that is still
// unfinished when its lease ends was the dead worker's.
func (s *stack) killAndNoteLeases(victim *program) (leases int64, err error) {
	victim.Kill()
	s.forget(victim)
	tag, err := s.db.Exec(s.run.ctx, `
		DROP TABLE IF EXISTS leased;
		CREATE TABLE leased AS SELECT caller_id, idem_key, locked_until FROM idempotency_keys WHERE locked_until IS NOT NULL`)
	if err != nil {
		return 0, fmt.Errorf("noting what was leased: %w", err)
	}
	return tag.RowsAffected(), nil
}
