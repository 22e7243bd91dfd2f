package main

import (
	"sync/atomic"
	"time"

	"waybill/test/load"
)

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
