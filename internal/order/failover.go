package order

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"

	"waybill/internal/contract/strictjson"
	"waybill/outbox"
)

const (
	maxAlternatives = 4

	inOrder  strictjson.Keyword = "in_order"
	cheapest strictjson.Keyword = "cheapest"
)

// wireFailover lists an order's further choices. Its encoding is part of the fingerprint.
type wireFailover struct {
	Alternatives []wireChoice       `json:"alternatives"`
	Strategy     strictjson.Keyword `json:"strategy,omitzero"`
}

type wireChoice struct {
	Carrier string `json:"carrier"`
	Service string `json:"service"`
}

func choicePointer(i int) string { return fmt.Sprint("/failover/alternatives/", i) }

// canonical omits the default strategy.
func (f *wireFailover) canonical() *wireFailover {
	if f != nil && f.Strategy == inOrder {
		return &wireFailover{Alternatives: f.Alternatives}
	}
	return f
}

// check records the problems that do not depend on a carrier, and reports whether the number of alternatives is valid.
func (f *wireFailover) check(found *strictjson.Errors) bool {
	if !slices.Contains([]strictjson.Keyword{"", inOrder, cheapest}, f.Strategy) {
		found.Add("/failover/strategy", strictjson.NotOneOf(string(f.Strategy), string(inOrder), string(cheapest)))
	}
	if len(f.Alternatives) < 1 || len(f.Alternatives) > maxAlternatives {
		found.Add("/failover/alternatives", fmt.Sprintf("must list 1 to %d choices", maxAlternatives))
		return false
	}
	return true
}

// fallbacks validates the order for each alternative, as if it had named that account and service. Only an unknown account
// or service is an error. An alternative that cannot take the shipment is skipped. The second result lists the fields
// that lose something at a usable alternative.
func (s *Service) fallbacks(found *strictjson.Errors, r *labelRequest, now time.Time, lapsed bool) (_ *outbox.Fallbacks, fitted []string) {
	f := r.Failover
	if f == nil || !f.check(found) {
		return nil, nil
	}
	fallbacks := &outbox.Fallbacks{Cheapest: f.Strategy == cheapest}
	first := r.choices(s.Carriers.DefaultCarrier)[0]
	for i, choice := range f.Alternatives {
		alternative := *r
		alternative.Carrier, alternative.Service = &choice.Carrier, &choice.Service
		var own strictjson.Errors
		s.checkAlternative(&own, &r.shipmentRequest, first, choice)
		if r.MaxCostCents != nil && !lapsed {
			s.checkLimitCurrency(&own, first, choice)
		}
		shipment, changed := alternative.validate(&own, s.Carriers, now, lapsed)
		for _, fault := range own {
			// A service that the account sells on other routes is known.
			if fault.Pointer == "/carrier" || fault.Pointer == "/service" && !containsFold(s.Carriers.Limits(choice.Carrier).Services, shipment.Service) {
				found.Add(choicePointer(i)+fault.Pointer, fault.Detail)
			}
		}
		c := outbox.Choice{Carrier: s.Carriers.ID(choice.Carrier), Shipment: shipment}
		if len(own) > 0 {
			c.Skip, c.SkipDetail = skipReason(own)
		} else {
			fitted = append(fitted, slices.DeleteFunc(changed, func(pointer string) bool { return !lossyField.MatchString(pointer) })...)
		}
		fallbacks.Choices = append(fallbacks.Choices, c)
	}
	return fallbacks, fitted
}

// lossyField matches the fields that normalisation may shorten or leave out.
var lossyField = regexp.MustCompile(`/(company|name|customs)$`)

// skipReason returns the timeline's reason for skipping an alternative with these problems, and the problem behind it.
func skipReason(problems strictjson.Errors) (reason, detail string) {
	for _, p := range problems {
		switch {
		case strings.HasPrefix(p.Pointer+"/", "/billing/"):
			return "unsuitable_billing", p.Pointer + " " + p.Detail
		case p.Pointer == "/packaging":
			return "unsuitable_packaging", p.Pointer + " " + p.Detail
		}
	}
	return "unsuitable_shipment", problems[0].Pointer + " " + problems[0].Detail
}

// checkLimitCurrency keeps a price limit from an alternative that charges in another currency, because
// max_cost_cents names no currency and would be another amount of money there.
func (s *Service) checkLimitCurrency(found *strictjson.Errors, first, alternative wireChoice) {
	if want, got := s.Carriers.Limits(first.Carrier).Currency, s.Carriers.Limits(alternative.Carrier).Currency; got != want {
		found.Add("/max_cost_cents", fmt.Sprintf("is in %s, but this account charges in %s", want, got))
	}
}
