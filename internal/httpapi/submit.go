package httpapi

import (
	"context"
	"fmt"
	"net/http"
	"strconv"
	"time"

	"go.uber.org/zap"

	"waybill/internal/order"
	"waybill/outbox"
)

// submit is POST /v1/labels: it orders one label, once, however often it is called.
func (a *api) submit(w http.ResponseWriter, r *request) error {
	if err := a.limits.take(r.caller.ID); err != nil {
		return err
	}
	if a.outbox.Full(r.caller.ID) {
		return outbox.ErrOverloaded // Shed load before reading the body.
	}
	key, err := idempotencyKey(r.Header, "this order, e.g. label:918273:1:v1")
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
		result, err = a.orders.Refuse(r.Context(), req, err)
	} else {
		result, err = a.orders.Submit(r.Context(), req)
	}
	if err != nil {
		return err
	}
	return a.respond(w, r, result)
}

// respond waits for an unfinished order if the client asked to, then writes the response.
func (a *api) respond(w http.ResponseWriter, r *request, result order.Result) error {
	r.intent = result.IntentID
	replayed := result.Kind != outbox.Accepted
	if wait, ok := preferredWait(r.Header); ok && a.waiting.take() {
		defer a.waiting.leave()
		w.Header().Set("Preference-Applied", "wait="+strconv.Itoa(wait))
		switch result.Kind {
		case outbox.Accepted, outbox.InProgress, outbox.Doubtful:
			result.Answer = a.wait(r.Context(), wait, result.Answer)
		case outbox.Final, outbox.KeyReused, outbox.ParcelLabelled, outbox.NoSuchKey:
		}
	}
	if err := r.Context().Err(); err != nil {
		return fmt.Errorf("client is gone: %w", err)
	}
	return writeResult(w, result, replayed)
}

// wait returns the intent's outcome within n seconds. After a timeout, a shutdown or an error it
// returns answer unchanged, because the order is stored in any case.
func (a *api) wait(ctx context.Context, n int, answer outbox.Answer) outbox.Answer {
	if n == 0 {
		return answer
	}
	waiting, cancel := context.WithTimeout(ctx, time.Duration(n)*time.Second)
	defer cancel()
	defer context.AfterFunc(a.stopping, cancel)()
	later, err := a.outbox.Wait(waiting, answer)
	switch {
	case err != nil && waiting.Err() == nil:
		a.logger.Warn("wait ended early", zap.Stringer("intent_id", answer.IntentID), zap.Error(err))
		return answer
	case err != nil, later.Kind == outbox.InProgress:
		return answer
	}
	return later
}

const keyHeader = "Idempotency-Key"

// idempotencyKey reads the key header. subject tells a client that omits it what the key identifies.
func idempotencyKey(h http.Header, subject string) (string, error) {
	return order.ParseKey(h.Values(keyHeader), "Send the idempotency key that identifies "+subject+
		", and the same one with every retry.")
}
