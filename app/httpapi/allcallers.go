package httpapi

import (
	"errors"
	"fmt"
	"net/http"
	"uuid"

	"waybill/app/apicore"
	"waybill/app/caller"
	"waybill/outbox/problem"
	"waybill/outbox/query"
)

// byCallers serves a route that reads the caller's own, or with callers=all, everybody's. That needs the scope
// operator, and no other; without the parameter the scope opens nothing.
func (a *api) byCallers(own, all handler) handler {
	checked := a.allow(caller.Operator, "callers=all", func(w http.ResponseWriter, r *request) error {
		if given := r.URL.Query()["callers"]; len(given) != 1 || given[0] != "all" {
			return problem.Refuse(problem.InvalidRequest, "Send callers=all, once, to read what every caller has ordered, or leave callers out to read your own.")
		}
		return all(w, r)
	})
	return func(w http.ResponseWriter, r *request) error {
		if r.URL.Query().Has("callers") {
			return checked(w, r)
		}
		return own(w, r)
	}
}

// adviseOperators explains why an operator's key was refused on a route that serves a caller's own labels. Such a
// key usually has no labels of its own, so the missing scope alone would not give it what it asks for.
func adviseOperators(rt route, h handler) handler {
	advice := fmt.Sprintf("This request serves only the key's own caller, and needs the scope %s. "+
		"With the scope operator, use GET %s?callers=all to read the orders of all callers.", rt.scope, intentsPath)
	if rt.all != nil {
		advice = fmt.Sprintf("Add callers=all to the query to act as an operator. "+
			"Without it, this request serves only the key's own caller, and needs the scope %s.", rt.scope)
	}
	return func(w http.ResponseWriter, r *request) error {
		err := h(w, r)
		refused, ok := errors.AsType[*problem.Error](err)
		if ok && refused.Document.Code == problem.Forbidden && r.caller.Scopes.Has(caller.Operator) && !r.caller.Scopes.Has(rt.scope) {
			return problem.Refuse(problem.Forbidden, advice)
		}
		return err
	}
}

// listAllIntents is GET /v1/intents?callers=all.
func (a *api) listAllIntents(w http.ResponseWriter, r *request) error {
	if r.URL.Query().Has("idempotency_key") {
		return problem.Refuse(problem.InvalidRequest, "Idempotency keys belong to one caller. With callers=all, filter by order_id.")
	}
	return a.listIntents(w, r, a.outbox.AnyIntents, newAnyIntentBody)
}

// anyIntent is GET /v1/intents/{intent_id}?callers=all, in whatever state the intent is.
func (a *api) anyIntent(w http.ResponseWriter, r *request, id uuid.UUID) error {
	r.intent = id
	found, err := a.outbox.AnyIntent(r.Context(), id)
	if err != nil {
		return fmt.Errorf("reading label intent %s: %w", id, err)
	}
	return a.writeIntent(w, r, found, newAnyIntentBody(found), newAnyEventBody)
}

// newAnyIntentBody tells an operator whose intent it is. It leaves out the metadata, which may be personal data.
func newAnyIntentBody(i query.Intent) apicore.IntentBody {
	body := apicore.NewIntentBody(i)
	body.CallerID, body.Metadata = i.CallerID, nil
	return body
}

// newAnyEventBody tells an operator what the carrier said, or who decided, and why.
func newAnyEventBody(e query.TimelineEntry) apicore.EventBody {
	body := apicore.NewEventBody(e)
	body.CarrierLabelID, body.TrackingNo = e.CarrierLabelID, e.TrackingNo
	if e.Currency != "" {
		body.CostCents, body.Currency = &e.CostCents, e.Currency
	}
	if e.Actor != "" {
		body.Actor, body.Why = e.Actor, e.Words
	} else if body.Detail == "" {
		body.CarrierMessage = e.Words
	}
	return body
}

// listDiscardedLabels is GET /v1/discarded-labels.
func (a *api) listDiscardedLabels(w http.ResponseWriter, r *request) error {
	return a.labelPage(w, r, "discarded labels", a.outbox.AllDiscardedLabels)
}

// discardedDocument is GET /v1/labels/{label_id}/document?callers=all. Documents show addresses, so
// the operator scope opens only those that may be needed to claim a refund.
func (a *api) discardedDocument(w http.ResponseWriter, r *request, id uuid.UUID) error {
	label, err := a.outbox.AnyLabel(r.Context(), id)
	if err != nil {
		return fmt.Errorf("reading label %s: %w", id, err)
	}
	if label.Discarded == "" {
		return problem.Refuse(problem.NotFound, "callers=all returns discarded labels only. Use the caller's own API key for this one.")
	}
	content, _, err := a.outbox.Documents.Label(r.Context(), label.CallerID, id, 1)
	if err != nil {
		return fmt.Errorf("reading the document of label %s: %w", id, err)
	}
	writeDocument(w, id.String(), content)
	return nil
}
