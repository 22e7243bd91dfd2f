package ups

import (
	"cmp"
	"context"
	"fmt"
	"net/http"
	"slices"

	"waybill/carrier"
)

// packageAddress is a sender or a recipient in the Tracking API. UPS may leave any field empty.
type packageAddress struct {
	Type      string `json:"type"`
	Name      string `json:"name"`
	Attention string `json:"attentionName"`
	Address   struct {
		Line1      string `json:"addressLine1"`
		Line2      string `json:"addressLine2"`
		Line3      string `json:"addressLine3"`
		City       string `json:"city"`
		State      string `json:"stateProvince"`
		PostalCode string `json:"postalCode"`
		Country    string `json:"countryCode"`
	} `json:"address"`
}

func (p trackedPackage) recipient() *carrier.Address {
	for _, to := range p.Addresses.Value {
		if a := to.Address; to.Type == "DESTINATION" {
			return &carrier.Address{
				Name: to.Attention, Company: to.Name, Street1: a.Line1, Street2: clean(a.Line2 + " " + a.Line3),
				City: a.City, State: a.State, PostalCode: a.PostalCode, Country: a.Country,
			}
		}
	}
	return nil
}

// askRecipients adds the recipients to labels from Label Recovery, which does not state them. It fails only if tracking may
// work on the next try, so that an application without the Tracking API still recovers its labels.
func (a *Adapter) askRecipients(ctx context.Context, q carrier.Query, labels []carrier.Label) ([]carrier.Label, error) {
	if q.Shipment.ShipTo.Country == "" { // The query has no order to compare with.
		return labels, nil
	}
	answer, err := a.askTracking(ctx, q)
	if err == nil && (answer.Status >= http.StatusInternalServerError || answer.Status == http.StatusTooManyRequests) {
		err = answer.Err()
	}
	if err != nil {
		return nil, fmt.Errorf("%w: %w", carrier.ErrRecipientUnknown, searchError(err))
	}
	var body trackingResponse
	answer.Decode(&body) // A refusal or a miss names no package.
	tracked, _ := a.trackedLabels(body.Response.Shipments, q.Reference)
	return withRecipients(labels, tracked), nil
}

// withRecipients copies the recipient of each label from the package that has its tracking number.
func withRecipients(labels, packages []carrier.Label) []carrier.Label {
	for i, l := range labels {
		if j := slices.IndexFunc(packages, func(p carrier.Label) bool { return p.TrackingNo == l.TrackingNo }); j >= 0 {
			labels[i].ShipTo = cmp.Or(packages[j].ShipTo, l.ShipTo)
		}
	}
	return labels
}
