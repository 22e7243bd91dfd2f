package policy_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"waybill/outbox/internal/dispatch/policy"
)

// Every purchase is charged, although some responses are lost.
func TestSpendLimitIsExceededByLessThanOneLabel(t *testing.T) {
	t.Parallel()
	rapid.Check(t, func(t *rapid.T) {
		s := newSim(t, policy.Limits{RequestsPerMinute: rapid.SampledFrom([]float64{0, 300}).Draw(t, "requests per minute")})
		s.price = rapid.Int64Range(1, 5000).Draw(t, "price")
		s.SpendLimit = rapid.Int64Range(1, 30*s.price).Draw(t, "limit")
		s.Observe(policy.Sold, rapid.SampledFrom([]int{0, 5000}).Draw(t, "readable responses"), s.now())
		w := order(policy.Normal, "wave")
		lost := rapid.IntRange(0, 100).Draw(t, "percentage of responses lost")
		switch rapid.SampledFrom([]string{"quote", "estimate", "first response"}).Draw(t, "source of the price") {
		case "quote":
			w.Quote = s.price
		case "estimate":
			s.LearnPrice(w.PriceClass, s.price, s.now())
		}
		s.verdict = func(*job) policy.Verdict {
			if known := w.Quote > 0 || s.Priced(w.PriceClass); known && s.random.IntN(100) < lost {
				return policy.Failed
			}
			return policy.Sold
		}
		s.batch(50, w)
		s.run(5 * time.Minute)

		charged := int64(len(s.grants)) * s.price
		require.Less(t, charged, s.SpendLimit+s.price)
		require.GreaterOrEqual(t, charged, s.SpendLimit, "the limit is usable in full")
		require.Zero(t, s.Reserved)
		require.Equal(t, policy.Standing{Reason: policy.SpendLimit}, s.Standing(s.now()))
	})
}

func TestReservations(t *testing.T) {
	t.Parallel()
	const limit = 5000
	for name, c := range map[string]struct {
		learned map[string][]int64
		quote   int64
		want    policy.Reservation
	}{
		"Quote":                   {map[string][]int64{"ground": {600}}, 900, policy.Reservation{InFlight: 900, InDoubt: 900}},
		"HigherPriceCountsAtOnce": {map[string][]int64{"ground": {600, 1000}}, 0, policy.Reservation{InFlight: 1000, InDoubt: 1000}},
		"LowerPriceCountsSlowly":  {map[string][]int64{"ground": {1000, 600}}, 0, policy.Reservation{InFlight: 980, InDoubt: 980}},
		"LabelWithoutAPrice":      {map[string][]int64{"ground": {600, 0}}, 0, policy.Reservation{InFlight: 600, InDoubt: 600}},
		"NeverAPrice":             {map[string][]int64{"ground": {0}, "express": {1500}}, 0, policy.Reservation{InFlight: 1500, InDoubt: 1500}},
		"NewServiceGoesAlone":     {map[string][]int64{"express": {1500}}, 0, policy.Reservation{InFlight: limit, InDoubt: 1500}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			a := policy.Account{SpendLimit: limit}
			for service, prices := range c.learned {
				for _, cents := range prices {
					a.LearnPrice(service, cents, epoch)
				}
			}
			w := order(policy.Normal, "wave")
			w.Quote = c.quote
			require.Equal(t, &c.want, a.Take(w, epoch).Reservation)
			require.Equal(t, c.want.InFlight, a.Reserved)
		})
	}
}

func TestOpenCallsAreResolvedAtTheSpendLimit(t *testing.T) {
	t.Parallel()
	a := policy.Account{SpendLimit: 5000, Spent: 4000, Reserved: 1000}
	require.Equal(t, policy.SpendReserved, a.Check(policy.Purchase, epoch))
	require.Zero(t, a.Standing(epoch), "a reservation does not send orders to a dearer choice")

	a.Spent = 5000
	require.Equal(t, policy.SpendLimit, a.Check(policy.Retry, epoch))
	require.Empty(t, a.Check(policy.Request, epoch))
	require.Empty(t, a.Check(policy.Repeat, epoch))
	require.Nil(t, a.Take(policy.Work{Need: policy.Repeat}, epoch).Reservation, "the open call is already counted")
}
