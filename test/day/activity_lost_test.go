package day

import (
	"waybill/simulator"
)

// lostResponses drops some responses all day. At the account without keys and lookups, it loses two
// after the sale and one before it, which only the invoice or an operator can resolve.
func lostResponses(a *activity) error {
	for _, fault := range []struct {
		account string
		rule    simulator.Rule
	}{
		{postal, simulator.Rule{Fault: simulator.ResetAfterCharge, Probability: 0.02}},
		{budget, simulator.Rule{Fault: simulator.ResetAfterCharge, Probability: 0.04}},
		{courier, simulator.Rule{Fault: simulator.ErrorAfterCharge, Probability: 0.05}},
		{freight, simulator.Rule{Fault: simulator.ResetAfterCharge, Count: 2}},
		{freight, simulator.Rule{Fault: simulator.ResetBeforeCharge, Count: 1}},
	} {
		if err := a.carriers[fault.account].inject(a.ctx, fault.rule); err != nil {
			return err
		}
	}
	for _, at := range a.spread(scaled(6), 0.05, 0.9) {
		o := a.parcel(shop, freight)
		a.at(at, func() error { return a.place(o) })
	}
	return nil
}
