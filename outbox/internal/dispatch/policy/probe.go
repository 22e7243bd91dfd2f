package policy

import (
	"slices"
	"time"
)

// A trial purchase is harmless if the carrier refuses it. But where the latest purchases had unknown outcomes, a trial
// would probably leave its order in doubt too. Such an account gets no new purchase until a probe, which is a request that
// buys nothing, has succeeded. It is then on probation: it starts with one purchase, and orders that cannot go at once use
// their alternative.

// maxProbing is the [patience] of an account whose doubts need no person.
const maxProbing = 2 * time.Minute

// needsProbe reports whether the account is down, and a trial would probably leave its order in doubt.
func (a *Account) needsProbe() bool { return a.overBudget() || a.Down() && a.LeftInDoubt }

// awaitsProof reports whether the account is on probation, and one more failure would take it down again.
func (a *Account) awaitsProof() bool { return a.Probation && a.Failures == DownAfter-1 }

// spares reports whether work with this need is kept from testing the account, because a failed trial would send the
// order to a person. The work may go once another purchase gets a readable response, or none has been sent for a long time.
func (a *Account) spares(need Need, now time.Time) bool {
	return need == LastCall && a.LeftInDoubt && (a.Down() || a.awaitsProof()) && now.Sub(a.LastPurchase).Abs() < patience(true)
}

// ProbeDue reports whether the account should be probed now. It ignores a time that is too far ahead, which only a change
// of the clock can cause.
func (a *Account) ProbeDue(now time.Time) bool {
	due := !now.Before(a.ProbeAt) || a.ProbeAt.Sub(now) > maxRest
	return a.needsProbe() && due && !a.Paused && !now.Before(a.ThrottledUntil)
}

// BeginProbe keeps other workers from probing the account for up to the given time.
func (a *Account) BeginProbe(timeout time.Duration, now time.Time) {
	a.ProbeAt = now.Add(min(timeout, maxRest))
}

// EndProbe applies the result of a probe. bulkWaiting is true if an order that no packer waits for is parked here.
//
// A carrier may fail its probes although it would sell. After a while, a waiting bulk order is therefore tried anyway.
func (a *Account) EndProbe(responded, bulkWaiting bool, now time.Time) {
	switch {
	case !a.needsProbe():
	case responded, bulkWaiting && now.Sub(a.StoppedAt) >= patience(a.overBudget()):
		a.Doubt, a.Failures = min(a.Doubt, a.doubtBudget()/2-1), min(a.Failures, DownAfter-1)
		a.Probation, a.TrialNext = true, true
	default:
		a.ProbeAt, a.ProbeFailed = now.Add(a.trialInterval(now)), true
	}
}

// patience is how long an account waits for better evidence, or for a better order to try, before it makes do. It is
// longer if a failed trial may need a person.
func patience(needsPerson bool) time.Duration {
	if needsPerson {
		return maxRest
	}
	return maxProbing
}

// probationStanding is the standing of an account on probation. Its first purchase is kept for the orders that are
// parked here, because those have no healthy alternative.
//
// If its probes have never failed, their success says nothing about purchases, and the account is unproven. That state has a
// time limit, because an account that gets only packers' orders with alternatives could otherwise never return.
func (a *Account) probationStanding(now time.Time) Standing {
	canTest := func(need Need) bool { return need.spends() && !a.spares(need, now) }
	if a.InFlight >= a.window(now) || a.TrialNext && slices.ContainsFunc(a.Waiting, canTest) {
		return Standing{Reason: CarrierDown}
	}
	return Standing{
		Trial:    a.Obstacle(Purchase, now) == "",
		Unproven: a.TrialNext && !a.ProbeFailed && now.Sub(a.ProbeAt) < patience(a.Doubt > 0),
	}
}

// withoutPackers removes the purchases of packers' orders from the lanes, if another order can be the trial instead.
func withoutPackers(ready []*lane) []*lane {
	bulk := func(l *lane) bool { return l.head().Need.spends() && l.head().Class != High }
	if !slices.ContainsFunc(ready, bulk) {
		return ready
	}
	return slices.DeleteFunc(ready, func(l *lane) bool { return l.head().Need.spends() && !bulk(l) })
}
