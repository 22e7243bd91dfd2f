package httpapi

import (
	"encoding/json/jsontext"
	"errors"
	"fmt"
	"net/http"

	"waybill/app/apicore"
	"waybill/order"
	"waybill/outbox/problem"
	"waybill/outbox/revise"
)

// A shop's order is named in the query, because its id may contain slashes and dots, which proxies rewrite in a path.
const shopOrderPath = "/v1/shop-order"

type shopOrderBody struct {
	Shop     string         `json:"shop,omitzero"`
	OrderID  jsontext.Value `json:"order_id"`
	Stopped  bool           `json:"stopped"`
	Revision int64          `json:"revision"`

	order.Contents

	Intents []apicore.IntentBody `json:"intents"`
	Labels  []jsontext.Value     `json:"labels"`
}

// shopOrder is GET /v1/shop-order.
func (a *api) shopOrder(w http.ResponseWriter, r *request) error {
	shop, id, err := readShopOrder(r)
	if err != nil {
		return err
	}
	o, err := a.core.Orders.ShopOrder(r.Context(), r.caller.ID, shop, id)
	if err != nil {
		return fmt.Errorf("reading a shop's order: %w", err)
	}
	return a.writeShopOrder(w, r, http.StatusOK, o)
}

// stopShopOrder is PUT /v1/shop-order/stop. It responds with 202 while a void has no result.
func (a *api) stopShopOrder(w http.ResponseWriter, r *request) error {
	shop, id, err := readShopOrder(r)
	if err != nil {
		return err
	}
	when, err := writeCondition(r.Header, optional)
	if err != nil {
		return err
	}
	body, err := a.readJSON(w, r, order.MaxBody)
	if err != nil {
		return err
	}
	stopped, err := order.DecodeStop(body)
	r.memory.Release()
	if err != nil {
		return err
	}
	voiding, refused := a.core.Orders.SetStop(r.audited(), r.caller.ID, shop, id, stopped, when)
	if refused != nil && !errors.Is(refused, revise.ErrRevised) {
		return fmt.Errorf("stopping or resuming a shop's order: %w", refused)
	}
	switch o, err := a.core.Orders.ShopOrder(r.Context(), r.caller.ID, shop, id); {
	case err != nil:
		return fmt.Errorf("reading a shop's order: %w", err)
	case refused != nil:
		return preconditionFailed(w, "order", o.Revision)
	case voiding:
		return a.writeShopOrder(w, r, http.StatusAccepted, o)
	default:
		return a.writeShopOrder(w, r, http.StatusOK, o)
	}
}

// readShopOrder reads the order's name. Even an order without a shop needs that parameter, because a forgotten shop would name
// another order, whose stop would succeed.
func readShopOrder(r *request) (shop, id string, err error) {
	q, err := readParametersWithEmpty(r.URL, "shop", "order_id", "shop")
	if err != nil {
		return "", "", err
	}
	if !q.values.Has("order_id") || !q.values.Has("shop") {
		return "", "", problem.Refuse(problem.InvalidRequest,
			"Send the query parameters shop and order_id. For an order that has no shop, leave the value empty, as in ?shop=&order_id=1001.")
	}
	shop, id = q.text("shop", order.MaxName), q.text("order_id", order.MaxName)
	return shop, id, q.err
}

func (a *api) writeShopOrder(w http.ResponseWriter, r *request, status int, o order.ShopOrder) error {
	body := shopOrderBody{Shop: o.Name.Shop, OrderID: o.Name.OrderJSON(), Stopped: o.Stopped, Revision: o.Revision, Contents: o.Contents}
	for _, i := range o.Intents {
		body.Intents = append(body.Intents, apicore.NewIntentBody(i))
	}
	for _, l := range o.Labels {
		body.Labels = append(body.Labels, a.core.LabelBody(r.caller.ID, l))
	}
	w.Header().Set("ETag", etag(o.Revision))
	return writeJSON(w, status, body)
}
