package httpapi

import (
	"fmt"
	"net/http"

	"github.com/google/uuid"

	"waybill/caller"
	"waybill/internal/contract/strictjson"
	"waybill/outbox"
)

const (
	manifestsPath = "/v1/manifests"
	groupsPath    = "/v1/manifest-groups"
	unusedPath    = "/v1/unused-labels"
	voidsPath     = "/v1/voids"
)

// scopedHandler serves a caller's own labels, or with callers=all, everybody's.
type scopedHandler func(w http.ResponseWriter, r *request, scope outbox.Scope) error

// handoverRoutes are the routes of manifests and unused labels.
func (a *api) handoverRoutes() []route {
	scoped := func(method, path string, h scopedHandler) route {
		needs := caller.LabelsWrite
		if method == http.MethodGet {
			needs = caller.LabelsRead
		}
		serve := func(all bool) handler {
			return func(w http.ResponseWriter, r *request) error {
				if needs == caller.LabelsWrite {
					if err := a.core.Limits.Take(r.caller.ID); err != nil {
						return err
					}
				}
				return h(w, r, outbox.Scope{CallerID: r.caller.ID, All: all})
			}
		}
		return route{method, path, needs, serve(false), serve(true)}
	}
	return []route{
		scoped(http.MethodPost, manifestsPath, a.createManifest),
		scoped(http.MethodGet, manifestsPath, a.listManifests),
		scoped(http.MethodGet, groupsPath, a.listReady),
		scoped(http.MethodGet, manifestsPath+"/{manifest_id}", a.manifest),
		scoped(http.MethodDelete, manifestsPath+"/{manifest_id}", a.cancelManifest),
		scoped(http.MethodGet, manifestsPath+"/{manifest_id}/forms/{form_no}", a.manifestForm),
		scoped(http.MethodGet, unusedPath, a.listUnused),
		scoped(http.MethodGet, unusedPath+".csv", a.exportUnused),
		scoped(http.MethodPost, voidsPath, a.voidLabels),
	}
}

var idListDecoder = strictjson.NewDecoder(strictjson.Container[[]string])

// readIDList is readChange for a body with an array of label ids.
func (a *api) readIDList(w http.ResponseWriter, r *request, limit int64, into strictjson.Validator) error {
	body, err := a.readJSON(w, r, limit)
	if err != nil {
		return err
	}
	found, err := idListDecoder.Decode(body, into)
	if err != nil {
		return err
	}
	into.Validate(&found)
	return found.Err()
}

// parseLabelIDs reads the field label_ids.
func parseLabelIDs(found *strictjson.Errors, texts []string, limit int) []uuid.UUID {
	if len(texts) == 0 || len(texts) > limit {
		found.Add("/label_ids", fmt.Sprintf("must list 1 to %d labels", limit))
		return nil
	}
	ids := make([]uuid.UUID, len(texts))
	for i, text := range texts {
		var err error
		if ids[i], err = uuid.Parse(text); err != nil {
			found.Add(fmt.Sprint("/label_ids/", i), "must be the id of a label")
		}
	}
	return ids
}
