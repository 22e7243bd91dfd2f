package order

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"

	"waybill/carrier"
	"waybill/carrier/catalog"
	"waybill/outbox/accept"
	"waybill/outbox/strictjson"
)

const (
	maxAlternatives = catalog.MaxChoices - 1

	inOrder  strictjson.Keyword = catalog.InOrder
	cheapest strictjson.Keyword = catalog.Cheapest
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

// choicePointer returns the pointer of the object that has the account and service of choice i. Choice 0 is the order's own.
func choicePointer(i int) string {
	if i == 0 {
		return ""
	}
	return fmt.Sprint("/failover/alternatives/", i-1)
}

// canonical omits the default strategy.
func (f *wireFailover) canonical() *wireFailover {
	if f != nil && f.Strategy == inOrder {
		return &wireFailover{Alternatives: f.Alternatives}
	}
	return f
}

// check records the problems that do not depend on a carrier.
func (f *wireFailover) check(found *strictjson.Errors) {
	if !slices.Contains([]strictjson.Keyword{"", inOrder, cheapest}, f.Strategy) {
		found.Add("/failover/strategy", strictjson.NotOneOf(string(f.Strategy), string(inOrder), string(cheapest)))
	}
	if len(f.Alternatives) < 1 || len(f.Alternatives) > maxAlternatives {
		found.Add("/failover/alternatives", fmt.Sprintf("must list 1 to %d choices", maxAlternatives))
	}
}

// routing is where an order may be bought.
type routing struct {
	// first is the first choice that can take the shipment, and account is the name under which the order lists it.
	first   accept.Choice
	account string

	// fallbacks holds the other choices, including the skipped ones. It is nil for an order without failover or a method.
	fallbacks *accept.Fallbacks

	// normalized lists the fields that normalisation changed for first, or that lose something at another usable choice.
	normalized []string
}

// candidate is a choice, and the result of validating the order for it.
type candidate struct {
	accept.Choice

	account  string
	changed  []string
	problems strictjson.Errors
}

func (c candidate) usable() bool { return len(c.problems) == 0 }

// route validates the order for each of its choices, and skips those that cannot take the shipment. It records an error
// if an account or a service is unknown, or if no choice is left.
func (s *Service) route(found *strictjson.Errors, r *labelRequest, now time.Time, under rules) routing {
	if r.Method != nil {
		return s.routeMethod(found, r, now, under)
	}
	listed := r.choices(s.Carriers.DefaultCarrier)
	candidates := make([]candidate, len(listed))
	for i, choice := range listed {
		// A payer's account, a packaging code and a price limit are meant for the choice that is listed first, even if it is skipped.
		var problems strictjson.Errors
		s.checkAlternative(&problems, &r.shipmentRequest, listed[0], choice)
		if r.MaxCostCents != nil && !under.lapsed {
			s.checkLimitCurrency(&problems, listed[0], choice)
		}
		candidates[i] = s.candidate(r, choice, problems, now, under)
	}
	start := slices.IndexFunc(candidates, candidate.usable)
	if start < 0 {
		for _, p := range candidates[0].problems {
			found.Add(p.Pointer, p.Detail)
		}
	}
	if r.Failover != nil {
		r.Failover.check(found)
	}
	for i, c := range candidates {
		s.checkKnown(found, i, c)
	}
	if start < 0 {
		explainAlternatives(found, candidates)
		return routing{account: listed[0].Carrier}
	}
	if r.Failover == nil {
		return routeAmong(candidates, nil)
	}
	return routeAmong(candidates, &accept.Fallbacks{Cheapest: r.Failover.Strategy == cheapest})
}

// routeAmong starts with the first usable candidate, which must exist, and adds the others to fallbacks.
func routeAmong(candidates []candidate, fallbacks *accept.Fallbacks) routing {
	start := slices.IndexFunc(candidates, candidate.usable)
	first := candidates[start]
	result := routing{first: first.Choice, account: first.account, fallbacks: fallbacks, normalized: first.changed}
	for _, c := range slices.Delete(candidates, start, start+1) {
		result.fallbacks.Choices = append(result.fallbacks.Choices, c.Choice)
		for _, pointer := range c.changed {
			if c.usable() && lossyField.MatchString(pointer) && !slices.Contains(result.normalized, pointer) {
				result.normalized = append(result.normalized, pointer)
			}
		}
	}
	return result
}

// candidate validates the order for one choice, whose problems so far are given.
func (s *Service) candidate(r *labelRequest, choice wireChoice, problems strictjson.Errors, now time.Time, under rules) candidate {
	c := candidate{Choice: accept.Choice{Carrier: s.Carriers.ID(choice.Carrier)}, account: choice.Carrier, problems: problems}
	requireName(&c.problems, "/service", choice.Service)
	c.Shipment, c.changed = r.normalize(&c.problems, s.Carriers, choice, now, under)
	if r.Method != nil {
		blameMethod(c.problems)
	}
	if !c.usable() {
		c.Skip, c.SkipDetail = skipReason(c.problems)
	}
	return c
}

// checkKnown records an error if choice i names an unknown account or service. A service that the account sells on other
// routes is known.
func (s *Service) checkKnown(found *strictjson.Errors, i int, c candidate) {
	for _, p := range c.problems {
		if p.Pointer == "/carrier" || p.Pointer == "/service" && !containsFold(s.Carriers.Limits(c.account).Services, c.Shipment.Service) {
			found.Add(choicePointer(i)+p.Pointer, p.Detail)
		}
	}
}

// explainAlternatives records why each alternative was skipped, unless the fields with its problems already have errors.
func explainAlternatives(found *strictjson.Errors, candidates []candidate) {
	for i, c := range candidates[1:] {
		at := choicePointer(i + 1)
		if own, ok := c.unrecordedProblem(*found); ok && !recorded(*found, at+"/carrier") && !recorded(*found, at+"/service") {
			found.Add(at, "cannot take the shipment either: "+own.Pointer+" "+own.Detail)
		}
	}
}

// unrecordedProblem returns the candidate's first problem with a field that has no error yet.
func (c candidate) unrecordedProblem(found strictjson.Errors) (carrier.FieldError, bool) {
	for _, p := range c.problems {
		if !recorded(found, p.Pointer) {
			return p, true
		}
	}
	return carrier.FieldError{}, false
}

// recorded reports whether the field or an enclosing object has an error.
func recorded(found strictjson.Errors, pointer string) bool {
	return slices.ContainsFunc(found, func(e carrier.FieldError) bool { return strings.HasPrefix(pointer+"/", e.Pointer+"/") })
}

// lossyField matches the fields that normalisation may shorten or leave out.
var lossyField = regexp.MustCompile(`/(company|name|customs)$`)

// skipReason returns the timeline's reason for skipping a choice with these problems, and the problem behind it.
func skipReason(problems strictjson.Errors) (reason, detail string) {
	for _, p := range problems {
		switch {
		case p.Pointer == "/failover":
			return "unsuitable_account", p.Pointer + " " + p.Detail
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
