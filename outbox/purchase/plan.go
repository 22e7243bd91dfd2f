package purchase

import (
	"waybill/carrier"
	"waybill/carrier/connector"
	"waybill/outbox/internal/intent"
	"waybill/outbox/machine"
)

// plan chooses the step of a claim, and reports whether the job's pass allows it. [machine.Next] makes the decision.
// This function only adds what the worker knows to the stored progress.
//
// Restores and failover enter a purchase here, and can lead to steps of their own. Neither changes an ordinary order.
func (s *Service) plan(c *intent.Claim, row *intent.Row, pass *Pass) (allowed bool) {
	// Under other options, the open calls may have reached another account at the carrier. That matters only for a
	// repeat or a lookup, because a search proves nothing by a miss.
	caps := c.Account.Caps
	if (caps.Key != nil || caps.Lookup != nil) && row.CalledOptions != 0 && c.Account.Options != 0 && row.CalledOptions != c.Account.Options {
		c.Before.Account = ""
	}
	s.joinRestore(c, row, pass)
	s.joinCredentials(c, row)
	choiceSettled := joinFailover(c, pass)

	if pass.twoSteps() {
		checkPreparation(c)
	}
	c.Plan = machine.Next(c.Before, c.Account.Number, c.Account.Caps, s.cfg.Policy)
	if c.Plan.Step == machine.CallStep && !prepareInClaim(c, pass) {
		c.Plan.Step = machine.PrepareStep // The call is recorded later, once the free requests have succeeded.
	}
	covered := pass.Permit == nil || pass.Permit.Covers(traitsOf(c))
	return choiceSettled && covered && pass.allows(c.Plan.Step)
}

// checkPreparation drops a shipment that was prepared at another account, once no call for it is open. If the order has
// no prepared shipment, its next call needs a new one. That call is then no exact repeat of an open call, so the
// carrier key would not prevent a second charge.
func checkPreparation(c *intent.Claim) {
	if c.Before.OpenCalls == 0 && c.Before.Account != c.Account.Number {
		c.Order.RemoteID = ""
	}
	if c.Order.RemoteID == "" {
		c.Before.WithKey = false
	}
}

// prepareInClaim reports whether the claim can record the call. It cannot if the call must wait for a check of its payer,
// a new ship date, a quote or a prepared shipment. If an adapter prepares the shipment without a request, its id is set here.
func prepareInClaim(c *intent.Claim, pass *Pass) (ready bool) {
	ship, isNew := &c.Order.Shipment, c.Before.OpenCalls == 0
	switch {
	case isNew && (payerUnchecked(&c.Order) || crosses(&c.Order, pass.Account) || currentShipDate(pass.Account, ship, c.Before.Now) != ship.ShipDate):
		return false
	case c.Order.RemoteID != "":
		return true
	case isNew && needsQuote(c, pass):
		return false
	}
	if offline, ok := pass.Account.Carrier.(carrier.OfflinePreparer); ok && isNew {
		c.Order.RemoteID = offline.PrepareOffline(*ship)
	}
	return c.Order.RemoteID != "" || !pass.twoSteps()
}

// needsQuote reports whether the purchase should be quoted first, for the order's price limit or the account's
// spend limit.
func needsQuote(c *intent.Claim, pass *Pass) bool {
	_, quotes := pass.Account.Carrier.(carrier.Rater)
	return quotes && connector.Offers(pass.Account.Carrier, connector.Rates) &&
		(c.Order.Shipment.MaxCostCents != nil || pass.Permit != nil && pass.Permit.Unpriced)
}
