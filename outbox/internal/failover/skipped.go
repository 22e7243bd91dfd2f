package failover

import (
	"encoding/json/v2"
	"slices"

	"waybill/carrier"
	"waybill/outbox/machine"
)

// Skipped is an alternative that the API left out of an order's choices.
type Skipped struct {
	Carrier string         `json:"carrier"`
	Service string         `json:"service"`
	Reason  machine.Reason `json:"reason"`
}

// WithSkipped returns the choices followed by the skipped alternatives, so that a recovery can look for a label there.
// The added choices are never quoted or bought. current is the order's only choice if c is nil, and ship is its shipment.
func (c *Choices) WithSkipped(skipped []Skipped, current Choice, ship carrier.Shipment) *Choices {
	if slices.ContainsFunc(c.All(), func(choice Choice) bool { return choice.Skipped }) {
		return c // An earlier recovery has added them.
	}
	next := &Choices{List: []Choice{current}, PayerChecked: ship.Billing != nil}
	if c != nil {
		next = c.Clone()
	}
	for _, s := range skipped {
		ship.Service = s.Service
		request, _ := json.Marshal(ship, json.Deterministic(true)) // The shipment was decoded from JSON, so it can be encoded.
		next.List = append(next.List, Choice{Carrier: s.Carrier, Request: string(request), Unquoted: s.Reason, Dropped: s.Reason, Skipped: true})
	}
	return next
}
