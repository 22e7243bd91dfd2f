package main

import (
	"errors"
	"fmt"
	"time"
)

// packingRate is a load at which added latency is measured.
type packingRate struct {
	perSecond float64
	target    addedTarget

	// These are multiples of --duration. The lowest rate needs longest to collect its samples. At 50 per second, the
	// warm-up is long enough for a new account's slow start to end, also in the previous release.
	warmUp, measured int
}

// latency measures how much time Waybill adds to the carrier's own, in each step from an order to its downloaded document.
func (r *run) latency() error {
	r.workload.announced = false
	return r.on(r.report.part, nil, func(s *stack) error {
		if err := s.serve(nil); err != nil {
			return err
		}
		for _, rate := range []packingRate{
			{1, addedTarget{p50: 15, p99: 50}, 1, 10},
			{50, addedTarget{p50: 15, p99: 50}, 4, 2},
			{averageRate, addedTarget{p99: 150}, 1, 2},
		} {
			parcels, err := s.packAt(rate)
			if err != nil {
				return err
			}
			r.report.addLatency(fmt.Sprintf("%.0f per second", rate.perSecond), parcels, rate.target)
		}
		return nil
	})
}

// packAt returns the parcels that packers order at a rate, after a warm-up at the same rate.
func (s *stack) packAt(rate packingRate) ([]parcel, error) {
	p, err := s.packers("high")
	if err != nil {
		return nil, err
	}
	defer p.client.CloseIdleConnections()
	duration := s.run.settings.Duration
	// This opens the connections, and lets the account reach the concurrency that the rate needs.
	if _, err := p.pack(paced(rate.perSecond, time.Duration(rate.warmUp)*duration)); err != nil {
		return nil, err
	}
	finish, err := s.profile(fmt.Sprintf("rate-%.0f-", rate.perSecond))
	if err != nil {
		return nil, err
	}
	parcels, err := p.pack(paced(rate.perSecond, time.Duration(rate.measured)*duration))
	return parcels, errors.Join(err, finish())
}
