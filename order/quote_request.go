package order

import (
	"fmt"
	"slices"

	"waybill/outbox/strictjson"
)

// QuoteRequest is a shipment to price, and the accounts to ask.
type QuoteRequest struct {
	Carriers []string `json:"carriers"`

	// An order's own body is a valid request. Of these fields, only Carrier, Failover and Method affect the prices.
	purchaseRequest
	shipmentRequest

	strictjson.Unknown

	// asked lists the accounts to ask, each with one service or, for all of its services, with none.
	asked []wireChoice

	// ordered is true if asked holds an order's first choice, followed by its alternatives.
	ordered bool
}

// DecodeQuote decodes a caller's request for rates and runs the checks that apply to every carrier.
func (s *Service) DecodeQuote(callerID string, body []byte) (*QuoteRequest, error) {
	s = s.with(s.Carriers.For(callerID))
	r := new(QuoteRequest)
	found, err := decoder.Decode(body, r)
	if err != nil {
		return nil, err
	}
	r.checkShape(&found, s.Carriers.DefaultShipFrom, validateArea)
	switch named := r.Carrier != nil || r.Failover != nil || r.Method != nil; {
	case len(r.Carriers) > 0 && named:
		found.Add("/carriers", "cannot be combined with carrier, failover or method")
	case r.Method != nil:
		r.asked = methodChoices(s.method(&found, &labelRequest{purchaseRequest: r.purchaseRequest, shipmentRequest: r.shipmentRequest}))
	case len(r.Carriers) == 0 && (named || r.OrderID != orderID{}):
		r.asked, r.ordered = s.orderedChoices(&found, r), true
	default:
		r.asked = s.listedChoices(&found, r)
		s.checkOnePayer(&found, r)
	}
	return r, found.Err()
}

// orderedChoices returns the choices that the request could be bought with as an order.
func (s *Service) orderedChoices(found *strictjson.Errors, r *QuoteRequest) (asked []wireChoice) {
	if r.Failover != nil {
		r.Failover.check(found)
	}
	order := labelRequest{purchaseRequest: r.purchaseRequest, shipmentRequest: r.shipmentRequest}
	for i, c := range order.choices(s.Carriers.DefaultCarrier) {
		s.checkAccount(found, choicePointer(i)+"/carrier", c.Carrier)
		// An account may be given by a former name, and a service by its name or its code.
		c = wireChoice{s.Carriers.Name(s.Carriers.ID(c.Carrier)), s.Carriers.ServiceCode(c.Carrier, c.Service)}
		if !slices.Contains(asked, c) {
			asked = append(asked, c)
		}
	}
	return asked
}

// listedChoices returns the accounts in carriers or, if there are none, all accounts. Test accounts are then left out beside
// real ones, because a program that takes the cheapest rate would order a test label.
func (s *Service) listedChoices(found *strictjson.Errors, r *QuoteRequest) (asked []wireChoice) {
	for i, name := range r.Carriers {
		s.checkAccount(found, fmt.Sprint("/carriers/", i), name)
	}
	for _, name := range s.Carriers.Names() {
		listed := func(given string) bool { return s.Carriers.ID(given) == s.Carriers.ID(name) }
		if len(r.Carriers) == 0 && !s.Carriers.IsTestAmongReal(name) || slices.ContainsFunc(r.Carriers, listed) {
			asked = append(asked, wireChoice{name, value(r.Service)})
		}
	}
	return asked
}

func (s *Service) checkAccount(found *strictjson.Errors, at, name string) {
	if _, ok := s.Carriers.Carrier(name); !ok && !found.Full() {
		found.Add(at, s.Carriers.NotAnAccount(name))
	}
}
