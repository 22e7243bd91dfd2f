package day

import (
	"errors"

	"waybill/test/day/record"
)

// backfill states priorities: a batch that can wait for all others, and an urgent one that nobody waits for.
func backfill(a *activity) error {
	for _, batch := range []struct {
		priority string
		at       float64
		size     int
	}{{record.Low, 0.04, 8}, {record.High, 0.7, 5}} {
		orders := a.parcelsFor(scaled(batch.size), marketplace, postal)
		for _, o := range orders {
			o.Body.Priority = batch.priority
		}
		a.at(batch.at, func() error {
			err := a.placeBatches(orders)
			if errors.Is(err, errInvalid) {
				a.note("The API refused orders with priority %s", batch.priority)
				return nil
			}
			return err
		})
	}
	return nil
}
