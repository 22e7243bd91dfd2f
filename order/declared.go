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
	for _, choice := range s.choicesOf(r) {
		if c, _ := s.Carriers.Carrier(choice.Carrier); connector.Undeclared(c) {
			return problem.Refuse(problem.Unavailable, fmt.Sprintf(
				"The connector of account %s has not yet told Waybill what it offers. Repeat the request once the connector is running.",
				choice.Carrier)).After(undeclaredRetry)
		}
	}
	return nil
}
