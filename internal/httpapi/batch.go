package httpapi

import (
	"context"
	"encoding/json/jsontext"
	"net/http"
	"strconv"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"

	"waybill/outbox"
)

const (
	batchPath = labelsPath + "/batch"

	// batchOrderRoute labels the log line and request count of each order in a batch.
	batchOrderRoute = "POST " + batchPath + " (order)"

	// batchConcurrency fills a group commit and leaves admission capacity for other requests.
	batchConcurrency = 100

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
	orders, err := a.readBatch(w, r)
	if err != nil {
		return err
	}
	for _, order := range orders[1:] {
		if err := a.limits.take(r.caller.ID); err != nil {
			order.err = err
		}
	}
	a.placeAll(r, orders)

	results := make([]batchResult, len(orders))
	var waiting sync.WaitGroup
	for i, order := range orders {
		waiting.Go(func() { results[i] = a.batchResult(*r, order, started) })
	}
	waiting.Wait()
	for _, result := range results {
		if result.waited != "" {
			w.Header().Set("Preference-Applied", result.waited)
		}
	}
	return writeJSON(w, http.StatusOK, batchResponse{results})
}

// placeAll places the orders concurrently. Orders that share a key run in sequence, so the first wins.
func (a *api) placeAll(batch *request, orders []*batchOrder) {
	ctx, cancel := context.WithTimeout(batch.Context(), batchStoreTimeout)
	defer cancel()
	r := *batch
	r.Request = batch.WithContext(ctx)

	byKey := make(map[string][]*batchOrder, len(orders))
	for _, order := range orders {
		if order.err == nil {
			byKey[order.key] = append(byKey[order.key], order)
		}
	}
	var group errgroup.Group
	group.SetLimit(batchConcurrency)
	for _, sameKey := range byKey {
		group.Go(func() error {
			for _, order := range sameKey {
				order.err = a.guarded(func(_ http.ResponseWriter, r *request) (err error) {
					order.placed, err = a.place(r, order.key, order.body)
					return err
				}, nil, &r)
			}
			return nil
		})
	}
	_ = group.Wait() // Errors are kept per order.
}

// batchResult waits for one order if the caller asked to, then renders, counts and logs its response.
func (a *api) batchResult(r request, order *batchOrder, started time.Time) batchResult {
	w := &bufferedResponse{header: http.Header{}}
	err := order.err
	if err == nil {
		err = a.guarded(func(w http.ResponseWriter, r *request) error {
			return a.answer(w, r, order.placed.submission, order.placed.answer)
		}, w, &r)
	}
	a.finish(batchOrderRoute, &response{ResponseWriter: w, status: w.status}, &r, err, started)

	result := batchResult{
		Key: order.key, Status: w.status,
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
