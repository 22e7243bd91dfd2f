package main

import (
	"errors"
	"fmt"
	"os"
	"time"

	"waybill/carrier/sim/simserver"
	"waybill/client"
)

// The setting of the dispatch parts.
const (
	dispatchWorkers   = 3
	requestsPerMinute = 300
	waveSize          = 5000

	// dispatchLatency has no spread, so that it can be subtracted from a packer's wait.
	dispatchLatency = time.Second

	// groundCents is the simulator's price of one kilogram by ground, its cheapest service.
	groundCents = 600
)

const keyedAccount = "class: keyed, lookup_lag: 1s, lookup_processing: 30s"

var limitedAccount = fmt.Sprintf("%s, requests_per_minute: %d", keyedAccount, requestsPerMinute)

// simulatedAccount is an entry of carriers.yaml, and the faults of its carrier.
type simulatedAccount struct {
	name, settings string
	faults         simserver.Faults
}

// warehouse is a stack with three workers and a simulator per account.
type warehouse struct {
	*stack

	carriers map[string]*simulator
	workers  []*program
	bulk     *client.Client
}

// inWarehouse measures something in a warehouse of its own.
func (r *run) inWarehouse(name string, accounts []simulatedAccount, measure func(*warehouse) error) error {
	return r.on(name, nil, func(s *stack) error {
		w := &warehouse{stack: s, carriers: map[string]*simulator{}}
		err := w.open(accounts)
		if err == nil {
			err = measure(w)
		}
		err = errors.Join(err, s.stopAll()) // Workers finish their calls before the carriers close.
		for _, sim := range w.carriers {
			err = errors.Join(err, sim.close())
		}
		return err
	})
}

func (w *warehouse) open(accounts []simulatedAccount) (err error) {
	config := fmt.Appendf(nil, "%s\ndefault_carrier: %s\ncarriers:\n", defaultShipFrom, accounts[0].name)
	for _, a := range accounts {
		a.faults.LatencyMS = int(dispatchLatency.Milliseconds())
		sim, err := startSimulator(w.dir, a.name, a.faults)
		if err != nil {
			return err
		}
		w.carriers[a.name] = sim
		config = fmt.Appendf(config, "  - {name: %s, kind: sim, base_url: %q, account: %[1]s-1, currency: USD, %[3]s}\n",
			a.name, sim.http.URL, a.settings)
	}
	if err := os.WriteFile(w.env["WAYBILL_CARRIERS"], config, 0o600); err != nil {
		return err
	}
	if err := w.startAPI(nil); err != nil {
		return err
	}
	for range dispatchWorkers {
		if err := w.startWorker(nil); err != nil {
			return err
		}
		w.workers = append(w.workers, w.worker)
	}
	w.bulk, err = client.New(client.Config{URL: w.api.URL, APIKey: w.key})
	return err
}

// groundOrder is an order at the first account that costs groundCents.
var groundOrder = client.LabelRequest{
	ParcelNo: 1, Service: "ground", WeightG: 1000,
	ShipTo: client.Address{Name: "Ada Byron", Street1: "1 Mill Lane", City: "Boise", State: "ID", PostalCode: "83702", Country: "US"},
}

// orderBatches sends n copies of an order, each with a new order id.
func (w *warehouse) orderBatches(n int, order client.LabelRequest) error {
	orders := make([]client.LabelRequest, n)
	for i := range orders {
		order.OrderID = w.orders.Add(1)
		orders[i] = order
	}
	for _, result := range w.bulk.OrderBatch(w.run.ctx, orders) {
		if result.Err != nil {
			return result.Err
		}
	}
	return nil
}

// awaitIntake waits until the workers have seen the backlog once. The few jobs that the dispatcher has
// just released do not count.
func (w *warehouse) awaitIntake() error {
	return w.awaitQuery("the workers have seen every order",
		`SELECT count(*) < 20 FROM river_job WHERE state = 'available' AND attempted_at IS NULL`)
}
