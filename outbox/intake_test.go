package outbox

import (
	"context"
	"errors"
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/riverqueue/river/rivertype"
	"github.com/stretchr/testify/require"

	"waybill/internal/platform/notify"
	"waybill/outbox/internal/dispatch/policy"
	"waybill/outbox/internal/jobs"
)

// yielding returns a bundle whose clock stands still, and whose worker may start no more bulk purchases.
func yielding(t *testing.T) *testBundle {
	t.Helper()
	start := time.Now()
	var passed atomic.Int64
	b := setup(t, keyed, func(c *Config) {
		c.MinBulkRate, c.Now = 1, func() time.Time { return start.Add(time.Duration(passed.Load())) }
	})
	bulk := queueOf(SharedQueue, policy.Normal, 10_000)
	require.InDelta(t, 100, b.fetch(SharedQueue, 2500, &bulk), 20, "a small wave starts at once")
	require.False(t, b.box.Yielding())
	b.exec(`SELECT nextval('accept_pressure')`)
	passed.Add(int64(100 * time.Millisecond))
	require.Less(t, b.fetch(SharedQueue, 2500, &bulk), 50)
	require.True(t, b.box.Yielding())
	return b
}

func queueOf(queue string, class policy.Class, n int) []*rivertype.JobRow {
	return slices.Repeat([]*rivertype.JobRow{{Kind: BuyLabel{}.Kind(), Queue: queue, Priority: int(class)}}, n)
}

// fetch takes as many of the waiting jobs as the dispatcher allows, and returns their number.
func (b *testBundle) fetch(queue string, room int, waiting *[]*rivertype.JobRow) (n int) {
	b.t.Helper()
	require.NoError(b.t, b.box.FetchJobs(b.t.Context(), queue, room, func(limit int) (taken []*rivertype.JobRow, _ error) {
		n = min(limit, len(*waiting))
		taken, *waiting = (*waiting)[:n], (*waiting)[n:]
		return taken, nil
	}))
	return n
}

func TestOnlyNewBulkPurchasesStayInTheQueue(t *testing.T) {
	t.Parallel()
	b := yielding(t)
	fetches := func(queue string, room, times int, waiting []*rivertype.JobRow) (sizes []int) {
		for range times {
			sizes = append(sizes, b.fetch(queue, room, &waiting))
		}
		return sizes
	}
	bulk := queueOf(SharedQueue, policy.Normal, 100)
	require.Equal(t, []int{1, 2, 4, 5, 5, 1, 1}, fetches(SharedQueue, 5, 7, append(queueOf(SharedQueue, policy.High, 14), bulk...)),
		"fetches grow up to the worker's room, until they meet a bulk purchase")

	released := queueOf(SharedQueue, policy.Normal, 7)
	released[0].ScheduledAt = jobs.Front // All seven are the same row.
	require.Equal(t, []int{1, 2, 4, 8, 1}, fetches(SharedQueue, 1000, 5, append(released, bulk...)))
	require.Equal(t, []int{20}, fetches(Queue("ups"), 1000, 1, queueOf(Queue("ups"), policy.Normal, 20)))
}

func TestRoundsReleasePackersWhileYielding(t *testing.T) {
	t.Parallel()
	b := yielding(t)
	b.pause("sim")
	for range 3 {
		b.parked()
		b.parked(func(s *Submission) { s.Priority = PriorityHigh })
	}
	b.resume("sim")
	b.dispatch()
	require.Zero(t, b.count(`SELECT count(*) FROM dispatch_tickets WHERE class = $1`, policy.High))
	require.Equal(t, 2, b.count(`SELECT count(*) FROM dispatch_tickets`), "a round always releases one bulk purchase")
}

func TestWorkersAreToldOfCommittedJobsOnly(t *testing.T) {
	t.Parallel()
	b := setup(t, keyed)
	conn, err := b.db.Acquire(t.Context())
	require.NoError(t, err)
	listener := conn.Hijack()
	t.Cleanup(func() { _ = listener.Close(context.WithoutCancel(t.Context())) })
	_, err = listener.Exec(t.Context(), "LISTEN "+notify.JobsChannel)
	require.NoError(t, err)

	failed := errors.New("rolled back")
	require.ErrorIs(t, b.box.txn.InPlainTx(t.Context(), func(ctx context.Context, tx pgx.Tx) error {
		return errors.Join(jobs.Insert(ctx, tx, b.box.river, []SendEvents{{}}), failed)
	}), failed)
	b.box.txn.Jobs.Wait()

	// A notification is given up after a second, which a busy machine may need.
	require.Eventually(t, func() bool {
		b.accepted()
		waiting, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		n, err := listener.WaitForNotification(waiting)
		if err == nil && n.Payload != SharedQueue {
			t.Errorf("workers were told of the queue %s", n.Payload)
		}
		return err == nil
	}, time.Minute, time.Millisecond)
}

func TestDownloadIsOneRoundTrip(t *testing.T) {
	t.Parallel()
	b := setup(t, keyed)
	label := b.buyWith()
	b.box.txn.Jobs.Wait()
	before := b.db.Stat().AcquireCount()
	doc, _, err := b.box.Download(t.Context(), "fulfilment", label.ID, 1)
	require.NoError(t, err)
	require.NotEmpty(t, doc.Content)
	require.Equal(t, before+1, b.db.Stat().AcquireCount())

	doc, _, err = b.box.Download(t.Context(), "another caller", label.ID, 1)
	require.ErrorIs(t, err, ErrNotFound)
	require.Empty(t, doc.Content)
}
