package day

import (
	"errors"
	"slices"
	"time"

	"waybill/internal/loop"
	"waybill/simulator"
	"waybill/test/day/record"
)

// killWorker kills a worker during purchases that are charged but unanswered, so that it dies with
// leases and with reservations of the spend limit. Another worker starts a little later.
func killWorker(a *activity) error {
	const hanging = 3
	c := a.carriers[capped]
	first, orders, victim := a.cappedParcel(), several(hanging, a.cappedParcel), a.rand.IntN(len(a.workers))
	first.Waits = true
	a.at(0.1, func() error { return a.place(first) }) // It gives the dispatcher a price to reserve.
	a.at(a.between(0.43, 0.46), func() error {
		if err := c.inject(a.ctx, simulator.Rule{Fault: simulator.HangAfterCharge, Count: hanging}); err != nil {
			return err
		}
		if err := a.placeBatches(orders); err != nil {
			return err
		}
		if _, err := poll(a.ctx, 20*time.Millisecond, 10*time.Second, func() (bool, error) {
			ledger, err := readLines[record.Entry](c.file("ledger"))
			return len(ledger) > hanging, err
		}); err != nil {
			return err
		}
		// A request is logged when its connection closes. If none is, the other worker holds them all.
		for _, n := range []int{victim, 1 - victim} {
			a.workers[n].Kill()
			a.record(func(d *record.Day) { d.Kills = append(d.Kills, time.Now()) })
			hit, err := poll(a.ctx, 20*time.Millisecond, 300*time.Millisecond, func() (bool, error) {
				requests, err := readLines[record.Request](c.file("requests"))
				return slices.ContainsFunc(requests, func(r record.Request) bool { return r.Fault != "" }), err
			})
			if err == nil && hit {
				err = loop.Sleep(a.ctx, 3*time.Second)
			}
			if err := errors.Join(err, a.startWorker(a.ctx, n)); err != nil || hit {
				return err
			}
		}
		return nil
	})
	return nil
}
