package protocol

import (
	"context"
	"net/http"

	"waybill/carrier"
	"waybill/carrier/connector"
	"waybill/carrier/internal/carrierhttp"
)

const maxManifested = 5000

// parcelList is the body of manifest and tracking requests.
type parcelList struct {
	ShipDate    string   `json:"ship_date,omitzero"`
	TrackingNos []string `json:"tracking_nos"`
}

// ManifestRules implements [carrier.Manifester].
func (a *Client) ManifestRules() carrier.ManifestRules {
	return carrier.ManifestRules{MaxParcels: maxManifested}
}

// ManifestGroup implements [carrier.Manifester].
func (a *Client) ManifestGroup(s carrier.Shipment) (string, bool) { return carrierhttp.OriginGroup(s) }

// Manifest implements [carrier.Manifester].
func (a *Client) Manifest(ctx context.Context, r carrier.ManifestRequest) carrier.ManifestResult {
	body := parcelList{r.Shipment.ShipDate, carrierhttp.TrackingNumbers(r.Parcels)}
	answer, failed := a.client.SendManifest(a.client.Request(ctx, http.MethodPost, "manifests"), body)
	if failed != nil {
		return *failed
	}
	if forms, _ := readForms(answer, r.Parcels); answer.Status == http.StatusCreated && len(forms) > 0 {
		return carrierhttp.ManifestFound(forms)
	}
	var other struct {
		RequestID string   `json:"request_id"`
		Refused   []string `json:"refused"`
	}
	if answer.Decode(&other) && answer.Status == http.StatusAccepted && connector.IDPattern.MatchString(other.RequestID) {
		return carrier.ManifestResult{Outcome: carrier.ManifestPending, RemoteID: other.RequestID}
	}
	c := readComplaint(answer)
	result := answer.ManifestFailure(carrierhttp.SharedQuota, c.Code, carrierhttp.Redact(c.Message, r.Shipment))
	if result.Outcome == carrier.ManifestRejected {
		result.Refused = carrierhttp.Requested(r.Parcels, other.Refused)
	}
	return result
}

// FindManifest implements [carrier.Manifester].
func (a *Client) FindManifest(ctx context.Context, r carrier.ManifestRequest) carrier.ManifestResult {
	answer, err := a.client.Call(ctx, http.MethodPost, parcelList{TrackingNos: carrierhttp.TrackingNumbers(r.Parcels)}, "manifests", "search")
	if err != nil {
		return carrierhttp.ManifestLookupFailed(err)
	}
	forms, ok := readForms(answer, r.Parcels)
	switch {
	case answer.Status != http.StatusOK || !ok:
		return answer.ManifestUnknown(carrierhttp.SharedQuota, readComplaint(answer).Code, answer.Reason(r.Shipment))
	case len(forms) == 0 && r.RemoteID != "":
		return carrier.ManifestResult{Outcome: carrier.ManifestPending, RemoteID: r.RemoteID}
	}
	return carrierhttp.ManifestFound(forms)
}

// readForms returns the forms that list any of the parcels, and false if the response is not a list of forms.
func readForms(a carrierhttp.Answer, parcels []carrier.ParcelRef) (forms []carrier.ManifestForm, ok bool) {
	var body struct {
		Manifests []struct {
			ID          string       `json:"id"`
			TrackingNos []string     `json:"tracking_nos"`
			Document    wireDocument `json:"document"`
		} `json:"manifests"`
	}
	if !a.Decode(&body) || body.Manifests == nil {
		return nil, false
	}
	for _, m := range body.Manifests {
		if listed := carrierhttp.Requested(parcels, m.TrackingNos); len(listed) > 0 {
			forms = append(forms, carrier.ManifestForm{ID: carrier.Sanitise(m.ID), TrackingNos: listed, Document: readDocument(m.Document)})
		}
	}
	return forms, true
}
