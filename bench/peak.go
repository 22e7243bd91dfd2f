package main

import (
	"errors"
	"fmt"
	"net/http"
	"slices"
	"sync/atomic"
	"time"

	"golang.org/x/sync/errgroup"

	"waybill/test/load"
)

// peakPackerRate is how many orders per second packers send during a peak through a real carrier's adapter.
const peakPackerRate = 5

// peak offers a constant rate for as long as it is told to, whether or not anything is answered, and sees
// whether the service keeps up. Keys are kept for a minute only, so that they are purged as fast as they come.
func (r *run) peak() error {
	return r.on(r.report.part, nil, func(s *stack) error {
		if err := s.serve(map[string]string{"WAYBILL_KEY_TTL": "1m"}); err != nil {
			return err
		}
		if err := s.warm(); err != nil {
			return err
		}
		l, err := s.load()
		if err != nil {
			return err
		}
		packers, err := s.packers("high")
		if err != nil {
			return err
		}
		before, err := s.spent()
		if err != nil {
			return err
		}
		finish, err := s.profile("")
		if err != nil {
			return err
		}
		sizes, cpu := s.watchSizes(), s.watchCPU()
		first := time.Now()
		var parcels []parcel
		var packing errgroup.Group
		if r.workload.announced {
			packing.Go(func() (err error) {
				parcels, err = packers.pack(paced(peakPackerRate, r.settings.Peak))
				return err
			})
		}
		shots, began, err := l.Open(r.ctx, r.settings.Peak, load.Source{Key: s.key, PerSecond: r.settings.Rate})
		if err != nil {
			return err
		}
		w := work{answers: summarise(shots)}
		atOnce := w.answers.accepted
		if err := s.sendAgain(&w.answers, shots); err != nil {
			return err
		}
		answered := time.Now()
		grown, err := sizes()
		if err != nil {
			return err
		}
		if err := errors.Join(packing.Wait(), s.drain()); err != nil {
			return err
		}
		samples, cpuErr := cpu()
		after, err := s.spent()
		if err := errors.Join(cpuErr, err, finish()); err != nil {
			return err
		}
		w.spent, w.packed = after.minus(before), int64(len(parcels))
		if w.memory, err = s.memory(); err != nil {
			return err
		}
		if err := s.countLabels(&w, first, answered); err != nil {
			return err
		}
		line, err := s.timeline(shots, began)
		if err != nil {
			return err
		}
		r.report.Timelines[r.report.part] = line
		if err := r.plot(r.report.part, line); err != nil {
			return err
		}
		r.report.Sizes = grown
		if r.workload.announced {
			r.report.addLatency("packers", parcels, addedTarget{p99: 1000})
		}
		if err := s.judgePeak(w, atOnce, began); err != nil {
			return err
		}
		r.report.judgeSizes(grown)
		return s.reportIdleWhileQueued(samples)
	})
}

// sendAgain sends what was refused again, as its callers are told to, until it is accepted.
func (s *stack) sendAgain(a *answers, shots []load.Shot) error {
	const perSecond = 500
	for range 10 {
		shots = slices.DeleteFunc(slices.Clone(shots), func(s load.Shot) bool {
			return s.Status != http.StatusServiceUnavailable && s.Status != http.StatusTooManyRequests
		})
		if len(shots) == 0 {
			return nil
		}
		var sent atomic.Int64
		l, err := s.loadOf(func() int64 { return shots[sent.Add(1)-1].Order })
		if err != nil {
			return err
		}
		again, _, err := l.Open(s.run.ctx, time.Duration(len(shots))*time.Second/perSecond, load.Source{Key: s.key, PerSecond: perSecond})
		if err != nil {
			return err
		}
		accepted := summarise(again).accepted
		a.accepted, a.refused = a.accepted+accepted, a.refused-accepted
		shots = again
	}
	return fmt.Errorf("%d orders were refused ten times more, at %d a second", len(shots), perSecond)
}

func (s *stack) judgePeak(w work, atOnce int64, began time.Time) error {
	var toLabel [3]float64
	err := s.db.QueryRow(s.run.ctx, `
		SELECT percentile_cont(ARRAY[0.5, 0.95, 0.99]) WITHIN GROUP (ORDER BY extract(epoch FROM finished_at - created_at))
		FROM label_intents
		WHERE created_at >= $1 AND caller_id = 'fulfilment'`, began).Scan(&toLabel)
	if err != nil {
		return fmt.Errorf("reading how long labels took: %w", err)
	}
	r := &s.run.report
	r.add(
		figure{What: "offered", Value: s.run.settings.Rate, Unit: "/s"},
		figure{What: "bought, of what was offered", Value: float64(w.labels-w.packed) / float64(w.answers.all()), AtLeast: 1, Count: true},
		figure{What: "accepted at once; the rest was sent again, as told", Value: float64(atOnce) / float64(w.answers.all()), AtLeast: .999},
		figure{What: "last label bought, after the last answer", Value: w.rest.Seconds(), Unit: "s"},
		figure{What: "time to accept, p50", Value: ms(w.answers.took, 50), Unit: "ms"},
		figure{What: "time to accept, p95", Value: ms(w.answers.took, 95), Unit: "ms"},
		figure{What: "time to accept, p99", Value: ms(w.answers.took, 99), Unit: "ms", Below: 250},
		figure{What: "time from accepted to bought, p50", Value: 1000 * toLabel[0], Unit: "ms"},
		figure{What: "time from accepted to bought, p95", Value: 1000 * toLabel[1], Unit: "ms"},
		figure{What: "time from accepted to bought, p99", Value: 1000 * toLabel[2], Unit: "ms"},
	)
	r.addCosts(w)
	return nil
}
