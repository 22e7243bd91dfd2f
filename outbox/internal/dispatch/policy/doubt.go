package policy

import (
	"cmp"
	"math"
	"time"
)

// An unknown outcome that no lookup can resolve may need a person, so each account has a budget of them. The budget
// is a leaky bucket: each such outcome adds one to Memory.Doubt, and each readable response drains a little. The account
// stops when half of the budget is used. The other half pays for the trials that follow.
const (
	// DefaultDoubtBudget is also the smallest, because an idle account starts with as many purchases in flight.
	DefaultDoubtBudget = InitialWindow

	// doubtSpan is the number of readable responses that drain a whole budget. By default, an account can therefore
	// go on indefinitely while under 5% of its outcomes are unknown.
	doubtSpan = 200

	// doubtLife is how long a selling account must be free of doubt for the rest to be forgotten.
	doubtLife = time.Hour

	// maxRest bounds the time between two trials at an account that is over its budget.
	maxRest = 30 * time.Minute
)

// rest is how long an account that has gone over its budget waits before it is probed. It allows five trials in the first
// hour of an outage.
func (a *Account) rest() time.Duration {
	return time.Duration(min(float64(10*time.Second)*math.Pow(4, math.Floor(a.Setbacks)), float64(maxRest)))
}

func (a *Account) doubtBudget() float64 { return float64(cmp.Or(a.DoubtBudget, DefaultDoubtBudget)) }

// doubtRoom is the number of further orders that may be put in doubt before the account stops.
func (a *Account) doubtRoom() int { return int(a.doubtBudget()/2 - a.Doubt + 1e-9) }

func (a *Account) overBudget() bool { return a.doubtRoom() < 1 }

// AddDoubt records that a purchase has left its order in a doubt that may need a person. Call it before [Account.Observe].
func (a *Account) AddDoubt(now time.Time) {
	a.forgetDoubt(now)
	stopped := a.overBudget()
	a.Doubt, a.DoubtAt = a.Doubt+1, now
	if stopped || !a.overBudget() {
		return
	}
	if a.Probation {
		a.Setbacks++
	} else if a.Failures < DownAfter {
		a.DownAt = now
	}
	a.Trust, a.Proven, a.StoppedAt, a.ProbeAt = 0, 0, now, now.Add(a.rest())
}

// ResolveDoubt records that a search has resolved an order without a person.
func (a *Account) ResolveDoubt() { a.drain(1) }

// drainDoubt applies n readable responses.
func (a *Account) drainDoubt(n int, now time.Time) {
	a.forgetDoubt(now)
	share := float64(n) * a.doubtBudget() / doubtSpan
	a.Setbacks = max(0, a.Setbacks-share)
	a.drain(share)
	a.Probation = a.Probation && a.Doubt > 0
}

func (a *Account) drain(doubt float64) {
	if a.Doubt -= doubt; a.Doubt < 1e-9 {
		a.Doubt, a.Setbacks = 0, 0
	}
}

func (a *Account) forgetDoubt(now time.Time) {
	if now.Sub(a.DoubtAt) > doubtLife && !a.Probation {
		a.drain(a.Doubt)
	}
}
