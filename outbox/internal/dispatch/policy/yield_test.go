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
