package day

import (
	"errors"
	"time"
)

// deadlines join the end of the shop's wave. Most pass before the order's turn, and the rest are generous.
func deadlines(a *activity) error {
	for i, at := range a.spread(scaled(10), 0.08, 0.5) {
		o, allowed := a.parcel(shop, postal), time.Duration(a.between(5, 8)*float64(time.Second))
		if i%4 == 3 {
			allowed = time.Hour
		}
		a.at(at, func() error {
			o.Body.BuyBy = time.Now().Add(allowed).UTC().Truncate(time.Millisecond)
			err := a.place(o)
			if errors.Is(err, errInvalid) && time.Now().After(o.Body.BuyBy) {
				return nil // The machine stalled, and the deadline passed before the order arrived.
			}
			return err
		})
	}
	return nil
}
