package purchase

import (
	"context"
	"encoding/json/v2"
	"errors"
	"net/http"
	"time"
	"uuid"

	"waybill/carrier"
	"waybill/carrier/connector"
	"waybill/outbox/internal/dispatch"
	"waybill/outbox/internal/failover"
	"waybill/outbox/internal/txn"
	"waybill/outbox/problem"
)

// probe returns the probe of an account, which quotes the order that the dispatcher names. A connector that cannot quote gets
// the request that checks its credentials instead.
func (s *Service) probe(a Account) dispatch.Probe {
	return func(ctx context.Context, permit *dispatch.Permit, intentID uuid.UUID) bool {
		if prober, ok := a.Carrier.(carrier.Prober); ok && !connector.Offers(a.Carrier, connector.Rates) {
			return responds(ctx, permit, prober, a.Timeout)
		}
		rater, ok := a.Carrier.(carrier.Rater)
		if !ok {
			return true
		}
		ship, ok := s.shipmentAt(ctx, a.Carrier, intentID)
		if !ok {
			return true
		}
		return !showsOutage(quote(ctx, permit, rater, ship, min(a.Timeout, rankTimeout), a.Timeout))
	}
}

func responds(ctx context.Context, permit *dispatch.Permit, prober carrier.Prober, timeout time.Duration) bool {
	limited, err := permit.Reserve(ctx, timeout)
	if err != nil {
		return false
	}
	asking, cancel := context.WithTimeout(limited, min(timeout, rankTimeout))
	defer cancel()
	return prober.Probe(asking) == nil
}

// shipmentAt returns an intent's shipment as one of its choices gets it. It returns false if that cannot be read.
func (s *Service) shipmentAt(ctx context.Context, adapter carrier.Carrier, intentID uuid.UUID) (ship carrier.Shipment, ok bool) {
	ctx, cancel := context.WithTimeout(ctx, txn.Timeout)
	defer cancel()
	var request []byte
	err := s.cfg.Txn.DB.QueryRow(ctx, `SELECT `+failover.RequestSQL("$2")+` FROM label_intents AS i WHERE i.intent_id = $1`, intentID, adapter.Name()).Scan(&request)
	ok = err == nil && json.Unmarshal(request, &ship) == nil
	ship.Billing = nil // The payer's number may belong to the carrier of another choice.
	ship.ShipDate = currentShipDate(Account{Carrier: adapter}, &ship, s.cfg.Now())
	return ship, ok
}

// showsOutage judges a probe's quote. A refusal of the shipment or of the
// account is no outage, and neither is a request that Waybill did not send.
func showsOutage(rates []carrier.Rate, err error) bool {
	var response interface{ HTTPStatus() int }
	var fault *carrier.AccountError
	switch {
	case errors.As(err, &fault), errors.Is(err, carrier.ErrNoRates), errors.Is(err, dispatch.ErrNoSlot), errors.Is(err, problem.ErrUnavailable):
		return false
	case errors.As(err, &response):
		return response.HTTPStatus() != http.StatusBadRequest && response.HTTPStatus() != http.StatusUnprocessableEntity
	default:
		return len(rates) == 0
	}
}
