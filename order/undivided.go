package order

import (
	"context"
	"fmt"
	"reflect"
	"slices"

	"waybill/carrier"
	"waybill/outbox/accept"
)

// Covers for release 0.7.0, whose calls a restore may lose even after a direct upgrade. That release shortened a long company
// that is now divided. After a restore, an account that has only a key is sent the lost call again, and recognises it only if the
// bytes are the same. Any other account is asked for the label instead.

// schemaAfter070 is the first schema that release 0.7.0 does not have.
const schemaAfter070 = 98

// mayRepeatOtherBytes reports whether the account has only a key, and a company and a name are long enough together to
// have been divided. It spares other orders a second validation.
func (s *Service) mayRepeatOtherBytes(submission accept.Submission) bool {
	name, ship := s.Carriers.Name(submission.Carrier), submission.Shipment
	account, _ := s.Carriers.Carrier(name)
	if caps := account.Capabilities(); caps.Key == nil || caps.Lookup != nil {
		return false
	}
	return slices.ContainsFunc([]carrier.Address{ship.ShipFrom, ship.ShipTo, value(ship.ReturnAddress)}, func(a carrier.Address) bool {
		return a.Company != "" && len(a.Company)+len(a.Name) >= account.(carrier.Describer).Limits(ship).Address.Company
	})
}

// prepareUndivided returns the order as 0.7.0 normalised it, if a restore may have lost it before the upgrade. Otherwise
// it returns current.
func (s *Service) prepareUndivided(ctx context.Context, r Request, current accept.Submission) (accept.Submission, error) {
	earlier, _, refusal := s.prepare(r, s.Carriers.For(r.CallerID), rules{cutCompany: true})
	if refusal != nil || earlier.Carrier != current.Carrier || reflect.DeepEqual(earlier.Shipment, current.Shipment) {
		return current, nil //nolint:nilerr // If 0.7.0 refused the order, it has sent no call.
	}
	switch lost, err := s.Outbox.Orders.MayBeLostBefore(ctx, current, schemaAfter070); {
	case err != nil:
		return accept.Submission{}, fmt.Errorf("checking for a recovery: %w", err)
	case lost:
		return earlier, nil
	}
	return current, nil
}
