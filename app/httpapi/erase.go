package httpapi

import (
	"errors"
	"fmt"
	"net/http"

	"waybill/order"
	"waybill/outbox/problem"
	"waybill/outbox/strictjson"
	"waybill/storage/audit"
)

const erasuresPath = "/v1/erasures"

type erasureRequest struct {
	order.Identity

	Actor *string `json:"actor"`
	Why   *string `json:"why"`

	strictjson.Unknown
}

func (r *erasureRequest) Validate(found *strictjson.Errors) {
	r.Check(found)
	requireWords(found, "/actor", r.Actor, maxActor)
	requireWords(found, "/why", r.Why, audit.MaxReason)
}

// erase is PUT /v1/erasures.
func (a *api) erase(w http.ResponseWriter, r *request) error {
	var body erasureRequest
	if err := a.readChange(w, r, &body); err != nil {
		return err
	}
	by := r.signature(body.Actor, body.Why)
	erasure, err := a.core.Orders.Erase(r.Context(), body.Shop, body.OrderID.String(), by.Actor, by.Why)
	switch {
	case errors.Is(err, problem.ErrNotFound):
		return problem.Refuse(problem.NotFound, "Order not found. Check order_id and shop.")
	case err != nil:
		return fmt.Errorf("erasing an order: %w", err)
	}
	return writeJSON(w, http.StatusOK, erasure)
}
