package httpapi

import (
	"encoding/json/jsontext"
	"errors"
	"fmt"
	"net/http"

	"waybill/internal/problem"
	"waybill/outbox"
)

const erasuresPath = "/v1/erasures"

type erasureRequest struct {
	OrderID orderID `json:"order_id"`
	Shop    string  `json:"shop"`
	Actor   *string `json:"actor"`
	Why     *string `json:"why"`

	Unknown jsontext.Value `json:",embed"`
}

func (r *erasureRequest) addUnknown(found *faults) { addUnknown(found, "", r.Unknown) }

func (r *erasureRequest) validate(found *faults) {
	validateOrder(found, r.Shop, r.OrderID)
	requireWords(found, "/actor", r.Actor, maxActor)
	requireWords(found, "/why", r.Why, maxWhy)
}

// erase is PUT /v1/erasures.
func (a *api) erase(w http.ResponseWriter, r *request) error {
	if err := a.limits.take(r.caller.ID); err != nil {
		return err
	}
	var body erasureRequest
	if err := a.readChange(w, r, &body); err != nil {
		return err
	}
	n, err := a.outbox.EraseOrder(r.Context(), body.Shop, body.OrderID.String(), r.caller.ID+"/"+*body.Actor, *body.Why)
	switch {
	case errors.Is(err, outbox.ErrNotFound):
		return refuse(problem.NotFound, "Order not found. Check order_id and shop.")
	case errors.Is(err, outbox.ErrUnresolved):
		return refuse(problem.OrderUnresolved, "Nothing was erased. Retry when the order's purchases and voids have finished.")
	case err != nil:
		return fmt.Errorf("erasing an order: %w", err)
	}
	return writeJSON(w, http.StatusOK, map[string]int{"intents": n})
}
