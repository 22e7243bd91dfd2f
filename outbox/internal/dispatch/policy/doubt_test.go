package policy_test

import (
	"math/rand/v2"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"waybill/outbox/internal/dispatch/policy"
)

// blindAccount feeds orders to an account whose unknown outcomes need a person. An order that the account does not take
// at once goes to a healthy alternative.
type blindAccount struct {
	policy.Account

	now            time.Time
	flights        []time.Time
	doubts, probes int
}

// tick advances a second, in which a call ends two seconds after it began.
func (b *blindAccount) tick(orders int, unknown func() bool, probeResponds bool) {
	b.now = b.now.Add(time.Second)
	for len(b.flights) > 0 && !b.flights[0].After(b.now) {
		verdict := policy.Sold
		if b.flights = b.flights[1:]; unknown() {
			verdict = policy.NeedsReview
			b.doubts++
		}
		b.Observe(verdict, 1, b.now)
		b.Finish(verdict, b.now)
	}
	if b.ProbeDue(b.now) {
		b.probes++
		b.EndProbe(probeResponds, b.now)
	}
	for range orders {
		if s := b.Standing(b.now); (s.Reason == "" || s.Trial && !s.Avoid[policy.Normal]) && b.Check(policy.Purchase, b.now) == "" {
			b.Take(policy.Work{Need: policy.Purchase}, b.now)
			b.flights = append(b.flights, b.now.Add(2*time.Second))
		}
	}
}

func always() bool { return true }
func never() bool  { return false }

func TestAnHoursOutageStaysWithinTheBudget(t *testing.T) {
	t.Parallel()
	for _, probeResponds := range []bool{false, true} {
		for _, perSecond := range []int{1, 50} {
			b := blindAccount{now: epoch}
			for range 60 {
				b.tick(perSecond, never, true)
			}
			inFlight := b.InFlight
			for range 3600 {
				b.tick(perSecond, always, probeResponds)
			}
			require.LessOrEqual(t, b.doubts, inFlight+policy.DefaultDoubtBudget)
			require.Less(t, b.probes, 300)

			recovery := 35 // A probe that failed before is good evidence when it succeeds.
			if probeResponds {
				recovery = 1800
			}
			for range recovery + 120 {
				b.tick(perSecond, never, true)
			}
			require.Zero(t, b.Standing(b.now))
			require.Zero(t, b.Doubt)
		}
	}
}

func TestTheShareOfUnknownOutcomesDecides(t *testing.T) {
	t.Parallel()
	for seed := range uint64(20) {
		random := rand.New(rand.NewPCG(seed, 0))
		share := func(p float64) func() bool { return func() bool { return random.Float64() < p } }

		failing := blindAccount{now: epoch}
		for range 60 {
			failing.tick(200, share(0.3), true)
		}
		require.LessOrEqual(t, failing.doubts, policy.DefaultDoubtBudget, "seed %d", seed)

		sound := blindAccount{now: epoch}
		for range 600 {
			sound.tick(10, share(0.005), true)
			require.False(t, sound.Tripped(sound.now), "seed %d", seed)
		}
		require.Greater(t, sound.doubts, policy.DefaultDoubtBudget, "rare doubts never add up to a stop")
	}
}

func stopped() *policy.Account {
	var a policy.Account
	for range policy.DefaultDoubtBudget / 2 {
		a.Observe(policy.NeedsReview, 1, epoch)
	}
	return &a
}

func TestTheTrialIsTheNewestOrderWithoutAnAlternative(t *testing.T) {
	t.Parallel()
	a, now := stopped(), epoch.Add(time.Minute)
	a.Waiting = []policy.Need{policy.Purchase}
	parked := []policy.Work{order(policy.High, "packer"), order(policy.Low, "wave"), order(policy.High, "packer")}
	parked[1].Since = epoch
	require.Empty(t, a.Release(parked, 10, 10, epoch), "no trial before the backoff ends")
	require.False(t, a.Standing(epoch).Trial)

	require.True(t, a.Standing(epoch.Add(policy.TrialEvery)).Avoid[policy.Normal], "an order with an alternative waits longer")
	released := a.Release(parked, 10, 10, now)
	require.Len(t, released, 1)
	require.Equal(t, 1, released[0].Index)

	a.InFlight--
	a.Observe(policy.Sold, 1, now)
	require.Equal(t, policy.High, parked[a.Release(parked, 10, 10, now)[0].Index].Class, "priorities apply again")
}

func TestProbesThatFailAtRandomStayWithinTheBudget(t *testing.T) {
	t.Parallel()
	b, random := blindAccount{now: epoch}, rand.New(rand.NewPCG(1, 0))
	for range 3600 {
		b.tick(50, always, random.IntN(2) == 0)
	}
	require.LessOrEqual(t, b.doubts, policy.DefaultDoubtBudget)
}

func TestAHangingBlindCarrierGetsLittleMoreThanWasInFlight(t *testing.T) {
	t.Parallel()
	for _, perSecond := range []int{1, 20, 400} {
		s := &sim{random: rand.New(rand.NewPCG(1, 0)), latency: time.Second, verdict: func(*job) policy.Verdict { return policy.Sold }}
		var arrive func()
		arrive = func() {
			s.batch(1, order(policy.Normal, "shop"))
			s.after(time.Second/time.Duration(perSecond), arrive)
		}
		arrive()
		s.run(time.Minute)
		require.Empty(t, s.parked, "the account keeps up")
		inFlight := s.InFlight
		s.latency = time.Hour
		s.run(20 * time.Second)
		require.LessOrEqual(t, s.InFlight, inFlight+policy.DefaultDoubtBudget/2+1)
	}
}

func TestResolvedAndOldDoubtsDoNotCount(t *testing.T) {
	t.Parallel()
	a := stopped()
	a.ResolveDoubt(time.Time{})
	require.False(t, a.Tripped(epoch))
	a.Observe(policy.NeedsReview, 1, epoch.Add(2*time.Hour))
	require.InDelta(t, 1, a.Doubt, 0)
}

func TestAPackerKeepsItsAlternativeUntilThereIsEvidence(t *testing.T) {
	t.Parallel()
	now := epoch.Add(time.Minute)
	probed := func(responses ...bool) *policy.Account {
		a := stopped()
		for _, responded := range responses {
			a.EndProbe(responded, now)
		}
		return a
	}
	for name, c := range map[string]struct {
		first, second *policy.Account
		class         policy.Class
		later         time.Duration
		want          int
	}{
		"Packer":             {probed(true), &policy.Account{}, policy.High, 0, 1},
		"Bulk":               {probed(true), &policy.Account{}, policy.Normal, 0, 0},
		"QuotesHadFailed":    {probed(false, true), &policy.Account{}, policy.High, 0, 0},
		"NoOtherAccount":     {probed(true), &policy.Account{Paused: true}, policy.High, 0, 0},
		"NoBulkOrderYet":     {probed(true), &policy.Account{}, policy.High, 28 * time.Minute, 1},
		"NoBulkOrderForLong": {probed(true), &policy.Account{}, policy.High, 31 * time.Minute, 0},
	} {
		accounts := map[string]*policy.Account{"first": c.first, "second": c.second}
		got, _ := policy.Prefer([]string{"first", "second"}, c.class, func(name string) policy.Standing { return accounts[name].Standing(now.Add(c.later)) })
		require.Equal(t, c.want, got, name)
	}
}
