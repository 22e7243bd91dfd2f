package main

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"waybill/internal/platform/loop"
	"waybill/test/load"
)

// packerRates are the orders per second of three packing stations. They differ, so orders sometimes coincide.
var packerRates = []float64{.31, .37, .43}

// wave has packers wait for single labels while another caller's wave arrives and uses up the request limit.
func (r *run) wave() error {
	return r.inWarehouse("dispatch-wave", []simulatedAccount{{name: "sim", settings: limitedAccount}}, func(w *warehouse) error {
		key, err := w.createKey("packing")
		if err != nil {
			return err
		}
		packers, err := w.load()
		if err != nil {
			return err
		}
		packers.Wait = 30 * time.Second
		var stations []load.Source
		for _, rate := range packerRates {
			stations = append(stations, load.Source{Key: key, PerSecond: rate})
		}
		ordered := make(chan error, 1)
		go func() { ordered <- w.orderBatches(sized(r, waveSize, 350), groundOrder) }()
		shots, began, err := packers.Open(r.ctx, r.settings.Wave, stations...)
		if err := errors.Join(err, <-ordered); err != nil {
			return err
		}
		// The carrier logs a request when it ends.
		if err := loop.Sleep(w.run.ctx, r.settings.Wave+2*dispatchLatency-time.Since(began)); err != nil {
			return err
		}
		arrivals, err := w.carriers["sim"].arrivals()
		if err != nil {
			return err
		}
		sent, _ := slices.BinarySearchFunc(arrivals, began.Add(r.settings.Wave), time.Time.Compare)
		a, latency := summarise(shots), float64(dispatchLatency.Milliseconds())
		r.report.add(
			figure{What: fmt.Sprintf("packers who got their label, share of %d", a.all()), Value: float64(a.created) / float64(a.all()), AtLeast: 1, Count: true},
			figure{What: "packer's wait beyond the carrier's latency, p50", Value: ms(a.took, 50) - latency, Unit: "ms"},
			figure{What: "packer's wait beyond the carrier's latency, p99", Value: ms(a.took, 99) - latency, Unit: "ms", AtMost: 1000},
			figure{What: "packer's wait beyond the carrier's latency, maximum", Value: ms(a.took, 100) - latency, Unit: "ms"},
			figure{What: "allowed rate used", Value: 100 * float64(sent) / (requestsPerMinute * r.settings.Wave.Minutes()), Unit: "%", AtLeast: 95},
			figure{What: "requests in the fullest 60 s", Value: float64(fullestWindow(arrivals, time.Minute)), AtMost: requestsPerMinute, Count: true},
		)
		return nil
	})
}
