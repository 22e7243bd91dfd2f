package httpapi

import (
	"encoding/json/jsontext"
	"errors"
	"net/http"
	"strconv"
	"sync"
	"time"

	"waybill/app/apicore"
	"waybill/order"
	"waybill/outbox/problem"
)

const (
	batchPath = labelsPath + "/batch"

	// batchOrderRoute labels the log line and request count of each order in a batch.
	batchOrderRoute = "POST " + batchPath + " (order)"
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
	Check      jsontext.Value `json:"check,omitzero"`
	Problem    jsontext.Value `json:"problem,omitzero"`

	waited string // the Preference-Applied header
}

// submitBatch is POST /v1/labels/batch. Every order takes the same path as a single one.
func (a *api) submitBatch(w http.ResponseWriter, r *request) error {
	started := a.core.Now()
	// This pays for the first order, and spares parsing the batch of a caller above its limit.
	if err := a.core.AdmitOrder(r.caller.ID); err != nil {
		return err
	}
	if err := refuseCheckInQuery(r); err != nil {
		return err
	}
	body, err := a.readJSON(w, r, order.MaxBatchBody)
	if err != nil {
		return err
	}
	batch, err := order.DecodeBatch(body)
	if err != nil {
		return err
	}
	a.core.SubmitBatch(r.Context(), r.caller.ID, r.id, batch)
	r.memory.Release()

	results := make([]batchResult, len(batch.Items))
	var waiting sync.WaitGroup
	for i, item := range batch.Items {
		waiting.Go(func() { results[i] = a.batchResult(*r, item, started) })
	}
	waiting.Wait()
	for _, result := range results {
		if result.waited != "" {
			w.Header().Set("Preference-Applied", result.waited)
		}
	}
	if seconds := batchRetryAfter(batch.Items, results); seconds > 0 {
		w.Header().Set("Retry-After", strconv.Itoa(seconds))
	}
	return writeJSON(w, http.StatusOK, batchResponse{results})
}

// batchRetryAfter returns the seconds until a batch should be repeated, or 0 if it is final. A version conflict is out of date if the
// previous version was in the same batch, and has finished during the wait. The repeat has no unfinished order, so it is final.
func batchRetryAfter(items []*order.Item, results []batchResult) (seconds int) {
	var conflict, unfinished bool
	for i, item := range items {
		refused, _ := errors.AsType[*problem.Error](item.Err)
		conflict = conflict || refused != nil && refused.Document.Code == problem.LabelVersionConflict
		unfinished = unfinished || item.Result.Unfinished()
		seconds = max(seconds, results[i].RetryAfter)
	}
	if conflict && unfinished {
		return max(seconds, int(retryInProgress.Seconds()))
	}
	return seconds
}

// batchResult waits for one order if the caller asked to, then renders, counts and logs its response.
func (a *api) batchResult(r request, item *order.Item, started time.Time) batchResult {
	w := &bufferedResponse{header: http.Header{}}
	err := item.Err
	if err == nil {
		err = apicore.Guard(func() error { return a.respond(w, &r, item.Result) })
	}
	a.finish(batchOrderRoute, &response{ResponseWriter: w, status: w.status}, &r, err, started)

	result := batchResult{
		Key: item.Key, Status: w.status,
		Replayed: w.header.Get("Idempotent-Replayed") != "", waited: w.header.Get("Preference-Applied"),
	}
	result.RetryAfter, _ = strconv.Atoi(w.header.Get("Retry-After"))
	switch w.status {
	case http.StatusOK:
		result.Check = w.body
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
