package day

import (
	"errors"
	"net/http"
	"slices"
	"time"

	"waybill/internal/loop"
	"waybill/simulator"
	"waybill/test/day/record"
)

// connectorOrders orders all day from the account behind the example connector, whether that is running or not.
// Some orders have a deadline, a price limit or an alternative, and some are cancelled.
func connectorOrders(a *activity) error {
	c := a.carriers[acme]
	if c == nil {
		a.note("The programs under test have no kind http, so the connector was left out.")
		return nil
	}
	if err := c.inject(a.ctx, simulator.Rule{Fault: simulator.ResetAfterCharge, Probability: 0.04}); err != nil {
		return err
	}
	for i, at := range a.spread(scaled(60), 0.02, 0.95) {
		o := a.connectorParcel()
		switch i % 6 {
		case 1:
			o.Body.BuyBy = a.clock(at).Add(4 * time.Second)
		case 2:
			o.Body.MaxCost = 700
		case 3:
			o.Body.Failover.Alternatives = []record.Choice{{Carrier: courier, Service: "ground"}}
		}
		a.at(at, func() error {
			if err := a.place(o); err != nil || i%6 != 4 {
				return err
			}
			if err := loop.Sleep(a.ctx, time.Second); err != nil {
				return err
			}
			return a.cancel(o)
		})
	}
	return nil
}

// connectorParcel returns an order with only the options that the connector declares.
func (a *activity) connectorParcel() *record.Order {
	o := a.parcel(shop, acme)
	o.Body.Service = "usps_ground_advantage"
	for _, option := range []string{"insured_value", "saturday_delivery", "label_dpi"} {
		delete(o.Body.Shipment, option)
	}
	return o
}

// killConnector kills the connector four times during a wave. Each time, the carrier is holding at least one purchase,
// alternately after and before its charge.
func killConnector(a *activity) error {
	c := a.carriers[acme]
	if c == nil {
		return nil
	}
	times := a.spread(4, 0.1, 0.85)
	waves := slices.Collect(slices.Chunk(several(8*len(times), a.connectorParcel), 8))
	a.spawn(func() error {
		for i, at := range times {
			if err := loop.Sleep(a.ctx, time.Until(a.clock(at))); err != nil {
				return err
			}
			fault := []simulator.Fault{simulator.HangAfterCharge, simulator.HangBeforeCharge}[i%2]
			if err := a.killDuring(c, fault, waves[i]); err != nil {
				return err
			}
		}
		a.note("The connector was killed %d times, each time during a purchase.", len(times))
		return nil
	})
	return nil
}

// killDuring kills the connector while the fault holds two purchases, and starts it again two seconds later.
func (a *activity) killDuring(c *carrier, fault simulator.Fault, wave []*record.Order) error {
	// The incident begins here. If the account is still recovering from the previous kill, it sends the two purchases
	// one at a time, and their timeouts keep it down until shortly before this kill.
	began := time.Now()
	if err := c.inject(a.ctx, simulator.Rule{Fault: fault, Count: 2}); err != nil {
		return err
	}
	injected := time.Now()
	if err := a.placeBatches(wave); err != nil {
		return err
	}
	// The next two purchases draw the fault, so they have reached the carrier when three more labels are sold.
	// Purchases that were already in flight do not count, because they cannot have drawn it.
	if _, err := poll(a.ctx, 10*time.Millisecond, patience, func() (bool, error) {
		requests, err := readLines[record.Request](c.file("requests"))
		sales := slices.DeleteFunc(requests, func(r record.Request) bool {
			return r.Route != shipEnginePurchase || r.Status != http.StatusOK || r.At.Before(injected)
		})
		return len(sales) >= 3, err
	}); err != nil {
		return err
	}
	killed := time.Now()
	c.connector.Kill()
	// A request is logged when its connection closes.
	hit, err := poll(a.ctx, 20*time.Millisecond, 10*time.Second, func() (bool, error) {
		requests, err := readLines[record.Request](c.file("requests"))
		return slices.ContainsFunc(requests, func(r record.Request) bool { return r.Fault == string(fault) && r.Ended.After(killed) }), err
	})
	if err == nil && !hit {
		err = errors.New("the connector was killed while no purchase was in flight")
	}
	if err := errors.Join(err, c.remove(a.ctx, fault), loop.Sleep(a.ctx, 2*time.Second), c.startConnector(a.ctx)); err != nil {
		return err
	}
	a.record(func(*record.Day) {
		c.Incidents = append(c.Incidents, record.Incident{Name: "connector killed", From: began, To: time.Now()})
	})
	return nil
}
