package httpapi

import (
	"net/http"

	"waybill/outbox/strictjson"
	"waybill/reconcile/store"
)

// groupFilter reads a filter that has no order and no pages.
func (r *request) groupFilter() (store.FindingFilter, error) {
	q, err := readParameters(r.URL, findingFilters...)
	if err != nil {
		return store.FindingFilter{}, err
	}
	filter := q.findingFilter()
	return filter, q.err
}

// listFindingGroups is GET /v1/finding-groups.
func (a *api) listFindingGroups(w http.ResponseWriter, r *request) error {
	filter, err := r.groupFilter()
	if err != nil {
		return err
	}
	review, err := a.books.Review(r.Context(), filter)
	if err != nil {
		return financeError(err)
	}
	return writeJSON(w, http.StatusOK, review)
}

type groupDecisionRequest struct {
	Digest *string             `json:"digest"`
	Action *strictjson.Keyword `json:"action"`
	Actor  *string             `json:"actor"`
	Why    *string             `json:"why"`

	strictjson.Unknown
}

func (r *groupDecisionRequest) Validate(found *strictjson.Errors) {
	requireWords(found, "/digest", r.Digest, maxFinanceFilter)
	requireWords(found, "/actor", r.Actor, maxActor)
	requireNote(found, r.Why)
}

// decideFindingGroups is PUT /v1/finding-groups/decision.
func (a *api) decideFindingGroups(w http.ResponseWriter, r *request) error {
	var body groupDecisionRequest
	if err := a.readChange(w, r, &body); err != nil {
		return err
	}
	filter, err := r.groupFilter()
	if err != nil {
		return err
	}
	by := r.signature(body.Actor, body.Why)
	changed, err := a.books.DecideAll(r.Context(), store.GroupDecision{
		Filter: filter, Digest: *body.Digest, Action: store.Action(value(body.Action)), Actor: by.Actor, Why: by.Why,
	})
	if err != nil {
		return financeError(err)
	}
	return writeJSON(w, http.StatusOK, map[string]int{"changed": changed})
}

// exportParcels is GET /v1/findings/{finding_id}/parcels.csv.
func (a *api) exportParcels(w http.ResponseWriter, r *request) error {
	f, _, err := a.books.View().Finding(r.Context(), r.PathValue("finding_id"))
	if err != nil {
		return financeError(err)
	}
	return download(w, csvType, "parcels-"+f.ID+".csv", func() error { return a.books.WriteParcels(r.Context(), w, f) })
}
