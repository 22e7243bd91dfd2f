package pressure

import (
	"testing"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"
	"github.com/stretchr/testify/require"

	"waybill/test/testdb"
)

// rig is an API and a worker with an endless backlog, on a simulated clock.
type rig struct {
	t        *testing.T
	db       *pgxpool.Pool
	now      time.Time
	detector *Detector
	throttle *Throttle
}

const (
	minimum = 100
	poll    = 50 * time.Millisecond
)

func newRig(t *testing.T) *rig {
	r := &rig{t: t, db: testdb.New(t), now: time.Unix(1_800_000_000, 0), detector: NewDetector(100 * time.Millisecond)}
	r.throttle = NewThrottle(r.db, minimum, func() time.Time { return r.now })
	return r
}

// second returns the purchases that start in a second in which batches of orders take the given time.
func (r *rig) second(orders int, latency time.Duration) (started int) {
	for range time.Second / poll {
		r.now = r.now.Add(poll)
		r.detector.Observe(r.now, orders, latency)
		if r.detector.slow.Load() {
			require.NoError(r.t, pgx.BeginFunc(r.t.Context(), r.db, func(tx pgx.Tx) error { return r.detector.Signal(r.t.Context(), tx) }))
		}
		n, err := r.throttle.Allowance(r.t.Context(), 125) // 2,500 a second
		require.NoError(r.t, err)
		r.throttle.Started(n)
		started += n
	}
	return started
}

func (r *rig) seconds(n, orders int, latency time.Duration) (last int) {
	for range n {
		last = r.second(orders, latency)
	}
	return last
}

const fast, slow = 10 * time.Millisecond, 200 * time.Millisecond

func TestPurchasesYieldAndCatchUp(t *testing.T) {
	t.Parallel()
	r := newRig(t)
	require.InDelta(t, 500, r.second(100, fast), 150, "it starts slowly")
	require.Equal(t, 2500, r.seconds(3, 100, fast))
	require.False(t, r.throttle.Yielding())

	require.Less(t, r.second(100, slow), 600)
	for range 5 {
		require.InDelta(t, minimum+5, r.second(100, slow), 5)
	}
	require.True(t, r.throttle.Yielding())

	require.Less(t, r.second(100, fast), 2*minimum)
	require.Equal(t, 2500, r.seconds(10, 100, fast))
	require.False(t, r.throttle.Yielding())
}

func TestOnlyARiseUnderLoadCounts(t *testing.T) {
	t.Parallel()
	t.Run("DistantStandby", func(t *testing.T) {
		t.Parallel()
		r := newRig(t)
		r.second(100, slow)
		require.Equal(t, 2500, r.seconds(4, 100, 2*slow))
	})
	t.Run("FewOrders", func(t *testing.T) {
		t.Parallel()
		r := newRig(t)
		r.second(1, fast)
		require.Equal(t, 2500, r.seconds(4, busyBatch-1, time.Second))
	})
	t.Run("PermanentlySlower", func(t *testing.T) {
		t.Parallel()
		r := newRig(t)
		r.second(100, fast)
		for range 2 {
			r.second(100, slow)
			require.True(t, r.throttle.Yielding())
			r.now = r.now.Add(baselinePeriod)
		}
		require.Equal(t, 2500, r.seconds(4, 100, slow))
	})
}
