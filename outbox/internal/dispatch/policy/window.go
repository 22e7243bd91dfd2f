package policy

import (
	"math"
	"slices"
	"time"
)

const (
	// InitialWindow is the number of purchases that a new account may have in flight. It bounds the cost of a bad batch.
	InitialWindow = 10

	// Each value in Window decays with its lifetime, and is lost once the account has been idle for as long.
	trustLife, provenLife, earnedLife = 30 * time.Second, 2 * time.Hour, 2 * time.Second

	// From fullTrust on, an account is busy. maxTrust keeps it above that.
	fullTrust = 1000
	maxTrust  = 2 * fullTrust
)

// Window is the concurrency that readable responses have earned, as of the latest one at TrustAt.
type Window struct {
	TrustAt time.Time `json:"trust_at"`

	// Trust counts the recent responses. Proven is its peak under the configuration ProvenFor, and applies after a break.
	Trust     float64 `json:"trust"`
	Proven    float64 `json:"proven,omitzero"`
	ProvenFor string  `json:"proven_for,omitzero"`

	// Earned limits a blind account. Like TCP's congestion window (RFC 7661), it decays to the number in flight.
	Earned float64 `json:"earned,omitzero"`
}

// windowFor keeps one place free of the failing kinds, whose trials may hang.
func (a *Account) windowFor(need Need, now time.Time) int {
	if len(a.Aside.Kinds) > 0 && need.buysInTurn() {
		return a.window(now) + 1
	}
	return a.window(now)
}

// window is the number of purchases that may be in flight.
func (a *Account) window(now time.Time) int {
	switch limit := InitialWindow + a.trust(now); {
	case !a.risksReview():
		return limit
	case a.Doubt > 0, now.Sub(a.TrustAt) > earnedLife:
		return min(limit, a.doubtRoom())
	default:
		return min(limit, a.doubtRoom()+int(a.Earned))
	}
}

func (a *Account) trust(now time.Time) int {
	trust := a.decayed(a.Trust, trustLife, now)
	stalePrices := a.SpendLimit > 0 && now.Sub(a.PricedAt) > trustLife // If they have risen, each purchase overshoots the limit.
	if a.ProvenFor == a.Configuration && !stalePrices {
		trust = max(trust, a.decayed(a.Proven, provenLife, now))
	}
	return int(trust)
}

func (a *Account) addTrust(n int, now time.Time) {
	if a.ProvenFor != a.Configuration {
		a.Proven, a.ProvenFor = 0, a.Configuration
	}
	used := min(a.Earned, float64(a.InFlight))
	a.Earned = used + a.decayed(a.Earned-used, earnedLife, now)
	a.Trust = min(a.decayed(a.Trust, trustLife, now)+float64(n), maxTrust)
	a.Proven, a.TrustAt = max(a.decayed(a.Proven, provenLife, now), a.Trust), now
}

// Finish ends a purchase that counts as in flight. A readable response widens the window, if the window is in use.
func (a *Account) Finish(v Verdict, now time.Time) {
	backlog := slices.ContainsFunc(a.Waiting, Need.buysInTurn) && !latest(a.nextRequest(now), a.nextPurchase(now)).After(now)
	if (v == Sold || v == Refused) && (backlog || a.Earned < float64(a.InFlight)) {
		a.Earned = min(a.Earned+1, maxTrust)
	}
	a.InFlight--
}

func (a *Account) decayed(value float64, life time.Duration, now time.Time) float64 {
	idle := max(0, now.Sub(a.TrustAt))
	if idle > life {
		return 0
	}
	return value * math.Exp(-idle.Seconds()/life.Seconds())
}
