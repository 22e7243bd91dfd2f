package reconcile

import (
	"maps"
	"slices"
)

// keepDecisions protects the decisions about lines that release 0.6.0 took for repeats. A repeat that a person has approved, or
// settled with a credit, keeps its finding. The lines of all others are returned, so that they enlarge no decided finding.
func (s *subject) keepDecisions() (released []*Charge) {
	if len(s.Stored) == 0 && s.Allocations == nil {
		return nil
	}
	for _, former := range s.formerRepeats() {
		kept := false
		for _, kind := range []Kind{BilledTwice, PossibleDuplicateLine} {
			id := aboutLines(kind, Error, OnAnotherInvoice, former.lines).ID
			if _, approved := s.Approvals[id]; !kept && (approved || s.Allocations != nil && len(s.Allocations.byFinding[id]) > 0) {
				s.add(kind, former.first, former.lines...)
				kept = true
			}
		}
		if !kept {
			released = append(released, former.lines...)
		}
	}
	return released
}

// formerRepeats returns the further repeats that are found if directions are ignored, and a freight row of 0.00 counts as freight.
func (s *subject) formerRepeats() []*repeat {
	former := *s
	former.directions, former.repeats, former.repeatOf = nil, nil, maps.Clone(s.repeatOf)
	for _, e := range s.entries {
		price, isPrice := filter(e.price(), s.counts), slices.ContainsFunc(s.prices, func(p *entry) bool { return p.key == e.key })
		if len(s.prices) > 0 && !isPrice && slices.ContainsFunc(price, isFreight) && !e.hasPaidFreight() && sum(price).Cents > 0 {
			former.add(BilledTwice, largest(s.prices[0].price()), price...)
		}
	}
	former.findEqualCharges(func(c *Charge) bool { return s.directions[c] == wayBack && !isTax(c) })
	return former.repeats
}
