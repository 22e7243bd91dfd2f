package main

import (
	"errors"
	"fmt"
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
			victim.kill()
			// What is leased now and was not bought when the lease ended was the dead one's.
			_, err := s.db.Exec(r.ctx, `
				CREATE TABLE leased AS
				SELECT caller_id, idem_key, locked_until FROM idempotency_keys WHERE locked_until IS NOT NULL`)
			killed <- err
		})
		if _, _, err := l.Open(r.ctx, 4*time.Second, load.Source{Key: s.key, PerSecond: 300}); err != nil {
			return err
		}
		if err := <-killed; err != nil {
			return fmt.Errorf("noting what was leased: %w", err)
		}
		s.forget(victim)
		if err := s.drain(); err != nil {
			return err
		}
		var n int
		var median, longest float64
		err = s.db.QueryRow(r.ctx, `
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
