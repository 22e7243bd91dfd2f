package policy_test

import (
	"fmt"
	"math/rand/v2"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"waybill/outbox/internal/dispatch/policy"
)

// shipment returns an order for a service, to a random place. The service is also its price class.
func (s *sim) shipment(service string) policy.Work {
	w := order(policy.Normal, callers[s.random.IntN(2)])
	w.PriceClass, w.Traits = service, policy.Traits{service, "false", "US", fmt.Sprint(s.random.IntN(6)), fmt.Sprint(s.random.IntN(100)), w.Caller}
	return w
}

func TestOneOrdersRepeatsChangeNoState(t *testing.T) {
	t.Parallel()
	for _, class := range []step{keyed, lookup} {
		for _, v := range []policy.Verdict{policy.Failed, policy.Lost, policy.Refused} {
			b := &breaker{now: epoch}
			class(b)
			for i := range 100 {
				b.ObserveOrder(1, policy.Traits{}, v, b.now)
				b.ObserveUnclear(1)
				b.now = b.now.Add(time.Minute)
				require.Equal(t, policy.Healthy, b.Health(b.now).State)
				b.Observe(policy.Sold, i/50, b.now)
			}
		}
	}
}

func TestRetriesOfBadOrdersLeaveATrialForANewOne(t *testing.T) {
	t.Parallel()
	a, traits := policy.Account{Resolves: true}, policy.Traits{"express"}
	for id := range policy.OrderID(3) {
		a.ObserveOrder(id, traits, policy.Lost, epoch)
	}
	a.Observe(policy.Sold, 1, epoch)
	a.FindKinds(epoch, epoch)
	for _, need := range []policy.Need{policy.Repeat, policy.Purchase} {
		a.Take(policy.Work{Need: need | policy.SetAside, Traits: traits}, epoch)
		s := a.StandingFor(traits, epoch.Add(time.Second))
		require.Equal(t, need == policy.Repeat, s.Trial && !s.Avoid[policy.Normal])
	}
}

func TestLimitsHoldWhileAServiceFails(t *testing.T) {
	t.Parallel()
	rapid.Check(t, func(t *rapid.T) {
		s := newSim(t, perMinute(t, 60, 300))
		failure := rapid.SampledFrom([]policy.Verdict{policy.Failed, policy.Lost, policy.NeedsReview}).Draw(t, "failure")
		s.Resolves, s.SpendLimit = failure != policy.NeedsReview, rapid.Int64Range(70, 150).Draw(t, "labels a day")*price
		s.LearnPrice("express", price, epoch)
		s.LearnPrice("ground", price, epoch)
		var sold int
		s.verdict = func(j *job) policy.Verdict {
			if j.PriceClass == "express" {
				return failure
			}
			sold++
			return policy.Sold
		}
		for _, service := range []string{"express", "ground"} {
			for range 70 {
				s.batch(1, s.shipment(service))
			}
			s.run(time.Second)
		}
		s.run(time.Minute)
		require.Greater(t, sold, 5)
		s.run(3 * time.Minute)
		require.True(t, sold == 70 || s.Spent >= s.SpendLimit, "%d sold", sold)
		require.LessOrEqual(t, s.Spent, s.SpendLimit)
		require.LessOrEqual(t, float64(busiest(s.requests, time.Minute)), s.RequestsPerMinute)
	})
}

// A failure can cost its order at a keyed account too, if the carrier charges and then makes no label.
func TestAFailingServiceStaysWithinTheDoubtBudget(t *testing.T) {
	t.Parallel()
	for _, resolves := range []bool{false, true} {
		s := &sim{Account: policy.Account{Resolves: resolves}, random: rand.New(rand.NewPCG(1, 0)), latency: time.Second}
		var reviews int
		s.verdict = func(j *job) policy.Verdict {
			if j.PriceClass == "ground" {
				return policy.Sold
			}
			reviews++
			return policy.NeedsReview
		}
		s.every(5*time.Second, func() { s.batch(1, s.shipment([]string{"ground", "express"}[s.random.IntN(2)])) })
		s.run(time.Hour)
		require.LessOrEqual(t, reviews, 25)
	}
}

// Orders that fail at random share traits by chance, which must not become a way around the doubt budget. Each chance
// kind costs a trial, so the limits apply to the average hour.
func TestVariedOrdersStayWithinTheDoubtBudget(t *testing.T) {
	t.Parallel()
	for share, limit := range map[float64]int{0.3: 27, 0.7: 29, 1: 22} {
		const hours = 12
		var reviews int
		for seed := range uint64(hours) {
			s := &sim{random: rand.New(rand.NewPCG(seed, 0)), latency: time.Second}
			s.verdict = func(*job) policy.Verdict {
				if s.random.Float64() < share {
					reviews++
					return policy.NeedsReview
				}
				return policy.Sold
			}
			s.every(5*time.Second, func() { s.batch(1, s.shipment([]string{"ground", "ground", "express"}[s.random.IntN(3)])) })
			s.run(time.Hour)
		}
		require.LessOrEqual(t, reviews, limit*hours, "share %v", share)
	}
}
