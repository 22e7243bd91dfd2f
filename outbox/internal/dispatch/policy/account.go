package policy

import (
	"slices"
	"time"
)

// Limits are an account's configured rates. Zero means no limit.
type Limits struct {
	RequestsPerMinute  float64
	PurchasesPerSecond float64
}

// Account is everything about a carrier account that decisions depend on. The methods that grant work
// or observe a response change it, and the caller stores LastRequest and Memory.
type Account struct {
	Limits

	// DoubtBudget is the account's budget of orders in doubt. Zero means [DefaultDoubtBudget].
	DoubtBudget int

	// Resolves is true if a repeat or a lookup can settle a purchase whose response was lost.
	Resolves bool

	// Configuration changes when the account's settings do.
	Configuration string

	// Paused is set by an operator or by unreadable responses.
	Paused bool

	// Fault is OutOfFunds, BadCredentials or empty. Its first trial purchase is due at FaultTrialAt.
	Fault        Reason
	FaultTrialAt time.Time

	// The carrier has asked for no requests from ThrottledSince to ThrottledUntil, and has sold nothing since.
	ThrottledSince, ThrottledUntil time.Time

	// SpendLimit is the day's limit in minor units, or 0. Spent includes the calls in doubt, and
	// Reserved is the price of the calls in flight.
	SpendLimit, Spent, Reserved int64

	// InFlight counts the granted purchases whose attempt has not ended.
	InFlight int

	// LastRequest is the latest slot that was handed out.
	LastRequest time.Time

	// Waiting lists the needs of the parked work.
	Waiting []Need

	Memory
}

// Memory is the state that only the policy reads. It is stored as JSON.
type Memory struct {
	// Trust is the number of recent readable responses, as of TrustAt.
	Trust   float64   `json:"trust"`
	TrustAt time.Time `json:"trust_at"`

	// Proven is the highest Trust of the last hours, as of TrustAt. It was earned under the configuration ProvenFor.
	Proven    float64 `json:"proven,omitzero"`
	ProvenFor string  `json:"proven_for,omitzero"`

	// Failures counts consecutive failed purchases, which made the carrier count as down at DownAt.
	// LeftInDoubt is true if the outcome of the latest is unknown.
	Failures    int       `json:"failures"`
	DownAt      time.Time `json:"down_at"`
	LeftInDoubt bool      `json:"left_in_doubt"`

	// Doubt is the used part of the doubt budget, which last grew at DoubtAt. Setbacks counts the failed trials since.
	Doubt    float64   `json:"doubt,omitzero"`
	DoubtAt  time.Time `json:"doubt_at,omitzero"`
	Setbacks float64   `json:"setbacks,omitzero"`

	// New purchases stopped at StoppedAt. The next probe is due at ProbeAt, and quotes the intent LastUnknown.
	// ProbeFailed is true if a probe has failed since the last trial, so that a successful one shows a change.
	StoppedAt   time.Time `json:"stopped_at,omitzero"`
	ProbeAt     time.Time `json:"probe_at,omitzero"`
	LastUnknown [16]byte  `json:"last_unknown,omitzero"`
	ProbeFailed bool      `json:"probe_failed,omitzero"`

	// Probation lasts from a successful probe until sales have drained the doubt. TrialNext lasts until its first purchase.
	Probation bool `json:"probation,omitzero"`
	TrialNext bool `json:"trial_next,omitzero"`

	// The next trial purchase is due at TrialAt, and goes to an order that has failed before if
	// TrialRetries is set.
	TrialAt      time.Time `json:"trial_at"`
	TrialRetries bool      `json:"trial_retries"`

	// The latest slots of a purchase and of a quote.
	LastPurchase time.Time `json:"last_purchase"`
	LastQuote    time.Time `json:"last_quote"`

	// Turns applies while purchases may go, and SideTurns while only other work may. With one record, a
	// class's downloads would use up the turns of its purchases.
	Turns     turns `json:"turns"`
	SideTurns turns `json:"side_turns"`

	// Prices estimates each price class in minor units. It is kept only under a spend limit. PricedAt is the time of
	// the latest sale or quote.
	Prices   map[string]int64 `json:"prices"`
	PricedAt time.Time        `json:"priced_at,omitzero"`

	Pace pace `json:"pace"`
}

// Obstacle returns why work with this need cannot go now, even if nothing were ahead of it, or "".
func (a *Account) Obstacle(need Need, now time.Time) Reason {
	if reason := a.Hold(need, now); reason != "" {
		return reason
	}
	switch {
	case need.spends() && a.SpendLimit > 0 && a.Spent+a.Reserved >= a.SpendLimit:
		return SpendReserved
	case need.Buys() && a.suspicion(now) == "" && a.InFlight >= a.window(now):
		return Concurrency
	case need.Buys() && a.nextPurchase(now).Sub(now) > Horizon:
		return PurchaseRate
	case a.nextRequest(now).Sub(now) > Horizon:
		return RequestLimit
	default:
		return ""
	}
}

// Hold returns the obstacle that lies with the carrier or the account, or "".
func (a *Account) Hold(need Need, now time.Time) Reason {
	switch {
	case need.Buys() && a.Paused:
		return Paused
	case need.spends() && a.exhausted():
		return SpendLimit
	case need.Buys() && !a.trialDue(now) && a.suspicion(now) != "", need.spends() && a.needsProbe():
		return a.suspicion(now)
	case a.spares(need, now):
		return CarrierDown
	case now.Before(a.ThrottledUntil):
		return Throttled
	default:
		return ""
	}
}

func (a *Account) exhausted() bool { return a.SpendLimit > 0 && a.Spent >= a.SpendLimit }

// Unmetered reports whether work with this need may go without using any budget. Its workers then need
// not coordinate.
func (a *Account) Unmetered(need Need, now time.Time) bool {
	if a.RequestsPerMinute > 0 || a.Hold(need, now) != "" {
		return false
	}
	return !need.Buys() || a.PurchasesPerSecond == 0 && a.SpendLimit == 0 && a.suspicion(now) == "" && a.window(now) >= InitialWindow+fullTrust && a.Doubt == 0
}

// Check returns why work that has just arrived must be parked, or "". It never overtakes parked work
// that could go.
func (a *Account) Check(need Need, now time.Time) Reason {
	if a.Unmetered(need, now) {
		return ""
	}
	if reason := a.Obstacle(need, now); reason != "" {
		return reason
	}
	if a.Releasable(now) {
		return Queued
	}
	return ""
}

// Releasable reports whether any parked work could go now.
func (a *Account) Releasable(now time.Time) bool {
	return slices.ContainsFunc(a.Waiting, func(need Need) bool { return a.Obstacle(need, now) == "" })
}

// Take spends the budget of work that has no obstacle.
func (a *Account) Take(w Work, now time.Time) Grant {
	if a.Unmetered(w.Need, now) {
		return Grant{Unmetered: true}
	}
	g := Grant{Slot: a.nextRequest(now)}
	if w.Need.Buys() {
		a.LastPurchase = a.nextPurchase(now)
		g.Slot = latest(g.Slot, a.LastPurchase)
		a.InFlight++
		if a.testing(now) {
			a.PostponeTrial(now)
			a.ProbeFailed = a.ProbeFailed && !a.TrialNext
			a.TrialRetries, a.TrialNext = w.Need == Purchase, false
		}
	}
	if w.Need.spends() && a.SpendLimit > 0 {
		g.Reservation = a.reservation(w)
		a.Reserved += g.Reservation.InFlight
	}
	a.LastRequest = g.Slot
	return g
}

// NextChange returns how long parked work will certainly stay parked, unless a response arrives or an
// operator acts. It returns false if only those can release it.
func (a *Account) NextChange(now time.Time) (time.Duration, bool) {
	var times []time.Time
	for _, need := range a.Waiting {
		switch a.Obstacle(need, now) {
		case "":
			return 0, true
		case RequestLimit:
			times = append(times, a.nextRequest(now).Add(-Horizon))
		case PurchaseRate:
			times = append(times, a.nextPurchase(now).Add(-Horizon))
		case Throttled, OutOfFunds, BadCredentials, CarrierDown:
			if need.spends() && a.needsProbe() || a.spares(need, now) {
				continue // It waits for a probe, a response, or much longer than an idle round.
			}
			if need.Buys() && a.suspicion(now) != "" {
				times = append(times, latest(a.ThrottledUntil, a.trialAt(now)))
			} else {
				times = append(times, a.ThrottledUntil)
			}
		case Paused, SpendLimit, NotConfigured, Concurrency, SpendReserved, Queued:
		}
	}
	if len(times) == 0 {
		return 0, false
	}
	return slices.MinFunc(times, time.Time.Compare).Sub(now), true
}

// Standing says whether an order that has a choice should use the account.
type Standing struct {
	// Reason is empty if the account sells, however long its queue is.
	Reason Reason

	// Trial is true if the account takes one order now: to test whether the Reason still applies, or on probation.
	Trial bool

	// Unproven is true if that order would be the only evidence that purchases work again.
	Unproven bool

	// Silent is true if even a quote would go unanswered: the carrier is down or throttled for long.
	Silent bool
}

// Standing returns the account's standing. A short throttle does not affect it.
func (a *Account) Standing(now time.Time) Standing {
	s := Standing{Reason: a.suspicion(now)}
	s.Silent = a.Down() && !a.trialDue(now) || a.needsProbe() || a.throttledLong(now) && now.Before(a.ThrottledUntil)
	if a.Paused || a.exhausted() {
		s.Reason = a.Hold(Purchase, now)
	}
	if s.Reason == "" && a.Probation {
		return a.probationStanding(now)
	}
	s.Trial = s.Reason != "" && a.Obstacle(Purchase, now) == ""
	return s
}

// Prefer returns the position in route of the account that an order should use: the first that sells,
// or whose trial purchase the order may be. It returns false if there is none. A packer's order uses an
// unproven account only if it has no other.
func Prefer(route []string, class Class, standing func(account string) Standing) (int, bool) {
	unproven := -1
	for i, account := range route {
		switch s := standing(account); {
		case s.Reason != "" && !s.Trial:
		case !s.Unproven || class != High:
			return i, true
		case unproven < 0:
			unproven = i
		}
	}
	return unproven, unproven >= 0
}

func latest(a, b time.Time) time.Time {
	if a.Before(b) {
		return b
	}
	return a
}
