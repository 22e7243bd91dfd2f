package riverpatch

import (
	"context"
	"log/slog"
	"testing"

	"github.com/jackc/pgx/v5"
	"github.com/riverqueue/river"
	"github.com/riverqueue/river/riverdriver"
	"github.com/riverqueue/river/riverdriver/riverpgxv5"
	"github.com/stretchr/testify/require"

	"waybill/test/testdb"
)

func TestOnlyAnUnpatchedWorkerCountsAsAnEarlierRelease(t *testing.T) {
	t.Parallel()
	pool := testdb.Pool(t, testdb.URL(t))
	earlierAfter := func(driver riverdriver.Driver[pgx.Tx]) (accounts []string) {
		workers := river.NewWorkers()
		river.AddWorker(workers, river.WorkFunc(func(context.Context, *river.Job[blockingJob]) error { return nil }))
		client, err := river.NewClient(driver, &river.Config{
			PollOnly: true, TestOnly: true, Workers: workers, Logger: slog.New(slog.DiscardHandler),
			Queues: map[string]river.QueueConfig{"labels-ups": {MaxWorkers: 1}},
		})
		require.NoError(t, err)
		require.NoError(t, client.Start(t.Context()))
		require.NoError(t, client.Stop(t.Context()))
		require.NoError(t, pool.QueryRow(t.Context(), `SELECT ARRAY(SELECT carrier FROM earlier_release_accounts)`).Scan(&accounts))
		return accounts
	}
	require.Empty(t, earlierAfter(New(pool, upTo(1))))
	require.Equal(t, []string{"ups"}, earlierAfter(riverpgxv5.New(pool)))
	require.Equal(t, []string{"ups"}, earlierAfter(New(pool, upTo(1))), "its report is not overwritten")
}
