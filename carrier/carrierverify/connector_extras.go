package carrierverify

import (
	"context"
	"net/http"
	"slices"

	"waybill/carrier"
	"waybill/carrier/connector"
	"waybill/internal/httptap"
)

// checkDistinct fails if two purchases got the same label id or tracking number.
func (c *connectorRun) checkDistinct() {
	var seen []carrier.Label
	for _, p := range c.purchases {
		for _, l := range p.labels {
			if slices.ContainsFunc(seen, func(other carrier.Label) bool { return other.ID == l.ID }) {
				c.report("purchase", Failed, "two references got the label_id %s; give each label its own, and void reference %s in the carrier's portal",
					l.ID, p.reference)
			} else if slices.ContainsFunc(seen, func(other carrier.Label) bool { return other.TrackingNo == l.TrackingNo }) {
				status := Failed
				if l.Test {
					status = Note // Some sandboxes give every label the same number.
				}
				c.report("purchase", status, "two references got the tracking number %s; real labels must each have their own", l.TrackingNo)
			}
		}
		seen = append(seen, p.labels...)
	}
}

// checkVoidShows notes a lookup that shows a voided label as active. That is no failure, because a carrier may take days to
// approve a refund.
func (c *connectorRun) checkVoidShows(ctx context.Context, p *purchase, voided carrier.Label) {
	if !c.lookupHolds {
		return
	}
	labels, _ := p.look(ctx, p.lookup)
	if slices.ContainsFunc(labels, func(l carrier.Label) bool { return l.ID == voided.ID && !l.Voided }) {
		c.report("void", Note, "a lookup still shows %s as active; check in the carrier's portal that it is void, and make the lookup return its status",
			voided.TrackingNo)
	}
}

// checkSecret requests the declaration with a wrong secret. Waybill relies on that request to notice a refused secret
// before it sends a purchase.
func (c *connectorRun) checkSecret(ctx context.Context) {
	wrong := httptap.With(ctx, func(req *http.Request, next http.RoundTripper) (*http.Response, error) {
		req = req.Clone(req.Context())
		req.Header.Set("Authorization", "Bearer not-the-secret")
		return next.RoundTrip(req)
	})
	if _, err := c.configured.Refresh(wrong); err == nil {
		c.report("secret", Note, "the declaration is served for a wrong secret; require the secret on every route, or anyone who can reach the connector can buy labels")
	}
}

func (c *connectorRun) noteUntested() {
	untested := slices.DeleteFunc([]connector.Operation{connector.Manifests, connector.Tracking}, func(op connector.Operation) bool {
		return !connector.Offers(c.Carrier, op) || op == connector.Tracking && c.Tracking
	})
	if len(untested) > 0 {
		c.report("untested", Note, "this command does not test these operations: %s", list(untested))
	}
}
