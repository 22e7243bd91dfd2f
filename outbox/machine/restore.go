package machine

import (
	"slices"
	"time"

	"waybill/carrier"
)

// The reasons of a recovery.
const (
	LookElsewhere  Reason = "look_at_another_choice"
	FoundVoided    Reason = "found_voided_by_lookup"
	CheckingParcel Reason = "checking_other_versions"
)

// undecidedDelay is how often an intent asks whether its parcel's other versions allow a purchase.
const undecidedDelay = 2 * time.Second

// ConcludeRelocated moves a lost call to another choice, where it is looked up next.
func ConcludeRelocated(looked Conclusion, to Choice) Conclusion {
	c := lookAgain(LookElsewhere, 0)
	c.Evidence = append(slices.Clip(looked.Evidence), to.Entry("looking_up", LookElsewhere))
	return c
}

// ConcludeUnlocated ends the lookups of a lost call, because no choice that is left offers them. caps
// are those of the account at which a search could still find the label.
func ConcludeUnlocated(looked Conclusion, caps carrier.Capabilities) Conclusion {
	c := doubt(carrier.Capabilities{Search: caps.Search}, LostWithRestore)
	c.Evidence = looked.Evidence
	return c.note("unlocated")
}

// concludeVoided adopts the latest label of a lookup that found only voided ones after a restore: the
// order was bought and its void was lost too. It returns false if none is this order's.
func concludeVoided(before Progress, ship carrier.Shipment, ref string, found []carrier.Label) (Conclusion, bool) {
	for _, label := range slices.Backward(found) {
		live := label
		live.Voided = false
		switch match, reason := choose(ship, ref, []carrier.Label{live}); {
		case match == nil:
		case reason == FoundByLookup:
			return Conclusion{State: Purchased, Label: &label, LearnedBy: LearnedByLookup, Closes: AllCalls, Reason: FoundVoided, Follow: Stop}, true
		default:
			return discard(before, &label, reason, LearnedByLookup), true
		}
	}
	return Conclusion{}, false
}
