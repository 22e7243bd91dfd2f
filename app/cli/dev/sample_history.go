package dev

import (
	"context"
	"encoding/json/v2"
	"fmt"
	"math"
	"net/http"
	"time"

	"golang.org/x/sync/errgroup"
)

const firstHistoryOrder = 40_001

// historyTimes returns the times of a small warehouse's orders in the 30 days before now, oldest first. They peak at noon in
// Nevada, and weekends are quieter. The last leaves enough time for its label to be corrected and printed.
func historyTimes(now time.Time) (times []time.Time) {
	now = now.In(time.FixedZone("PST", -8*60*60))
	var due float64
	for at := now.AddDate(0, 0, -30); now.Sub(at) > 10*time.Minute; at = at.Add(time.Minute) {
		perHour := 0.2 + (2+float64(at.YearDay()*7%11)/10)*math.Pow(math.Sin(float64(at.Hour())*math.Pi/24), 4)
		if at.Weekday() == time.Saturday || at.Weekday() == time.Sunday {
			perHour *= 0.6
		}
		if due += perHour / 60; due >= 1 {
			times, due = append(times, at), due-1
		}
	}
	return times
}

// shipHistory buys the everyday orders that fill the overview's charts. They use UPS, which needs no manifests for past days.
func (s *sample) shipHistory(ctx context.Context) (err error) {
	times := historyTimes(s.now)
	orders, buying := errgroup.WithContext(ctx)
	orders.SetLimit(32)
	for i := range times {
		orders.Go(func() error { return s.shipEveryday(buying, firstHistoryOrder+i) })
	}
	if err := orders.Wait(); err != nil {
		return err
	}
	s.history, err = s.move(ctx, firstHistoryOrder, times)
	return err
}

// shipEveryday buys an order's label. About 3% of the addresses are refused first, and corrected in a second version.
func (s *sample) shipEveryday(ctx context.Context, id int) error {
	order := boxed(fields{"order_id": id, "parcel_no": 1, "carrier": "ups", "service": "03", "label_format": "zpl", "weight_g": 300 + id*731%9000})
	if id%7 == 0 {
		order["service"] = "02"
	}
	if id%53 == 0 || id%71 == 0 {
		wrong := customer(id)
		wrong["street1"], order["ship_to"] = "Undeliverable Street", wrong
		if err := s.awaitStatus(ctx, fmt.Sprint("sample:refused:", id), order, http.StatusUnprocessableEntity); err != nil {
			return err
		}
		order["label_version"] = 2
	}
	order["ship_to"] = customer(id)
	return s.awaitStatus(ctx, fmt.Sprint("sample:", id), order, http.StatusCreated)
}

// awaitStatus repeats an order until it has the expected result.
func (s *sample) awaitStatus(ctx context.Context, key string, order fields, status int) error {
	body, err := json.Marshal(order)
	if err != nil {
		return err
	}
	return await(ctx, "order "+key+" has finished", func(ctx context.Context) (bool, error) {
		a, err := s.client.submit(ctx, key, string(body), 20)
		if err == nil && a.status != status && a.status != http.StatusAccepted && a.header.Get("Retry-After") == "" {
			err = fmt.Errorf("order %s: status %d: %s", key, a.status, a.body)
		}
		return a.status == status, err
	})
}
