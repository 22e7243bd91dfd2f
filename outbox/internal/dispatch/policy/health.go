package policy

import (
	"cmp"
	"math"
	"slices"
	"time"
)

// State is the state of an account's circuit breaker. TestTransitions lists the transitions.
type State string

// The states.
const (
	Healthy    State = "healthy"    // Closed: purchases go up to the concurrency limit.
	Down       State = "down"       // Open: purchases wait, and probes run.
	Recovering State = "recovering" // Half-open: one trial purchase goes, and then a growing number.

	// ServiceRefused is a closed breaker at an account that the carrier refuses for some services. It needs an operator.
	ServiceRefused State = "service_refused"
)

// Health describes a circuit breaker. Cause is for operators to read. NextTrial is set only while the account is down.
type Health struct {
	State     State     `json:"state"`
	Cause     string    `json:"cause,omitzero"`
	NextTrial time.Time `json:"next_trial,omitzero"`
}

const (
	// DownAfter is the number of orders that trip the breaker at once if they fail without a sale in between.
	DownAfter = 10

	// DefaultDoubtBudget is also the smallest. Half of a budget trips the breaker. Trials then follow their backoff, whatever the budget.
	DefaultDoubtBudget = 10

	// A whole budget is earned back by doubtSpan readable responses, or after doubtLife without a failure.
	doubtSpan = 200
	doubtLife = time.Hour
)

// Outage is a run of failed purchases. LeftInDoubt is true if any had an unknown outcome.
type Outage struct {
	FirstFailure time.Time `json:"down_at"`
	LastFailure  time.Time `json:"doubt_at,omitzero"`
	LeftInDoubt  bool      `json:"left_in_doubt"`

	// CostsOrders is set for failing kinds whose trials may need review. Their failures add no Doubt that would show this.
	CostsOrders bool `json:"costs_orders,omitzero"`
}

// Breaker is the evidence from which [Account.Health] derives the state. The previous release shares its JSON names.
type Breaker struct {
	Outage

	// Failures counts the orders that have failed since the last sale. Failed lists the latest, also from before that sale.
	Failures int           `json:"failures"`
	Failed   []failedOrder `json:"failed,omitempty"`

	Aside failingKinds `json:"aside,omitzero"`

	// FailureRate is a moving average over about ten purchases. It shows an outage that lets some of them through.
	FailureRate float64 `json:"failure_rate,omitzero"`

	// Doubt is the used part of the doubt budget. Draining is true from a successful trial until Doubt is zero.
	Doubt    float64 `json:"doubt,omitzero"`
	Draining bool    `json:"probation,omitzero"`

	// Unclear lists a few orders with a refusal since the last sale that either they or an outage may have caused.
	Unclear []OrderID `json:"unclear_orders,omitempty"`
}

// recoveredAfter is how long after its last failure an account that has nothing waiting is reported as recovering.
const recoveredAfter = 5 * time.Minute

// Health derives the state of the account's circuit breaker.
func (a *Account) Health(now time.Time) Health {
	switch cause := a.tripCause(now); {
	case cause != "" && a.nextTrial(now).After(now) && (a.InFlight == 0 || !a.trialSent()):
		return Health{Down, cause, a.nextTrial(now).UTC()}
	case cause != "":
		return Health{State: Recovering, Cause: cause}
	case a.RefusedServices(now) != "":
		return Health{State: ServiceRefused, Cause: "the carrier refuses the account for " + a.RefusedServices(now)}
	case len(a.Waiting) == 0 && now.Sub(a.LastFailure) > recoveredAfter && now.Sub(a.Aside.LastFailure) > recoveredAfter && len(a.Unclear) < several:
		return Health{State: Healthy} // The account is still cautious, but that delays no order.
	case len(a.Aside.Kinds) > 0 && !a.Aside.LastFailure.IsZero():
		return Health{State: Recovering, Cause: "it sells, except for " + a.Aside.describe()}
	case a.Draining, a.Degraded(now):
		return Health{State: Recovering, Cause: "purchases have failed recently"}
	case len(a.Unclear) >= several:
		return Health{State: Recovering, Cause: "orders are refused without a clear cause"}
	default:
		return Health{State: Healthy}
	}
}

// tripCause returns why the account gets no purchases but trials, or "". A quiet account trips on fewer orders once they
// have failed for a while. Where a failure costs a review, the doubt budget decides that instead.
func (a *Account) tripCause(now time.Time) string {
	orders, lasting := several, 2*shortBackoff
	if a.losesCalls() { // Two orders would otherwise use up their calls together.
		orders, lasting = 2, a.QuietPeriod/2
	}
	early := a.Failures >= orders && now.Sub(a.FirstFailure) > lasting && (a.Resolves || !a.LeftInDoubt)
	switch {
	case a.doubtRoom() < 1:
		return "too many orders are in doubt"
	case a.Failures >= DownAfter, early:
		return "purchases fail or time out"
	default:
		return ""
	}
}

// losesCalls reports whether a failure since the last sale has cost its order a chargeable call.
func (a *Account) losesCalls() bool { return a.Failures > 0 && a.LeftInDoubt && a.QuietPeriod > 0 }

// Tripped reports whether the breaker allows only trials.
func (a *Account) Tripped(now time.Time) bool { return a.tripCause(now) != "" }

// Degraded reports whether a lookup account may have a partial outage, in which a single success proves nothing.
func (a *Account) Degraded(now time.Time) bool {
	return a.FailureRate > 0.2 && now.Sub(a.LastFailure) < a.QuietPeriod
}

// InOutage is the signal for alerts. It stays true during trials, and ends if no order takes the trial and no probe fails.
func (a *Account) InOutage(now time.Time) bool {
	return a.Tripped(now) && !a.SkipBackoff && (a.ProbeFailed || now.Sub(a.nextTrial(now)) < time.Minute)
}

// Verdict is what an attempt's response says about the carrier.
type Verdict int

// The verdicts. Those from Failed on are failures.
const (
	NoVerdict   Verdict = iota // No purchase was sent, or the response was about the account's state.
	Sold                       // The carrier sold a label.
	Refused                    // The carrier refused the order.
	Failed                     // The call failed, and sold nothing.
	Lost                       // The outcome is unknown, and a repeat or a lookup will resolve it.
	NeedsReview                // The outcome is unknown, and may need manual review.
	Unreadable                 // The carrier reported a success that the adapter could not interpret.
)

// Observe updates the account's health from the responses to n distinct orders.
func (a *Account) Observe(v Verdict, n int, now time.Time) {
	if v == NoVerdict || n == 0 {
		return
	}
	a.expireDoubt(now)
	switch {
	case v == Sold:
		if a.doubtRoom() < 1 && a.trialSent() {
			a.Doubt, a.Draining = a.doubtBudget()/2-1, true
		}
		a.Failures, a.Unclear, a.SkipBackoff, a.FailureRate = 0, nil, false, a.FailureRate*math.Pow(0.9, float64(n))
	case v != Refused:
		a.raiseFailureRate(n)
		a.observeFailures(v, n, n, now)
		return
	case a.Tripped(now): // A carrier that cannot sell may still validate orders, so the next order takes over the trial.
		a.TrialAt = now
		return
	}
	a.addTrust(n, now)
	a.drain(float64(n) * a.doubtBudget() / doubtSpan)
}

// ObserveUnclear records an unclear refusal that has not been traced to its order.
func (a *Account) ObserveUnclear(id OrderID) {
	if len(a.Unclear) < several && !slices.Contains(a.Unclear, id) {
		a.Unclear = append(a.Unclear, id)
	}
}

func (a *Account) expireDoubt(now time.Time) {
	if now.Sub(a.LastFailure) > doubtLife {
		a.drain(a.Doubt)
	}
}

func (a *Account) raiseFailureRate(n int) {
	a.FailureRate = 1 - (1-a.FailureRate)*math.Pow(0.9, float64(n))
}

// observeFailures records n failed calls, of which some are their order's first since the last sale.
func (a *Account) observeFailures(v Verdict, n, first int, now time.Time) {
	a.expireDoubt(now)
	switch worked := max(0, now.Sub(a.TrialAt)); {
	case a.Failures > 0 && v == NeedsReview && !a.Tripped(now) && !a.Draining && now.Sub(a.LastFailure) > time.Minute:
		a.FirstFailure = now // An unrelated failure of an hour ago must not lengthen the first backoff.
	case a.Failures > 0 || a.Tripped(now):
	case a.Draining && worked < maxBackoff: // The outage continues, without the time in which the account has worked.
		a.FirstFailure, a.TrialAt = a.FirstFailure.Add(worked), now
	default:
		a.FirstFailure, a.LeftInDoubt, a.Probes, a.Sparing = now, false, Probes{}, Sparing{}
	}
	a.Failures, a.LastFailure, a.LeftInDoubt, a.SkipBackoff = a.Failures+first, now, a.LeftInDoubt || v != Failed, false
	if v == NeedsReview {
		a.Doubt += float64(n)
	}
	if a.Tripped(now) {
		a.Window = Window{}
	} else if v == Unreadable {
		a.Trust, a.Proven = a.Trust/float64(n+1), a.Proven/float64(n+1)
	}
}

// ResolveDoubt records that a lookup or a search has shown an unknown outcome to be a sale. callEnded is when that
// call ended, or zero. If no purchase has been granted since, the latest one has sold, so the next trial needs no backoff.
func (a *Account) ResolveDoubt(callEnded time.Time) {
	if a.drain(1); a.Failures < DownAfter {
		a.Failures = max(0, a.Failures-1)
	}
	if a.Failures > 0 && a.LastPurchase.Before(callEnded) {
		a.SkipBackoff = true
	}
}

func (a *Account) drain(doubt float64) {
	if a.Doubt -= doubt; a.Doubt < 1e-9 {
		a.Doubt, a.Draining = 0, false
	}
}

func (a *Account) doubtBudget() float64 { return float64(cmp.Or(a.DoubtBudget, DefaultDoubtBudget)) }

// doubtRoom is the number of further orders that may be put in doubt before the breaker trips.
func (a *Account) doubtRoom() int { return int(a.doubtBudget()/2 - a.Doubt + 1e-9) }
