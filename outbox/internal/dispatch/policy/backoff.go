package policy

import (
	"slices"
	"time"
)

// The more a failed trial purchase would cost, the longer it waits after the account's latest failure.
const (
	TrialEvery      = 5 * time.Second   // It costs nothing.
	shortBackoff    = 15 * time.Second  // It delays its order. Probes have the same interval.
	maxBackoff      = 270 * time.Second // It costs a review or a chargeable call. The sale must fit into five minutes.
	rareBackoff     = 30 * time.Minute  // It costs a review, although its order has an alternative.
	lastCallBackoff = 15 * time.Minute  // It fails its order.
)

// Probes is the state of an outage's probes, which are requests that buy nothing.
type Probes struct {
	ProbeAt     time.Time `json:"next_probe,omitzero"`
	ProbeFailed bool      `json:"probe_failed,omitzero"`

	// ProbeResponded is true if the latest probe has succeeded. It is false until the outage's first probe ends.
	ProbeResponded bool `json:"probe_responded,omitzero"`

	// SkipBackoff is set by an operator, by a lookup that finds the latest purchase's label, or by a probe that succeeds
	// after a failed one. ProbeUsed allows the last once per outage, because probes that fail at random would
	// otherwise cause a trial each time.
	SkipBackoff bool `json:"trial_next,omitzero"`
	ProbeUsed   bool `json:"probe_used,omitzero"`
}

// backoff applies to work that has no alternative.
func (a *Account) backoff(o Outage, need Need) time.Duration {
	switch need &^= SetAside; {
	case !o.LeftInDoubt:
		return TrialEvery
	case need == LastCall && a.Failures == 1: // Only this order has failed, so it may be the cause.
		return min(10*a.QuietPeriod, lastCallBackoff)
	case need == LastCall:
		return lastCallBackoff
	case a.risksReview(), o.CostsOrders, need == Retry && a.QuietPeriod > 0:
		return o.share(0.9, TrialEvery, maxBackoff)
	default:
		return o.share(0.1, TrialEvery, shortBackoff)
	}
}

// optionalBackoff applies to an order that has a working alternative. At a blind account, it allows four trials in the first hour.
func (a *Account) optionalBackoff(o Outage, class Class) time.Duration {
	least, most := TrialEvery, 2*time.Minute
	if a.risksReview() || o.CostsOrders {
		least, most = 30*time.Second, rareBackoff
	}
	switch {
	case !o.LeftInDoubt:
		return TrialEvery
	case class == High:
		return most
	default:
		return o.share(3, least, most)
	}
}

func (a *Account) risksReview() bool { return !a.Resolves || a.Doubt > 0 }

// share returns a share of the outage's length so far, within bounds.
func (o Outage) share(share float64, least, most time.Duration) time.Duration {
	return max(least, time.Duration(min(share*float64(o.LastFailure.Sub(o.FirstFailure)), float64(most))))
}

// maxTrialLead is how far ahead a stored time can be, unless the clock has been set back. A later time is ignored.
const maxTrialLead = 2 * time.Minute

// after returns when a backoff from the latest failure ends.
func (o Outage) after(backoff time.Duration, now time.Time) time.Time {
	if o.LastFailure.Sub(now) > maxTrialLead {
		return time.Time{}
	}
	return o.LastFailure.Add(backoff)
}

// trialAt returns when the account's trial with this backoff is due.
func (a *Account) trialAt(backoff time.Duration, now time.Time) (at time.Time) {
	if (a.Tripped(now) || a.losesCalls()) && !a.SkipBackoff {
		at = a.after(backoff, now)
	}
	if t := latest(a.TrialAt, a.FaultTrialAt); t.Sub(now) <= maxTrialLead {
		at = latest(at, t)
	}
	return at
}

// dueAt returns when the backoffs of work with this need end, or zero if it has none.
func (a *Account) dueAt(need Need, now time.Time) (at time.Time) {
	if a.TrialsOnly(need, now) != "" {
		at = a.trialAt(a.backoff(a.Outage, need), now)
	}
	if need&SetAside != 0 {
		o := a.asideOutage(need)
		at = latest(at, o.after(a.backoff(o, need), now))
		if slices.ContainsFunc(a.Waiting, Need.buysInTurn) { // The failing kinds are served last, but must not starve.
			at = latest(at, o.after(time.Minute, now))
		}
	}
	return at
}

// nextTrial returns when the first parked purchase may go or, without one, a bulk order that has an alternative.
func (a *Account) nextTrial(now time.Time) time.Time {
	var due []time.Time
	for _, need := range a.Waiting {
		if need.Buys() {
			due = append(due, a.dueAt(need, now))
		}
	}
	if len(due) == 0 {
		return a.trialAt(a.optionalBackoff(a.Outage, Normal), now)
	}
	return slices.MinFunc(due, time.Time.Compare)
}

func (a *Account) trialSent() bool { return a.LastPurchase.After(a.LastFailure) }

// ProbeDue reports whether the account should be probed now. An account whose trials cost nothing needs no probes.
func (a *Account) ProbeDue(now time.Time) bool {
	due := !now.Before(a.ProbeAt) || a.ProbeAt.Sub(now) > rareBackoff
	awaited := a.InOutage(now) || a.losesCalls() && !a.SkipBackoff && slices.Contains(a.Waiting, LastCall)
	return due && a.LeftInDoubt && awaited && !a.Paused && !now.Before(a.ThrottledUntil)
}

// EndProbe applies the result of a probe. A success waits for the purchases in flight, whose failure would undo it.
func (a *Account) EndProbe(responded bool, now time.Time) {
	a.ProbeAt = now.Add(min(max(TrialEvery, now.Sub(a.FirstFailure)/10), shortBackoff))
	if a.ProbeResponded = responded; !responded {
		a.ProbeFailed = true
	} else if a.ProbeFailed && a.InFlight == 0 {
		a.SkipBackoff, a.ProbeUsed, a.ProbeFailed = a.SkipBackoff || !a.ProbeUsed, true, false
	}
}
