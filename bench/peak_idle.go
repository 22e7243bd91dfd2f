package main

import (
	"fmt"
	"time"
)

// cpuSample is the time that all cores together had been busy and idle at one moment.
type cpuSample struct {
	at         time.Time
	busy, idle time.Duration
}

// watchCPU samples the machine's CPU time twice a second, until stop is called.
func (s *stack) watchCPU() (stop func() ([]cpuSample, error)) {
	var samples []cpuSample
	finish := s.sample(time.Second/2, func(time.Duration) error {
		busy, idle, err := machineTimes()
		samples = append(samples, cpuSample{at: time.Now(), busy: busy, idle: idle})
		return err
	})
	return func() ([]cpuSample, error) {
		err := finish()
		return samples, err
	}
}

// queuedThroughout returns, for each moment in $1, the time until which an order that had been accepted by then
// waited for its first call to the carrier.
const queuedThroughout = `
	WITH accepted AS (
		SELECT width_bucket(created_at, $1::timestamptz[]) AS bucket, max(first_called_at) AS called FROM label_intents GROUP BY 1
	)
	SELECT array_agg(coalesce((SELECT max(called) FROM accepted WHERE bucket < n), 'epoch') ORDER BY n)
	FROM generate_series(1, cardinality($1)) AS n`

// reportIdleWhileQueued reports how idle the machine was in the intervals throughout which an order was queued.
func (s *stack) reportIdleWhileQueued(samples []cpuSample) error {
	var moments, queuedUntil []time.Time
	for _, sample := range samples {
		moments = append(moments, sample.at)
	}
	if err := s.db.QueryRow(s.run.ctx, queuedThroughout, moments).Scan(&queuedUntil); err != nil {
		return fmt.Errorf("reading when orders were queued: %w", err)
	}
	var queued, busy, idle time.Duration
	for i, to := range samples[1:] {
		if from := samples[i]; !queuedUntil[i].Before(to.at) {
			queued, busy, idle = queued+to.at.Sub(from.at), busy+to.busy-from.busy, idle+to.idle-from.idle
		}
	}
	s.run.report.add(figure{What: "time during which purchases were queued", Value: queued.Seconds(), Unit: "s"})
	if busy+idle > 0 {
		s.run.report.add(figure{What: "idle share of all cores during that time", Value: 100 * idle.Seconds() / (busy + idle).Seconds(), Unit: "%"})
	}
	return nil
}
