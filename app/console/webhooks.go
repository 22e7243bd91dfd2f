package console

import (
	"cmp"
	"slices"
	"time"

	"waybill/order/records"
	"waybill/webhook"
)

func (c *Console) listDeliveries(r *request) error {
	endpoints, err := c.Webhooks.List(r.Context())
	if err != nil {
		return err
	}
	var selected webhook.Endpoint
	var page records.Page[records.Delivery]
	if len(endpoints) > 0 {
		id := cmp.Or(r.field("endpoint"), endpoints[0].ID.String())
		i := slices.IndexFunc(endpoints, func(e webhook.Endpoint) bool { return e.ID.String() == id })
		if i < 0 {
			return webhook.ErrUnknownEndpoint
		}
		selected = endpoints[i]
		if page, err = c.Records.Deliveries(r.Context(), selected.ID, r.field("state"), r.field("cursor")); err != nil {
			return err
		}
	}
	return c.renderAdmin(r, "webhooks", "Webhooks", data{"Endpoints": endpoints, "Endpoint": selected, "Page": page})
}

func (c *Console) redeliver(r *request) (string, error) {
	endpoint, event := r.pathID("id"), r.pathID("event")
	seen, err := time.Parse(time.RFC3339Nano, r.field("seen"))
	if err != nil {
		return "", errMalformed
	}
	if same, err := c.Records.DeliveryUnchanged(r.Context(), endpoint, event, seen); !same {
		return "", cmp.Or(err, errStale)
	}
	if err := c.Webhooks.Redeliver(r.Context(), endpoint, event); err != nil {
		return "", err
	}
	return "Queued 1 event for redelivery.", nil
}

func (c *Console) redeliverAll(r *request) (string, error) {
	n, err := c.Webhooks.RedeliverSince(r.Context(), r.pathID("id"), time.Time{})
	return "Queued " + count(n, "event") + " for redelivery.", err
}
