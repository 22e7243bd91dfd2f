package shipengine

import (
	"context"
	"errors"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"waybill/carrier"
	"waybill/carrier/internal/carrierhttp"
)

const (
	// maxManifested is the documented limit of label_ids.
	maxManifested = 500

	// idsPerLookup keeps a query under 2 KB.
	idsPerLookup = 50

	inProgress = "in_progress"
)

type wireManifest struct {
	ID       string   `json:"manifest_id"`
	LabelIDs []string `json:"label_ids"`
	Download struct {
		Href string `json:"href"`
	} `json:"manifest_download"`
}

// manifestResponse is the response to a manifest request, to its polling, and to a lookup.
type manifestResponse struct {
	Manifests []wireManifest `json:"manifests"`
	Requests  []struct {
		ID     string `json:"manifest_request_id"`
		Status string `json:"status"`
	} `json:"manifest_requests"`
	Pages *int `json:"pages"`
}

// pending returns the ids of the requests that are in progress.
func (m manifestResponse) pending() (ids []string) {
	for _, r := range m.Requests {
		if r.Status == inProgress && idPattern.MatchString(r.ID) {
			ids = append(ids, r.ID)
		}
	}
	return ids
}

// ManifestRules implements [carrier.Manifester]. ShipStation's guide requires a manifest on the labels' ship date. It
// names no time zone, so the warehouse's is assumed.
func (a *Adapter) ManifestRules() carrier.ManifestRules {
	return carrier.ManifestRules{MaxParcels: maxManifested, Deadline: carrier.ManifestDeadline{Time: 24 * time.Hour}}
}

// ManifestGroup implements [carrier.Manifester]. A form has one carrier, warehouse and ship date. ShipEngine itself
// makes several forms of a request that mixes them.
func (a *Adapter) ManifestGroup(s carrier.Shipment) (string, bool) { return carrierhttp.OriginGroup(s) }

// labelIDs returns each label once. The pieces of a shipment share their label.
func labelIDs(parcels []carrier.ParcelRef) (ids []string) {
	for _, p := range parcels {
		if !slices.Contains(ids, p.LabelID) {
			ids = append(ids, p.LabelID)
		}
	}
	return ids
}

// trackingNos returns the tracking numbers of the parcels with one of the label ids.
func trackingNos(parcels []carrier.ParcelRef, ids []string) (numbers []string) {
	for _, p := range parcels {
		if slices.Contains(ids, p.LabelID) {
			numbers = append(numbers, p.TrackingNo)
		}
	}
	return numbers
}

// Manifest implements [carrier.Manifester].
func (a *Adapter) Manifest(ctx context.Context, r carrier.ManifestRequest) carrier.ManifestResult {
	ids := labelIDs(r.Parcels)
	if invalid := trackingNos(r.Parcels, slices.DeleteFunc(slices.Clone(ids), idPattern.MatchString)); len(invalid) > 0 {
		return carrier.ManifestResult{Outcome: carrier.ManifestRejected, Refused: invalid, Code: "not_a_label_id", Message: "some parcels have no ShipEngine label id"}
	}
	answer, failed := a.client.SendManifest(a.client.Request(ctx, http.MethodPost, "manifests"), object{"label_ids": ids})
	if failed != nil {
		return *failed
	}
	var body manifestResponse
	if answer.Status == http.StatusOK && answer.Decode(&body) {
		if pending := body.pending(); len(pending) > 0 {
			return carrier.ManifestResult{Outcome: carrier.ManifestPending, RemoteID: strings.Join(pending, ",")}
		}
		if forms := a.downloadForms(ctx, r, body.Manifests); len(forms) > 0 {
			return carrierhttp.ManifestFound(forms)
		}
	}
	return judgeManifestErrors(answer, r)
}

// judgeManifestErrors classifies a response without a form. With status 200, errors are a refusal too.
func judgeManifestErrors(answer carrierhttp.Answer, r carrier.ManifestRequest) carrier.ManifestResult {
	errs := readErrors(answer)
	if len(errs) == 0 {
		return answer.ManifestFailure(carrierhttp.SharedQuota, "", "")
	}
	if answer.Status == http.StatusOK {
		answer.Status = http.StatusBadRequest
	}
	result := answer.ManifestFailure(carrierhttp.SharedQuota, errs[0].Code, answer.Reason(r.Shipment))
	switch {
	case result.Outcome != carrier.ManifestRejected:
	case slices.ContainsFunc(errs, func(e wireError) bool { return e.Type == "system" || e.Type == "integrations" }):
		result.Outcome = carrier.ManifestUnknown
	default:
		words := strings.FieldsFunc(string(answer.Body), func(r rune) bool { return strings.ContainsRune(` "',.:;()[]\`, r) })
		result.Refused = trackingNos(r.Parcels, words)
	}
	return result
}

// downloadForms returns the manifests that list a requested label. A failed download leaves the document empty.
func (a *Adapter) downloadForms(ctx context.Context, r carrier.ManifestRequest, manifests []wireManifest) (forms []carrier.ManifestForm) {
	for _, m := range manifests {
		if listed := trackingNos(r.Parcels, m.LabelIDs); len(listed) > 0 {
			d, _ := a.client.Download(ctx, m.Download.Href, a.cfg.DocumentHosts, carrier.PDF)
			forms = append(forms, carrier.ManifestForm{ID: carrier.Sanitise(m.ID), TrackingNos: listed, Document: d})
		}
	}
	return forms
}

// FindManifest implements [carrier.Manifester]. It polls the pending requests, and then looks the labels up.
func (a *Adapter) FindManifest(ctx context.Context, r carrier.ManifestRequest) carrier.ManifestResult {
	none := carrierhttp.ManifestFound(nil)
	for id := range strings.FieldsFuncSeq(r.RemoteID, func(r rune) bool { return r == ',' }) {
		var body manifestResponse
		answer, err := a.client.Get(ctx, nil, "manifests", "requests", id)
		switch {
		case err != nil:
			return carrierhttp.ManifestLookupFailed(err)
		case answer.Status == http.StatusNotFound && len(readErrors(answer)) > 0:
		case answer.Status != http.StatusOK || !answer.Decode(&body):
			return answer.ManifestUnknown(carrierhttp.SharedQuota, "", answer.Reason(r.Shipment))
		case len(body.pending()) > 0:
			return carrier.ManifestResult{Outcome: carrier.ManifestPending, RemoteID: r.RemoteID}
		default:
			if refusal := judgeManifestErrors(answer, r); refusal.Outcome == carrier.ManifestRejected {
				none = refusal
			}
		}
	}
	manifests, failed := a.manifestsOf(ctx, labelIDs(r.Parcels))
	if failed != nil {
		return *failed
	}
	if forms := a.downloadForms(ctx, r, manifests); len(forms) > 0 {
		return carrierhttp.ManifestFound(forms)
	}
	return none
}

// manifestsOf returns the manifests of the labels, or the result of a failed lookup.
func (a *Adapter) manifestsOf(ctx context.Context, ids []string) (all []wireManifest, failed *carrier.ManifestResult) {
	for len(ids) > 0 {
		asked := ids[:min(len(ids), idsPerLookup)]
		found, failed := a.listManifests(ctx, asked)
		if failed != nil {
			return nil, failed
		}
		ids = ids[len(asked):]
		for _, m := range found {
			if !slices.ContainsFunc(all, func(known wireManifest) bool { return known.ID == m.ID }) {
				all = append(all, m)
				ids = slices.DeleteFunc(ids, func(id string) bool { return slices.Contains(m.LabelIDs, id) })
			}
		}
	}
	return all, nil
}

func (a *Adapter) listManifests(ctx context.Context, ids []string) (all []wireManifest, failed *carrier.ManifestResult) {
	for n := 1; n <= maxPages; n++ {
		var page manifestResponse
		answer, err := a.client.Get(ctx, url.Values{"label_ids": ids, "page": {strconv.Itoa(n)}, "page_size": {strconv.Itoa(pageSize)}}, "manifests")
		switch {
		case err != nil:
			return nil, new(carrierhttp.ManifestLookupFailed(err))
		case answer.Status != http.StatusOK || !answer.Decode(&page) || page.Manifests == nil || page.Pages == nil,
			slices.ContainsFunc(page.Manifests, func(m wireManifest) bool { return len(m.LabelIDs) == 0 }):
			return nil, new(answer.ManifestUnknown(carrierhttp.SharedQuota, "", "the carrier's response is not a list of manifests with their labels"))
		}
		if all = append(all, page.Manifests...); n >= *page.Pages {
			return all, nil
		}
	}
	return nil, new(carrierhttp.ManifestLookupFailed(errors.New("the carrier lists too many manifests to search")))
}
