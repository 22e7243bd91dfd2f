package ups

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"time"

	"waybill/carrier"
	"waybill/carrier/internal/carrierhttp"
)

// errNotFound is the only result of Label Recovery that means absence. Its other errors, such as
// "several found" and "voided", prove that a label exists.
var errNotFound = errors.New("UPS has no such label yet")

const codeNotFound = "300007"

type recovery struct {
	Labels     list[recoveredLabel] `json:"LabelResults"`
	Candidates list[recoveredLabel] `json:"TrackingCandidate"`
	Form       wireForm             `json:"Form"`
}

type recoveredLabel struct {
	TrackingNo string    `json:"TrackingNumber"`
	Image      wireImage `json:"LabelImage"`
}

func (a *Adapter) recoverLabel(ctx context.Context, query object, format carrier.Format) (recovery, error) {
	query["Request"], query["LabelSpecification"] = object{"SubVersion": "1903"}, labelSpecification(format)
	answer, err := a.tokens.Do(ctx, http.MethodPost, object{"LabelRecoveryRequest": query}, "api", "labels", "v1", "recovery")
	var body struct {
		Found recovery `json:"LabelRecoveryResponse"`
	}
	switch code := readError(answer).Code; {
	case err != nil:
		return recovery{}, err
	case answer.Status == http.StatusBadRequest && code == codeNotFound:
		return recovery{}, errNotFound
	case answer.Status != http.StatusOK:
		return recovery{}, fmt.Errorf("label recovery error %s: %w", cmp.Or(code, answer.Code()), answer.Err())
	case !answer.Decode(&body) || len(body.Found.Labels)+len(body.Found.Candidates) == 0:
		return recovery{}, errors.New("the label recovery response is not readable")
	}
	return body.Found, nil
}

// Document implements [carrier.Documents] by recovering the label by its tracking number.
func (a *Adapter) Document(ctx context.Context, r carrier.DocumentRequest) (carrier.Document, error) {
	found, err := a.recoverLabel(ctx, object{"TrackingNumber": r.TrackingNo}, r.Format)
	if err != nil {
		return carrier.Document{}, err
	}
	for _, l := range found.Labels {
		if d := l.Image.document(r.Format); clean(l.TrackingNo) == r.TrackingNo && len(d.Content) > 0 {
			return d, nil
		}
	}
	return carrier.Document{}, fmt.Errorf("label recovery returned no %s document for the tracking number", r.Format)
}

// searchWindow is how far back Label Recovery searches by reference, less a day's margin.
const searchWindow = 29 * 24 * time.Hour

// Find implements [carrier.Carrier] by recovering labels by reference. UPS states no price for them.
func (a *Adapter) Find(ctx context.Context, q carrier.Query) ([]carrier.Label, error) {
	if a.cfg.Capabilities.Lookup == nil {
		return nil, carrier.ErrNoLookup
	}
	query := object{"ReferenceValues": object{"ReferenceNumber": object{"Value": q.Reference}, "ShipperNumber": a.cfg.Account}}
	found, err := a.recoverLabel(ctx, query, carrier.ZPL)
	switch {
	case errors.Is(err, errNotFound) && !q.Since.IsZero() && time.Since(q.Since) > searchWindow: //nolint:forbidigo // UPS uses the real calendar.
		return nil, errors.New("the purchase is older than the 30 days that UPS searches")
	case errors.Is(err, errNotFound):
		return nil, nil
	case err != nil:
		return nil, fmt.Errorf("looking up reference %s: %w", q.Reference, err)
	}
	var labels []carrier.Label
	for _, l := range slices.Concat(found.Labels, found.Candidates) {
		trackingNo := clean(l.TrackingNo)
		if !trackingPattern.MatchString(trackingNo) {
			return nil, errors.New("label recovery returned a label without a tracking number")
		}
		labels = append(labels, carrier.Label{
			ID: trackingNo, TrackingNo: trackingNo, Reference: q.Reference, Forms: found.Form.forms(),
			Cost: carrier.Money{Currency: a.cfg.Currency}, CostUnknown: true, Test: a.Sandbox(),
		})
	}
	return carrierhttp.Once(labels), nil
}

// WithLookup returns the account with lookups enabled, so that their lag can be measured.
func (a *Adapter) WithLookup() carrier.Carrier {
	trial := *a
	trial.cfg.Capabilities.Lookup = &carrier.Lookup{}
	return &trial
}
