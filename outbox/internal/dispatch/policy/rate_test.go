package policy_test

import (
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"waybill/outbox/internal/dispatch/policy"
)

// mixTraffic adds a backlog of orders with follow-up requests, and perhaps lookups, voids and quotes.
func mixTraffic(t *rapid.T, s *sim) {
	s.flood(order(policy.Normal, "wave"), rapid.IntRange(0, 2).Draw(t, "follow-ups"))
	if rapid.Bool().Draw(t, "lookups") {
		s.every(20*s.Spacing(), func() { s.submit(job{Work: request(policy.Resolve, "wave")}) })
	}
	if rapid.Bool().Draw(t, "voids") {
		s.flood(request(policy.Background, "returns"), 0)
	}
	for range rapid.IntRange(0, 3).Draw(t, "quoting clients") {
		s.quoteInSequence()
	}
}

func TestNoMinuteExceedsTheLimit(t *testing.T) {
	t.Parallel()
	rapid.Check(t, func(t *rapid.T) {
		s := newSim(t, perMinute(t, 1, 400))
		s.PurchasesPerSecond = rapid.SampledFrom([]float64{0, 0.5, 3}).Draw(t, "purchases per second")
		s.late = true
		mixTraffic(t, s)
		s.run(drawDuration(t, "pause", 0, 10*time.Second))
		s.Paused = true // Unused slots must not be saved up.
		s.run(drawDuration(t, "resume", 0, 20*time.Second))
		s.Paused = false
		s.wake()
		s.run(75 * time.Second)
		require.NotEmpty(t, s.requests)
		require.LessOrEqual(t, busiest(s.requests, time.Minute), int(s.RequestsPerMinute))
	})
}

func TestBacklogUsesTheLimit(t *testing.T) {
	t.Parallel()
	rapid.Check(t, func(t *rapid.T) {
		s := newSim(t, perMinute(t, 1, 400))
		mixTraffic(t, s)
		const warmUp = 15 * time.Second
		measured := max(30*time.Second, 100*s.Spacing())
		s.run(warmUp + measured)
		allowed := s.RequestsPerMinute * measured.Minutes()
		require.GreaterOrEqual(t, float64(between(s.requests, warmUp, s.elapsed)), 0.95*allowed)
	})
}

func TestPurchaseRate(t *testing.T) {
	t.Parallel()
	rapid.Check(t, func(t *rapid.T) {
		rate := rapid.IntRange(1, 5).Draw(t, "purchases per second")
		s := newSim(t, policy.Limits{PurchasesPerSecond: float64(rate)})
		s.flood(order(policy.Normal, "wave"), 0)
		s.run(30 * time.Second)
		slots := s.slots(buys)
		require.LessOrEqual(t, busiest(slots, time.Second-time.Microsecond), rate)
		require.GreaterOrEqual(t, float64(len(slots)), 0.95*30*float64(rate))
		require.True(t, s.submit(job{Work: request(policy.Background, "returns")}).granted, "only purchases are limited")
	})
}

func TestPackerOvertakesAWave(t *testing.T) {
	t.Parallel()
	rapid.Check(t, func(t *rapid.T) {
		s := newSim(t, policy.Limits{RequestsPerMinute: 300})
		s.flood(order(policy.Normal, "wave"), 0)
		for range rapid.IntRange(0, 3).Draw(t, "quoting clients") {
			s.quoteInSequence()
		}
		s.run(5 * time.Second)
		for range 10 {
			packer := s.submit(job{Work: order(policy.High, "packer")})
			s.run(time.Second + s.upTo(time.Second))
			require.True(t, packer.granted)
			require.LessOrEqual(t, packer.slot-packer.arrived, time.Second)
		}
	})
}

func TestQuotesAndOrdersShareTheLimit(t *testing.T) {
	t.Parallel()
	rapid.Check(t, func(t *rapid.T) {
		s := newSim(t, perMinute(t, 6, 400))
		s.latency = min(s.latency, s.Spacing()) // The clients always want more than their share.
		for range rapid.IntRange(1, 8).Draw(t, "quoting clients") {
			s.quoteInSequence()
		}
		const slots = 80
		measured := slots * s.Spacing()
		s.run(measured)
		require.GreaterOrEqual(t, len(s.quotes), slots*8/10, "quotes may use the slots that nothing else wants")

		s.flood(order(policy.Low, "wave"), 0)
		from := s.elapsed + policy.Horizon
		s.run(policy.Horizon + measured)
		quotes := between(s.quotes, from, s.elapsed)
		require.LessOrEqual(t, quotes, slots/4+1)
		if s.Spacing() < quotePatience/2 { // Otherwise most quotes give up before their turn.
			require.GreaterOrEqual(t, quotes, slots/8, "orders starve quotes")
		}
		require.GreaterOrEqual(t, between(s.slots(buys), from, s.elapsed), slots*3/4-2, "quotes starve orders")
	})
}

func TestOccasionalQuoteIsServedBehindAWave(t *testing.T) {
	t.Parallel()
	rapid.Check(t, func(t *rapid.T) {
		s := newSim(t, perMinute(t, 60, 400))
		s.flood(order(policy.High, "wave"), rapid.IntRange(0, 1).Draw(t, "follow-ups"))
		for range 5 {
			s.run(quotePatience + s.upTo(time.Second))
			s.quote(quotePatience, func() {})
		}
		s.run(quotePatience)
		require.Zero(t, s.quotesRefused)
		require.Len(t, s.quotes, 5)
	})
}

func TestThrottleStopsAllRequests(t *testing.T) {
	t.Parallel()
	rapid.Check(t, func(t *rapid.T) {
		s := newSim(t, perMinute(t, 60, 300))
		s.flood(order(policy.Normal, "wave"), 0)
		s.flood(request(policy.Resolve, "wave"), 0)
		s.quoteInSequence()
		s.run(5 * time.Second)
		pause := drawDuration(t, "Retry-After", 2*time.Second, time.Minute)
		s.ThrottledSince, s.ThrottledUntil = s.now(), s.now().Add(pause)
		booked := slices.Max([]time.Duration{s.elapsed, s.LastRequest.Sub(epoch)})
		end := s.elapsed + pause
		s.run(pause + time.Second)
		require.Zero(t, between(s.requests, booked+1, end))
		require.Positive(t, between(s.requests, end, s.elapsed))
	})
}

func TestIntervalPredictsThePace(t *testing.T) {
	t.Parallel()
	rapid.Check(t, func(t *rapid.T) {
		s := newSim(t, perMinute(t, 6, 300))
		require.Equal(t, s.Spacing(), s.Interval())
		followUps := rapid.IntRange(0, 2).Draw(t, "follow-ups")
		s.flood(order(policy.Normal, "wave"), followUps)
		s.run(300 * s.Spacing())
		require.InEpsilon(t, float64(1+followUps)*s.Spacing().Seconds(), s.Interval().Seconds(), 0.25)
	})
}
