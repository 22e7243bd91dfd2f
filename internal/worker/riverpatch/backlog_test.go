package riverpatch

import (
	"testing"
	"time"

	"github.com/riverqueue/river/riverdriver"
	"github.com/stretchr/testify/require"

	"waybill/outbox"
	"waybill/test/testdb"
)

// TestBacklog: a job of the shared queue is found by the next fetch, that of another queue by the next that comes after a
// poll's time, and for all queues together Postgres is asked once.
func TestBacklog(t *testing.T) {
	t.Parallel()
	db := testdb.New(t)
	insert := func(queue string) {
		_, err := db.Exec(t.Context(), `
			INSERT INTO river_job (state, args, kind, max_attempts, queue) VALUES ('available', '{}', 'buy_label', 100, $1)`, queue)
		require.NoError(t, err)
	}
	driver := New(db)
	fetch := func(queue string) int {
		fetched, err := driver.GetExecutor().JobGetAvailable(t.Context(), &riverdriver.JobGetAvailableParams{
			ClientID: "worker-1", MaxAttemptedBy: 100, MaxToLock: 1, Queue: queue,
		})
		require.NoError(t, err)
		return len(fetched.Jobs)
	}
	// What was seen stays new, or is old, however long the test takes.
	justNow := func() { driver.backlog.looked = time.Now().Add(time.Hour) }
	longAgo := func() { driver.backlog.looked = time.Now().Add(-cacheTTL) }
	const one, other = "labels-one", "labels-other"

	require.Zero(t, fetch(outbox.SharedQueue))
	insert(outbox.SharedQueue)
	insert(one)
	justNow()
	require.Zero(t, fetch(one), "what the shared queue's poll saw a moment ago counts")
	require.Equal(t, 1, fetch(outbox.SharedQueue))
	require.Equal(t, 1, fetch(one), "which that poll saw")
	require.Zero(t, fetch(one), "there was but one")

	insert(one)
	insert(other)
	insert(other)
	justNow()
	require.Zero(t, fetch(one))
	longAgo()
	require.Equal(t, 1, fetch(one), "the shared queue is not polled while all workers are busy")
	require.Equal(t, 1, fetch(other))
	require.Equal(t, 1, fetch(other), "as long as there are any")
	require.Zero(t, fetch(other))
	require.Zero(t, fetch(outbox.SharedQueue))
}
