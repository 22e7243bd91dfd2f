package httpapi

import (
	"fmt"
	"maps"
	"net/http"
	"path"
	"slices"
	"strings"
	"uuid"

	"waybill/app/apicore"
	"waybill/app/caller"
	"waybill/internal/connlimit"
	"waybill/outbox/problem"
)

const (
	labelsPath  = "/v1/labels"
	intentsPath = "/v1/intents"
	labelRoute  = labelsPath + "/{label_id}"
	intentRoute = intentsPath + "/{intent_id}"
)

// route is one thing the API does. A route without a scope is open to everybody.
type route struct {
	method  string
	path    string
	scope   caller.Scope
	handler handler

	// all answers the same with callers=all, to operators; nil where there is no such thing.
	all handler
}

// routes is the whole surface of the main listener.
func (a *api) routes() []route {
	return slices.Concat(a.healthRoutes(), a.financeRoutes(), a.handoverRoutes(), []route{
		{http.MethodPost, labelsPath, caller.LabelsWrite, a.submit, nil},
		{http.MethodPost, batchPath, caller.LabelsWrite, a.submitBatch, nil},
		{http.MethodGet, labelsPath, caller.LabelsRead, a.listLabels, nil},
		{http.MethodGet, labelRoute, caller.LabelsRead, withID("label_id", a.label), nil},
		{http.MethodPatch, labelRoute, caller.LabelsWrite, a.limited(withID("label_id", a.patchLabel)), nil},
		{http.MethodDelete, labelRoute, caller.LabelsWrite, a.limited(withID("label_id", a.voidLabel)), nil},
		{http.MethodPut, labelRoute + "/hold", caller.LabelsWrite, a.limited(withID("label_id", a.holdLabel)), nil},
		{http.MethodGet, labelRoute + "/document", caller.LabelsRead, withID("label_id", a.document), withID("label_id", a.discardedDocument)},
		{http.MethodGet, labelRoute + "/pieces/{piece_no}/document", caller.LabelsRead, withID("label_id", a.pieceDocument), nil},
		{http.MethodGet, labelRoute + "/forms", caller.LabelsRead, withID("label_id", a.listForms), nil},
		{http.MethodGet, labelRoute + "/forms/{form_no}", caller.LabelsRead, withID("label_id", a.form), nil},
		{http.MethodGet, labelRoute + "/tracking", caller.LabelsRead, withID("label_id", a.tracking), nil},
		{http.MethodPost, printsPath, caller.LabelsRead, a.printLabels, nil},
		{http.MethodGet, intentsPath, caller.LabelsRead, a.intents, a.listAllIntents},
		{http.MethodGet, intentRoute, caller.LabelsRead, withID("intent_id", a.intent), withID("intent_id", a.anyIntent)},
		{http.MethodGet, intentRoute + "/order", caller.LabelsRead, withID("intent_id", a.storedOrder), nil},
		{http.MethodPost, intentRoute + "/settle", caller.Operator, a.limited(withID("intent_id", a.settle)), nil},
		{http.MethodDelete, intentRoute, caller.LabelsWrite, a.limited(withID("intent_id", a.cancel)), nil},
		{http.MethodGet, shopOrderPath, caller.LabelsRead, a.shopOrder, nil},
		{http.MethodPut, shopOrderPath + "/stop", caller.LabelsWrite, a.limited(a.stopShopOrder), nil},
		{http.MethodGet, "/v1/discarded-labels", caller.Operator, a.listDiscardedLabels, nil},
		{http.MethodPut, erasuresPath, caller.Operator, a.limited(a.erase), nil},
		{http.MethodGet, "/v1/carriers", caller.LabelsRead, a.listCarriers, nil},
		{http.MethodPost, "/v1/rates", caller.LabelsWrite, a.limited(a.quote), nil},
		{http.MethodGet, accountsPath, caller.Operator, slow(a.listAccounts), nil},
		{http.MethodPut, accountsPath + "/{carrier}/pause", caller.Operator, a.limited(a.pauseAccount), nil},
		{http.MethodGet, accountsPath + "/{carrier}/unreadable-responses", caller.Operator, a.listUnreadable, nil},
		{method: http.MethodGet, path: contractPath, handler: a.contract},
	})
}

// withID passes the id in the named path segment to a handler. A malformed id is not found, like that of another caller.
func withID(name string, h func(http.ResponseWriter, *request, uuid.UUID) error) handler {
	return func(w http.ResponseWriter, r *request) error {
		id, err := apicore.ParseID(name, r.PathValue(name))
		if err != nil {
			return err
		}
		return h(w, r, id)
	}
}

// slow makes a route's queries wait for a connection that slow reads may use. All exports count as one owner. The lists
// of labels, intents and manifests do not need it, because the outbox limits them by caller.
func slow(h handler) handler {
	return func(w http.ResponseWriter, r *request) error {
		owner := r.Pattern
		if strings.HasSuffix(owner, ".csv") {
			owner = connlimit.Exports
		}
		r.Request = r.WithContext(connlimit.With(r.Context(), connlimit.Slow, owner))
		return h(w, r)
	}
}

// newMux serves the routes. Everything else is answered with a problem document too.
func (a *api) newMux(routes []route) http.Handler {
	byPath := map[string]map[string]http.Handler{}
	for _, rt := range routes {
		h := rt.handler
		if rt.scope != "" {
			h = a.allow(rt.scope, "This request", h)
		}
		if rt.all != nil {
			h = a.byCallers(h, rt.all)
		}
		if rt.scope == caller.LabelsRead || rt.scope == caller.LabelsWrite {
			h = adviseOperators(rt, h)
		}
		if byPath[rt.path] == nil {
			byPath[rt.path] = map[string]http.Handler{}
		}
		byPath[rt.path][rt.method] = a.serve(rt.method+" "+rt.path, h)
	}
	mux := http.NewServeMux()
	for pattern, methods := range byPath {
		mux.Handle(pattern, a.byMethod(pattern, methods))
	}
	unknown := a.serve("unknown", func(http.ResponseWriter, *request) error {
		return problem.Refuse(problem.NotFound, "There is no such route. The API reference is at /docs.")
	})
	mux.Handle("/", unknown)
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		// The mux would redirect //v1/labels to /v1/labels, and a client would post twice.
		if r.URL.Path != "/" && path.Clean(r.URL.Path) != r.URL.Path {
			unknown.ServeHTTP(w, r)
			return
		}
		mux.ServeHTTP(w, r)
	})
}

// byMethod answers a method that a path does not know with 405 and the list of those it does.
func (a *api) byMethod(pattern string, methods map[string]http.Handler) http.Handler {
	if get, ok := methods[http.MethodGet]; ok {
		methods[http.MethodHead] = get
	}
	allowed := strings.Join(slices.Sorted(maps.Keys(methods)), ", ")
	refused := a.serve(pattern, func(w http.ResponseWriter, _ *request) error {
		w.Header().Set("Allow", allowed)
		return problem.Refuse(problem.MethodNotAllowed, fmt.Sprintf("Supported methods: %s.", allowed))
	})
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if h, ok := methods[r.Method]; ok {
			h.ServeHTTP(w, r)
			return
		}
		refused.ServeHTTP(w, r)
	})
}
