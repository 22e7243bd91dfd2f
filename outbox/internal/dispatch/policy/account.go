package policy

import (
	"cmp"
	"slices"
	"time"
)

// ShortThrottle is the longest throttle that an order waits out although it has an alternative.
const ShortThrottle = 30 * time.Second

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

	// QuietPeriod is that of the account's lookup, if each lost response costs its order a chargeable call.
	QuietPeriod time.Duration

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
	Breaker
	Probes
	Sparing
	Window

	// No trial purchase goes before TrialAt.
	TrialAt time.Time `json:"trial_at"`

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
	case need.Buys() && a.TrialsOnly(need, now) == "" && a.InFlight >= a.windowFor(need, now):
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
	trialsOnly, awaitsResponse := a.TrialsOnly(need, now), a.InFlight > 0 && a.LeftInDoubt && a.Tripped(now)
	switch {
	case need.Buys() && a.Paused:
		return Paused
	case need.spends() && a.exhausted():
		return SpendLimit
	case trialsOnly != "" && awaitsResponse, a.dueAt(need, now).After(now):
		return cmp.Or(trialsOnly, CarrierDown)
	case now.Before(a.ThrottledUntil):
		return Throttled
	case need&^SetAside == LastCall && trialsOnly == "" && a.Degraded(now):
		return CarrierDown
	default:
		return ""
	}
}

// TrialsOnly returns why work with this need may go only as a trial, or "". Unclear refusals do not stop new orders,
// because a run of bad addresses looks the same. A long throttle counts until a sale, because it often continues.
func (a *Account) TrialsOnly(need Need, now time.Time) Reason {
	switch {
	case !need.Buys():
		return ""
	case a.Fault != "":
		return a.Fault
	case a.Tripped(now), need == Retry && len(a.Unclear) >= several, need == LastCall && a.losesCalls():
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

func (a *Account) exhausted() bool { return a.SpendLimit > 0 && a.Spent >= a.SpendLimit }

// Unlimited reports whether no limit applies to work with this need, apart from a blind account's window.
func (a *Account) Unlimited(need Need, now time.Time) bool {
	return a.unrestricted(need, now) && (!need.Buys() || a.trust(now) >= fullTrust)
}

// unrestricted is Unlimited for an account whose window may still be small.
func (a *Account) unrestricted(need Need, now time.Time) bool {
	anyCallMayGo := need.buysInTurn() && a.Doubt == 0 && a.TrialsOnly(Retry, now) == "" && !a.Degraded(now) && !a.losesCalls()
	return a.RequestsPerMinute == 0 && a.Hold(need, now) == "" && (!need.Buys() || anyCallMayGo && a.PurchasesPerSecond == 0 && a.SpendLimit == 0)
}

// Replaces reports whether a purchase may take the place of one that has just been sold, without being counted. It
// must overtake no parked purchase, and a blind account must be busy, because its window protects its doubt budget.
func (a *Account) Replaces(now time.Time) bool {
	keepsUp := a.Resolves && !a.Draining && !slices.ContainsFunc(a.Waiting, Need.buysInTurn)
	return a.Unlimited(Purchase, now) || keepsUp && a.unrestricted(Purchase, now)
}

// Unmetered reports whether work with this need may go without using any budget. Its workers then need not coordinate.
func (a *Account) Unmetered(need Need, now time.Time) bool {
	return (a.Resolves || !need.Buys()) && a.Unlimited(need, now)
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
		a.startTrial(w, now)
	}
	if w.Need.spends() && a.SpendLimit > 0 {
		g.Reservation = a.reservation(w)
		a.Reserved += g.Reservation.InFlight
	}
	a.LastRequest = g.Slot
	return g
}

// NextChange returns how long parked work will stay parked, up to limit, unless a response arrives or an operator acts.
func (a *Account) NextChange(limit time.Duration, now time.Time) time.Duration {
	if a.Releasable(now) {
		return 0
	}
	for _, need := range a.Waiting {
		at := latest(a.ThrottledUntil, a.dueAt(need, now), a.nextRequest(now).Add(-Horizon))
		if need.Buys() {
			at = latest(at, a.nextPurchase(now).Add(-Horizon))
		}
		if at.After(now) {
			limit = min(limit, at.Sub(now))
		}
	}
	return limit
}

// Standing says whether an order that has a choice should use the account.
type Standing struct {
	// Reason is empty if the account sells, however long its queue is.
	Reason Reason

	// Trial is true if the account takes one order now: to test whether the Reason still applies, or while it recovers.
	Trial bool

	// Avoid lists the classes whose orders take that trial only if they have no other account.
	Avoid [classes]bool

	// Silent is true if even a quote would go unanswered: the carrier is down or throttled for long.
	Silent bool
}

// Standing returns the account's standing. A short throttle does not affect it.
func (a *Account) Standing(now time.Time) Standing {
	s := Standing{Reason: a.TrialsOnly(Purchase, now), Silent: a.throttledLong(now) && now.Before(a.ThrottledUntil)}
	if a.Tripped(now) {
		for class := range Class(classes) {
			s.Avoid[class] = a.trialAt(a.optionalBackoff(a.Outage, class), now).After(now)
		}
		s.Silent = s.Silent || a.trialAt(a.backoff(a.Outage, Purchase), now).After(now) || a.ProbeFailed && s.Avoid[Normal]
	}
	if a.Paused || a.exhausted() {
		s.Reason = a.Hold(Purchase, now)
	} else if s.Reason == "" && a.Draining && a.InFlight >= a.windowFor(Purchase, now) {
		s.Reason = CarrierDown
	}
	s.Trial = (s.Reason != "" || a.Draining) && !s.Silent && a.Obstacle(Purchase, now) == ""
	return s
}

// Prefer returns the position in route of the account that an order should use: the first that sells,
// or whose trial purchase the order may be. It returns false if there is none.
func Prefer[T any](route []T, class Class, standing func(account T) Standing) (int, bool) {
	avoided := -1
	for i, account := range route {
		switch s := standing(account); {
		case s.Reason != "" && !s.Trial:
		case !s.Avoid[class]:
			return i, true
		case avoided < 0:
			avoided = i
		}
	}
	return avoided, avoided >= 0
}

func latest(times ...time.Time) time.Time { return slices.MaxFunc(times, time.Time.Compare) }
