package carrierverify

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strings"

	"waybill/carrier"
	"waybill/carrier/carrierverify/recording"
	"waybill/carrier/connector"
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
	r.noContractPrice = quoted.Rates[0].NoContractPrice
	return quoted.Rates[0].Cost, nil
}

// checkContract reports a quote or a label for which the carrier found no contract price. That is normal without a contract.
func (r *run) checkContract(label *carrier.Label) {
	if r.noContractPrice || label != nil && label.NoContractPrice {
		r.report("contract", Note, "the carrier found no contract price for %s or one of its options, and used the published price; "+
			"if you have a contract for it, ask the carrier to link that contract to account %s", r.Shipment.Service, r.Carrier.Account())
	}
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
	switch {
	case errors.Is(err, carrier.ErrNoRates), errors.Is(err, errors.ErrUnsupported), err != nil && r.Shipment.Billing != nil:
		r.report("quote", Skipped, "%v", err)
	case err != nil && r.Stateless:
		r.report("quote", Note, "%v; this sandbox does not quote reliably", err)
	case err != nil:
		r.report("quote", Failed, "%v; max_cost_cents cannot be checked before a purchase", err)
	case label != nil && label.CostUnknown && !r.Shipment.BilledOnUse():
		r.report("quote", Note, "%s; the label has no readable price, so price and spend limits will rely on quotes alone", money(quote))
	case label == nil || label.CostUnknown:
		r.report("quote", Note, "%s; there is no price paid to compare it with", money(quote))
	case label.Cost == quote:
		r.report("quote", Held, "%s, the same as the price paid", money(quote))
	default:
		status, cause := r.explainDifference(label, label.Cost.Cents-quote.Cents)
		r.report("quote", status, "%s, but %s was paid; %s", money(quote), money(label.Cost), cause)
	}
}

// explainDifference judges a price that differs from its quote by the given amount.
func (r *run) explainDifference(l *carrier.Label, cents int64) (Status, string) {
	const consequence = "max_cost_cents is checked against the wrong price"
	status, s := Failed, r.Shipment
	if _, isConnector := r.Carrier.(connector.Account); r.Sandbox && !isConnector {
		status = Note
	}
	fees := feesWorth(l.Fees, cents)
	cause := "the difference is " + fees + ", which the quote leaves out"
	insurance := strings.Contains(strings.ToLower(fees), "insurance")
	switch {
	case insurance && slices.ContainsFunc(s.Parcels(), func(p carrier.Shipment) bool { return p.InsuredValue != nil }):
		return Note, cause
	case insurance:
		return status, cause + ". No insurance was ordered, so turn off the account's default insurance (default_insurance_amount at EasyPost)"
	case cents > 0 && s.Customs != nil && s.Customs.DutiesPaidBy == carrier.Sender:
		return Note, "the difference may be prepaid duties"
	case fees != "":
		return status, cause + ", so " + consequence
	case status == Note:
		return Note, "a sandbox's prices need not agree"
	case cents < 0:
		return Failed, consequence + ". If this is a USPS account with contract prices, set price_type: contract"
	}
	return Failed, consequence
}

// feesWorth names the one fee of the given amount, or all fees if they add up to it. Otherwise it returns "".
func feesWorth(fees []carrier.Fee, cents int64) string {
	var names []string
	var total int64
	for _, fee := range fees {
		if fee.Cents == cents {
			return fee.Name
		}
		names, total = append(names, fee.Name), total+fee.Cents
	}
	if total != cents {
		return ""
	}
	return strings.Join(names, " and ")
}

// ChooseService returns the cheapest service that is quoted for the shipment. A stateless sandbox may refuse to quote,
// and then the first of the account's services that suits the shipment is enough.
func (c Config) ChooseService(ctx context.Context, offered []string) (string, error) {
	quoted := c.Perform(ctx, recording.Call{Op: recording.Rates, Shipment: c.Shipment})
	if len(quoted.Rates) > 0 {
		return quoted.Rates[0].Service, nil
	}
	s := c.Shipment
	for _, s.Service = range offered {
		if c.Stateless && len(c.Carrier.Check(s)) == 0 {
			return s.Service, nil
		}
	}
	return "", cmp.Or(quoted.Err, carrier.ErrNoRates)
}
