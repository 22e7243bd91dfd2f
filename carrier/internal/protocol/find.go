package protocol

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/url"

	"waybill/carrier"
	"waybill/carrier/connector"
	"waybill/carrier/internal/carrierhttp"
)

// Find implements [carrier.Carrier]. It answers with all labels or with an error: "none" is taken
// for evidence, so a label that cannot be read must not look like an absent one.
func (a *Client) Find(ctx context.Context, q carrier.Query) ([]carrier.Label, error) {
	if a.cfg.Capabilities.Lookup == nil {
		return nil, carrier.ErrNoLookup
	}
	labels, err := a.find(ctx, q)
	if err != nil {
		return nil, fmt.Errorf("looking up reference %s: %w", q.Reference, err)
	}
	for i := range labels {
		labels[i].Test = a.cfg.TestLabels
	}
	return labels, nil
}

func (a *Client) find(ctx context.Context, q carrier.Query) ([]carrier.Label, error) {
	query := url.Values{"reference": {q.Reference}}
	answer, err := a.client.Get(carrierhttp.ForPieces(ctx, carrier.MaxPieces), query, "labels")
	if err != nil {
		return nil, err
	}
	return readLabels(answer, q, a.cfg.Currency)
}

func readLabels(a carrierhttp.Answer, q carrier.Query, currency string) ([]carrier.Label, error) {
	if a.Status != http.StatusOK {
		return nil, a.Err()
	}
	var found struct {
		// Labels is a pointer because an answer without the member is not "none".
		Labels *[]wireLabel `json:"labels"`
	}
	if err := decode(a, &found); err != nil {
		return nil, fmt.Errorf("carrier's response is not readable: %w", err)
	}
	if found.Labels == nil {
		return nil, errors.New("carrier's response is not a list of labels")
	}
	labels := make([]carrier.Label, 0, len(*found.Labels))
	for _, w := range *found.Labels {
		switch err := w.validate(); {
		case err != nil:
			return nil, fmt.Errorf("carrier's response contains a label that is not complete: %w", err)
		case w.TrackingNo == "":
			return nil, errors.New("carrier's response contains a label without a tracking number")
		case !connector.ServicePattern.MatchString(w.Service.Value):
			return nil, errors.New("carrier's response contains a label whose service is not a declared service code")
		case repeatsANumber(w.Pieces):
			return nil, carrierhttp.ErrIncompletePieces
		case w.Reference != q.Reference:
			return nil, errors.New("carrier's response contains a label of another reference")
		}
		label := w.label(q.Shipment.Format, currency)
		if label.Cost.Currency != currency {
			return nil, carrierhttp.ErrForeignMoney
		}
		labels = append(labels, label)
	}
	return labels, nil
}
