package main

import (
	"errors"
	"strings"
	"time"

	"waybill/internal/loop"
)

const scrapeInterval = 15 * time.Second

// restingCPU lets the stack settle, then returns the percentage of a core that the worker and Postgres use.
// The worker's metrics are scraped meanwhile, as in production.
func (s *stack) restingCPU(settle, window time.Duration) (float64, error) {
	if err := loop.Sleep(s.run.ctx, settle); err != nil {
		return 0, err
	}
	err := s.awaitQuery("autovacuum has finished", `SELECT NOT EXISTS (SELECT FROM pg_stat_activity WHERE backend_type = 'autovacuum worker')`)
	before, beforeErr := s.serverCPU()
	if err := errors.Join(err, beforeErr); err != nil {
		return 0, err
	}
	began := time.Now()
	for left := window; left > 0; left -= scrapeInterval {
		if _, err := s.worker.metric(s.run.ctx, "waybill_document_fallbacks_total"); err != nil {
			return 0, err
		}
		if err := loop.Sleep(s.run.ctx, min(left, scrapeInterval)); err != nil {
			return 0, err
		}
	}
	after, err := s.serverCPU()
	return 100 * (after - before).Seconds() / time.Since(began).Seconds(), err
}

// serverCPU is the CPU time of the worker and of all Postgres processes so far.
func (s *stack) serverCPU() (sum time.Duration, err error) {
	spent, err := s.spent()
	for name, t := range spent.processor {
		if name == "worker" || strings.HasPrefix(name, "postgres") {
			sum += t
		}
	}
	return sum, err
}
