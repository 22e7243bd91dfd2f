package main

import (
	"fmt"
	"time"

	"waybill/internal/loop"
)

// replaceWorker kills the worker and starts another. Its figures include the time until every order that was accepted before the
// kill has finished, and stops waiting at twice the target.
func (s *stack) replaceWorker(lease time.Duration) ([]figure, error) {
	ctx, target := s.run.ctx, lease+time.Minute
	killed := time.Now()
	s.worker.Kill()
	s.forget(s.worker)
	var open, leased int64
	var oldest time.Time
	count := func() error {
		// Each count starts at the oldest order of the previous one, so only the first reads past all dead rows.
		if err := s.db.QueryRow(ctx, `
			SELECT count(*), count(lease_token), coalesce(min(created_at), $2)
			FROM idempotency_keys
			WHERE expires_at IS NULL AND created_at BETWEEN $1 AND $2`, oldest, killed).Scan(&open, &leased, &oldest); err != nil {
			return fmt.Errorf("counting the killed worker's orders: %w", err)
		}
		return nil
	}
	if err := count(); err != nil {
		return nil, err
	}
	figures := []figure{
		{What: "worker killed: unfinished orders", Value: float64(open)},
		{What: "worker killed: orders that it had leased", Value: float64(leased)},
	}
	if err := s.startWorker(nil); err != nil {
		return nil, err
	}
	for open > 0 && time.Since(killed) < 2*target {
		if err := loop.Sleep(ctx, time.Second); err != nil {
			return nil, err
		}
		if err := count(); err != nil {
			return nil, err
		}
	}
	finished := figure{What: "worker killed: time until those orders finished", Value: time.Since(killed).Seconds(), Unit: "s", AtMost: target.Seconds()}
	var unsent float64
	if err := s.db.QueryRow(ctx, `SELECT count(*) FROM carrier_calls WHERE reason = 'quiet_period_over' AND recorded_at > $1`, killed).Scan(&unsent); err != nil {
		return nil, fmt.Errorf("counting the killed worker's unsent calls: %w", err)
	}
	if unsent > 0 { // Such an order may be bought only after its quiet period.
		finished.AtMost += (lookupLag + lookupProcessing).Seconds()
	}
	figures = append(figures, figure{What: "worker killed: calls that it had recorded but not sent", Value: unsent, Count: true}, finished)
	if open > 0 {
		figures = append(figures, figure{What: "worker killed: still unfinished when the wait ended", Value: float64(open), Below: 1, Count: true})
	}
	return figures, nil
}
