package policy_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"waybill/outbox/internal/dispatch/policy"
)

// breaker is an account and its clock. A step is something that happens to it.
type (
	breaker struct {
		policy.Account

		now time.Time
	}
	step func(*breaker)
)

func all(steps ...step) step {
	return func(b *breaker) {
		for _, s := range steps {
			s(b)
		}
	}
}

func responses(n int, v policy.Verdict) step { return func(b *breaker) { b.Observe(v, n, b.now) } }
func after(d time.Duration) step             { return func(b *breaker) { b.now = b.now.Add(d) } }
func probe(responds bool) step               { return func(b *breaker) { b.EndProbe(responds, b.now) } }
func waiting(needs ...policy.Need) step      { return func(b *breaker) { b.Waiting = needs } }

func keyed(b *breaker)  { b.Resolves = true }
func lookup(b *breaker) { b.Resolves, b.QuietPeriod = true, 2*time.Minute }
func send(b *breaker)   { b.Take(order(policy.Normal, "shop"), b.now) }

// trial sends a purchase after a delay, and gets its response at once.
func trial(delay time.Duration, v policy.Verdict) step {
	return all(after(delay), send, responses(1, v), func(b *breaker) { b.Finish(v, b.now) })
}

// TestTransitions is the specification of the circuit breaker. Unless a row says otherwise, the account is blind, and a
// new order without an alternative waits.
func TestTransitions(t *testing.T) {
	t.Parallel()
	const healthy, down, recovering = policy.Healthy, policy.Down, policy.Recovering
	const second, minute = time.Second, time.Minute
	var (
		failing    = responses(10, policy.Failed)
		losing     = responses(10, policy.Lost)
		overBudget = responses(5, policy.NeedsReview)
		longOutage = all(overBudget, trial(20*minute, policy.NeedsReview))
		soldOnce   = all(overBudget, trial(minute, policy.Sold))
		lastCalls  = all(lookup, losing, waiting(policy.LastCall))
		recovers   = all(probe(false), after(10*second), probe(true))
		partial    = all(lookup, responses(3, policy.Lost), responses(1, policy.Sold), waiting(policy.Purchase))
		unclear    = func(b *breaker) { b.Unclear = []policy.OrderID{1, 2, 3} }
	)
	for _, tt := range []struct {
		from        policy.State
		event       string
		to          policy.State
		nextTrial   time.Duration
		given, when step
	}{
		{healthy, "nine failures", healthy, 0, all(), responses(9, policy.Failed)},
		{healthy, "ten failures", down, 5 * second, all(), failing},
		{healthy, "ten failures around a sale", healthy, 0, all(responses(9, policy.Failed), responses(1, policy.Sold)), responses(1, policy.Failed)},
		{healthy, "two orders fail for a minute", healthy, 0, trial(0, policy.Failed), trial(minute, policy.Failed)},
		{healthy, "three orders fail for a minute", down, 5 * second, responses(2, policy.Failed), trial(minute, policy.Failed)},
		{healthy, "four orders in doubt follow an earlier one", down, 5 * second, all(trial(0, policy.NeedsReview), after(10*minute)), responses(4, policy.NeedsReview)},
		{healthy, "thirty refusals", healthy, 0, all(), responses(30, policy.Refused)},
		{healthy, "three unclear refusals", recovering, 0, all(), unclear},
		{healthy, "ten unknown outcomes", down, 5 * second, keyed, losing},
		{healthy, "four orders in doubt", healthy, 0, all(), responses(4, policy.NeedsReview)},
		{healthy, "half of the doubt budget", down, 5 * second, all(), overBudget},
		{healthy, "two unknown outcomes at a quiet lookup account", down, 12 * second, all(lookup, trial(0, policy.Lost)), trial(2*minute, policy.Lost)},
		{healthy, "two failures at a lookup account", healthy, 0, lookup, responses(2, policy.Lost)},
		{healthy, "three of four purchases fail at a lookup account", recovering, 0, all(), partial},

		{down, "the backoff ends", recovering, 0, failing, after(5 * second)},
		{down, "the backoff ends although probes fail", recovering, 0, all(longOutage, probe(false)), after(270 * second)},
		{down, "a probe shows recovery", recovering, 0, longOutage, recovers},
		{down, "a probe shows recovery again", down, 260 * second, all(longOutage, recovers, trial(0, policy.NeedsReview)), recovers},
		{down, "a probe succeeds, as all have", down, 270 * second, longOutage, probe(true)},
		{down, "all orders have an alternative", down, 30 * minute, longOutage, waiting()},
		{down, "a purchase from before the outage sells", down, 5 * second, overBudget, responses(1, policy.Sold)},
		{down, "a search finds a label", healthy, 0, overBudget, func(b *breaker) { b.ResolveDoubt(time.Time{}) }},
		{down, "only last calls wait", down, 5 * minute, lastCalls, after(10 * minute)},
		{down, "a probe shows recovery to last calls", recovering, 0, lastCalls, recovers},
		{down, "a lookup finds the latest trial's label", down, 5 * second, all(lastCalls, trial(0, policy.Lost)), func(b *breaker) {
			b.ResolveDoubt(b.LastPurchase.Add(second))
		}},
		{down, "a lookup finds an earlier call's label", down, 15 * minute, all(lastCalls, trial(0, policy.Lost)), func(b *breaker) {
			b.ResolveDoubt(b.LastPurchase.Add(-second))
		}},
		{down, "the last calls of two orders wait", down, 15 * minute, all(lookup, trial(0, policy.Lost), trial(2*minute, policy.Lost)), waiting(policy.LastCall)},

		{recovering, "the trial is sent", recovering, 0, all(failing, after(minute)), send},
		{recovering, "the trial sells", healthy, 0, all(failing, after(minute)), trial(0, policy.Sold)},
		{recovering, "the trial is refused", recovering, 0, all(failing, after(minute)), trial(0, policy.Refused)},
		{recovering, "a free trial fails", down, 5 * second, all(failing, after(time.Hour)), trial(0, policy.Failed)},
		{recovering, "a keyed trial is lost", down, 15 * second, all(keyed, losing, after(time.Hour)), trial(0, policy.Lost)},
		{recovering, "a second chargeable call is lost", down, 54 * second, all(lookup, losing, waiting(policy.Retry), after(minute)), trial(0, policy.Lost)},
		{recovering, "a blind trial is lost", down, 54 * second, all(overBudget, after(minute)), trial(0, policy.NeedsReview)},
		{recovering, "sales earn the doubt budget back", healthy, 0, soldOnce, responses(79, policy.Sold)},
		{recovering, "nothing fails or waits for six minutes", healthy, 0, soldOnce, all(waiting(), after(6*minute))},
		{recovering, "orders still wait after six minutes", recovering, 0, soldOnce, all(waiting(policy.Purchase), after(6*minute))},
		{recovering, "the outage returns", down, 58500 * time.Millisecond, soldOnce, trial(3*minute, policy.NeedsReview)},
		{recovering, "a new outage begins", down, 5 * second, soldOnce, trial(10*minute, policy.NeedsReview)},
		{recovering, "sales outweigh a partial outage", healthy, 0, partial, responses(2, policy.Sold)},
		{recovering, "a quiet period passes without a failure", healthy, 0, partial, after(2 * minute)},
		{recovering, "a sale follows unclear refusals", healthy, 0, unclear, responses(1, policy.Sold)},
	} {
		t.Run(string(tt.from)+"/"+tt.event, func(t *testing.T) {
			t.Parallel()
			b := &breaker{now: epoch}
			all(waiting(policy.Purchase), tt.given)(b)
			require.Equal(t, tt.from, b.Health(b.now).State)
			tt.when(b)
			got := b.Health(b.now)
			require.Equal(t, tt.to, got.State)
			require.Equal(t, tt.to == healthy, got.Cause == "")
			require.Equal(t, tt.nextTrial, max(0, got.NextTrial.Sub(b.now)))
			for _, need := range b.Waiting {
				require.Equal(t, tt.to == down || b.InFlight > 0, b.Hold(need, b.now) == policy.CarrierDown)
			}
		})
	}
}

func TestAnIdleAccountsAlertEndsUnlessProbesFail(t *testing.T) {
	t.Parallel()
	for want, outage := range map[bool]step{false: responses(10, policy.Failed), true: all(responses(10, policy.Lost), probe(false))} {
		b := &breaker{now: epoch}
		outage(b)
		require.True(t, b.InOutage(epoch.Add(30*time.Second)))
		require.Equal(t, want, b.InOutage(epoch.Add(time.Hour)))
	}
}
