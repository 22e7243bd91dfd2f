package purchase

import (
	"context"
	"errors"
	"time"

	"waybill/carrier"
	"waybill/internal/tracing"
	"waybill/outbox/internal/dispatch"
)

// Rates quotes a shipment within the account's shared request limit and its timeout.
func (s *Service) Rates(ctx context.Context, a Account, ship carrier.Shipment) ([]carrier.Rate, error) {
	rater, ok := a.Carrier.(carrier.Rater)
	if !ok {
		return nil, carrier.ErrNoRates
	}
	permit, err := s.cfg.Dispatcher.Quote(ctx, s.Limits(a))
	if err != nil {
		return nil, err
	}
	rates, err := quote(ctx, permit, rater, ship, a.Timeout, a.Timeout/2)
	if errors.Is(err, dispatch.ErrNoSlot) {
		err = &carrier.AccountError{Fault: carrier.Throttled}
	}
	return rates, err
}

// quote waits up to patience for a request slot, and up to timeout for the rates.
func quote(
	ctx context.Context, permit *dispatch.Permit, r carrier.Rater, s carrier.Shipment, timeout, patience time.Duration,
) ([]carrier.Rate, error) {
	limited, err := permit.Reserve(ctx, patience)
	if err != nil {
		return nil, err
	}
	asking, cancel := context.WithTimeout(limited, timeout)
	defer cancel()
	_, span := tracing.Call(ctx, "carrier rates")
	rates, err := r.Rates(asking, s)
	span.Failed(err != nil).End()
	// Rating is often authorised separately, so its other faults must not hold purchases.
	if e, ok := errors.AsType[*carrier.AccountError](err); ok && e.Fault == carrier.Throttled {
		permit.ObserveError(ctx, err)
	}
	return rates, err
}
