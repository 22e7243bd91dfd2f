package main

import (
	"errors"
	"fmt"
	"net/http"
	"strings"
	"time"
)

// shopOrders times the read and the stop of a shop's order, and the check of a batch, with two lengths of history.
func (r *run) shopOrders() error {
	return r.withArchive(r.report.part+"-short", func(short *stack, shortEnv map[string]string) error {
		return r.withArchive(r.report.part+"-long", func(long *stack, longEnv map[string]string) error {
			rounds := sized(r, 20, 1)
			if err := errors.Join(short.stock(r.settings.History, rounds, shortEnv), long.stock(10*r.settings.History, rounds, longEnv)); err != nil {
				return err
			}
			took := map[*stack]map[string][]time.Duration{short: {}, long: {}}
			for round := range rounds {
				for _, s := range [][]*stack{{short, long}, {long, short}}[round%2] {
					if err := s.timeShopOrders(round, took[s]); err != nil {
						return err
					}
				}
			}
			for _, what := range []string{readOf(1), readOf(largeOrder), stopOf(1), stopOf(largeOrder), checkOfBatch} {
				median := percentile(took[long][what], 50)
				r.report.add(
					figure{What: what + ", median", Value: median, Unit: "ms"},
					figure{What: "  against a tenth of the history", Value: median / percentile(took[short][what], 50), AtMost: 1.25})
			}
			return nil
		})
	})
}

const (
	largeOrder, checkedOrders = 40, 500

	checkOfBatch = "check of 500 orders"
)

func readOf(parcels int) string { return fmt.Sprintf("read of a %d-parcel order", parcels) }
func stopOf(parcels int) string { return fmt.Sprintf("stop of a %d-parcel order", parcels) }

// stockedOrder returns the id of a round's order with a number of parcels. It lies above the orders of all loads.
func stockedOrder(round, parcels int) int64 { return int64(firstPastOrder/2 + 100*round + parcels) }

// stock adds a history of n orders, of which 2% are stopped, and buys the orders of each round. Each parcel has its own label, which is
// the dearest case. It then stops the worker, because the carrier's stand-in cannot void.
func (s *stack) stock(n int64, rounds int, env map[string]string) error {
	err := errors.Join(s.age(n, env), s.exec(`
		INSERT INTO order_stops (order_name, shop, caller_id, numeric_id, stopped, revision, changed_at)
		SELECT order_id::text, shop, caller_id, order_id, true, 2, created_at FROM archived_orders WHERE order_id % 40 = 0`))
	for round := 0; round < rounds && err == nil; round++ {
		for _, parcels := range []int{1, largeOrder} {
			err = errors.Join(err, s.expect(http.MethodPost, "/v1/labels/batch", batchOf(stockedOrder(round, parcels), parcels, false), `"status":201`, parcels))
		}
	}
	return errors.Join(err, s.stopWorker())
}

// timeShopOrders sends each request once, and adds its duration to took.
func (s *stack) timeShopOrders(round int, took map[string][]time.Duration) (err error) {
	timed := func(what, method, path, body, want string, count int) {
		began := time.Now()
		err = errors.Join(err, s.expect(method, path, body, want, count))
		took[what] = append(took[what], time.Since(began))
	}
	for _, parcels := range []int{1, largeOrder} {
		name := fmt.Sprint("?shop=&order_id=", stockedOrder(round, parcels))
		timed(readOf(parcels), http.MethodGet, "/v1/shop-order"+name, "", `"may_ship":true`, parcels)
		timed(stopOf(parcels), http.MethodPut, "/v1/shop-order/stop"+name, `{"on": true}`, `"reason":"stopped"`, parcels)
	}
	timed(checkOfBatch, http.MethodPost, "/v1/labels/batch", batchOf(s.orders.Add(checkedOrders), checkedOrders, true), `"status":200`, checkedOrders)
	return err
}

// expect sends a request to the API, and fails unless the response has a text a number of times.
func (s *stack) expect(method, path, body, want string, count int) error {
	header := http.Header{"Authorization": {"Bearer " + s.key}, "Content-Type": {"application/json"}, "Prefer": {"wait=30"}}
	status, response, err := fetch(s.run.ctx, http.DefaultClient, method, s.api.URL+path, header, []byte(body))
	if err == nil && strings.Count(string(response), want) != count {
		err = fmt.Errorf("%s %s: status %d, and not %d times %s: %.300s", method, path, status, count, want, response)
	}
	return err
}

// batchOf returns a batch that buys n parcels of one order, or that checks one parcel of each of the n orders up to id.
func batchOf(id int64, n int, check bool) string {
	orders := make([]string, n)
	for i := range orders {
		order, parcel := id, i+1
		if check {
			order, parcel = id-int64(i), 1
		}
		orders[i] = fmt.Sprintf(`{"idempotency_key": "label:%[1]d:%[2]d:v1", "order": {"order_id": %[1]d, "parcel_no": %[2]d, "service": "ground", "weight_g": %[3]d,
			"ship_to": {"name": "Customer %[1]d", "street1": "2 Low St", "city": "Reno", "state": "NV", "postal_code": "89501", "country": "US"}}}`, order, parcel, 500+i)
	}
	return fmt.Sprintf(`{"validate_only": %t, "orders": [%s]}`, check, strings.Join(orders, ","))
}
