package records

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"waybill/test"
)

func TestMain(m *testing.M) { test.Main(m) }

func TestIndexerRestsLessWhenBehind(t *testing.T) {
	t.Parallel()
	rate := func(lag time.Duration) float64 { return 1 / (0.00015 * float64(1+busyRestAt(lag))) } // An order takes 0.15 ms.
	for _, lag := range []time.Duration{-time.Hour, 0, allowedLag} {
		require.Equal(t, busyRest, busyRestAt(lag), "a short peak is left alone")
	}
	require.Greater(t, rate(3*time.Minute), 400.0)
	require.Greater(t, rate(10*time.Minute), 1000.0)
	require.Equal(t, leastBusyRest, busyRestAt(9000*time.Hour))
}
