package policy

import (
	"math"
	"time"
)

const (
	// InitialWindow is the number of purchases that an idle account may have in flight. With the four
	// that may follow before the fifth unreadable response pauses it, it bounds the cost of a bad batch.
	InitialWindow = 10

	// Each readable response adds one to the window. That trust decays with trustLife, and is lost once
	// the account has been idle for as long.
	trustLife = 30 * time.Second

	// From fullTrust on, purchases in flight are no longer counted. maxTrust keeps a busy account above it.
	fullTrust = 1000
	maxTrust  = 2 * fullTrust

	// DownAfter is the number of consecutive failed purchases after which the carrier counts as down.
	DownAfter = 10

	// TrialEvery is how often one purchase tests whether an account sells again.
	TrialEvery = 5 * time.Second

	// A trial that leaves its order in doubt can need manual review. After one, the interval grows to 10%
	// of the outage so far, up to maxTrialEvery.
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
	Failed                    // The call failed or timed out.
	Lost                      // The call failed and left its order in doubt.
	Unreadable                // The carrier reported a success that the adapter could not interpret.
)

// Observe updates the account's health from n responses.
func (a *Account) Observe(v Verdict, n int, now time.Time) {
	if v == NoVerdict || n == 0 {
		return
	}
	trust := a.trust(now)
	if v == Readable {
		a.Trust, a.TrustAt, a.Failures = min(trust+float64(n), maxTrust), now, 0
		return
	}
	if !a.Down() && a.Failures+n >= DownAfter {
		a.DownAt, a.TrialAt = now, now.Add(TrialEvery)
	}
	a.Failures, a.LeftInDoubt = a.Failures+n, v != Failed
	switch {
	case a.Down():
		a.Trust = 0
	case v == Unreadable:
		a.Trust /= math.Exp2(float64(n))
	}
}

// PostponeTrial records that the account is being tested now.
func (a *Account) PostponeTrial(now time.Time) {
	interval := TrialEvery
	if a.Down() && a.LeftInDoubt {
		interval = min(max(interval, now.Sub(a.DownAt)/10), maxTrialEvery)
	}
	a.TrialAt = now.Add(interval)
}

// Down reports whether the carrier's latest purchases have all failed.
func (a *Account) Down() bool { return a.Failures >= DownAfter }

func (a *Account) trust(now time.Time) float64 {
	idle := max(0, now.Sub(a.TrustAt))
	if idle > trustLife {
		return 0
	}
	return a.Trust * math.Exp(-idle.Seconds()/trustLife.Seconds())
}

// window is the number of purchases that may be in flight.
func (a *Account) window(now time.Time) int { return InitialWindow + int(a.trust(now)) }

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
