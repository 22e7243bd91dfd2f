package httpapi

import (
	"encoding/json/v2"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"uuid"

	"waybill/app/apicore"
	"waybill/order"
	"waybill/outbox/machine"
	"waybill/outbox/problem"
	"waybill/outbox/query"
)

// intent is GET /v1/intents/{intent_id}.
func (a *api) intent(w http.ResponseWriter, r *request, id uuid.UUID) error {
	found, err := a.outbox.Intent(r.Context(), r.caller.ID, id)
	if err != nil {
		return fmt.Errorf("reading label intent %s: %w", id, err)
	}
	return a.writeIntent(w, r, found, apicore.NewIntentBody(found), apicore.NewEventBody)
}

// storedOrder is GET /v1/intents/{intent_id}/order. It shows addresses, so it has no callers=all.
func (a *api) storedOrder(w http.ResponseWriter, r *request, id uuid.UUID) error {
	r.intent = id
	stored, err := a.core.Orders.Stored(r.Context(), r.caller.ID, id)
	if err != nil {
		return err
	}
	return writeJSON(w, http.StatusOK, stored)
}

// cancel is DELETE /v1/intents/{intent_id}. It responds with 202 while a carrier call is unresolved.
func (a *api) cancel(w http.ResponseWriter, r *request, id uuid.UUID) error {
	r.intent = id
	intent, err := a.core.Orders.Cancel(r.audited(), query.Scope{CallerID: r.caller.ID}, id, r.caller.ID)
	if err != nil {
		return fmt.Errorf("cancelling label intent %s: %w", id, err)
	}
	status := http.StatusOK
	if intent.FinishedAt == nil {
		status = http.StatusAccepted
	}
	return writeJSON(w, status, apicore.NewIntentBody(intent))
}

// intentByKey is GET /v1/intents?idempotency_key=…, for a client that lost every answer.
func (a *api) intentByKey(w http.ResponseWriter, r *request) error {
	given := r.URL.Query()
	ifMissing := "Send idempotency_key for one intent. For a list, send limit or a filter such as state=in_doubt."
	if len(given) > 0 && !given.Has("idempotency_key") { // A known parameter would have led to the list.
		known := slices.Concat([]string{"idempotency_key"}, intentFilters, []string{"cursor", "limit"})
		ifMissing = unknownParameter(slices.Min(slices.Collect(maps.Keys(given))), known) + " " + ifMissing
	}
	key, err := order.ParseKey(given["idempotency_key"], ifMissing)
	if err != nil {
		return err
	}
	found, err := a.outbox.IntentByKey(r.Context(), r.caller.ID, key)
	if err != nil {
		return fmt.Errorf("reading a label intent by key: %w", err)
	}
	return a.writeIntent(w, r, found, apicore.NewIntentBody(found), apicore.NewEventBody)
}

// writeIntent answers with an intent, and adds its timeline to the body, each event as the reader may see it.
func (a *api) writeIntent(
	w http.ResponseWriter, r *request, i query.Intent, body apicore.IntentBody, seen func(query.TimelineEntry) apicore.EventBody,
) error {
	events, err := a.outbox.Timeline(r.Context(), i.CallerID, i.ID)
	if err != nil {
		return fmt.Errorf("reading the timeline of label intent %s: %w", i.ID, err)
	}
	for _, e := range events {
		body.Timeline = append(body.Timeline, seen(e))
	}
	switch i.State {
	case machine.Pending:
		setRetryAfter(w.Header(), retryInProgress)
	case machine.InDoubt:
		setRetryAfter(w.Header(), retryInDoubt)
	case machine.Purchased, machine.Rejected, machine.Failed:
	}
	return writeJSON(w, http.StatusOK, body)
}

func writeJSON(w http.ResponseWriter, status int, body any) error {
	b, err := json.Marshal(body, json.Deterministic(true))
	if err != nil {
		return problem.Refuse(problem.Internal, "").Because(fmt.Errorf("encoding an answer: %w", err))
	}
	writeBody(w, status, b)
	return nil
}
