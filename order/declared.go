package order

import (
	"fmt"
	"time"

	"waybill/carrier/connector"
	"waybill/outbox/problem"
)

const undeclaredRetry = 5 * time.Second

// checkDeclared asks the caller to try again if the order names an account whose connector has never responded. Such an
// order cannot be validated yet, but it is not invalid.
func (s *Service) checkDeclared(r *labelRequest) error {
	names := []string{valueOr(r.Carrier, s.Carriers.DefaultCarrier)}
	for _, choice := range value(r.Failover).Alternatives {
		names = append(names, choice.Carrier)
	}
	for _, name := range names {
		if c, _ := s.Carriers.Carrier(name); connector.Undeclared(c) {
			return problem.Refuse(problem.Unavailable, fmt.Sprintf(
				"The connector of account %s has not yet told Waybill what it offers. Repeat the request once the connector is running.",
				name)).After(undeclaredRetry)
		}
	}
	return nil
}
