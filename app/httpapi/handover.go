package httpapi

import (
	"fmt"
	"net/http"
	"uuid"

	"waybill/app/caller"
	"waybill/outbox/query"
	"waybill/outbox/strictjson"
)

const (
	manifestsPath = "/v1/manifests"
	groupsPath    = "/v1/manifest-groups"
	unusedPath    = "/v1/unused-labels"
	voidsPath     = "/v1/voids"
)

// scope returns whose labels a handover route serves: the caller's own or, with callers=all, everybody's.
// [api.byCallers] has checked the parameter and the API key by then.
func (r *request) scope() query.Scope {
	return query.Scope{CallerID: r.caller.ID, All: r.URL.Query().Has("callers")}
}

// handoverRoutes are the routes of manifests and unused labels.
func (a *api) handoverRoutes() []route {
	read := func(path string, h handler) route { return route{http.MethodGet, path, caller.LabelsRead, h, h} }
	write := func(method, path string, h handler) route {
		return route{method, path, caller.LabelsWrite, a.limited(h), a.limited(h)}
	}
	return []route{
		write(http.MethodPost, manifestsPath, a.createManifest),
		read(manifestsPath, a.listManifests),
		read(groupsPath, a.listReady),
		read(manifestsPath+"/{manifest_id}", slow(withID("manifest_id", a.manifest))),
		write(http.MethodDelete, manifestsPath+"/{manifest_id}", withID("manifest_id", a.cancelManifest)),
		read(manifestsPath+"/{manifest_id}/forms/{form_no}", withID("manifest_id", a.manifestForm)),
		read(unusedPath, a.listUnused),
		read(unusedPath+".csv", a.exportUnused),
		write(http.MethodPost, voidsPath, a.voidLabels),
	}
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
