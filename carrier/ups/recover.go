package ups

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"

	"waybill/carrier"
	"waybill/carrier/internal/carrierhttp"
)

var (
	errNotFound = errors.New("UPS has no such label yet")
	errVoided   = errors.New("the label has been voided")
)

// recoveryErrors lists the errors of Label Recovery that say something about the label. The
// seven-digit codes were seen in production, and the others are from UPS's error appendix.
var recoveryErrors = map[string]error{
	"9801031": errNotFound, "300007": errNotFound,
	"9801040": errVoided, "300033": errVoided,
}

type recovery struct {
	// Lead is the tracking number of the first package of the shipment in Labels.
	Lead       string               `json:"ShipmentIdentificationNumber"`
	Labels     list[recoveredLabel] `json:"LabelResults"`
	Candidates list[recoveredLabel] `json:"TrackingCandidate"`
}

type recoveredLabel struct {
	TrackingNo string    `json:"TrackingNumber"`
	Image      wireImage `json:"LabelImage"`

	// Only a candidate has a destination.
	PostalCode carrierhttp.Optional[string] `json:"DestinationPostalCode"`
	Country    carrierhttp.Optional[string] `json:"DestinationCountryCode"`
}

// recoverLabels calls Label Recovery. It returns at least one package for [carrierhttp.JoinPieces], or an error.
func (a *Adapter) recoverLabels(ctx context.Context, query object, reference string, format carrier.Format) ([]carrier.Label, error) {
	specification := labelSpecification(format)
	if format != carrier.ZPL {
		delete(specification, "LabelStockSize") // refused with error 9801050
	}
	query["Request"], query["LabelSpecification"] = object{"SubVersion": "1903"}, specification
	answer, err := a.tokens.Do(carrierhttp.ForPieces(ctx, carrier.MaxPieces), http.MethodPost, object{"LabelRecoveryRequest": query}, "api", "labels", "v1", "recovery")
	var body struct {
		Found recovery `json:"LabelRecoveryResponse"`
	}
	switch code := readError(answer).Code; {
	case err != nil:
		return nil, err
	case answer.Status == http.StatusBadRequest && recoveryErrors[code] != nil:
		return nil, fmt.Errorf("%w (error %s)", recoveryErrors[code], code)
	case answer.Status == http.StatusUnauthorized, answer.Status == http.StatusForbidden:
		return nil, fmt.Errorf("%w: label recovery error %s", carrier.ErrSearchRefused, cmp.Or(code, answer.Code()))
	case !answer.Succeeded():
		return nil, fmt.Errorf("label recovery error %s: %w", cmp.Or(code, answer.Code()), answer.Err())
	case !answer.Decode(&body) || len(body.Found.Labels)+len(body.Found.Candidates) == 0:
		return nil, errors.New("the label recovery response is not readable")
	}
	var labels []carrier.Label
	var forms []carrier.Form
	for i, found := range slices.Concat(body.Found.Labels, body.Found.Candidates) {
		l := a.foundLabel(clean(found.TrackingNo), reference)
		if !trackingPattern.MatchString(l.ID) {
			return nil, errors.New("label recovery returned a label without a tracking number")
		}
		if lead := clean(body.Found.Lead); i < len(body.Found.Labels) && trackingPattern.MatchString(lead) {
			l.ID = lead
		}
		if to := (carrier.Address{PostalCode: found.PostalCode.Value, Country: found.Country.Value}); to != (carrier.Address{}) {
			l.ShipTo = &to
		}
		parcel := found.Image.read(format)
		l.Document = parcel.Label
		labels, forms = append(labels, l), append(forms, parcel.Forms...)
	}
	forms = append(forms, readForms(answer.Body)...)
	for i := range labels {
		labels[i].Forms = forms
	}
	return labels, nil
}

// foundLabel has no price, because only a purchase states one.
func (a *Adapter) foundLabel(trackingNo, reference string) carrier.Label {
	return carrier.Label{
		ID: trackingNo, TrackingNo: trackingNo, Reference: reference,
		Cost: carrier.Money{Currency: a.cfg.Currency}, CostUnknown: true, Test: a.Sandbox(),
	}
}

func (a *Adapter) recoverByReference(ctx context.Context, q carrier.Query) ([]carrier.Label, error) {
	query := object{"ReferenceValues": object{"ReferenceNumber": object{"Value": q.Reference}, "ShipperNumber": a.cfg.Account}}
	return a.recoverLabels(ctx, query, q.Reference, formatOf(q))
}

// formatOf returns the order's format, or the smallest one if the query has no order.
func formatOf(q carrier.Query) carrier.Format { return cmp.Or(q.Shipment.Format, carrier.ZPL) }

// recoverByNumber returns the package's position among those of its shipment that UPS has sent. The package has
// a document.
func (a *Adapter) recoverByNumber(ctx context.Context, trackingNo, reference string, format carrier.Format) ([]carrier.Label, int, error) {
	labels, err := a.recoverLabels(ctx, object{"TrackingNumber": trackingNo}, reference, format)
	if err != nil {
		return nil, 0, err
	}
	for i, l := range labels {
		if l.TrackingNo == trackingNo && len(l.Document.Content) > 0 {
			return labels, i, nil
		}
	}
	return nil, 0, fmt.Errorf("label recovery returned no %s document for the tracking number", format)
}

// Document implements [carrier.Documents] by recovering the label by its tracking number.
func (a *Adapter) Document(ctx context.Context, r carrier.DocumentRequest) (carrier.Document, error) {
	packages, i, err := a.recoverByNumber(ctx, r.TrackingNo, "", r.Format)
	if err != nil {
		return carrier.Document{}, err
	}
	return packages[i].Document, nil
}
