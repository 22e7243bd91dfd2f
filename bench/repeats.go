package main

import (
	"fmt"
	"sync/atomic"
	"time"

	"waybill/test/load"
)

// repeats sends orders again: first such as were bought, then such as are under way.
func (r *run) repeats() error {
	return r.on("repeats", nil, func(s *stack) error {
		if err := s.serve(nil); err != nil {
			return err
		}
		if _, err := s.order(sized(r, 2*time.Second, 100*time.Millisecond)); err != nil {
			return err
		}
		if err := s.checkAllBought(); err != nil {
			return err
		}
		replays, err := s.repeat(1, s.orders.Load(), r.settings.Duration/2)
		if err != nil {
			return err
		}
		if err := s.worker.stop(); err != nil { // Nothing is bought from here on.
			return err
		}
		s.forget(s.worker)
		first := s.orders.Load() + 1
		if _, err := s.order(sized(r, time.Second, 100*time.Millisecond)); err != nil {
			return err
		}
		conflicts, err := s.repeat(first, s.orders.Load(), r.settings.Duration/2)
		if err != nil {
			return err
		}
		if replays.answers.created < replays.answers.all()-replays.answers.refused ||
			conflicts.answers.conflicts < conflicts.answers.all()-conflicts.answers.refused {
			return fmt.Errorf("repeats of what is bought were answered %+v, of what is under way %+v", replays.answers, conflicts.answers)
		}
		r.report.add(
			figure{What: "repeats answered with the label", Value: replays.perSecond, Unit: "/s"},
			figure{What: "time to that answer, p99", Value: ms(replays.answers.took, 99), Unit: "ms"},
			figure{What: "repeats told that the order is under way (409)", Value: conflicts.perSecond, Unit: "/s"},
			figure{What: "time to that answer, p99", Value: ms(conflicts.answers.took, 99), Unit: "ms"},
		)
		return nil
	})
}

// order sends new orders in a closed loop, and returns how many were accepted a second.
func (s *stack) order(duration time.Duration) (float64, error) {
	l, err := s.load()
	if err != nil {
		return 0, err
	}
	shots, began, err := l.Closed(s.run.ctx, duration, s.run.settings.Clients, s.key)
	return float64(summarise(shots).accepted) / time.Since(began).Seconds(), err
}

// repeated is what came of repeats.
type repeated struct {
	answers   answers
	perSecond float64
}

// repeat sends the orders of these numbers again, one here and one there.
func (s *stack) repeat(first, last int64, duration time.Duration) (repeated, error) {
	return s.repeatEach(duration, func(n int64) int64 { return first + n*7919%(last-first+1) })
}

// repeating is how many times as many clients repeat as order. A repeat takes so little that a few hundred of them would mostly
// wait for a batch to gather, and the processors with them.
const repeating = 3

func (s *stack) repeatEach(duration time.Duration, order func(n int64) int64) (repeated, error) {
	var n atomic.Int64
	l, err := load.New(s.api.URL, func() int64 { return order(n.Add(1)) })
	if err != nil {
		return repeated{}, err
	}
	shots, began, err := l.Closed(s.run.ctx, duration, repeating*s.run.settings.Clients, s.key)
	took := time.Since(began).Seconds()
	a := summarise(shots)
	return repeated{answers: a, perSecond: float64(a.created+a.conflicts) / took}, err
}
