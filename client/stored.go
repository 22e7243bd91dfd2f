package client

import (
	"context"
	"net/http"
	"net/url"
)

// StoredOrder is an order as Waybill has stored it.
type StoredOrder struct {
	IntentID string `json:"intent_id"`

	// Order is what the carrier is sent: normalised, and with its defaults filled in. It differs from the request that
	// was sent, so it is not a retry of that request.
	Order LabelRequest `json:"order"`

	// ServiceName is the readable name of the order's service.
	ServiceName string `json:"service_name"`

	// Erased is true once the order has been erased or archived. Order then has no addresses, pieces, options,
	// alternatives or metadata.
	Erased bool `json:"erased"`
}

func (o StoredOrder) ours() bool { return o.IntentID != "" }

// StoredOrder reads what an intent orders, with its addresses.
func (c *Client) StoredOrder(ctx context.Context, intentID string) (StoredOrder, error) {
	return ask[StoredOrder](ctx, c, request{
		doing: "reading the order of intent " + intentID, method: http.MethodGet, path: "/v1/intents/" + url.PathEscape(intentID) + "/order",
	})
}
