package riverpatch

import (
	"context"
	"testing"

	"github.com/riverqueue/river/riverdriver"
	"github.com/stretchr/testify/require"

	"waybill/outbox"
	"waybill/test/testdb"
)

// fixedThrottle allows two jobs per fetch.
type fixedThrottle struct{ started int }

func (*fixedThrottle) Allowance(_ context.Context, wanted int) (int, error) {
	return min(2, wanted), nil
}
func (f *fixedThrottle) Started(n int) { f.started += n }

func TestThrottleHoldsBackBulkPurchasesOnly(t *testing.T) {
	t.Parallel()
	db, throttle := testdb.New(t), &fixedThrottle{}
	executor := New(db).WithThrottle(throttle).GetExecutor()
	insert := func(queue, kind string, priority, n int) {
		_, err := db.Exec(t.Context(), `
			INSERT INTO river_job (state, args, kind, max_attempts, queue, priority)
			SELECT 'available', '{}', $2, 100, $1, $3 FROM generate_series(1, $4)`, queue, kind, priority, n)
		require.NoError(t, err)
	}
	fetch := func(queue string, room int) int {
		fetched, err := executor.JobGetAvailable(t.Context(), &riverdriver.JobGetAvailableParams{ClientID: "w", MaxAttemptedBy: 100, MaxToLock: room, Queue: queue})
		require.NoError(t, err)
		return len(fetched.Jobs)
	}
	insert(outbox.SharedQueue, "buy_label", 2, 100)
	insert(outbox.SharedQueue, "buy_label", urgent, 18)
	insert(outbox.Queue("ups"), "fetch_document", 2, 20)
	insert(outbox.SendQueue, "send_events", 1, 20)

	require.Equal(t, 5, fetch(outbox.SharedQueue, 5), "never more than there are workers")
	require.Zero(t, throttle.started)
	require.Equal(t, 2+4+8, fetch(outbox.SharedQueue, 1000), "the other 13 urgent ones, at once")
	require.Equal(t, 2, fetch(outbox.SharedQueue, 1000))
	require.Equal(t, 20, fetch(outbox.Queue("ups"), 1000))
	require.Equal(t, 20, fetch(outbox.SendQueue, 1000))
	require.Equal(t, 3, throttle.started)
}
