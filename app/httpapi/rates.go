package httpapi

import (
	"context"
	"net/http"

	"waybill/order"
	"waybill/outbox/accept"
)

// quote is POST /v1/rates.
func (a *api) quote(w http.ResponseWriter, r *request) error {
	body, err := a.readJSON(w, r, order.MaxBody)
	if err != nil {
		return err
	}
	query, err := a.core.Orders.DecodeQuote(r.caller.ID, body)
	r.memory.Release()
	if err != nil {
		return err
	}
	if !a.core.Waiting.Take() {
		return accept.ErrOverloaded
	}
	defer a.core.Waiting.Leave()
	ctx, cancel := context.WithCancel(r.Context())
	defer cancel()
	defer context.AfterFunc(a.core.Stopping, cancel)()
	return writeJSON(w, http.StatusOK, a.core.Orders.Quote(ctx, query))
}
