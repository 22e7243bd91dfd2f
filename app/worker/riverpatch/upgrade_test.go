package riverpatch

import (
	"context"
	"log/slog"
	"sync/atomic"
	"testing"
	"time"

	"github.com/riverqueue/river"
	"github.com/riverqueue/river/riverdriver"
	"github.com/riverqueue/river/rivertype"
	"github.com/stretchr/testify/require"

	"waybill/test"
	"waybill/test/testdb"
)

func TestMain(m *testing.M) { test.Main(m) }

// spy records which overrides a River client reaches.
type spy struct {
	Driver

	fetched, polledCancellations, scheduled atomic.Bool
}

func (s *spy) GetExecutor() riverdriver.Executor { return spyExecutor{s.Driver.GetExecutor(), s} }

type spyExecutor struct {
	riverdriver.Executor

	spy *spy
}

func (e spyExecutor) JobGetCancelRequested(ctx context.Context, p *riverdriver.JobGetCancelRequestedParams) ([]int64, error) {
	e.spy.polledCancellations.Store(true)
	return e.Executor.JobGetCancelRequested(ctx, p)
}

func (e spyExecutor) Begin(ctx context.Context) (riverdriver.ExecutorTx, error) {
	tx, err := e.Executor.Begin(ctx)
	return spyTx{tx, e.spy}, err
}

type spyTx struct {
	riverdriver.ExecutorTx

	spy *spy
}

func (e spyTx) JobSchedule(ctx context.Context, p *riverdriver.JobScheduleParams) ([]*riverdriver.JobScheduleResult, error) {
	e.spy.scheduled.Store(true)
	return e.ExecutorTx.JobSchedule(ctx, p)
}

type blockingJob struct{}

func (blockingJob) Kind() string { return "blocking" }

// An upgrade of River can bypass an override and still compile.
func TestRiverCallsEveryOverride(t *testing.T) {
	t.Parallel()
	s := new(spy)
	pool := testdb.Pool(t, testdb.URL(t))
	s.Driver = newDriver(pool, func(ctx context.Context, queue string, room int, fetch func(int) ([]*rivertype.JobRow, error)) error {
		s.fetched.Store(true)
		return upTo(1)(ctx, queue, room, fetch)
	})

	workers := river.NewWorkers()
	river.AddWorker(workers, river.WorkFunc(func(ctx context.Context, _ *river.Job[blockingJob]) error {
		<-ctx.Done()
		return nil
	}))
	client, err := river.NewClient(s, &river.Config{
		PollOnly: true, // With a listener, River polls for cancellations only once a minute.
		TestOnly: true, Workers: workers, Logger: slog.New(slog.DiscardHandler),
		Queues: map[string]river.QueueConfig{river.QueueDefault: {MaxWorkers: 1}},
	})
	require.NoError(t, err)
	_, err = client.Insert(t.Context(), blockingJob{}, nil)
	require.NoError(t, err)
	require.NoError(t, client.Start(t.Context()))
	t.Cleanup(func() { <-client.Stopped() })

	require.Eventually(t, s.fetched.Load, time.Minute, 20*time.Millisecond, "JobGetAvailable")
	require.Eventually(t, s.polledCancellations.Load, time.Minute, 20*time.Millisecond, "JobGetCancelRequested")
	require.Eventually(t, s.scheduled.Load, time.Minute, 20*time.Millisecond, "JobSchedule")
}
