package shipengine

import (
	"net/http"
	"slices"
	"strings"

	"waybill/simulator/internal/core"
	"waybill/simulator/internal/ledger"
	"waybill/simulator/internal/wire"
)

const (
	formSize = 500
	idPrefix = "se-"
)

// createManifest refuses the whole request if a label is unknown, voided or manifested. That the errors name those
// labels is assumed.
func (s *server) createManifest(w http.ResponseWriter, r *http.Request) {
	var body struct {
		LabelIDs []string `json:"label_ids"`
	}
	if _, err := wire.ReadJSON(w, r, &body); err != nil || len(body.LabelIDs) == 0 {
		refuseInvalid(w, "label_ids", "The simulator takes only a list of labels.")
		return
	}
	s.Manifest(w, r, core.ManifestOrder{
		Dialect: dialect(false), FormSize: formSize,
		Choose: func() (numbers []string) {
			var errs []apiError
			for _, id := range body.LabelIDs {
				charge, found := s.ByLabel(name, id)
				if !found || charge.Voided || len(s.Handovers.ManifestsOf(charge.TrackingNo)) > 0 {
					errs = append(errs, apiError{Source: name, Type: "business_rules", Code: "unspecified", Message: "Label " + id + " cannot be manifested."})
				}
				numbers = append(numbers, charge.TrackingNos()...)
			}
			if len(errs) > 0 {
				wire.Reply(w, http.StatusBadRequest, errorResponse{RequestID: requestID, Errors: errs})
				return nil
			}
			return numbers
		},
		Respond: func(forms []ledger.Manifest, pending bool) {
			if id := forms[0].RequestID; pending {
				wire.Reply(w, http.StatusOK, s.manifestResponse(r, id, "in_progress", nil))
			} else {
				wire.Reply(w, http.StatusOK, s.manifestResponse(r, id, "completed", forms))
			}
		},
	})
}

func (s *server) manifestResponse(r *http.Request, id, status string, forms []ledger.Manifest) wire.Object {
	return wire.Object{
		"manifests": s.newManifests(r, forms), "request_id": requestID, "errors": []apiError{},
		"manifest_requests": []wire.Object{{"manifest_request_id": idPrefix + id, "status": status}},
	}
}

// newManifests lists each label on the form of its first piece.
func (s *server) newManifests(r *http.Request, forms []ledger.Manifest) (manifests []wire.Object) {
	for _, form := range forms {
		var ids []string
		for _, no := range form.TrackingNos {
			if charge, _ := s.Ledger.ByTracking(no); charge.TrackingNo == no {
				ids = append(ids, charge.LabelID)
			}
		}
		if len(ids) > 0 {
			manifests = append(manifests, wire.Object{
				"manifest_id": idPrefix + form.ID, "submission_id": form.ID, "created_at": form.At, "shipments": len(ids), "label_ids": ids,
				"manifest_download": wire.Object{"href": wire.URL(r, "/shipengine/v1/downloads/"+form.ID+".manifest.pdf")},
			})
		}
	}
	return manifests
}

func (s *server) showManifestRequest(w http.ResponseWriter, r *http.Request) {
	s.Delay()
	id := strings.TrimPrefix(r.PathValue("id"), idPrefix)
	forms := slices.DeleteFunc(s.Handovers.Manifests(), func(m ledger.Manifest) bool { return m.RequestID != id || m.Dialect != name })
	if len(forms) == 0 {
		notFound(w, r)
		return
	}
	wire.Reply(w, http.StatusOK, s.manifestResponse(r, id, "completed", forms))
}

// listManifests returns the manifests of the labels in the query.
func (s *server) listManifests(w http.ResponseWriter, r *http.Request) {
	s.Delay()
	query := r.URL.Query()
	size, err := wire.PageParam(query.Get("page_size"), 25, 500)
	page, pageErr := wire.PageParam(query.Get("page"), 1, 1_000_000)
	if err != nil || pageErr != nil || !query.Has("label_ids") {
		refuseInvalid(w, "query", "The simulator needs label_ids and a valid page.")
		return
	}
	var numbers []string
	for _, id := range query["label_ids"] {
		if charge, found := s.ByLabel(name, id); found {
			numbers = append(numbers, charge.TrackingNo)
		}
	}
	manifests := s.newManifests(r, s.Handovers.ManifestsOf(numbers...))
	pages := max((len(manifests)+size-1)/size, 1)
	wire.Reply(w, http.StatusOK, wire.Object{
		"manifests": wire.Page(manifests, page, size), "total": len(manifests), "page": page, "pages": pages, "links": pageLinks(r, page, pages),
	})
}
