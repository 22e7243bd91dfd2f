package day

import (
	"context"
	"encoding/json/v2"
	"maps"
	"net/http"
	"net/http/httptest"
	"slices"
	"sync"
	"time"

	"waybill/test/day/promise"
	"waybill/test/day/record"
)

// receiver is the callers' webhook endpoint.
type receiver struct {
	mu       sync.Mutex
	received map[string][]string // Event types by intent.
}

// subscribe starts the receiver, and gives it the events of every caller that orders.
func (w *warehouse) subscribe(ctx context.Context) error {
	w.receiver.received = map[string][]string{}
	server := httptest.NewServer(&w.receiver)
	w.t.Cleanup(server.Close)
	for _, caller := range []string{shop, marketplace, station} {
		if _, err := w.build.Run(ctx, "api", "webhooks", "create", "--caller", caller, "--url", server.URL); err != nil {
			return err
		}
	}
	return nil
}

func (r *receiver) ServeHTTP(w http.ResponseWriter, req *http.Request) {
	var event struct {
		Type string `json:"type"`
		Data struct {
			IntentID string `json:"intent_id"`
		} `json:"data"`
	}
	if err := json.UnmarshalRead(req.Body, &event); err != nil {
		w.WriteHeader(http.StatusBadRequest)
		return
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	r.received[event.Data.IntentID] = append(r.received[event.Data.IntentID], event.Type)
}

// readEvents waits for the events of the recorded orders, and records what has arrived. A killed worker keeps its
// events for a minute.
func (w *warehouse) readEvents(ctx context.Context) error {
	_, err := poll(ctx, 200*time.Millisecond, patience, func() (bool, error) {
		w.receiver.mu.Lock()
		defer w.receiver.mu.Unlock()
		w.day.Received = maps.Clone(w.receiver.received)
		return !slices.ContainsFunc(w.day.Orders, func(o *record.Order) bool { return len(promise.MissingEvents(w.day, o)) > 0 }), nil
	})
	return err
}
