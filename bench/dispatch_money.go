package main

import (
	"fmt"
	"time"

	"waybill/carrier/sim/simserver"
	"waybill/client"
	"waybill/internal/platform/loop"
)

// cheapest orders a batch whose cheaper choice is the account with a request limit.
func (r *run) cheapest() error {
	orders := sized(r, 100, 5)
	accounts := []simulatedAccount{{name: "dear", settings: keyedAccount}, {name: "cheap", settings: limitedAccount}}
	return r.inWarehouse("dispatch-cheapest", accounts, func(w *warehouse) error {
		order := groundOrder
		order.Service = "express"
		order.Failover = &client.Failover{Strategy: "cheapest", Alternatives: []client.Choice{{Carrier: "cheap", Service: "ground"}}}
		if err := w.orderBatches(orders, order); err != nil {
			return err
		}
		if err := w.awaitQuery("every order has finished", `SELECT NOT (`+w.books.open+`)`); err != nil {
			return err
		}
		dear, dearCents := w.carriers["dear"].charged()
		cheap, cheapCents := w.carriers["cheap"].charged()
		if dear+cheap != orders {
			return fmt.Errorf("the carriers charged for %d labels instead of %d", dear+cheap, orders)
		}
		arrivals, err := w.carriers["cheap"].arrivals()
		if err != nil {
			return err
		}
		r.report.add(
			figure{What: fmt.Sprintf("paid for %d orders with cheapest", orders), Value: float64(dearCents + cheapCents), Unit: "cents", AtMost: float64(orders * groundCents), Count: true},
			figure{What: "requests in the fullest 60 s, with quotes", Value: float64(fullestWindow(arrivals, time.Minute)), AtMost: requestsPerMinute, Count: true},
		)
		return nil
	})
}

// spendLimit orders a batch that costs 60 times the daily limit.
func (r *run) spendLimit() error {
	const limitCents = 5000
	accounts := []simulatedAccount{{name: "sim", settings: fmt.Sprintf("%s, daily_spend_limit_cents: %d", keyedAccount, limitCents)}}
	return r.inWarehouse("dispatch-limit", accounts, func(w *warehouse) error {
		_, cents, err := w.runaway(sized(r, 500, 30), limitCents/groundCents)
		if err != nil {
			return err
		}
		r.report.add(
			figure{What: fmt.Sprintf("spent with a daily limit of %d cents", limitCents), Value: float64(cents), Unit: "cents", AtLeast: limitCents - groundCents, Count: true},
			figure{What: "spent above the limit", Value: float64(max(cents-limitCents, 0)) / groundCents, Unit: "labels", AtMost: 1, Count: true},
		)
		return nil
	})
}

// unreadable orders a batch from an idle blind account that charges for every call and garbles every response.
func (r *run) unreadable() error {
	faults := simserver.Faults{Mode: simserver.Blind, Rules: []simserver.Rule{{Fault: simserver.Malformed}}}
	return r.inWarehouse("dispatch-unreadable", []simulatedAccount{{"sim", "class: blind", faults}}, func(w *warehouse) error {
		labels, _, err := w.runaway(sized(r, 300, 40), 1)
		if err == nil {
			r.report.add(figure{What: "charged when every response is unreadable", Value: float64(labels), Unit: "labels", AtMost: 20, Count: true})
		}
		return err
	})
}

// runaway sends a batch that Waybill should stop, and returns what it cost once the ledger has stopped growing.
// It first waits for the number of labels that must be bought in any case.
func (w *warehouse) runaway(orders, atLeast int) (labels int, cents int64, err error) {
	// This spans two trial purchases at an account that is down, so a slow leak keeps the loop going.
	quiet := sized(w.run, 12*time.Second, 2*dispatchLatency)
	if err := w.orderBatches(orders, groundOrder); err != nil {
		return 0, 0, err
	}
	if err := w.await(fmt.Sprintf("the carrier has charged for %d labels", atLeast), func() (bool, error) {
		labels, _ := w.carriers["sim"].charged()
		return labels >= atLeast, nil
	}); err != nil {
		return 0, 0, err
	}
	for before := -1; labels != before && labels <= orders; {
		before = labels
		if err := loop.Sleep(w.run.ctx, quiet); err != nil {
			return 0, 0, err
		}
		labels, cents = w.carriers["sim"].charged()
	}
	return labels, cents, nil
}
