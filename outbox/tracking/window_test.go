package tracking

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestWindowFindsTheCarriersCapacity(t *testing.T) {
	t.Parallel()
	for capacity := 5; capacity <= 100; capacity += 5 {
		const roundTrips = 1000
		w, sent, served := newWindow(1_000_000, 1), 0, 0
		for range roundTrips {
			n := w.requests()
			for range min(n, capacity) {
				w.grow()
				served++
			}
			if sent += n; n > capacity {
				w.shrink(true)
			}
		}
		require.Greater(t, served, sent*9/10, "throttling wastes little of the budget")
		require.Greater(t, served, roundTrips*capacity*2/3)
	}
}

func TestOneRequestAtATimeWhileAcceptingIsSlow(t *testing.T) {
	t.Parallel()
	for yielding, room := range map[bool]int{false: 7, true: 0} {
		r := run{Tracker: &Tracker{yielding: func() bool { return yielding }}, window: &window{size: 8}, inFlight: 1}
		require.Equal(t, room, r.room())
	}
}

func TestTrackingResumesGraduallyAfterYielding(t *testing.T) {
	t.Parallel()
	yielding := true
	r := run{Tracker: &Tracker{yielding: func() bool { return yielding }}, window: &window{size: 28, limit: 28, threshold: 28}}
	require.Equal(t, 1, r.room())
	yielding = false
	for range 10 { // Each is a round trip.
		for range r.room() {
			r.window.grow()
		}
	}
	require.InDelta(t, 10, r.room(), 1)
}
