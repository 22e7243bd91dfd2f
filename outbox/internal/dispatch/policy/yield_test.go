package policy_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"waybill/outbox/internal/dispatch/policy"
)

const (
	minimumRate = 100
	workerRate  = 2500
)

// backlog is a worker with an endless backlog and room for workerRate purchases per second, on a simulated clock.
type backlog struct {
	policy.Yield

	pressure policy.Pressure
	now      time.Time
	latency  time.Duration
}

func newBacklog(latency time.Duration) *backlog {
	return &backlog{Yield: policy.Yield{Minimum: minimumRate}, now: epoch, latency: latency}
}

// run passes some seconds in which orders arrive at a rate, and returns the purchases that started in the last.
func (b *backlog) run(seconds int, ordersPerSecond int64, slow bool) (started int) {
	const steps = 20
	for range seconds {
		started = 0
		for step := range steps {
			b.now = b.now.Add(time.Second / steps)
			if b.pressure.Jobs += ordersPerSecond / steps; slow {
				b.pressure.Signals++
			}
			if step%2 == 0 {
				b.Observe(b.pressure, b.now)
			}
			n := min(b.Room(b.now), workerRate/steps)
			b.Start(n, b.now)
			for range n {
				b.Finish(b.latency)
			}
			started += n
		}
	}
	return started
}

func TestPurchasesYieldAndCatchUp(t *testing.T) {
	t.Parallel()
	b := newBacklog(time.Second)
	require.Less(t, b.run(1, 2000, false), 500, "it starts slowly")
	require.Equal(t, workerRate, b.run(8, 2000, false))
	require.False(t, b.Signalled(b.now))

	require.Less(t, b.run(1, 2000, true), workerRate/3)
	for range 5 {
		require.InDelta(t, minimumRate, b.run(1, 2000, true), 5)
	}
	require.True(t, b.Signalled(b.now))

	require.Less(t, b.run(2, 2000, false), 2*minimumRate)
	require.Equal(t, workerRate, b.run(12, 2000, false))
	require.False(t, b.Signalled(b.now))
}

func TestPurchasesResumeWhenOrdersStopArriving(t *testing.T) {
	t.Parallel()
	b := newBacklog(time.Second)
	b.run(5, 2000, true)
	require.Equal(t, workerRate, b.run(3, 0, false))
}

func TestAFastCarrierRecoversSooner(t *testing.T) {
	t.Parallel()
	b := newBacklog(60 * time.Millisecond)
	b.run(5, 2000, true)
	require.Equal(t, workerRate, b.run(3, 2000, false))
}

func TestTheMinimumAlwaysHolds(t *testing.T) {
	t.Parallel()
	b := newBacklog(time.Second)
	b.Minimum = 2 * workerRate
	require.Equal(t, workerRate, b.run(1, 2000, true))
}

func TestAnOldSignalIsIgnored(t *testing.T) {
	t.Parallel()
	var y policy.Yield
	y.Observe(policy.Pressure{Signals: 7}, epoch)
	y.Observe(policy.Pressure{Signals: 9}, epoch.Add(time.Minute))
	require.False(t, y.Signalled(epoch.Add(time.Minute)))
}

// yieldingAtMinimum returns a worker whose limit has fallen to the minimum.
func yieldingAtMinimum() *backlog {
	b := newBacklog(time.Second)
	b.run(5, 2000, true)
	return b
}

// signal passes some time, after which the API is still slow.
func (b *backlog) signal(after time.Duration) {
	b.now = b.now.Add(after)
	b.pressure.Jobs += after.Milliseconds() * 2
	b.pressure.Signals++
	b.Observe(b.pressure, b.now)
}

func TestTheMinimumHoldsInGroupsAndOnABusyMachine(t *testing.T) {
	t.Parallel()
	for _, every := range []time.Duration{time.Millisecond, 20 * time.Millisecond, 400 * time.Millisecond} {
		b := yieldingAtMinimum()
		started, groups := 0, 0
		for range 10 * time.Second / every {
			b.signal(every)
			n := b.Room(b.now)
			b.Start(n, b.now)
			started, groups = started+n, groups+min(n, 1)
		}
		require.InDelta(t, 10.5*minimumRate, started, 0.6*minimumRate, every)
		require.LessOrEqual(t, groups, 101, every)
	}
}

func TestTheMinimumHoldsIfEveryOrderIsParkedFirst(t *testing.T) {
	t.Parallel()
	b := yieldingAtMinimum()
	// run fetches and parks orders for some seconds. A round follows each fetch if the account has room.
	run := func(seconds int, hasRoom bool) (fetched, released int) {
		for range 50 * seconds {
			b.signal(20 * time.Millisecond)
			n := b.Room(b.now)
			b.Start(n, b.now)
			for range n {
				b.Refund()
			}
			if fetched += n; hasRoom {
				n = b.ReleaseRoom(b.now)
				b.Release(n, b.now)
				released += n
			}
		}
		return fetched, released
	}
	_, released := run(10, true)
	require.InDelta(t, 10*minimumRate, released, 50)

	fetched, _ := run(60, false)
	require.InDelta(t, 60*minimumRate, fetched, 200, "a paused account's backlog is parked no faster")
	_, released = run(1, true)
	require.Less(t, released, 2*minimumRate, "nor is it released all at once")
}

func TestContentionEndsOncePurchasesHaveCaughtUp(t *testing.T) {
	t.Parallel()
	const step = 50 * time.Millisecond
	// contended returns the time for which less urgent work waits after one signal.
	contended := func(waiting int) (total time.Duration) {
		b := newBacklog(300 * time.Millisecond)
		for n := range int(20 * time.Second / step) {
			if b.now = b.now.Add(step); n == int(10*time.Second/step) {
				b.pressure.Signals++
			}
			waiting, b.pressure.Jobs = waiting+20, b.pressure.Jobs+20 // 400 orders a second
			b.Observe(b.pressure, b.now)
			started := min(b.Room(b.now), waiting)
			b.Start(started, b.now)
			for range started {
				b.Finish(b.latency)
			}
			if waiting -= started; b.Contended(b.now) {
				total += step
			}
		}
		return total
	}
	require.GreaterOrEqual(t, contended(0), time.Second)
	require.Less(t, contended(0), 4*time.Second, "at the average load")
	require.Equal(t, 10*time.Second, contended(1e9), "behind a backlog")
}
