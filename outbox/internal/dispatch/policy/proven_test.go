package policy_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"waybill/outbox/internal/dispatch/policy"
)

func TestConcurrencyAfterABreak(t *testing.T) {
	t.Parallel()
	const slowStart, former = policy.InitialWindow, policy.InitialWindow + 460 // 500 responses, less 8% in ten minutes
	for name, tt := range map[string]struct {
		change func(*policy.Account)
		idle   time.Duration
		want   int
	}{
		"Healthy":                {func(*policy.Account) {}, 10 * time.Minute, former},
		"LongIdle":               {func(*policy.Account) {}, 2*time.Hour + time.Second, slowStart},
		"Blind":                  {func(a *policy.Account) { a.Resolves = false }, 3 * time.Second, policy.DefaultDoubtBudget / 2},
		"BlindWithALargerBudget": {func(a *policy.Account) { a.Resolves, a.DoubtBudget = false, 80 }, 10 * time.Minute, 40},
		"Reconfigured":           {func(a *policy.Account) { a.Configuration = "after" }, 10 * time.Minute, slowStart},
		"OneUnreadable":          {func(a *policy.Account) { a.Observe(policy.Unreadable, 1, epoch) }, 10 * time.Minute, slowStart + 230},
		"ReconfiguredAndUsedOnce": {func(a *policy.Account) {
			a.Configuration = "after"
			a.Observe(policy.Sold, 1, epoch.Add(time.Minute))
		}, 10 * time.Minute, slowStart},
		"WasDown": {func(a *policy.Account) {
			a.Observe(policy.Failed, policy.DownAfter, epoch)
			a.Observe(policy.Sold, 1, epoch)
		}, 10 * time.Minute, slowStart},
		"SingleOrdersMeanwhile": {func(a *policy.Account) {
			for minute := range 9 {
				a.Observe(policy.Sold, 1, epoch.Add(time.Duration(minute+1)*time.Minute))
			}
		}, 10 * time.Minute, former},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			a := policy.Account{Resolves: true, Configuration: "before"}
			a.Observe(policy.Sold, 500, epoch)
			tt.change(&a)
			require.Equal(t, tt.want, a.Room(policy.Purchase, 5000, epoch.Add(tt.idle)))
		})
	}
}

func TestSpendLimitNeedsAFreshPriceAfterABreak(t *testing.T) {
	t.Parallel()
	a := policy.Account{Resolves: true, SpendLimit: 200_000}
	a.Observe(policy.Sold, 500, epoch)
	a.LearnPrice("ground", 645, epoch)
	now := epoch.Add(10 * time.Minute)
	require.Equal(t, policy.InitialWindow, a.Room(policy.Purchase, 5000, now))

	a.Observe(policy.Sold, 1, now)
	require.Equal(t, policy.InitialWindow+1, a.Room(policy.Purchase, 5000, now), "a rejection shows no price")

	a.LearnPrice("ground", 645, now)
	require.Equal(t, policy.InitialWindow+460, a.Room(policy.Purchase, 5000, now))
}

func TestPriceRiseDuringABreakCostsAtMostTheInitialWindow(t *testing.T) {
	t.Parallel()
	rapid.Check(t, func(t *rapid.T) {
		s := newSim(t, policy.Limits{})
		s.Resolves, s.SpendLimit, s.price = true, 200_000, 100_000
		w := order(policy.Normal, "wave")
		s.Observe(policy.Sold, 500, s.now())
		s.LearnPrice(w.PriceClass, 645, s.now())
		s.run(drawDuration(t, "idle", 31*time.Second, time.Hour))
		s.batch(200, w)
		s.run(10 * time.Minute)
		require.Len(t, s.grants, policy.InitialWindow)
	})
}

func TestATrickleNeverEarnsTheConcurrencyOfAWave(t *testing.T) {
	t.Parallel()
	a, now := policy.Account{Resolves: true}, epoch
	for range 4 * 3600 {
		now = now.Add(time.Second)
		a.Observe(policy.Sold, 1, now)
	}
	require.Equal(t, policy.InitialWindow+30, a.Room(policy.Purchase, 5000, now.Add(time.Minute)))
}

func TestUnreadableBatchAfterABreakCostsAtMostTheFormerConcurrency(t *testing.T) {
	t.Parallel()
	rapid.Check(t, func(t *rapid.T) {
		s := newSim(t, policy.Limits{})
		s.Resolves = true
		earlier := rapid.IntRange(0, 100).Draw(t, "earlier readable responses")
		s.Observe(policy.Sold, earlier, s.now())
		s.run(drawDuration(t, "idle", 31*time.Second, time.Hour))
		unreadable := 0
		s.verdict = func(*job) policy.Verdict {
			unreadable++
			s.Paused = unreadable >= 5
			return policy.Unreadable
		}
		s.batch(200, order(policy.Normal, "wave"))
		s.run(10 * time.Minute)
		require.True(t, s.Paused)
		require.LessOrEqual(t, len(s.grants), policy.InitialWindow+earlier+4)
	})
}
