package day

import (
	"cmp"
	"encoding/json/v2"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"time"

	"waybill/test/day/record"
)

// errInvalid means that the API refused an order as invalid, as an older release does for a newer field.
var errInvalid = errors.New("the order was refused as invalid")

// outcome is the part of a label, an intent or a problem that a caller keeps.
type outcome struct {
	IntentID   string `json:"intent_id"`
	TrackingNo string `json:"tracking_no"`
	Code       string `json:"code"`
}

// place sends one order.
func (a *activity) place(o *record.Order) error {
	headers := []string{"Idempotency-Key", o.Key()}
	if o.Waits {
		headers = append(headers, "Prefer", "wait=10")
	}
	o.Sent = time.Now()
	r := a.call(a.ctx, o.Caller, http.MethodPost, "/v1/labels", o.Body, headers...)
	if r.err != nil {
		return r.err
	}
	var out outcome
	if err := json.Unmarshal(r.body, &out); err != nil {
		return err
	}
	return a.acknowledge(o, time.Now(), r.status, out, r.body)
}

// placeBatches sends one caller's orders in consecutive batches.
func (a *activity) placeBatches(orders []*record.Order) error {
	const batchSize = 20
	for batch := range slices.Chunk(orders, batchSize) {
		var entries []map[string]any
		sent := time.Now()
		for _, o := range batch {
			o.Sent, entries = sent, append(entries, map[string]any{"idempotency_key": o.Key(), "order": o.Body})
		}
		var body struct {
			Results []struct {
				Status  int     `json:"status"`
				Label   outcome `json:"label"`
				Intent  outcome `json:"intent"`
				Problem outcome `json:"problem"`
			} `json:"results"`
		}
		r := a.call(a.ctx, batch[0].Caller, http.MethodPost, "/v1/labels/batch", map[string]any{"orders": entries})
		if err := r.decode(&body); err != nil {
			return err
		}
		now := time.Now()
		for i, result := range body.Results {
			var err error
			if result.Status == http.StatusServiceUnavailable {
				err = a.place(batch[i])
			} else {
				err = a.acknowledge(batch[i], now, result.Status, cmp.Or(result.Label, result.Intent, result.Problem), r.body)
			}
			if err != nil {
				return err
			}
		}
	}
	return nil
}

// acknowledge records an order if the response shows that it is stored.
func (a *activity) acknowledge(o *record.Order, at time.Time, status int, out outcome, body []byte) error {
	stored := []string{"request_in_progress", "purchase_in_doubt", "carrier_rejected", "carrier_unavailable"}
	switch {
	case out.Code == "invalid_request":
		return fmt.Errorf("%s: %w: %s", o.Key(), errInvalid, body)
	case status/100 != 2 && !slices.Contains(stored, out.Code):
		return fmt.Errorf("%s: status %d: %s", o.Key(), status, body)
	case out.IntentID == "":
		path := "/v1/intents?idempotency_key=" + o.Key()
		if err := a.call(a.ctx, o.Caller, http.MethodGet, path, nil).decode(&out); err != nil {
			return err
		}
	}
	o.Acknowledged, o.Intent.ID, o.Printed = at, out.IntentID, out.TrackingNo
	a.record(func(d *record.Day) { d.Orders = append(d.Orders, o) })
	return nil
}
