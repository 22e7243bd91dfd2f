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
			if err := errors.Join(short.ageWithStops(r.settings.History, shortEnv), long.ageWithStops(10*r.settings.History, longEnv)); err != nil {
				return err
			}
			took := map[*stack]map[string][]time.Duration{short: {}, long: {}}
			for range sized(r, 21, 1) {
				if err := errors.Join(short.timeShopOrders(took[short]), long.timeShopOrders(took[long])); err != nil {
					return err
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

// ageWithStops adds a history of n orders, of which 2% are stopped.
func (s *stack) ageWithStops(n int64, env map[string]string) error {
	if err := s.age(n, env); err != nil {
		return err
	}
	return s.exec(`
		INSERT INTO order_stops (order_name, shop, caller_id, numeric_id, stopped, revision, changed_at)
		SELECT order_id::text, shop, caller_id, order_id, true, 2, created_at FROM archived_orders WHERE order_id % 40 = 0`, `ANALYZE order_stops`)
}

// timeShopOrders sends each request once, and adds its duration to took. Each parcel has its own label, which is the dearest case.
func (s *stack) timeShopOrders(took map[string][]time.Duration) error {
	timed := func(what, method, path, body, want string, count int) error {
		header := http.Header{"Authorization": {"Bearer " + s.key}, "Content-Type": {"application/json"}, "Prefer": {"wait=30"}}
		began := time.Now()
		status, response, err := fetch(s.run.ctx, http.DefaultClient, method, s.api.URL+path, header, []byte(body))
		took[what] = append(took[what], time.Since(began))
		if err == nil && strings.Count(string(response), want) != count {
			err = fmt.Errorf("%s: status %d, and not %d times %s: %.300s", what, status, count, want, response)
		}
		return err
	}
	for _, parcels := range []int{1, largeOrder} {
		id := s.orders.Add(1)
		name := fmt.Sprint("?shop=&order_id=", id)
		if err := errors.Join(
			timed("purchase", http.MethodPost, "/v1/labels/batch", batchOf(id, parcels, false), `"status":201`, parcels),
			timed(readOf(parcels), http.MethodGet, "/v1/shop-order"+name, "", `"may_ship":true`, parcels),
			timed(stopOf(parcels), http.MethodPut, "/v1/shop-order/stop"+name, `{"on": true}`, `"reason":"stopped"`, parcels),
		); err != nil {
			return err
		}
	}
	return timed(checkOfBatch, http.MethodPost, "/v1/labels/batch", batchOf(s.orders.Add(checkedOrders), checkedOrders, true), `"status":200`, checkedOrders)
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
