package machine

import (
	"time"

	"waybill/carrier"
)

// Step is what an attempt does under its lease.
type Step string

// The steps.
const (
	CallStep    Step = "call"    // Send the purchase that the claim has recorded.
	PrepareStep Step = "prepare" // Quote or create the shipment at no cost, then record and send the purchase.
	LookupStep  Step = "lookup"  // Look up the result of an open call.
	ProveStep   Step = "prove"   // Have an account with new credentials show a label that it has sold, before a key is repeated.
	AskStep     Step = "ask"     // Ask the carriers whether a restore has lost the order's label, then buy or withdraw.
	SearchStep  Step = "search"  // Hand the open call over to a search, which can prove only a sale.
	MoveStep    Step = "move"    // After a restore, take an assumed call to another choice to look it up there.
	RankStep    Step = "rank"    // Quote the order's choices and sort them by price.
	IdleStep    Step = "idle"    // Apply [ConcludeIdle] without contacting the carrier.
	WaitStep    Step = "wait"    // Return after the delay.
	ReviewStep  Step = "leave"   // Stop for manual review.
)

// Plan is a step with its reason and, for WaitStep, the delay.
type Plan struct {
	Step   Step
	Reason Reason
	Delay  time.Duration
}

// Next plans an attempt. It plans a call only if no earlier call is open, or if the carrier will
// recognise the call as a repeat: same account, same key, within the key's window. That is why a
// timeout, which leaves its call open, cannot buy a second label.
func Next(p Progress, account string, caps carrier.Capabilities, policy Policy) Plan {
	switch idle, withdrawn := ConcludeIdle(p); {
	case withdrawn && p.Unasked:
		return Plan{Step: AskStep, Reason: AskedForLostLabel}
	case withdrawn:
		return Plan{Step: IdleStep, Reason: idle.Reason}
	case p.Now.Before(p.NotBefore):
		return Plan{Step: WaitStep, Reason: AskedToWait, Delay: p.untilDeadline(p.NotBefore.Sub(p.Now))}
	case p.OpenCalls == 0 && p.Sold:
		return Plan{Step: ReviewStep, Reason: SoldMeanwhile}
	case p.OpenCalls == 0 && p.Unranked:
		return Plan{Step: RankStep, Reason: NothingOpen}
	case p.OpenCalls == 0:
		return call(p, NothingOpen)
	case p.Located && p.OpenCalls == 1:
		return Plan{Step: MoveStep, Reason: LookElsewhere}
	case p.Located: // Another call is open here too, so the order cannot move. It must not buy either.
		return Plan{Step: ReviewStep, Reason: LostWithRestore}
	case p.Account != account:
		return Plan{Step: ReviewStep, Reason: AnotherAccount}
	case repeatable(p, caps) && p.Unproved:
		return Plan{Step: ProveStep, Reason: SecretChanged}
	case repeatable(p, caps):
		return call(p, SameKeyRepeat)
	case caps.Lookup != nil && (p.WithKey || !caps.Lookup.ByKey):
		return nextLookup(p, *caps.Lookup, policy)
	case p.Locating && (caps.Search == nil || p.HasChoices): // Otherwise a search goes first, because its match ends the wait.
		return Plan{Step: WaitStep, Reason: CheckingParcel, Delay: undecidedDelay}
	case p.Elsewhere: // This account is not ruled out, so its own open calls still prevent a purchase afterwards.
		return Plan{Step: MoveStep, Reason: LookElsewhere}
	case caps.Search != nil:
		return Plan{Step: SearchStep, Reason: SearchFirst}
	default:
		return Plan{Step: ReviewStep, Reason: NothingToAsk}
	}
}

func call(p Progress, reason Reason) Plan {
	switch {
	case p.Held:
		return Plan{Step: WaitStep, Reason: AccountHeld, Delay: heldDelay}
	case p.Undecided || p.Locating:
		return Plan{Step: WaitStep, Reason: CheckingParcel, Delay: undecidedDelay}
	case p.OpenCalls == 0 && p.Unasked:
		return Plan{Step: AskStep, Reason: AskedForLostLabel}
	default:
		return Plan{Step: CallStep, Reason: reason}
	}
}

// repeatable reports whether an open call should be resolved by sending it again with the same key.
func repeatable(p Progress, caps carrier.Capabilities) bool {
	// A repeat buys the label if the first call never arrived. A withdrawn order therefore prefers a lookup.
	// After a restore there may have been no first call at all. A cancelled order is still repeated then, because a
	// label that the repeat buys is voided. An expired or superseded order is not, because it would keep that label.
	if why := p.withdrawal(); why != "" && (caps.Lookup != nil || p.Restored && why != EndCancelled) {
		return false
	}
	if caps.Lookup != nil && (p.Held || p.Unproved || p.HasFallback && p.Spent() >= callsPerChoice) {
		return false // A lookup can deliver a paid label now, or free the order to use another choice.
	}
	return caps.Class(p.Now.Sub(p.FirstCalledAt)) == carrier.Keyed && p.WithKey && p.State != InDoubt
}

func nextLookup(p Progress, lookup carrier.Lookup, policy Policy) Plan {
	spacing := policy.spacing(lookup)
	since := p.Now.Sub(p.LastLookupAt)
	if p.EmptyLookups > 0 && since < spacing {
		return Plan{Step: WaitStep, Reason: LookUpLater, Delay: spacing - since}
	}
	return Plan{Step: LookupStep, Reason: LookUpFirst}
}

// untilDeadline shortens a delay so that the intent is looked at when its deadline passes.
func (p Progress) untilDeadline(delay time.Duration) time.Duration {
	if p.BuyBy.After(p.Now) {
		return min(delay, p.BuyBy.Sub(p.Now))
	}
	return delay
}
