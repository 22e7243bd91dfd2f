package easypost

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"net/http"
	"regexp"
	"time"

	"waybill/carrier"
	"waybill/carrier/internal/carrierhttp"
)

const (
	// maxManifested is the size that EasyPost recommends for a batch, which it creates for each form.
	maxManifested = 1000

	maxFormPages = 20
)

// The states of a scan form.
const (
	formCreating = "creating"
	formCreated  = "created"
	formFailed   = "failed"
)

var (
	formPattern = regexp.MustCompile(`^sf_[A-Za-z0-9]{1,64}$`)

	// transientMessage matches the failures of a form that a later request may not have.
	transientMessage = regexp.MustCompile(`(?i)try again|too many requests|timed? ?out|temporar`)
)

type scanForm struct {
	ID            string   `json:"id"`
	Status        string   `json:"status"`
	Message       string   `json:"message"`
	TrackingCodes []string `json:"tracking_codes"`
	URL           string   `json:"form_url"`
}

// ManifestRules implements [carrier.Manifester]. A form takes no label that is dated before the current day, for which
// the warehouse's time zone is assumed. EasyPost manifests the remaining USPS labels itself at 22:30 Pacific Time.
func (a *Adapter) ManifestRules() carrier.ManifestRules {
	deadline := carrier.ManifestDeadline{Time: 24 * time.Hour}
	if a.cfg.Carrier == "USPS" {
		deadline = carrier.ManifestDeadline{Time: 22*time.Hour + 30*time.Minute, TimeZone: "America/Los_Angeles"}
	}
	return carrier.ManifestRules{MaxParcels: maxManifested, Deadline: deadline}
}

// ManifestGroup implements [carrier.Manifester]. A form has one origin address. It also has one carrier account,
// which a shipment does not show: see separateAccounts.
func (a *Adapter) ManifestGroup(s carrier.Shipment) (string, bool) { return carrierhttp.OriginGroup(s) }

func shipmentID(p carrier.ParcelRef) string { return cmp.Or(p.PieceID, p.LabelID) }

// Manifest implements [carrier.Manifester] with a scan form.
func (a *Adapter) Manifest(ctx context.Context, r carrier.ManifestRequest) carrier.ManifestResult {
	var shipments []object
	var unnamed []string
	for _, p := range r.Parcels {
		shipments = append(shipments, object{"id": shipmentID(p)})
		if !shipmentPattern.MatchString(shipmentID(p)) {
			unnamed = append(unnamed, p.TrackingNo)
		}
	}
	if len(unnamed) > 0 {
		return carrier.ManifestResult{Outcome: carrier.ManifestRejected, Refused: unnamed, Code: "not_a_label_id", Message: "some parcels have no EasyPost shipment id"}
	}
	return a.separateAccounts(ctx, r.Parcels, a.createForm(ctx, r, shipments))
}

func (a *Adapter) createForm(ctx context.Context, r carrier.ManifestRequest, shipments []object) carrier.ManifestResult {
	answer, failed := a.client.SendManifest(a.client.Request(ctx, http.MethodPost, "scan_forms"), object{"shipments": shipments})
	if failed != nil {
		return *failed
	}
	if answer.Status == http.StatusOK || answer.Status == http.StatusCreated {
		return a.judgeForm(ctx, r, answer)
	}
	c := readComplaint(answer)
	result := answer.ManifestFailure(carrierhttp.SharedQuota, c.Code, answer.Reason(r.Shipment))
	switch {
	case result.Outcome != carrier.ManifestRejected:
	case undecided.MatchString(c.Code), transientMessage.MatchString(result.Message):
		result.Outcome = carrier.ManifestUnknown
	default:
		result.Refused = namedIn(answer.Body, r.Parcels)
	}
	return result
}

// undecided matches the codes by which EasyPost says that the carrier did not respond.
var undecided = regexp.MustCompile(`\.(NO_RESPONSE|TIMED_OUT)$`)

// namedIn returns the tracking numbers of the parcels that an error mentions.
func namedIn(body []byte, parcels []carrier.ParcelRef) (named []string) {
	for _, p := range parcels {
		if bytes.Contains(body, []byte(shipmentID(p))) || bytes.Contains(body, []byte(p.TrackingNo)) {
			named = append(named, p.TrackingNo)
		}
	}
	return named
}

func (a *Adapter) judgeForm(ctx context.Context, r carrier.ManifestRequest, answer carrierhttp.Answer) carrier.ManifestResult {
	var f scanForm
	if answer.Decode(&f) && formPattern.MatchString(f.ID) {
		switch f.Status {
		case formCreating:
			return carrier.ManifestResult{Outcome: carrier.ManifestPending, RemoteID: f.ID}
		case formCreated:
			if forms := a.downloadForms(ctx, r, f); len(forms) > 0 {
				return carrierhttp.ManifestFound(forms)
			}
		case formFailed:
			result := carrier.ManifestResult{Outcome: carrier.ManifestNotCreated, Code: formFailed, Message: carrierhttp.Redact(f.Message, r.Shipment)}
			if !transientMessage.MatchString(f.Message) {
				result.Outcome, result.Refused = carrier.ManifestRejected, namedIn([]byte(f.Message), r.Parcels)
			}
			return result
		}
	}
	return answer.ManifestUnknown(carrierhttp.SharedQuota, readComplaint(answer).Code, answer.Reason(r.Shipment))
}

// downloadForms returns the created forms that list a requested parcel. A failed download leaves the document empty.
func (a *Adapter) downloadForms(ctx context.Context, r carrier.ManifestRequest, all ...scanForm) (forms []carrier.ManifestForm) {
	for _, f := range all {
		if listed := carrierhttp.Requested(r.Parcels, f.TrackingCodes); len(listed) > 0 && f.Status == formCreated {
			d, _ := a.client.Download(ctx, f.URL, a.cfg.DocumentHosts, carrier.PDF)
			forms = append(forms, carrier.ManifestForm{ID: carrier.Sanitise(f.ID), TrackingNos: listed, Document: d})
		}
	}
	return forms
}

// FindManifest implements [carrier.Manifester]. It reads the form that was pending, and otherwise the list of forms.
func (a *Adapter) FindManifest(ctx context.Context, r carrier.ManifestRequest) carrier.ManifestResult {
	if !formPattern.MatchString(r.RemoteID) {
		return a.searchForms(ctx, r)
	}
	answer, err := a.client.Get(ctx, nil, "scan_forms", r.RemoteID)
	if err != nil {
		return carrierhttp.ManifestLookupFailed(err)
	}
	if answer.Status == http.StatusNotFound {
		return a.searchForms(ctx, r)
	}
	known := a.judgeForm(ctx, r, answer)
	if known.Code == formFailed { // A later request may have succeeded.
		if later := a.searchForms(ctx, r); later.Outcome != carrier.ManifestNotCreated {
			return later
		}
	}
	return a.separateAccounts(ctx, r.Parcels, known)
}

func (a *Adapter) searchForms(ctx context.Context, r carrier.ManifestRequest) carrier.ManifestResult {
	query := listQuery(listedFrom(r.Since, ""))
	var all []scanForm
	for range maxFormPages {
		var page struct {
			Forms []scanForm `json:"scan_forms"`
			More  *bool      `json:"has_more"`
		}
		answer, err := a.client.Get(ctx, query, "scan_forms")
		switch {
		case err != nil:
			return carrierhttp.ManifestLookupFailed(err)
		case answer.Status != http.StatusOK || !answer.Decode(&page) || page.Forms == nil || page.More == nil || *page.More && len(page.Forms) == 0:
			return answer.ManifestUnknown(carrierhttp.SharedQuota, readComplaint(answer).Code, answer.Reason(r.Shipment))
		}
		if all = append(all, page.Forms...); !*page.More {
			return a.judgeForms(ctx, r, all)
		}
		query.Set("before_id", all[len(all)-1].ID)
	}
	return carrierhttp.ManifestLookupFailed(errors.New("the carrier lists too many scan forms to search"))
}

func (a *Adapter) judgeForms(ctx context.Context, r carrier.ManifestRequest, all []scanForm) carrier.ManifestResult {
	if forms := a.downloadForms(ctx, r, all...); len(forms) > 0 {
		return carrierhttp.ManifestFound(forms)
	}
	for _, f := range all {
		// A form may list its parcels only once it is created.
		mayBeOurs := len(f.TrackingCodes) == 0 || len(carrierhttp.Requested(r.Parcels, f.TrackingCodes)) > 0
		if f.Status != formCreated && f.Status != formFailed && mayBeOurs {
			return carrier.ManifestResult{Outcome: carrier.ManifestUnknown, Code: formCreating, Message: "a form that may have these parcels is still being created"}
		}
	}
	return carrierhttp.ManifestFound(nil)
}
