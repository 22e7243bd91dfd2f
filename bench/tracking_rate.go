package main

import (
	"errors"
	"fmt"
	"time"

	"waybill/internal/loop"
)

// trackingRate measures how fast one account is tracked at a carrier that takes one parcel per request. The account buys
// its labels through the adapter for USPS, and then changes to that for ShipEngine.
func (r *run) trackingRate() error {
	const budget = 1_000_000
	r.workload.announced = false
	return r.on(r.report.part, nil, func(s *stack) error {
		if err := s.serve(nil); err != nil {
			return err
		}
		if err := s.fillTransit(sized[int64](r, 20_000, 1400)); err != nil {
			return err
		}
		s.forget(s.api)
		r.workload.account = `id: sim, kind: shipengine, class: lookup, account: "1000405525", secret_env: CARRIER_SECRET, options: {carrier_id: se-1}`
		if err := errors.Join(s.api.stop(), s.restartTracking(budget, 0)); err != nil {
			return err
		}
		const checked = `SELECT count(*) FROM label_tracking WHERE checked_at > now() - interval '1 hour'`
		began := time.Now()
		if err := errors.Join(s.awaitQuery("a parcel is checked", `SELECT (`+checked+`) > 0`), loop.Sleep(r.ctx, r.settings.Duration/2)); err != nil {
			return err
		}
		var n float64
		if err := s.db.QueryRow(r.ctx, checked).Scan(&n); err != nil {
			return fmt.Errorf("counting the checked parcels: %w", err)
		}
		r.report.add(figure{What: "parcels checked, one per request", Value: n / time.Since(began).Seconds(), Unit: "/s", AtLeast: 25})
		return nil
	})
}
