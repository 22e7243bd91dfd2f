package order

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"waybill/carrier"
	"waybill/carrier/catalog"
	"waybill/carrier/connector"
	"waybill/outbox/accept"
	"waybill/outbox/problem"
	"waybill/outbox/strictjson"
)

// An order with a method becomes an ordinary order with alternatives when it is accepted. Its caller has not chosen the
// accounts, however. No value is therefore meant for the first choice, and an error never blames a choice's own fields.

// methodChoices returns the choices of a method. The zero Method has none.
func methodChoices(m catalog.Method) (choices []wireChoice) {
	for _, c := range m.Choices {
		choices = append(choices, wireChoice(c))
	}
	return choices
}

// choicesOf returns the choices that the order lists, or those of its method. An unknown method has none.
func (s *Service) choicesOf(r *labelRequest) []wireChoice {
	if r.Method == nil {
		return r.choices(s.Carriers.DefaultCarrier)
	}
	m, _ := s.Carriers.Method(*r.Method)
	return methodChoices(m)
}

// method returns the method of an order or a quote, and records the problems that concern the whole method.
func (s *Service) method(found *strictjson.Errors, r *labelRequest) catalog.Method {
	if r.Carrier != nil || r.Service != nil || r.Failover != nil {
		found.Add("/method", "cannot be combined with carrier, service or failover")
		return catalog.Method{}
	}
	m, ok := s.Carriers.Method(*r.Method)
	if !ok {
		found.Add("/method", s.Carriers.NotAMethod(*r.Method))
	}
	choices := methodChoices(m)
	if r.namesPayer() && slices.ContainsFunc(choices, func(c wireChoice) bool { return !s.sameCompany(choices[0], c) }) {
		found.Add("/billing/account", "belongs to one carrier, but the method has several: give carrier and service instead of method")
	}
	return m
}

// routeMethod is [Service.route] for an order with a method.
func (s *Service) routeMethod(found *strictjson.Errors, r *labelRequest, now time.Time, under rules) routing {
	m := s.method(found, r)
	listed := methodChoices(m)
	candidates := make([]candidate, len(listed))
	for i, choice := range listed {
		if a, b := s.Carriers.Limits(listed[0].Carrier).Currency, s.Carriers.Limits(choice.Carrier).Currency; a != b && r.MaxCostCents != nil && !under.lapsed {
			found.Add("/max_cost_cents", fmt.Sprintf("names no currency, but the method's accounts charge in %s and %s: give carrier and service instead of method", a, b))
		}
		var problems strictjson.Errors
		if account, _ := s.Carriers.Carrier(choice.Carrier); connector.Undeclared(account) {
			problems.Add("/method", "cannot use this account until its connector has responded")
		}
		s.checkMethodPackaging(&problems, r.Packaging, listed, choice)
		candidates[i] = s.candidate(r, choice, problems, now, under)
	}
	if !slices.ContainsFunc(candidates, candidate.usable) {
		explainMethod(found, candidates)
		return routing{}
	}
	return routeAmong(candidates, &accept.Fallbacks{
		Cheapest: m.Strategy == catalog.Cheapest, MaxTransitDays: m.MaxTransitDays, Unlisted: s.unlisted(candidates),
	})
}

// unlisted returns the [accept.Fallbacks.Unlisted] of an order with these candidates.
func (s *Service) unlisted(candidates []candidate) (ids []string) {
	environment := s.Carriers.Environment(candidates[0].account)
	for _, name := range s.Carriers.Names() {
		listed := slices.ContainsFunc(candidates, func(c candidate) bool { return c.account == name && c.usable() })
		if !listed && !environment.Crosses(s.Carriers.Environment(name)) {
			ids = append(ids, s.Carriers.ID(name))
		}
	}
	return ids
}

// checkMethodPackaging keeps a packaging code from a choice that it may not be meant for. The code belongs to the accounts
// that list it. If none does, it may belong to any account that takes every code.
func (s *Service) checkMethodPackaging(found *strictjson.Errors, code string, listed []wireChoice, at wireChoice) {
	if code == "" {
		return
	}
	var owners, possible []wireChoice
	for _, c := range listed {
		switch limits := s.Carriers.Limits(c.Carrier); {
		case containsFold(limits.Packaging, code):
			owners = append(owners, c)
		case len(limits.Packaging) == 0 && slices.Contains(limits.Features, carrier.FeaturePackaging):
			possible = append(possible, c)
		}
	}
	if len(owners) == 0 {
		owners = possible
	}
	if slices.ContainsFunc(owners, func(owner wireChoice) bool { return !s.packagingFollows(code, owner, at) }) {
		found.Add("/packaging", "may be meant for another of the method's choices, and may mean something else here")
	}
}

// blameMethod moves the problem with a choice's service to the field that the caller has sent.
func blameMethod(problems strictjson.Errors) {
	for i, p := range problems {
		if p.Pointer == "/service" {
			problems[i] = carrier.FieldError{Pointer: "/method", Detail: "cannot use this service, which " + p.Detail}
		}
	}
}

// explainMethod records why none of a method's choices can take the shipment. A problem that all of them have goes to its
// field. If every choice has a further problem, the error of /method lists those.
func explainMethod(found *strictjson.Errors, candidates []candidate) {
	var reasons []string
	for _, c := range candidates {
		for _, p := range c.problems {
			lacksIt := func(other candidate) bool { return !slices.Contains(other.problems, p) }
			if p.Pointer != "/method" && !slices.ContainsFunc(candidates, lacksIt) {
				found.Add(p.Pointer, p.Detail)
			}
		}
		if p, ok := c.unrecordedProblem(*found); ok {
			reasons = append(reasons, fmt.Sprintf("%s %s: %s %s", c.account, c.Shipment.Service, p.Pointer, strings.TrimSuffix(p.Detail, ".")))
		}
	}
	if len(reasons) > 0 && len(reasons) == len(candidates) {
		found.Add("/method", "has no choice that can take the shipment. "+strings.Join(reasons, ". "))
	}
}

// warnOfChangedMethod adds a warning to the refusal of an order whose method may have bought its label before a restore.
// Nothing records what the method was then, so the order cannot be looked up until an operator has put the method back.
func (s *Service) warnOfChangedMethod(ctx context.Context, r Request, refusal error) error {
	refused, ok := errors.AsType[*problem.Error](refusal)
	if !ok || refused.Document.Code != problem.InvalidRequest {
		return refusal
	}
	var wire labelRequest
	found, err := decoder.Decode(r.Body, &wire)
	if err != nil || wire.Method == nil {
		return refusal
	}
	if wire.check(&found, s.Carriers.DefaultShipFrom); len(found) > 0 {
		return refusal
	}
	lost, err := s.Outbox.Orders.MayBeLost(ctx, accept.Submission{CallerID: r.CallerID, Parcel: wire.parcel(), FirstSentAt: wire.FirstSentAt})
	if err != nil {
		return fmt.Errorf("checking for a recovery: %w", err)
	}
	if lost {
		refused.Document.Detail = "Waybill is recovering from a database restore. If it accepted this order before, the label may have been bought: " +
			"ask an operator to put the method back as it was, and repeat the order unchanged. Otherwise, correct the fields listed in errors."
	}
	return refusal
}
