package loop_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"waybill/internal/loop"
)

func TestRetries(t *testing.T) {
	t.Parallel()
	halved := loop.Schedule{Initial: time.Minute, Factor: 1, Max: time.Minute, Jitter: loop.Jitter{Below: 1}}
	for name, tt := range map[string]struct {
		retries loop.Retries
		want    int
	}{
		"AtLeastOne":        {loop.Doubling(time.Minute).For(0), 1},
		"Exactly":           {loop.Doubling(time.Minute).For(7 * time.Second), 4},
		"RoundedUp":         {loop.Doubling(time.Minute).For(8 * time.Second), 5},
		"AtTheLongestDelay": {loop.Doubling(2 * time.Second).For(time.Minute + time.Second), 32},
		"WithJitter":        {halved.For(time.Hour), 121},
	} {
		require.Equal(t, tt.want, tt.retries.Attempts, name)
		require.False(t, tt.retries.Spent(tt.want-1), name)
		require.True(t, tt.retries.Spent(tt.want), name)
	}
}
