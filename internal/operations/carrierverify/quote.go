package carrierverify

import (
	"context"
	"errors"

	"waybill/carrier"
	"waybill/internal/operations/carrierverify/recording"
)

// quote returns the price of the shipment's service.
func (r *run) quote(ctx context.Context) (carrier.Money, error) {
	quoted := r.call(ctx, recording.Rates)
	switch {
	case quoted.Err != nil:
		return carrier.Money{}, quoted.Err
	case len(quoted.Rates) == 0:
		return carrier.Money{}, errors.New("the carrier quoted no price for the service")
	}
	return quoted.Rates[0].Cost, nil
}

// withinLimit reports whether the order's max_cost_cents allows the quoted price.
func (r *run) withinLimit(quote carrier.Money) bool {
	if limit := r.Shipment.MaxCostCents; limit != nil && quote.Cents > *limit {
		r.report("quote", Failed, "%s is above the order's max_cost_cents; nothing was bought", money(quote))
		return false
	}
	return true
}

func money(m carrier.Money) string { return m.Decimal() + " " + m.Currency }

// checkQuote compares a quote with the label, which is nil if none was bought. The service enforces
// max_cost_cents with quotes, so they must be exact.
func (r *run) checkQuote(quote carrier.Money, err error, label *carrier.Label) {
	s := r.Shipment
	switch {
	case errors.Is(err, carrier.ErrNoRates), errors.Is(err, errors.ErrUnsupported), err != nil && s.Billing != nil:
		r.report("quote", Skipped, "%v", err)
	case err != nil:
		r.report("quote", Failed, "%v; max_cost_cents cannot be checked before a purchase", err)
	case label == nil || label.CostUnknown:
		r.report("quote", Note, "%s; there is no price paid to compare it with", money(quote))
	case label.Cost == quote:
		r.report("quote", Held, "%s, the same as the price paid", money(quote))
	case label.Cost.Cents > quote.Cents && s.Customs != nil && s.Customs.DutiesPaidBy == carrier.Sender:
		r.report("quote", Note, "%s, but %s was paid; the difference may be prepaid duties", money(quote), money(label.Cost))
	default:
		r.report("quote", Failed, "%s, but %s was paid; max_cost_cents is checked against the wrong price", money(quote), money(label.Cost))
	}
}
