package httpapi

import (
	"context"
	"encoding/json/jsontext"
	"net/http"
	"strconv"
	"sync"
	"time"

	"waybill/internal/order"
	"waybill/outbox"
)

const (
	batchPath = labelsPath + "/batch"

	// batchOrderRoute labels the log line and request count of each order in a batch.
	batchOrderRoute = "POST " + batchPath + " (order)"

	// batchStoreTimeout bounds storing a batch, so that the response fits into answerTimeout.
	batchStoreTimeout = 15 * time.Second
)

// batchResponse has one result per order, in request order.
type batchResponse struct {
	Results []batchResult `json:"results"`
}

// batchResult is the response that POST /v1/labels would give for one order.
type batchResult struct {
	Key        string         `json:"idempotency_key,omitzero"`
	Status     int            `json:"status"`
	Replayed   bool           `json:"replayed,omitzero"`
	RetryAfter int            `json:"retry_after,omitzero"`
	Label      jsontext.Value `json:"label,omitzero"`
	Intent     jsontext.Value `json:"intent,omitzero"`
	Problem    jsontext.Value `json:"problem,omitzero"`

	waited string // the Preference-Applied header
}

// submitBatch is POST /v1/labels/batch. Every order takes the same path as a single one.
func (a *api) submitBatch(w http.ResponseWriter, r *request) error {
	started := a.now()
	// This pays for the first order, and spares parsing the batch of a caller above its limit.
	if err := a.limits.take(r.caller.ID); err != nil {
		return err
	}
	if a.outbox.Full(r.caller.ID) {
		return outbox.ErrOverloaded
	}
	body, err := a.readJSON(w, r, order.MaxBatchBody)
	if err != nil {
		return err
	}
	items, err := order.DecodeBatch(body)
	if err != nil {
		return err
	}
	for _, item := range items[1:] {
		if err := a.limits.take(r.caller.ID); err != nil {
			item.Err = err
		}
	}
	ctx, cancel := context.WithTimeout(r.Context(), batchStoreTimeout)
	defer cancel()
	a.orders.SubmitBatch(ctx, r.caller.ID, r.id, items)

	results := make([]batchResult, len(items))
	var waiting sync.WaitGroup
	for i, item := range items {
		waiting.Go(func() { results[i] = a.batchResult(*r, item, started) })
	}
	waiting.Wait()
	for _, result := range results {
		if result.waited != "" {
			w.Header().Set("Preference-Applied", result.waited)
		}
	}
	return writeJSON(w, http.StatusOK, batchResponse{results})
}

// batchResult waits for one order if the caller asked to, then renders, counts and logs its response.
func (a *api) batchResult(r request, item *order.Item, started time.Time) batchResult {
	w := &bufferedResponse{header: http.Header{}}
	err := item.Err
	if err == nil {
		err = a.guarded(func(w http.ResponseWriter, r *request) error {
			return a.respond(w, r, item.Result)
		}, w, &r)
	}
	a.finish(batchOrderRoute, &response{ResponseWriter: w, status: w.status}, &r, err, started)

	result := batchResult{
		Key: item.Key, Status: w.status,
		Replayed: w.header.Get("Idempotent-Replayed") != "", waited: w.header.Get("Preference-Applied"),
	}
	result.RetryAfter, _ = strconv.Atoi(w.header.Get("Retry-After"))
	switch w.status {
	case http.StatusCreated:
		result.Label = w.body
	case http.StatusAccepted:
		result.Intent = w.body
	default:
		result.Problem = w.body
	}
	return result
}

// bufferedResponse collects the response to one order.
type bufferedResponse struct {
	header http.Header
	status int
	body   []byte
}

func (w *bufferedResponse) Header() http.Header    { return w.header }
func (w *bufferedResponse) WriteHeader(status int) { w.status = status }

func (w *bufferedResponse) Write(b []byte) (int, error) {
	w.body = append(w.body, b...)
	return len(b), nil
}
