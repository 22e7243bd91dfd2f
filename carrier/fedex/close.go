package fedex

import (
	"bytes"
	"cmp"
	"context"
	"net/http"
	"slices"
	"time"

	"waybill/carrier"
	"waybill/carrier/internal/carrierhttp"
	"waybill/internal/timezone"
)

const manifestType = "MANIFEST"

// ManifestRules implements [carrier.Manifester]. A Ground close takes no list of labels, and FedEx documents no
// deadline for it.
func (a *Adapter) ManifestRules() carrier.ManifestRules {
	return carrier.ManifestRules{WholeAccount: true}
}

// ManifestGroup implements [carrier.Manifester]. A close covers one ship date, whatever the origin. Express
// shipments need none.
func (a *Adapter) ManifestGroup(s carrier.Shipment) (string, bool) {
	return s.ShipDate, isGround(s.Service) && !s.Return
}

// Manifest implements [carrier.Manifester] with the Ground End of Day Close API.
func (a *Adapter) Manifest(ctx context.Context, r carrier.ManifestRequest) carrier.ManifestResult {
	var failed *carrier.ManifestResult
	answer, err := a.endOfDay(ctx, http.MethodPut, func(req *http.Request) (answer carrierhttp.Answer, _ error) {
		answer, failed = a.client.SendManifest(req, a.closeRequest("GCDR", r))
		return answer, nil
	})
	switch {
	case err != nil:
		return *carrierhttp.ManifestBlocked(err)
	case failed != nil:
		return *failed
	}
	result := judgeClose(answer, r)
	if result.Outcome != carrier.ManifestRejected {
		return result
	}
	// An earlier close, or FedEx's own, may have taken the labels and left nothing to close.
	if earlier := a.FindManifest(ctx, r); earlier.Outcome == carrier.ManifestCreated || earlier.Outcome == carrier.ManifestUnknown && answer.Status == http.StatusOK {
		return earlier
	}
	return result
}

// FindManifest implements [carrier.Manifester] with a reprint, which FedEx offers for three days. It asks by tracking
// number, because a day can have several closes. The last parcel is the least likely to be on an earlier one.
func (a *Adapter) FindManifest(ctx context.Context, r carrier.ManifestRequest) carrier.ManifestResult {
	if len(r.Parcels) == 0 {
		return carrierhttp.ManifestFound(nil)
	}
	body := a.closeRequest("RGCDR", r)
	body["reprintOption"], body["trackingNumber"] = "BY_TRACKING_NUMBER", r.Parcels[len(r.Parcels)-1].TrackingNo
	answer, err := a.endOfDay(ctx, http.MethodPost, func(req *http.Request) (carrierhttp.Answer, error) { return a.client.DoJSON(req, body) })
	if err != nil {
		return carrierhttp.ManifestLookupFailed(err)
	}
	result := judgeClose(answer, r)
	switch refused := slices.Contains([]int{http.StatusUnauthorized, http.StatusForbidden, http.StatusTooManyRequests}, answer.Status); {
	case refused, readErrors(answer).fault(carrier.Shipment{}) != "":
		result.Outcome = carrier.ManifestUnknown
	case result.Outcome == carrier.ManifestRejected:
		// FedEx documents no code for a miss. A second close is harmless, because it takes only open labels.
		result.Outcome = carrier.ManifestNotCreated
	}
	return result
}

func (a *Adapter) endOfDay(ctx context.Context, method string, send func(*http.Request) (carrierhttp.Answer, error)) (carrierhttp.Answer, error) {
	return a.tokens.Send(ctx, method, []string{"ship", "v1", "endofday"}, func(req *http.Request) (carrierhttp.Answer, error) {
		req.URL = req.URL.JoinPath("/") // The route ends with a slash.
		return send(req)
	})
}

func (a *Adapter) closeRequest(kind string, r carrier.ManifestRequest) object {
	today := timezone.In(a.tokens.Now(), r.Shipment.TimeZone).Format(time.DateOnly)
	return object{
		"closeReqType": kind, "accountNumber": value{a.cfg.Account}, "groundServiceCategory": "GROUND",
		"closeDate":                  cmp.Or(r.Shipment.ShipDate, today),
		"closeDocumentSpecification": object{"closeDocumentTypes": []string{manifestType}},
	}
}

type closeDocument struct {
	Type  string      `json:"type"`
	Parts []closePart `json:"parts"`
}

type closePart struct {
	Sequence int                `json:"documentPartSequenceNumber"`
	Content  carrierhttp.Base64 `json:"image"`
}

// judgeClose reads the response to a close or a reprint. FedEx does not list the parcels, so all count as closed.
func judgeClose(a carrierhttp.Answer, r carrier.ManifestRequest) carrier.ManifestResult {
	found := readErrors(a)
	code, message := found.first().Code, a.Reason(r.Shipment)
	outage := carrierhttp.MentionsFailure(a.UnredactedReason(), r.Shipment)
	var body struct {
		Output *struct {
			Documents []closeDocument `json:"closeDocuments"`
			Alerts    complaints      `json:"alerts"`
		} `json:"output"`
	}
	switch {
	case found.ownFailure(), a.Status == http.StatusBadRequest && outage:
		return a.ManifestUnknown(carrierhttp.SharedQuota, code, message)
	case a.Status != http.StatusOK || len(found) > 0 || !a.Decode(&body) || body.Output == nil:
		return a.ManifestFailure(carrierhttp.SharedQuota, code, message)
	}
	manifests := slices.DeleteFunc(body.Output.Documents, func(d closeDocument) bool { return d.Type != manifestType })
	switch alert := body.Output.Alerts.first(); {
	case len(manifests) > 0:
	case body.Output.Alerts.ownFailure(), outage:
		return a.ManifestUnknown(carrierhttp.SharedQuota, alert.Code, message)
	case alert.Code != "": // It says why nothing was closed.
		return carrier.ManifestResult{Outcome: carrier.ManifestRejected, Code: carrier.Sanitise(alert.Code), Message: message}
	default:
		return a.ManifestUnknown(carrierhttp.SharedQuota, carrierhttp.CodeMalformed, "")
	}
	return carrierhttp.ManifestFound([]carrier.ManifestForm{{TrackingNos: carrierhttp.TrackingNumbers(r.Parcels), Document: manifestText(manifests)}})
}

// manifestText joins the documents' parts. It returns the empty document if one is unreadable.
func manifestText(documents []closeDocument) carrier.Document {
	var text []byte
	for _, d := range documents {
		slices.SortStableFunc(d.Parts, func(a, b closePart) int { return cmp.Compare(a.Sequence, b.Sequence) })
		for _, part := range d.Parts {
			if len(part.Content) == 0 {
				return carrier.Document{}
			}
			text = append(text, part.Content...)
		}
	}
	if len(text) == 0 {
		return carrier.Document{}
	}
	return carrier.Document{Format: carrier.Text, Content: bytes.ToValidUTF8(text, []byte("?"))}
}
