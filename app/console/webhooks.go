package console

import (
	"cmp"
	"net/url"
	"slices"
	"time"

	"waybill/order/records"
	"waybill/webhook"
)

// endpointName omits a URL's path and query, which may contain a secret. It adds the end of the id, which is random, to
// distinguish endpoints that share a host or a topic.
func endpointName(e webhook.Endpoint) string {
	name, id := "Endpoint", e.ID.String()
	if topic := e.Topic(); topic != "" {
		name = "Kafka topic " + topic
	} else if u, err := url.Parse(e.URL); err == nil {
		name = u.Host
	}
	return name + " (" + id[len(id)-6:] + ")"
}

// listDeliveries also shows the result of a failed test, whose path has the endpoint's id.
func (c *Console) listDeliveries(r *request) error {
	endpoints, err := c.Webhooks.List(r.Context())
	if err != nil {
		return err
	}
	var selected webhook.Endpoint
	var page records.Page[records.Delivery]
	if len(endpoints) > 0 {
		i := selectEndpoint(endpoints, cmp.Or(r.PathValue("id"), r.field("endpoint")))
		if i < 0 {
			return webhook.ErrUnknownEndpoint
		}
		selected = endpoints[i]
		if page, err = c.Records.Deliveries(r.Context(), selected.ID, r.field("state"), r.field("cursor")); err != nil {
			return err
		}
		// The page's links and forms must name the endpoint, because the default changes when an endpoint is repaired.
		query := r.URL.Query()
		query.Set("endpoint", selected.ID.String())
		r.URL = &url.URL{Path: root + "/webhooks", RawQuery: query.Encode()}
	}
	return c.renderAdmin(r, "webhooks", "Webhooks", data{
		"Endpoints": endpoints, "Endpoint": selected, "Page": page, "Redeliverer": r.role.has(redeliverer),
	})
}

// selectEndpoint returns the index of the endpoint with an id, or -1. Without an id, it prefers an endpoint that needs
// attention, and then an enabled one.
func selectEndpoint(endpoints []webhook.Endpoint, id string) int {
	if id != "" {
		return slices.IndexFunc(endpoints, func(e webhook.Endpoint) bool { return e.ID.String() == id })
	}
	if i := slices.IndexFunc(endpoints, webhook.Endpoint.NeedsAttention); i >= 0 {
		return i
	}
	return max(0, slices.IndexFunc(endpoints, func(e webhook.Endpoint) bool { return e.DisabledAt == nil }))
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
