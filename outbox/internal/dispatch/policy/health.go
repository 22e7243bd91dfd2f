package policy

import (
	"math"
	"time"
)

const (
	// InitialWindow is the number of purchases that an account without trust may have in flight. With the four
	// that may follow before the fifth unreadable response pauses it, it bounds the cost of a bad batch.
	InitialWindow = 10

	// Each readable response adds one to the window. That trust decays with trustLife, and is lost once
	// the account has been idle for as long.
	trustLife = 30 * time.Second

	// After a break, an account may return to its highest trust. That memory decays with provenLife, and is lost once
	// the account has been idle for as long.
	provenLife = 2 * time.Hour

	// From fullTrust on, purchases in flight are no longer counted. maxTrust keeps a busy account above it.
	fullTrust = 1000
	maxTrust  = 2 * fullTrust

	// DownAfter is the number of consecutive failed purchases after which the carrier counts as down.
	DownAfter = 10

	// TrialEvery is how often one purchase tests whether an account sells again.
	TrialEvery = 5 * time.Second

	// After unknown outcomes, the interval of probes and repeats grows to 10% of the outage so far, up to maxTrialEvery.
	maxTrialEvery = 30 * time.Second

	// maxTrialLead bounds how long a clock that was set back can delay a trial.
	maxTrialLead = 2 * time.Minute

	// ShortThrottle is the longest throttle that an order waits out although it has an alternative.
	ShortThrottle = 30 * time.Second
)

// Verdict is what an attempt's response says about the carrier.
type Verdict int

// The verdicts.
const (
	NoVerdict  Verdict = iota // No purchase was sent, or the response was about the account's state.
	Readable                  // The carrier sold a label or refused the order.
	Failed                    // The call failed, and sold nothing.
	Lost                      // The outcome of the call is unknown.
	Unreadable                // The carrier reported a success that the adapter could not interpret.
)

// Observe updates the account's health from n responses.
func (a *Account) Observe(v Verdict, n int, now time.Time) {
	if v == NoVerdict || n == 0 {
		return
	}
	if v == Readable {
		a.Trust = min(a.decayed(a.Trust, trustLife, now)+float64(n), maxTrust)
		a.Proven, a.ProvenFor = max(a.proven(now), a.Trust), a.Configuration
		a.TrustAt, a.Failures = now, 0
		a.drainDoubt(n, now)
		return
	}
	wasDown := a.Down()
	a.Failures, a.LeftInDoubt = a.Failures+n, v != Failed
	if !wasDown && a.Down() {
		if !a.Probation { // A failed trial continues the same outage.
			a.DownAt = now
		}
		a.PostponeTrial(now)
		a.StoppedAt, a.ProbeAt = now, a.TrialAt
	}
	switch {
	case a.Down():
		a.Trust, a.Proven = 0, 0
	case v == Unreadable:
		a.Trust /= math.Exp2(float64(n))
		a.Proven /= math.Exp2(float64(n))
	}
}

// PostponeTrial records that the account is being tested now.
func (a *Account) PostponeTrial(now time.Time) { a.TrialAt = now.Add(a.trialInterval(now)) }

func (a *Account) trialInterval(now time.Time) time.Duration {
	if !a.needsProbe() {
		return TrialEvery
	}
	return min(max(TrialEvery, now.Sub(a.DownAt)/10), maxTrialEvery)
}

// Down reports whether the carrier's latest purchases have all failed, or the account is over its doubt budget.
func (a *Account) Down() bool { return a.Failures >= DownAfter || a.overBudget() }

// testing reports whether the account's next purchase is a trial.
func (a *Account) testing(now time.Time) bool { return a.TrialNext || a.suspicion(now) != "" }

// decayed returns what is left of a value that was current at the last readable response.
func (a *Account) decayed(value float64, life time.Duration, now time.Time) float64 {
	idle := max(0, now.Sub(a.TrustAt))
	if idle > life {
		return 0
	}
	return value * math.Exp(-idle.Seconds()/life.Seconds())
}

func (a *Account) proven(now time.Time) float64 {
	if a.ProvenFor != a.Configuration {
		return 0
	}
	return a.decayed(a.Proven, provenLife, now)
}

// affordable is the number of purchases that the account can risk on the carrier being as it was before a break.
func (a *Account) affordable(now time.Time) int {
	switch {
	case a.SpendLimit > 0 && now.Sub(a.PricedAt) > trustLife: // If prices have risen, each purchase overshoots the limit.
		return InitialWindow
	case !a.Resolves: // If the carrier has failed, each purchase may need a person.
		return a.doubtRoom()
	default:
		return math.MaxInt
	}
}

// window is the number of purchases that may be in flight. After a recent doubt, it is no more than the account
// can afford to lose.
func (a *Account) window(now time.Time) int {
	former := min(InitialWindow+int(a.proven(now)), a.affordable(now))
	window := max(former, InitialWindow+int(a.decayed(a.Trust, trustLife, now)))
	switch {
	case a.awaitsProof():
		return 1
	case a.Doubt > 0:
		return min(window, a.doubtRoom())
	default:
		return window
	}
}

// suspicion returns why the account gets only trial purchases, or "". After a long throttle it does so
// until it has sold a label, so that orders do not return to it only to be throttled again.
func (a *Account) suspicion(now time.Time) Reason {
	switch {
	case a.Fault != "":
		return a.Fault
	case a.Down():
		return CarrierDown
	case a.throttledLong(now):
		return Throttled
	default:
		return ""
	}
}

func (a *Account) throttledLong(now time.Time) bool {
	return !a.ThrottledSince.IsZero() && a.ThrottledUntil.Sub(a.ThrottledSince) > ShortThrottle && now.Sub(a.ThrottledUntil) < ShortThrottle
}

// trialAt returns when the next trial purchase is due. It ignores a time that is too far ahead, which
// only a change of the clock can cause.
func (a *Account) trialAt(now time.Time) time.Time {
	at := now
	for _, t := range []time.Time{a.TrialAt, a.FaultTrialAt} {
		if t.Sub(now) <= maxTrialLead {
			at = latest(at, t)
		}
	}
	return at
}

func (a *Account) trialDue(now time.Time) bool { return !a.trialAt(now).After(now) }
