package main

import (
	"fmt"
	"time"

	"waybill/internal/platform/loop"
)

// backlog compares the drain rate of a backlog with that of one ten times as large.
func (r *run) backlog() error {
	var rates [2]float64
	for i, size := range []int64{r.settings.Backlog, 10 * r.settings.Backlog} {
		if err := r.on("backlog", nil, func(s *stack) (err error) {
			rates[i], err = s.drainRate(size)
			return err
		}); err != nil {
			return err
		}
		r.report.add(figure{What: fmt.Sprintf("bought with a backlog of %d", size), Value: rates[i], Unit: "/s"})
	}
	r.report.add(figure{What: "drain rate, ratio", Value: rates[1] / rates[0], AtLeast: .8})
	return nil
}

// drainRate accepts a backlog with no worker running, then measures a worker once it is connected.
func (s *stack) drainRate(size int64) (float64, error) {
	if err := s.startAPI(nil); err != nil {
		return 0, err
	}
	for s.orders.Load() < size {
		if _, err := s.order(sized(s.run, time.Second, 50*time.Millisecond)); err != nil {
			return 0, err
		}
	}
	from := time.Now()
	if err := s.startWorker(nil); err != nil {
		return 0, err
	}
	if s.run.settings.Short { // A window of fixed length could miss a small backlog.
		if err := s.checkAllBought(); err != nil {
			return 0, err
		}
	} else {
		const warmUp = 5 * time.Second
		from = time.Now().Add(warmUp)
		_ = loop.Sleep(s.run.ctx, warmUp+2*s.run.settings.Duration) // The query reports an interruption.
	}
	var rate float64
	err := s.db.QueryRow(s.run.ctx, `
		SELECT count(*) / extract(epoch FROM max(bought_at) - $1)::float8 FROM labels WHERE bought_at >= $1`, from).Scan(&rate)
	return rate, err
}
