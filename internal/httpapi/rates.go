package httpapi

import (
	"context"
	"net/http"

	"waybill/internal/order"
	"waybill/outbox"
)

// quote is POST /v1/rates.
func (a *api) quote(w http.ResponseWriter, r *request) error {
	if err := a.limits.take(r.caller.ID); err != nil {
		return err
	}
	body, err := a.readJSON(w, r, order.MaxBody)
	if err != nil {
		return err
	}
	query, err := a.orders.DecodeQuote(body)
	if err != nil {
		return err
	}
	if !a.waiting.take() {
		return outbox.ErrOverloaded
	}
	defer a.waiting.leave()
	ctx, cancel := context.WithCancel(r.Context())
	defer cancel()
	defer context.AfterFunc(a.stopping, cancel)()
	return writeJSON(w, http.StatusOK, a.orders.Quote(ctx, query))
}
