package main

import (
	"context"
	"fmt"
	"sync"
	"time"

	"waybill/internal/loop"
)

// size is how large the tables are that should stop growing, some time into a load.
type size struct {
	Seconds float64 `json:"seconds"`
	Keys    int64   `json:"idempotency_keys"`
	Jobs    int64   `json:"river_job"`
}

// watchSizes looks at the tables now and then, until the function that it returns is called.
func (s *stack) watchSizes() (stop func() ([]size, error)) {
	ctx, cancel := context.WithCancel(s.run.ctx)
	began := time.Now()
	var sizes []size
	var failed error
	var watching sync.WaitGroup
	watching.Go(func() {
		for loop.Sleep(ctx, 5*time.Second) == nil {
			now := size{Seconds: time.Since(began).Seconds()}
			err := s.db.QueryRow(s.run.ctx, `
				SELECT pg_total_relation_size('idempotency_keys'), pg_total_relation_size('river_job')`).Scan(&now.Keys, &now.Jobs)
			if err != nil {
				failed = fmt.Errorf("weighing the tables: %w", err)
				return
			}
			sizes = append(sizes, now)
		}
	})
	return func() ([]size, error) {
		cancel()
		watching.Wait()
		return sizes, failed
	}
}

// judgeSizes says by how much the tables still grew in the last third of a load that was long enough to see
// them level off: keys are kept for a minute here, and jobs for five.
func (r *report) judgeSizes(sizes []size) {
	if len(sizes) == 0 {
		return
	}
	last, before := sizes[len(sizes)-1], sizes[len(sizes)*2/3]
	if last.Seconds > 180 {
		r.add(figure{What: "idempotency_keys at the end, against a third before", Value: float64(last.Keys) / float64(before.Keys), Below: 1.1})
	}
	if last.Seconds > 540 {
		r.add(figure{What: "river_job at the end, against a third before", Value: float64(last.Jobs) / float64(before.Jobs), Below: 1.1})
	}
}
