package httpapi

import (
	"cmp"
	"context"
	"encoding/json/jsontext"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"sync"
	"time"

	"go.uber.org/zap"

	"waybill/carrier"
	"waybill/carrier/catalog"
	"waybill/outbox"
)

// quoteTimeout bounds the wait for the slowest account, including its request limit.
const quoteTimeout = 10 * time.Second

type ratesRequest struct {
	Carriers []string `json:"carriers"`

	shipmentRequest

	Unknown jsontext.Value `json:",embed"`

	catalog *catalog.Catalog
}

func (r *ratesRequest) addUnknown(found *faults) { addUnknown(found, "", r.Unknown) }

func (r *ratesRequest) validate(found *faults) {
	r.checkShape(found, r.catalog.DefaultShipFrom)
	for i, name := range r.Carriers {
		if _, ok := r.catalog.Carrier(name); !ok && !found.full() {
			found.add(fmt.Sprint("/carriers/", i), "must be one of "+strings.Join(r.catalog.Names(), ", "))
		}
	}
}

type ratesBody struct {
	Rates  []rateBody      `json:"rates"`
	Errors []rateErrorBody `json:"errors"`
}

type rateBody struct {
	Carrier      string `json:"carrier"`
	Service      string `json:"service"`
	CostCents    int64  `json:"cost_cents"`
	Currency     string `json:"currency"`
	DeliveryDays int    `json:"delivery_days,omitzero"`
	DeliveryDate string `json:"delivery_date,omitzero"`
}

type rateErrorBody struct {
	Carrier string `json:"carrier"`
	Code    string `json:"code"`
	Detail  string `json:"detail"`
	Errors  faults `json:"errors,omitzero"`
}

// quote is POST /v1/rates. It asks the accounts in parallel, and stores and buys nothing.
func (a *api) quote(w http.ResponseWriter, r *request) error {
	if err := a.limits.take(r.caller.ID); err != nil {
		return err
	}
	query := ratesRequest{catalog: a.carriers}
	if err := a.readChange(w, r, &query); err != nil {
		return err
	}
	if !a.waiting.take() {
		return outbox.ErrOverloaded
	}
	defer a.waiting.leave()
	ctx, cancel := context.WithTimeout(r.Context(), quoteTimeout)
	defer cancel()
	defer context.AfterFunc(a.stopping, cancel)()

	names := a.carriers.Names()
	quotes := make([]ratesBody, len(names))
	var asking sync.WaitGroup
	for i, name := range names {
		if len(query.Carriers) == 0 || slices.Contains(query.Carriers, name) {
			asking.Go(func() { quotes[i] = a.quoteAccount(ctx, name, &query.shipmentRequest) })
		}
	}
	asking.Wait()
	var all ratesBody
	for _, q := range quotes {
		all.Rates, all.Errors = append(all.Rates, q.Rates...), append(all.Errors, q.Errors...)
	}
	slices.SortStableFunc(all.Rates, func(x, y rateBody) int {
		return cmp.Or(cmp.Compare(x.Currency, y.Currency), cmp.Compare(x.CostCents, y.CostCents))
	})
	return writeJSON(w, http.StatusOK, all)
}

// quoteAccount returns either the account's rates or one error.
func (a *api) quoteAccount(ctx context.Context, name string, r *shipmentRequest) ratesBody {
	var found faults
	failed := func(code, detail string) ratesBody {
		return ratesBody{Errors: []rateErrorBody{{Carrier: name, Code: code, Detail: detail, Errors: found}}}
	}
	shipment, _, problems := a.carriers.Normalize(name, r.shipment(a.carriers.DefaultShipFrom), "", a.now())
	r.addProblems(&found, slices.DeleteFunc(problems, func(p carrier.FieldError) bool {
		return p.Pointer == "/service" && shipment.Service == ""
	}))
	if len(found) > 0 {
		return failed("invalid_shipment", "This account cannot ship the parcel as described.")
	}
	c, _ := a.carriers.Carrier(name)
	rater := &watchedRater{Rater: c.(carrier.Rater)}
	account := outbox.Account{Carrier: rater, Timeout: quoteTimeout, RequestsPerMinute: a.carriers.Settings(name).RequestsPerMinute}
	rates, err := a.outbox.Rates(ctx, account, shipment)
	refusal, refused := errors.AsType[*carrier.AccountError](err)
	switch {
	case refused:
		return failed(string(refusal.Fault), carrier.Sanitise(err.Error()))
	case errors.Is(err, carrier.ErrNoRates):
		return failed("not_supported", carrier.Sanitise(err.Error()))
	case err != nil && ctx.Err() != nil:
		return failed("timeout", "The carrier did not respond in time.")
	case err != nil && !rater.asked:
		a.logger.Warn("quote was not requested", zap.String("carrier", name), zap.Error(err))
		return failed("carrier_error", "The carrier could not be asked. Try again.")
	case err != nil:
		return failed("carrier_error", carrier.Sanitise(err.Error()))
	case len(rates) == 0:
		return failed("no_rates", "The carrier offers no matching service for the parcel.")
	}
	var body ratesBody
	for _, rate := range rates {
		body.Rates = append(body.Rates, rateBody{name, rate.Service, rate.Cost.Cents, rate.Cost.Currency, rate.DeliveryDays, rate.DeliveryDate})
	}
	return body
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
