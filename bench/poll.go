package main

import (
	"context"
	"time"

	"waybill/internal/loop"
	"waybill/test/rig"
)

// await polls a condition until it is true.
func (s *stack) await(what string, holds func() (bool, error)) error {
	return rig.Wait{Interval: sized(s.run, time.Second, 100*time.Millisecond), Patience: 5 * time.Minute}.Until(s.run.ctx, what, holds)
}

// awaitQuery polls a boolean query until it is true.
func (s *stack) awaitQuery(what, query string) error {
	return s.await(what, func() (done bool, err error) {
		err = s.db.QueryRow(s.run.ctx, query).Scan(&done)
		return done, err
	})
}

// sample calls take in the background after every interval, and once more when stop is called. take is given the time
// since its previous call.
func (s *stack) sample(interval time.Duration, take func(elapsed time.Duration) error) (stop func() error) {
	ctx, cancel := context.WithCancel(s.run.ctx)
	done := make(chan error, 1)
	go func() {
		var err error
		for previous, stopped := time.Now(), false; err == nil && !stopped; {
			stopped = loop.Sleep(ctx, interval) != nil
			now := time.Now()
			err, previous = take(now.Sub(previous)), now
		}
		done <- err
	}()
	return func() error {
		cancel()
		return <-done
	}
}
