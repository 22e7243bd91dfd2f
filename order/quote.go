package order

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"sync"
	"time"

	"go.uber.org/zap"

	"waybill/carrier"
	"waybill/carrier/connector"
	"waybill/outbox/purchase"
	"waybill/outbox/strictjson"
)

// quoteTimeout bounds the wait for the slowest account, including its request limit.
const quoteTimeout = 10 * time.Second

// Quotes lists rates by currency and price, and the accounts whose quotes failed wholly or in part.
type Quotes struct {
	Rates  []Rate      `json:"rates"`
	Errors []RateError `json:"errors"`
}

// Rate is the price of one service.
type Rate struct {
	Carrier      string `json:"carrier"`
	Service      string `json:"service"`
	ServiceName  string `json:"service_name"`
	CostCents    int64  `json:"cost_cents"`
	Currency     string `json:"currency"`
	DeliveryDays int    `json:"delivery_days,omitzero"`
	DeliveryDate string `json:"delivery_date,omitzero"`
	Test         bool   `json:"test,omitzero"`
}

// RateError says why an account gave no rates, or only some.
type RateError struct {
	Carrier string            `json:"carrier"`
	Code    string            `json:"code"`
	Detail  string            `json:"detail"`
	Errors  strictjson.Errors `json:"errors,omitzero"`
}

// Quote asks the accounts in parallel. It stores and buys nothing.
func (s *Service) Quote(ctx context.Context, query *QuoteRequest) Quotes {
	ctx, cancel := context.WithTimeout(ctx, quoteTimeout)
	defer cancel()
	quotes := make([]Quotes, len(query.asked))
	var asking sync.WaitGroup
	for i, choice := range query.asked {
		asking.Go(func() { quotes[i] = s.quoteAccount(ctx, choice.Carrier, choice.Service, query) })
	}
	asking.Wait()
	var all Quotes
	for _, q := range quotes {
		all.Rates, all.Errors = append(all.Rates, q.Rates...), append(all.Errors, q.Errors...)
	}
	slices.SortStableFunc(all.Rates, func(x, y Rate) int {
		return cmp.Or(cmp.Compare(x.Currency, y.Currency), cmp.Compare(x.CostCents, y.CostCents))
	})
	return all
}

// quoteAccount returns the account's rates and at most one error. An empty service stands for all.
func (s *Service) quoteAccount(ctx context.Context, name, service string, r *QuoteRequest) Quotes {
	var found strictjson.Errors
	var quoted []Rate
	failed := func(code, detail string) Quotes {
		return Quotes{Rates: quoted, Errors: []RateError{{Carrier: name, Code: code, Detail: detail, Errors: found}}}
	}
	c, _ := s.Carriers.Carrier(name)
	if connector.Undeclared(c) {
		return failed("carrier_error", "The account's connector has not responded yet. Try again.")
	}
	given := r.shipment(s.Carriers.DefaultShipFrom)
	given.Service, given.QuoteOnly = service, true
	shipment, _, problems := s.Carriers.Normalize(name, given, "", s.Now())
	r.addProblems(&found, slices.DeleteFunc(problems, func(p carrier.FieldError) bool {
		return p.Pointer == "/service" && shipment.Service == ""
	}))
	s.checkQuotedAt(&found, r, wireChoice{name, service})
	if partial := given.ShipTo.Street1 == "" || given.ShipFrom.Street1 == ""; partial && !s.Carriers.Limits(name).QuotesByPostalCode {
		return failed("invalid_shipment", "This account's carrier quotes only with full addresses, not with postal codes alone.")
	}
	if len(found) > 0 {
		return failed("invalid_shipment", "This account cannot ship the parcel as described.")
	}
	rater := &watchedRater{Rater: c.(carrier.Rater)}
	account := purchase.Account{Carrier: rater, Timeout: quoteTimeout, RequestsPerMinute: s.Carriers.Settings(name).RequestsPerMinute}
	shipment.ReportPartialQuote = true
	rates, err := s.Outbox.Purchases.Rates(ctx, account, shipment)
	for _, rate := range rates {
		quoted = append(quoted, Rate{
			Carrier: name, Service: rate.Service, ServiceName: s.Carriers.ServiceName(name, rate.Service),
			CostCents: rate.Cost.Cents, Currency: rate.Cost.Currency, DeliveryDays: rate.DeliveryDays, DeliveryDate: rate.DeliveryDate,
			Test: s.Carriers.SellsTestLabels(name),
		})
	}
	accountErr, refused := errors.AsType[*carrier.AccountError](err)
	switch {
	case refused:
		return failed(string(accountErr.Fault), carrier.Sanitise(err.Error()))
	case errors.Is(err, carrier.ErrNoRates):
		return failed("not_supported", carrier.Sanitise(err.Error()))
	case err != nil && ctx.Err() != nil:
		return failed("timeout", "The carrier did not respond in time.")
	case err != nil && !rater.asked:
		s.Logger.Warn("quote was not requested", zap.String("carrier", name), zap.Error(err))
		return failed("carrier_error", "The carrier could not be asked. Try again.")
	case err != nil:
		return failed("carrier_error", carrier.Sanitise(err.Error()))
	case len(rates) == 0:
		return failed("no_rates", "The carrier offers no matching service for the parcel.")
	}
	return Quotes{Rates: quoted}
}

// watchedRater tells an adapter's errors, which callers may read, from internal ones before the call.
type watchedRater struct {
	carrier.Rater

	asked bool
}

func (w *watchedRater) Rates(ctx context.Context, s carrier.Shipment) ([]carrier.Rate, error) {
	w.asked = true
	return w.Rater.Rates(ctx, s)
}
