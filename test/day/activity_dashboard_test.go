package day

import (
	"time"

	"waybill/internal/loop"
	"waybill/test/day/record"
)

// dashboard lists the pending intents every five seconds, as an operator's screen would.
func dashboard(a *activity) error {
	const interval = 5 * time.Second
	for time.Until(a.clock(1)) > interval {
		if err := loop.Sleep(a.ctx, interval); err != nil {
			return err
		}
		sample, err := a.sample(a.ctx, record.Pending)
		if err != nil {
			return err
		}
		a.record(func(d *record.Day) { d.Samples = append(d.Samples, sample) })
	}
	return nil
}
