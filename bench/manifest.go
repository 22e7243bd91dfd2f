package main

import (
	"encoding/json/v2"
	"errors"
	"fmt"
	"net/http"
	"time"

	"waybill/outbox/shippable"
)

// manifestRequest returns a request for the manifest of the first label's ship date. Depending on the day and the hour, that
// date is later than the purchase, or than the date in the order.
func (s *stack) manifestRequest() (request []byte, err error) {
	if err := s.db.QueryRow(s.run.ctx, `
		SELECT json_build_object('ship_date', `+shippable.ShipDate+`)
		FROM labels AS l JOIN label_intents AS i USING (intent_id)
		ORDER BY l.label_id LIMIT 1`).Scan(&request); err != nil {
		return nil, fmt.Errorf("reading the first ship date: %w", err)
	}
	return request, nil
}

// manifest buys 40,000 labels, which is the most that one manifest takes, and times the request that creates their manifest.
// No worker sends it, because that time depends on the carrier.
func (r *run) manifest() error {
	r.workload.announced = false
	return r.on(r.report.part, nil, func(s *stack) error {
		if err := s.serve(nil); err != nil {
			return err
		}
		s.rate = averageRate
		if _, err := s.burst(sized(r, 100*time.Second, 100*time.Millisecond)); err != nil {
			return err
		}
		request, err := s.manifestRequest()
		if err := errors.Join(err, s.stopAll(), s.startAPI(nil)); err != nil {
			return err
		}
		header := http.Header{"Authorization": {"Bearer " + s.key}, "Content-Type": {"application/json"}, "Idempotency-Key": {"end-of-day"}}
		began := time.Now()
		status, body, err := fetch(r.ctx, http.DefaultClient, http.MethodPost, s.api.URL+"/v1/manifests", header, request)
		took := time.Since(began)
		var created struct {
			Labels int `json:"label_count"`
		}
		if err != nil || json.Unmarshal(body, &created) != nil || created.Labels == 0 {
			return errors.Join(err, fmt.Errorf("creating a manifest returned status %d: %.200q", status, body))
		}
		memory, err := s.memory()
		r.report.add(
			figure{What: fmt.Sprintf("creating a manifest of %d labels", created.Labels), Value: took.Seconds(), Unit: "s", Below: 10},
			figure{What: "peak resident memory: API", Value: float64(memory["api"]) / 1e6, Unit: "MB", Below: 256},
		)
		return err
	})
}
