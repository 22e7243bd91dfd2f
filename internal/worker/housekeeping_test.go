package worker

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

func TestPace(t *testing.T) {
	t.Parallel()
	p := pace{every: 2 * time.Second, rest: 20, maxRest: 15 * time.Second}
	require.Equal(t, 2*time.Second, p.after(time.Millisecond), "what is quick comes as often as it may")
	require.Equal(t, 10*time.Second, p.after(500*time.Millisecond), "what is not has a twentieth of the time")
	require.Equal(t, 15*time.Second, p.after(time.Minute), "but nothing is put off for ever")
	require.Equal(t, 2*time.Second, pace{every: 2 * time.Second}.after(time.Minute), "unless it asks for it, nothing rests")

	p.perOrder = time.Millisecond
	for orders, want := range map[int]time.Duration{0: 2 * time.Second, 40_000: 40 * time.Second, 5_000_000: 150 * time.Second} {
		p.orders = func() int { return orders }
		require.Equal(t, want, p.after(time.Millisecond), "with %d orders waiting", orders)
	}
}
