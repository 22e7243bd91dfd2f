package machine

import (
	"fmt"
	"slices"
	"time"

	"waybill/carrier"
)

// How a label became known.
const (
	LearnedByCall   = "call"
	LearnedByLookup = "lookup"
	LearnedLate     = "late_call"
	LearnedByPerson = "person"
)

// AllCalls is the value of [Conclusion.Closes] that closes every open call.
const AllCalls = 1 << 30

// Follow says what the job does after an attempt.
type Follow string

// The follow-ups.
const (
	Stop  Follow = "stop"  // The job is finished.
	Retry Follow = "retry" // It runs again with exponential backoff.
	Later Follow = "later" // It runs again after the delay.
)

// Conclusion is the change that an attempt makes to its intent.
type Conclusion struct {
	State     State
	SettledBy Settler
	Reason    Reason

	// Label was charged and must be stored. Unless State is Purchased, it is discarded and voided.
	Label     *carrier.Label
	LearnedBy string

	// LostNo numbers a Label that is discarded as [ResponseLost]. It is 0 for the intent's own label.
	LostNo int

	// Search begins a search for the open call, which then replaces the intent's job.
	Search bool

	// Announced is true if the intent was in manual review already, so that no event is due.
	Announced bool

	// End, Code and Message explain a rejection or failure to the caller.
	End           EndReason
	Code, Message string

	// Closes is the number of open calls whose outcome is now known.
	Closes int

	// These advance the counters of [Progress].
	Refused, Deferred, Unbegun, LookedUp, WritesOff, Unreadable bool
	Streak                                                      Streak

	// Counts adds a call that the claim did not record because its preparation failed.
	Counts bool

	// Renew makes the next call use a new carrier key and a new preparation.
	Renew bool

	// Strike makes the current choice less preferred, and Drop says why it is no longer eligible.
	Strike bool
	Drop   Reason

	// Move changes the intent's current choice. No call may be open.
	Move bool

	Evidence []Evidence

	Follow Follow
	Delay  time.Duration
}

// Evidence is a timeline entry: the result of a request, or a decision.
type Evidence struct {
	Kind    string // buy, find, void or settle
	Outcome string
	Reason  Reason
	Code    string
	Message string
	Label   *carrier.Label
	Actor   string
	Choice  *Choice
}

// ConcludeIdle ends a withdrawn order that provably has no label. Otherwise it returns false.
func ConcludeIdle(p Progress) (Conclusion, bool) {
	if p.OpenCalls > 0 || p.Sold || p.withdrawal() == "" {
		return Conclusion{}, false
	}
	return Conclusion{}.withdraw(p.withdrawal()), true
}

// Discarded returns why the conclusion's label is not delivered, or "".
func (c Conclusion) Discarded() EndReason {
	if c.LostNo > 0 {
		return ResponseLost
	}
	return c.End
}

// JobDelay returns how long the job sleeps if Follow is Later. An order with an alternative does not sleep through a
// carrier's Retry-After, because the dispatcher decides whether it waits or moves.
func (c Conclusion) JobDelay(before Progress) time.Duration {
	if c.Deferred && before.HasFallback {
		return 0
	}
	return c.Delay
}

// Cancel turns a purchase into a cancellation that discards the label.
func (c Conclusion) Cancel() Conclusion { return c.withdraw(EndCancelled) }

func (c Conclusion) withdraw(why EndReason) Conclusion {
	c.State, c.SettledBy, c.Reason, c.End, c.Code = Rejected, "", Withdrawn, why, string(why)
	c.Closes, c.Follow = AllCalls, Stop
	return c.note(string(why))
}

// note adds a decision to the timeline.
func (c Conclusion) note(outcome string) Conclusion {
	c.Evidence = append(slices.Clip(c.Evidence), Evidence{Kind: "settle", Outcome: outcome, Reason: c.Reason})
	return c
}

// discard rejects an intent whose label was charged but is over the price limit or was not produced.
// A label that cannot be voided automatically needs manual review instead.
func discard(p Progress, l *carrier.Label, reason Reason, learnedBy string) Conclusion {
	if !p.CanVoid || !Storable(l) || p.IsDismissed(*l) {
		return review(reason)
	}
	c := Conclusion{
		State: Rejected, Label: l, LearnedBy: learnedBy, Reason: reason, Closes: AllCalls, Follow: Stop,
		End: EndOverPrice, Code: carrier.CodeOverPrice, Message: OverPriceMessage(l.Cost),
	}
	if l.CostUnknown {
		c.Message = uncheckedPriceMessage
	}
	if l.Failure != "" {
		c.End, c.Code, c.Message = EndPaidButFailed, carrier.CodePaidButFailed, l.Failure
	}
	return c
}

// PriceOf returns the quoted price of a service.
func PriceOf(rates []carrier.Rate, service string) (carrier.Money, bool) {
	for _, r := range rates {
		if r.Service == service {
			return r.Cost, true
		}
	}
	return carrier.Money{}, false
}

// OverPriceMessage tells the caller the price that exceeded the limit.
func OverPriceMessage(price carrier.Money) string {
	return fmt.Sprintf("The price is %s %s (%d minor units), which exceeds max_cost_cents.",
		price.Decimal(), price.Currency, price.Cents)
}

// doubt puts an intent in doubt, for lookups or a search if the carrier offers them.
func doubt(caps carrier.Capabilities, reason Reason) Conclusion {
	switch {
	case caps.Lookup != nil:
		return Conclusion{State: InDoubt, SettledBy: SettledByLookup, Reason: reason, Follow: Later}
	case caps.Search != nil:
		return Conclusion{State: InDoubt, SettledBy: SettledByLookup, Reason: reason, Search: true, Follow: Stop}
	default:
		return review(reason)
	}
}

func review(reason Reason) Conclusion {
	return Conclusion{State: InDoubt, SettledBy: SettledByPerson, Reason: reason, Follow: Stop}
}
