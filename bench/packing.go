package main

import (
	"errors"
	"fmt"
	"time"
)

// packingRates are the loads at which added latency is measured.
var packingRates = []struct {
	perSecond float64
	target    addedTarget

	// These are multiples of --duration. The lowest rate needs longest to collect its samples. At 50 per second, a new
	// account needs about 35 seconds until its purchases go without permits, as they do from then on.
	warmUp, measured int
}{
	{1, addedTarget{p50: 15, p99: 50}, 1, 10},
	{50, addedTarget{p50: 15, p99: 50}, 4, 2},
	{400, addedTarget{p99: 150}, 1, 2},
}

// latency measures how much time Waybill adds to the carrier's own, from an order to its downloaded document.
func (r *run) latency() error {
	r.workload.announced = false
	return r.on(r.report.part, nil, func(s *stack) error {
		if err := s.serve(nil); err != nil {
			return err
		}
		return s.packAtEachRate(true)
	})
}

// dbosLatency measures the same for DBOS Transact. As with USPS, one request returns the label and its document.
func (r *run) dbosLatency() error {
	return r.on(r.report.part, nil, func(s *stack) error {
		if err := s.serveDBOS(); err != nil {
			return err
		}
		return s.packAtEachRate(false)
	})
}

func (s *stack) packAtEachRate(withTargets bool) error {
	p, err := s.packers("high")
	if err != nil {
		return err
	}
	duration := s.run.settings.Duration
	for _, rate := range packingRates {
		// This opens the connections, and lets the account reach the concurrency that the rate needs.
		if _, err := p.pack(paced(rate.perSecond, time.Duration(rate.warmUp)*duration)); err != nil {
			return err
		}
		finish, err := s.profile(fmt.Sprintf("rate-%.0f-", rate.perSecond))
		if err != nil {
			return err
		}
		parcels, err := p.pack(paced(rate.perSecond, time.Duration(rate.measured)*duration))
		if err := errors.Join(err, finish()); err != nil {
			return err
		}
		if !withTargets {
			rate.target = addedTarget{}
		}
		s.run.report.addLatency(fmt.Sprintf("%.0f per second", rate.perSecond), parcels, rate.target)
	}
	return nil
}
