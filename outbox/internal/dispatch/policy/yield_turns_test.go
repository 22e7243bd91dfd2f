package policy_test

import (
	"fmt"
	"math"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

const endless = math.MaxInt / 2

// contest is a yielding worker whose fetches and releases compete for its allowance.
type contest struct {
	*backlog

	// queued and parked are the orders that wait to be fetched and to be released.
	queued, parked int

	// parks makes each new order wait behind the parked ones, as at an account with limits.
	parks bool

	// extra is what every round releases even without room, because it also releases a packer's order.
	extra int

	fetchEvery, releaseEvery time.Duration
	fetches, releases        progress
}

// progress counts the orders that went, the transactions that they took, and the longest time between two of those.
type progress struct {
	orders, turns int
	last          time.Time
	longestWait   time.Duration
}

func (p *progress) add(orders int, now time.Time) {
	if orders > 0 {
		p.orders, p.turns, p.last = p.orders+orders, p.turns+1, now
	}
	p.longestWait = max(p.longestWait, now.Sub(p.last))
}

func newContest(minimum float64, queued, parked int) *contest {
	b := newBacklog(time.Second)
	b.Minimum = minimum
	b.run(5, 2000, true)
	return &contest{backlog: b, queued: queued, parked: parked, fetchEvery: 20 * time.Millisecond, releaseEvery: 20 * time.Millisecond}
}

// play starts new counts, and passes some time in which the API stays slow.
func (c *contest) play(d time.Duration) {
	c.fetches, c.releases = progress{last: c.now}, progress{last: c.now}
	for passed := time.Duration(0); passed < d; passed += time.Millisecond {
		c.signal(time.Millisecond)
		if passed%c.releaseEvery == 0 && c.parked > 0 {
			n := min(c.parked, max(c.extra, c.ReleaseRoom(c.now)))
			c.Release(n, c.now)
			c.parked -= n
			c.releases.add(n, c.now)
		}
		if passed%c.fetchEvery == 0 && c.queued > 0 {
			c.fetch()
		}
	}
}

func (c *contest) fetch() {
	n := min(c.queued, c.Room(c.now))
	c.Start(n, c.now)
	c.queued -= n
	c.fetches.add(n, c.now)
	if c.parks && c.parked > 0 {
		c.parked += n
		for range n {
			c.Refund()
		}
	}
}

func TestFetchesAndReleasesTakeTurns(t *testing.T) {
	t.Parallel()
	intervals := []time.Duration{time.Millisecond, 20 * time.Millisecond, 70 * time.Millisecond, 400 * time.Millisecond}
	for _, minimum := range []float64{1, 15, minimumRate, 1000} {
		for _, fetchEvery := range intervals {
			for _, releaseEvery := range intervals {
				c := newContest(minimum, endless, endless)
				c.fetchEvery, c.releaseEvery = fetchEvery, releaseEvery
				c.play(20 * time.Second)
				about := fmt.Sprintf("minimum %v, a fetch every %s, a round every %s", minimum, fetchEvery, releaseEvery)
				require.Less(t, c.fetches.longestWait, 3*time.Second, about)
				require.Less(t, c.releases.longestWait, 3*time.Second, about)
				require.InEpsilon(t, 20*minimum, c.fetches.orders+c.releases.orders, 0.1, about)
			}
		}
	}
}

func TestFetchesAndReleasesGetEqualSharesInGroups(t *testing.T) {
	t.Parallel()
	c := newContest(minimumRate, endless, endless)
	c.play(10 * time.Second)
	for _, p := range []progress{c.fetches, c.releases} {
		require.InEpsilon(t, 5*minimumRate, p.orders, 0.1)
		require.GreaterOrEqual(t, p.orders, 10*p.turns)
	}
}

func TestABacklogGetsWhatNewOrdersDoNotUse(t *testing.T) {
	t.Parallel()
	c := newContest(minimumRate, 0, endless)
	released := 0
	for range 20 {
		c.queued++
		c.play(500 * time.Millisecond)
		require.Zero(t, c.queued)
		require.Zero(t, c.fetches.longestWait.Truncate(time.Second/4))
		released += c.releases.orders
	}
	require.InDelta(t, 10*minimumRate-20, released, 20)
}

func TestReleasesWithoutRoomDoNotStarveFetches(t *testing.T) {
	t.Parallel()
	c := newContest(minimumRate, endless, endless)
	c.extra = 5 // One for each backlogged account.
	c.play(10 * time.Second)
	require.InEpsilon(t, 5*minimumRate, c.fetches.orders, 0.1)
}

func TestNewOrdersAreNoLongerParkedOnceTheBacklogHasGone(t *testing.T) {
	t.Parallel()
	c := newContest(minimumRate, endless, 4*minimumRate)
	c.parks = true
	c.play(10 * time.Second)
	require.Zero(t, c.parked, "releases must outrun the orders that are parked behind them")
	require.GreaterOrEqual(t, c.releases.orders, 10*c.releases.turns)

	c.play(10 * time.Second)
	require.InEpsilon(t, 10*minimumRate, c.fetches.orders, 0.02)
	require.Zero(t, c.releases.orders)
}
