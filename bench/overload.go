package main

import (
	"errors"
	"fmt"
	"net/http"
	"slices"
	"time"

	"waybill/internal/loop"
	"waybill/test/load"
)

// overload offers 80% of the capacity, then twice the capacity, and 80% again. make overload checks the counts and the memory of such a run.
func (r *run) overload() error {
	return r.on("overload", nil, func(s *stack) error {
		if err := s.serve(nil); err != nil {
			return err
		}
		w, err := s.burst(r.settings.Duration)
		if err != nil {
			return err
		}
		var phases [3][]load.Shot
		for i, share := range []float64{.8, 2, .8} {
			s.rate = share * w.bought
			phases[i], _, err = s.offer(2 * r.settings.Duration)
			if err := errors.Join(err, loop.Sleep(r.ctx, r.settings.Duration)); err != nil {
				return err
			}
		}
		calm, double, after := summarise(phases[0]), summarise(phases[1]), summarise(phases[2])
		refusals := []time.Duration{time.Microsecond} // There may be no refusal.
		for _, shot := range phases[1] {
			if shot.Status != http.StatusAccepted {
				refusals = append(refusals, shot.Took-shot.Late)
			}
		}
		r.report.add(
			figure{What: "accepted at twice the capacity, against the capacity", Value: 2 * float64(double.accepted) / float64(double.all()), AtLeast: .9},
			figure{What: "time to accept then, p99, against that at 80%", Value: ms(double.took, 99) / ms(calm.took, 99), AtMost: 2},
			figure{What: "time to refuse then, p99", Value: percentile(refusals, 99), Unit: "ms", AtMost: 20},
			figure{What: "time to accept afterwards, p99, against before", Value: ms(after.took, 99) / ms(calm.took, 99), AtMost: 1.25},
		)
		return errors.Join(s.checkAllBought(), s.floodBesideAnother(sized(r, w.bought/10, shortRate)))
	})
}

// floodBesideAnother times one caller's orders while another sends its permitted rate, or ten times as much.
func (s *stack) floodBesideAnother(rate float64) error {
	s.forget(s.api)
	if err := errors.Join(s.api.stop(), s.startAPI(map[string]string{"WAYBILL_CALLER_RATE": fmt.Sprint(rate)})); err != nil {
		return err
	}
	key, keyErr := s.createKey("flooding")
	l, err := s.load()
	if err := errors.Join(keyErr, err); err != nil {
		return err
	}
	beside := map[float64][]load.Shot{}
	for _, times := range turns(s.run, 2, 1.0, 10, 10, 1, 10, 1, 1, 10) {
		shots, _, err := l.Open(s.run.ctx, s.run.settings.Duration/2, load.Source{Key: key, PerSecond: times * rate}, load.Source{Key: s.key, PerSecond: .8 * rate})
		if err != nil {
			return err
		}
		beside[times] = append(beside[times], slices.DeleteFunc(shots, func(shot load.Shot) bool { return shot.Source == 0 })...)
	}
	s.run.report.add(figure{
		What:  "time to accept beside a flooding caller, p99, against a quiet one",
		Value: ms(summarise(beside[10]).took, 99) / ms(summarise(beside[1]).took, 99), AtMost: 1.1,
	})
	return nil
}
