package policy_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"waybill/outbox/internal/dispatch/policy"
)

func TestUnreadableBatchOnAnIdleAccountCostsAtMost20(t *testing.T) {
	t.Parallel()
	rapid.Check(t, func(t *rapid.T) {
		s := newSim(t, policy.Limits{RequestsPerMinute: rapid.SampledFrom([]float64{0, 300, 6000}).Draw(t, "requests per minute")})
		s.Observe(policy.Sold, rapid.IntRange(0, 100000).Draw(t, "earlier readable responses"), s.now())
		s.run(drawDuration(t, "idle", 31*time.Second, time.Hour))
		s.late = rapid.Bool().Draw(t, "late")
		unreadable := 0
		s.verdict = func(*job) policy.Verdict {
			unreadable++
			s.Paused = unreadable >= 5 // The account's tracker does this.
			return policy.Unreadable
		}
		s.batch(100, order(policy.Normal, "wave"))
		s.run(10 * time.Minute)
		require.True(t, s.Paused)
		require.LessOrEqual(t, len(s.grants), 20)
	})
}

func TestConcurrencyGrowsWithReadableResponses(t *testing.T) {
	t.Parallel()
	rapid.Check(t, func(t *rapid.T) {
		s := newSim(t, policy.Limits{})
		s.latency = max(s.latency, 10*roundDelay)
		first := policy.DefaultDoubtBudget / 2
		if s.Resolves = rapid.Bool().Draw(t, "resolves"); s.Resolves {
			first = policy.InitialWindow
		}
		s.batch(20*first, order(policy.Normal, "wave"))
		s.run(s.latency - 1)
		require.Len(t, s.grants, first)
		s.run(5 * s.latency)
		require.Empty(t, s.parked, "the window doubles with each round trip")
	})
}

func TestOnlyABusyAccountWithoutLimitsIsUnmetered(t *testing.T) {
	t.Parallel()
	busy := policy.Account{Resolves: true}
	require.False(t, busy.Unmetered(policy.Purchase, epoch))
	busy.Observe(policy.Sold, 5000, epoch)
	require.True(t, busy.Take(order(policy.Normal, "wave"), epoch.Add(time.Second)).Unmetered)
	require.False(t, busy.Unmetered(policy.Purchase, epoch.Add(3*time.Hour)), "idle")

	for name, change := range map[string]func(*policy.Account){
		"RequestLimit": func(a *policy.Account) { a.RequestsPerMinute = 1e6 },
		"PurchaseRate": func(a *policy.Account) { a.PurchasesPerSecond = 1e6 },
		"SpendLimit":   func(a *policy.Account) { a.SpendLimit = 1e9 },
		"Blind":        func(a *policy.Account) { a.Resolves = false },
		"Paused":       func(a *policy.Account) { a.Paused = true },
		"OutOfFunds":   func(a *policy.Account) { a.Fault = policy.OutOfFunds },
		"Throttled":    func(a *policy.Account) { a.ThrottledUntil = epoch.Add(time.Second) },
		"Unreadable":   func(a *policy.Account) { a.Observe(policy.Unreadable, 2, epoch) },
		"Down":         func(a *policy.Account) { a.Observe(policy.Failed, policy.DownAfter, epoch) },
	} {
		a := busy
		change(&a)
		require.False(t, a.Unmetered(policy.Purchase, epoch), name)
	}
}

func TestRecoveredAccountIsUsedWithinSeconds(t *testing.T) {
	t.Parallel()
	rapid.Check(t, func(t *rapid.T) {
		s := newSim(t, perMinute(t, 120, 300))
		reason := rapid.SampledFrom([]policy.Reason{policy.CarrierDown, policy.OutOfFunds, policy.BadCredentials}).Draw(t, "fault")
		healthy := s.verdict
		s.verdict = func(*job) policy.Verdict {
			if reason == policy.CarrierDown {
				return policy.Failed
			}
			s.Fault = reason
			return policy.NoVerdict
		}
		s.flood(order(policy.Normal, "wave"), 0)
		s.run(15 * time.Second)
		require.Equal(t, reason, s.Standing(s.now()).Reason)

		before, outage := len(s.grants), drawDuration(t, "outage", 0, 5*time.Minute)
		s.run(outage)
		interval := policy.TrialEvery
		if reason == policy.CarrierDown { // The backoff begins with the failure.
			interval += s.latency
		}
		require.InDelta(t, outage.Seconds()/interval.Seconds(), len(s.grants)-before, 2, "trial purchases")

		s.verdict = healthy
		s.run(policy.TrialEvery + s.latency + time.Second)
		require.Zero(t, s.Standing(s.now()))
		from := s.elapsed
		s.run(10 * time.Second)
		require.GreaterOrEqual(t, float64(between(s.requests, from, s.elapsed)), 0.9*s.RequestsPerMinute/6)
	})
}

func TestOrdersThatAlwaysFailDoNotKeepAnAccountDown(t *testing.T) {
	t.Parallel()
	rapid.Check(t, func(t *rapid.T) {
		s := newSim(t, perMinute(t, 120, 300))
		s.Observe(policy.Failed, policy.DownAfter, s.now())
		s.flood(policy.Work{
			Need:   rapid.SampledFrom([]policy.Need{policy.Retry, policy.Repeat}).Draw(t, "need"),
			Class:  rapid.SampledFrom(allClasses[:3]).Draw(t, "class"),
			Caller: "broken",
		}, 0)
		s.verdict = func(*job) policy.Verdict { return policy.Failed }
		s.run(drawDuration(t, "alone", 0, time.Minute))
		sound := s.submit(job{Work: order(policy.Low, "sound")})
		s.run(2*policy.TrialEvery + time.Second)
		require.True(t, sound.granted)
	})
}

func TestPrefer(t *testing.T) {
	t.Parallel()
	down := func(since time.Duration) policy.Account {
		var a policy.Account
		a.Observe(policy.Failed, policy.DownAfter, epoch.Add(-since))
		return a
	}
	throttled := func(d time.Duration) policy.Account {
		return policy.Account{ThrottledSince: epoch, ThrottledUntil: epoch.Add(d)}
	}
	crowded := policy.Account{
		Limits: policy.Limits{RequestsPerMinute: 1}, LastRequest: epoch, InFlight: 100, Waiting: policy.Needs,
	}
	for name, c := range map[string]struct {
		first, second policy.Account
		want          int
	}{
		"BothSell":        {want: 0},
		"OwnQueue":        {first: crowded, want: 0},
		"ShortThrottle":   {first: throttled(policy.ShortThrottle), want: 0},
		"LongThrottle":    {first: throttled(policy.ShortThrottle + time.Second), want: 1},
		"Paused":          {first: policy.Account{Paused: true}, want: 1},
		"SpendLimit":      {first: policy.Account{SpendLimit: 1, Spent: 1}, want: 1},
		"Down":            {first: down(0), want: 1},
		"TrialIsDue":      {first: down(policy.TrialEvery), want: 0},
		"SecondIsHeldToo": {first: down(0), second: policy.Account{Paused: true}, want: -1},
	} {
		accounts := map[string]*policy.Account{"first": &c.first, "second": &c.second}
		got, ok := policy.Prefer([]string{"first", "second"}, policy.High, func(name string) policy.Standing { return accounts[name].Standing(epoch) })
		require.Equal(t, c.want, got, name)
		require.Equal(t, c.want >= 0, ok, name)
	}
}

func TestOnlyAnOutageOrALongThrottleStopsQuotes(t *testing.T) {
	t.Parallel()
	var down policy.Account
	down.Observe(policy.Failed, policy.DownAfter, epoch)
	require.True(t, down.Standing(epoch).Silent)
	require.False(t, down.Standing(epoch.Add(policy.TrialEvery)).Silent, "a quote must precede the trial purchase")

	throttled := policy.Account{ThrottledSince: epoch, ThrottledUntil: epoch.Add(time.Hour)}
	require.True(t, throttled.Standing(epoch).Silent)
	require.False(t, throttled.Standing(throttled.ThrottledUntil).Silent)

	held := policy.Account{Paused: true, Fault: policy.OutOfFunds, ThrottledSince: epoch, ThrottledUntil: epoch.Add(time.Second)}
	require.Equal(t, policy.Standing{Reason: policy.Paused}, held.Standing(epoch))
}

// A clock that is set back delays work by the jump, unless the jump is too large to be a booked slot.
func TestClockJumpsStrandNothing(t *testing.T) {
	t.Parallel()
	rapid.Check(t, func(t *rapid.T) {
		s := newSim(t, perMinute(t, 60, 300))
		s.PurchasesPerSecond = rapid.SampledFrom([]float64{0, 2}).Draw(t, "purchases per second")
		s.batch(40, order(policy.Normal, "wave"))
		s.batch(5, request(policy.Background, "returns"))
		s.quote(quotePatience, func() {})
		s.run(drawDuration(t, "before the jump", 0, 5*time.Second))
		if rapid.Bool().Draw(t, "down") {
			s.Observe(policy.Failed, policy.DownAfter, s.now())
		}
		s.skew = rapid.SampledFrom([]time.Duration{time.Second, time.Minute, time.Hour, 400 * 24 * time.Hour}).Draw(t, "jump")
		var delay time.Duration
		if rapid.Bool().Draw(t, "backwards") {
			if s.skew <= policy.MaxLead {
				delay = s.skew
			}
			s.skew = -s.skew
		}
		s.run(delay + time.Minute + 2*policy.TrialEvery)
		require.Empty(t, s.parked)
		s.quote(quotePatience, func() {})
		s.run(quotePatience)
		require.Zero(t, s.quotesRefused)
	})
}
