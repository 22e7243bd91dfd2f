package client

import (
	"context"
	"net/http"
	"net/url"
)

// StoredOrder is an order as Waybill has stored it.
type StoredOrder struct {
	IntentID string `json:"intent_id"`

	// Order is normalised and has its defaults filled in. Do not use it for a retry, because it differs from the original
	// request.
	Order LabelRequest `json:"order"`

	// ServiceName is the readable name of the order's service.
	ServiceName string `json:"service_name"`

	// Erased is true once the order has been erased or archived. Order then has no addresses, pieces, options,
	// alternatives or metadata.
	Erased bool `json:"erased"`
}

func (o StoredOrder) ours() bool { return o.IntentID != "" }

// StoredOrder returns an intent's order, including its addresses.
func (c *Client) StoredOrder(ctx context.Context, intentID string) (StoredOrder, error) {
	return ask[StoredOrder](ctx, c, request{
		doing: "reading the order of intent " + intentID, method: http.MethodGet, path: "/v1/intents/" + url.PathEscape(intentID) + "/order",
	})
}
