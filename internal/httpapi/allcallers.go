package httpapi

import (
	"fmt"
	"net/http"

	"waybill/caller"
	"waybill/internal/problem"
	"waybill/outbox"
)

// byCallers serves a route that reads the caller's own, or with callers=all, everybody's. That needs the scope
// operator, and no other; without the parameter the scope opens nothing.
func (a *api) byCallers(own, all handler) handler {
	all = a.allow(caller.Operator, "callers=all", onlyAll(all))
	return func(w http.ResponseWriter, r *request) error {
		if r.URL.Query().Has("callers") {
			return all(w, r)
		}
		return own(w, r)
	}
}

func onlyAll(h handler) handler {
	return func(w http.ResponseWriter, r *request) error {
		if given := r.URL.Query()["callers"]; len(given) != 1 || given[0] != "all" {
			return refuse(problem.InvalidRequest, "Send callers=all, once, to read what every caller has ordered, or leave callers out to read your own.")
		}
		return h(w, r)
	}
}

// listAllIntents is GET /v1/intents?state=in_doubt&callers=all: what operators may have to settle.
func (a *api) listAllIntents(w http.ResponseWriter, r *request) error {
	if given := r.URL.Query(); given.Get("state") != string(outbox.InDoubt) || given.Has("idempotency_key") {
		return refuse(problem.InvalidRequest, "callers=all lists intents in doubt only: send state=in_doubt with it, and no idempotency_key.")
	}
	return listIntents(w, r, a.outbox.AllIntents, newAnyIntentBody)
}

// anyIntent is GET /v1/intents/{intent_id}?callers=all, in whatever state the intent is.
func (a *api) anyIntent(w http.ResponseWriter, r *request) error {
	id, err := pathID(r, "intent_id")
	if err != nil {
		return err
	}
	r.intent = id
	found, err := a.outbox.AnyIntent(r.Context(), id)
	if err != nil {
		return fmt.Errorf("reading label intent %s: %w", id, err)
	}
	return a.writeIntent(w, r, found, newAnyIntentBody(found), newAnyEventBody)
}

// newAnyIntentBody tells an operator whose intent it is.
func newAnyIntentBody(i outbox.Intent) intentBody {
	body := newIntentBody(i)
	body.CallerID = i.CallerID
	return body
}

// newAnyEventBody tells an operator what the carrier said, or who decided, and why.
func newAnyEventBody(e outbox.TimelineEntry) eventBody {
	body := newEventBody(e)
	if e.Actor == "" {
		body.CarrierMessage = e.Words
	} else {
		body.Actor, body.Why = e.Actor, e.Words
	}
	return body
}
