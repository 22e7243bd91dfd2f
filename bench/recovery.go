package main

import (
	"cmp"
	"time"
)

// recovery compares new orders during an open recovery, which ask the carrier before they buy, with ordinary ones.
func (r *run) recovery() error {
	r.workload.rate = averageRate
	return r.on("recovery", nil, func(s *stack) error {
		if err := s.serve(nil); err != nil {
			return err
		}
		// The first wave lets a new account's slow start end.
		if _, _, err := s.offer(r.settings.Duration); err != nil {
			return err
		}
		ordinary, err := s.burst(3 * r.settings.Duration)
		if err != nil {
			return err
		}
		_, beginErr := s.operate("recovery", "begin", "--lost-since", time.Now().Format(time.RFC3339), "--check-labels=0", "--actor=bench", "--why=bench")
		_, declareErr := s.operate("recovery", "repeated", "--all", "--actor=bench", "--why=bench")
		if err := cmp.Or(beginErr, declareErr); err != nil {
			return err
		}
		asking, err := s.burst(3 * r.settings.Duration)
		if err != nil {
			return err
		}
		r.report.add(
			figure{What: "CPU per label, against ordinary running", Value: asking.processor() / ordinary.processor(), Unit: "times", AtMost: 1.5},
			// A short load ends before its first label is bought.
			figure{What: "bought in the second half, ordinarily", Value: sized(r, ordinary.steady, ordinary.bought), Unit: "/s"},
			figure{What: "bought in the second half, during the recovery", Value: sized(r, asking.steady, asking.bought), Unit: "/s"},
		)
		return nil
	})
}
