package policy_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"waybill/outbox/internal/dispatch/policy"
)

func parkedOrder(need policy.Need, class policy.Class, service string) policy.Work {
	return policy.Work{Need: need, Class: class, Traits: policy.Traits{service}, Since: epoch.Add(-time.Duration(class))}
}

// groundFails returns a blind account that five ground orders have stopped.
func groundFails() *breaker {
	b := &breaker{now: epoch}
	for id := range policy.OrderID(5) {
		b.ObserveOrder(id, policy.Traits{"ground"}, policy.NeedsReview, b.now)
	}
	return b
}

// nextTrial releases a trial after the longest backoff, and returns its position.
func (b *breaker) nextTrial(t *testing.T, parked []policy.Work) int {
	b.now = b.now.Add(15 * time.Minute)
	released := b.Release(parked, 10, 10, b.now)
	require.Len(t, released, 1)
	b.InFlight--
	return released[0].Index
}

func TestWhichOrderTakesTheTrial(t *testing.T) {
	t.Parallel()
	ground := func(class policy.Class) policy.Work { return parkedOrder(policy.Purchase, class, "ground") }
	express := func(class policy.Class) policy.Work { return parkedOrder(policy.Purchase, class, "express") }
	for name, c := range map[string]struct {
		probes        step
		chosen, other policy.Work
	}{
		"BatchBeforePacker":      {probe(true), ground(policy.Normal), ground(policy.High)},
		"LowBeforeNormal":        {probe(true), ground(policy.Low), ground(policy.Normal)},
		"BothAreUnlike":          {probe(true), express(policy.Normal), express(policy.High)},
		"OnlyThePackerIsUnlike":  {probe(true), express(policy.High), ground(policy.Normal)},
		"QuotesFailToo":          {all(probe(true), probe(false)), ground(policy.Normal), express(policy.High)},
		"TheFirstProbeHangs":     {all(), ground(policy.Normal), express(policy.High)},
		"UnlikeAmongEquals":      {probe(false), express(policy.Normal), ground(policy.Normal)},
		"ALastCallIsStillSpared": {probe(false), ground(policy.High), parkedOrder(policy.LastCall, policy.Low, "ground")},
	} {
		b := groundFails()
		c.probes(b)
		require.Equal(t, 1, b.nextTrial(t, []policy.Work{c.other, c.chosen}), name)
	}
}

func TestTheLeastUrgentOrderRisksItsLastCall(t *testing.T) {
	t.Parallel()
	b := &breaker{now: epoch}
	all(lookup, responses(1, policy.Lost))(b)
	require.Equal(t, 1, b.nextTrial(t, []policy.Work{parkedOrder(policy.LastCall, policy.High, ""), parkedOrder(policy.LastCall, policy.Normal, "")}))
}

func TestAPackerTakesEverySixthTrialUnlessProbesFail(t *testing.T) {
	t.Parallel()
	setAside := func(b *breaker) {
		b.Doubt, b.Failures = 0, 0
		b.FindKinds(b.now, b.now)
	}
	for name, c := range map[string]struct {
		given step
		need  policy.Need
		want  []int
	}{
		"ProbesFail":    {probe(false), policy.Purchase, nil},
		"ProbesRespond": {probe(true), policy.Purchase, []int{6, 12, 18}},
		"FailingKind":   {setAside, policy.Purchase | policy.SetAside, []int{6, 12, 18}},
	} {
		b := groundFails()
		c.given(b)
		parked := []policy.Work{parkedOrder(c.need, policy.High, "ground"), parkedOrder(c.need, policy.Normal, "ground")}
		var packers []int
		for n := 1; n <= 20; n++ {
			if b.nextTrial(t, parked) == 0 {
				packers = append(packers, n)
			}
			if c.need&policy.SetAside != 0 { // The account sells other orders meanwhile.
				b.ObserveOrder(99, policy.Traits{"express"}, policy.Sold, b.now)
			}
			b.ObserveOrder(policy.OrderID(100+n), parked[0].Traits, policy.NeedsReview, b.now)
		}
		require.Equal(t, c.want, packers, name)
	}
}
