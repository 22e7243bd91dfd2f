package httpapi

import (
	"fmt"
	"net/http"
	"strconv"
	"strings"
	"time"

	"waybill/order"
	"waybill/outbox/accept"
	"waybill/outbox/problem"
)

// submit is POST /v1/labels: it orders one label, once, however often it is called.
func (a *api) submit(w http.ResponseWriter, r *request) error {
	if err := a.core.AdmitOrder(r.caller.ID); err != nil {
		return err
	}
	if err := refuseCheckInQuery(r); err != nil {
		return err
	}
	key, err := idempotencyKey(r.Header, "this order, e.g. label:example/918273:1:v1")
	if err != nil {
		return err
	}
	if err := checkMediaType(r.Header); err != nil {
		return err
	}
	wait, _ := preferredWait(r.Header)
	req := order.Request{CallerID: r.caller.ID, RequestID: r.id, Key: key, Awaited: wait > 0}
	var result order.Result
	if req.Body, err = a.readBody(w, r, order.MaxBody); err != nil {
		result, err = a.core.Orders.Refuse(r.Context(), req, err)
	} else {
		result, err = a.core.Orders.Submit(r.Context(), req)
	}
	r.memory.Release()
	if err != nil {
		return err
	}
	return a.respond(w, r, result)
}

// refuseCheckInQuery refuses validate_only, in any spelling, as a query parameter. Orders ignore their query, so the label would be bought.
func refuseCheckInQuery(r *request) error {
	if strings.Contains(strings.ToLower(r.URL.RawQuery), "validate") {
		return problem.Refuse(problem.InvalidRequest, `Send "validate_only": true in the body, and not in the query. Nothing was stored.`)
	}
	return nil
}

// respond waits for an unfinished order if the client asked to, then writes the response.
func (a *api) respond(w http.ResponseWriter, r *request, result order.Result) error {
	r.intent = result.IntentID
	replayed := result.Kind != accept.Accepted
	if wait, ok := preferredWait(r.Header); ok && result.Check == nil && a.core.Waiting.Take() {
		defer a.core.Waiting.Leave()
		w.Header().Set("Preference-Applied", "wait="+strconv.Itoa(wait))
		if result.Unfinished() {
			result.Answer = a.core.Wait(r.Context(), time.Duration(wait)*time.Second, result.Answer)
		}
	}
	if err := r.Context().Err(); err != nil {
		return fmt.Errorf("client is gone: %w", err)
	}
	return writeResult(w, result, replayed)
}

const keyHeader = "Idempotency-Key"

// idempotencyKey reads the key header. subject tells a client that omits it what the key identifies.
func idempotencyKey(h http.Header, subject string) (string, error) {
	return order.ParseKey(h.Values(keyHeader), "Send the idempotency key that identifies "+subject+
		", and the same one with every retry.")
}
