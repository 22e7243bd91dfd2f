package easypost

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"net/http"
	"regexp"
	"slices"
	"strings"

	"waybill/carrier"
	"waybill/carrier/internal/carrierhttp"
)

// Codes of a shipment that was made, and is not bought.
const (
	codeNoRate       = "rate_unavailable" // the carrier does not offer the service for it
	codeNoRates      = "rating_failed"    // the carrier has rated nothing at all
	codeRateTooDear  = "rate_over_limit"
	codeRateCurrency = "rate_in_another_currency"
)

var (
	shipmentPattern = regexp.MustCompile(`^shp_[A-Za-z0-9]{1,64}$`)
	ratePattern     = regexp.MustCompile(`^rate_[A-Za-z0-9]{1,64}$`)
)

// Prepare implements [carrier.Preparer]. It creates a shipment and selects the rate of the ordered service. A rate above
// the price limit is rejected before anything is bought.
func (a *Adapter) Prepare(ctx context.Context, p carrier.Purchase) carrier.Preparation {
	route, order, err := a.encodeCreation(p)
	if err != nil {
		return refused(carrier.Rejected, carrierhttp.CodeUnencodable, "the shipment holds text that is not UTF-8")
	}
	req := a.client.Request(ctx, http.MethodPost, route)
	answer, failed := a.client.SendOnce(req, carrierhttp.JSON, order)
	if failed != nil {
		failed.Outcome = carrier.NotBought // Creating a shipment buys no label.
		return carrier.Preparation{Refusal: *failed}
	}
	return a.judgePrepared(p, answer)
}

func refused(outcome carrier.Outcome, code, message string) carrier.Preparation {
	return carrier.Preparation{Refusal: carrier.Result{Outcome: outcome, Code: code, Message: message}}
}

// misconfigured is a refusal that the account's configuration has probably caused. It rejects the order only if the account
// sells others.
func misconfigured(code, message string) carrier.Preparation {
	p := refused(carrier.NotBought, code, carrier.Sanitise(message))
	p.Refusal.AccountFault, p.Refusal.FaultMayBeOrder = carrier.BadCredentials, true
	return p
}

// judgePrepared never knows an unknown: a shipment that may or may not have been made buys no label. One
// that comes back sold, which nothing that is sent asks for, is paid for all the same: it is looked up.
func (a *Adapter) judgePrepared(p carrier.Purchase, answer carrierhttp.Answer) carrier.Preparation {
	if !answer.Succeeded() {
		c := readComplaint(answer)
		refusal := c.result(p, answer)
		refusal.Outcome, refusal.AboutOrder = classifyPrepared(answer.Status, c.Code)
		refusal.AccountFault = accountFault(refusal)
		refusal = carrierhttp.AttributeUnsold(answer.Refusal(refusal), answer.UnredactedReason(), p.Shipment)
		return carrier.Preparation{Refusal: refusal}
	}
	if p.Shipment.Pieces != nil {
		return a.judgePreparedOrder(p, answer)
	}
	var s shipment
	if !answer.Decode(&s) || s.Rates.Unreadable && s.PostageLabel == nil || !shipmentPattern.MatchString(s.ID) {
		return refused(carrier.NotBought, carrierhttp.CodeMalformed, "the carrier's response is not a shipment")
	}
	if s.Reference != p.Reference {
		return refused(carrier.NotBought, carrierhttp.CodeWrongReference, "the shipment is for another reference")
	}
	if s.PostageLabel != nil {
		return carrier.Preparation{RemoteID: s.ID + "," + s.soldRate(), Sold: true}
	}
	return a.judgeRates(p, s)
}

// soldRate is the id of the rate that a shipment was sold at. A look-up needs the shipment's alone, so that
// a sold one which does not say is none the less to be looked up.
func (s shipment) soldRate() string {
	if s.SelectedRate != nil && ratePattern.MatchString(s.SelectedRate.ID.Value) {
		return s.SelectedRate.ID.Value
	}
	return "rate_unknown"
}

func (a *Adapter) judgeRates(p carrier.Purchase, s shipment) carrier.Preparation {
	offered, cost, ok := a.choose(s.Rates.Value, p.Shipment.Service)
	limit := p.Shipment.MaxCostCents
	switch {
	case !ok && a.rated(s.Rates.Value) && !carrierhttp.MentionsFailure(a.reason(s), p.Shipment):
		return refused(carrier.Rejected, codeNoRate, a.notOffered(s.Rates.Value, p.Shipment.Service))
	case !ok && len(a.messages(s)) == 0:
		// EasyPost reports a carrier's failure to rate as a message, so silence suggests that the carrier is not connected.
		return misconfigured(codeNoRates, a.reason(s))
	case !ok:
		// Either the shipment or an outage may have kept the carrier from rating.
		unrated := refused(carrier.NotBought, codeNoRates, carrierhttp.Redact(a.reason(s), p.Shipment))
		unrated.Refusal.AboutOrder = true
		unrated.Refusal = carrierhttp.AttributeUnsold(unrated.Refusal, a.reason(s), p.Shipment)
		return unrated
	case cost.Currency != a.cfg.Currency:
		return misconfigured(codeRateCurrency, "the rate is in "+cost.Currency+", but the account's currency is "+a.cfg.Currency)
	case limit != nil && cost.Cents > *limit:
		return refused(carrier.Rejected, codeRateTooDear, fmt.Sprintf("the rate of %s %s is above max_cost_cents; nothing was bought", cost.Decimal(), cost.Currency))
	}
	return carrier.Preparation{RemoteID: s.ID + "," + offered.ID.Value}
}

// ours tells whether the rate is of the configured carrier, at the configured account if there is one.
func (a *Adapter) ours(r rate) bool {
	return r.Carrier == a.cfg.Carrier && (a.cfg.CarrierAccount == "" || r.CarrierAccountID == a.cfg.CarrierAccount)
}

func (a *Adapter) rated(rates []rate) bool { return slices.ContainsFunc(rates, a.ours) }

// notOffered is the message for a service that has no rate. It names the services that have one.
func (a *Adapter) notOffered(rates []rate, ordered string) string {
	const message = "the carrier does not offer this service for the shipment"
	var others []string
	for _, r := range rates {
		if a.ours(r) && r.Service != ordered && servicePattern.MatchString(r.Service) {
			others = append(others, r.Service)
		}
	}
	if len(others) == 0 {
		return message
	}
	slices.Sort(others)
	return carrier.Sanitise(message + "; it offers " + strings.Join(slices.Compact(others), ", "))
}

// choose returns the cheapest rate of the service: there are several only if the carrier has several
// accounts. Equal ones are told apart by their ids.
func (a *Adapter) choose(rates []rate, service string) (chosen rate, cost carrier.Money, ok bool) {
	for _, r := range rates {
		c, priced := r.cost()
		if !a.ours(r) || r.Service != service || !priced || !ratePattern.MatchString(r.ID.Value) {
			continue
		}
		if !ok || cmp.Or(cmp.Compare(c.Cents, cost.Cents), cmp.Compare(r.ID.Value, chosen.ID.Value)) < 0 {
			chosen, cost, ok = r, c, true
		}
	}
	return chosen, cost, ok
}

// messages returns what the configured carrier says about having no rates.
func (a *Adapter) messages(s shipment) (messages []string) {
	for _, m := range s.Messages.Value {
		if said := text(m.Message); m.Carrier == a.cfg.Carrier && said != "" {
			messages = append(messages, said)
		}
	}
	slices.Sort(messages) // An order is rejected only if it gets the same message repeatedly.
	return slices.Compact(messages)
}

// reason explains why the configured carrier has no rates.
func (a *Adapter) reason(s shipment) string {
	if messages := a.messages(s); len(messages) > 0 {
		return strings.Join(messages, "; ")
	}
	rated := map[string]bool{}
	for _, r := range s.Rates.Value {
		rated[r.Carrier] = true
	}
	if len(rated) == 0 {
		return "the carrier has rated nothing; check that " + a.cfg.Carrier + " is enabled at EasyPost"
	}
	return fmt.Sprintf("no rates for options.carrier %s and its carrier_account; EasyPost returned rates from %s",
		a.cfg.Carrier, strings.Join(slices.Sorted(maps.Keys(rated)), ", "))
}

// splitRemoteID takes apart what Prepare put together.
func splitRemoteID(id string) (shipmentID, rateID string, ok bool) {
	shipmentID, rateID, _ = strings.Cut(id, ",")
	return shipmentID, rateID, shipmentPattern.MatchString(shipmentID) && ratePattern.MatchString(rateID)
}
