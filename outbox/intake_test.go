package outbox

import (
	"context"
	"errors"
	"slices"
	"sync/atomic"
	"testing"
	"time"
	"uuid"

	"github.com/jackc/pgx/v5"
	"github.com/riverqueue/river"
	"github.com/riverqueue/river/rivertype"
	"github.com/stretchr/testify/require"

	"waybill/internal/jobqueue"
	"waybill/internal/notify"
	"waybill/outbox/accept"
	"waybill/outbox/internal/dispatch"
	"waybill/outbox/internal/dispatch/policy"
	"waybill/outbox/jobs"
	"waybill/outbox/problem"
	"waybill/outbox/purchase"
	"waybill/outbox/query"
)

// testClock stands still until a test lets time pass.
type testClock struct {
	start  time.Time
	passed atomic.Int64
}

func newTestClock() *testClock { return &testClock{start: time.Now()} }

func (c *testClock) now() time.Time       { return c.start.Add(time.Duration(c.passed.Load())) }
func (c *testClock) pass(d time.Duration) { c.passed.Add(int64(d)) }

// yielding returns a bundle whose clock stands still, and whose worker may start no more bulk purchases.
func yielding(t *testing.T) (*testBundle, *testClock) {
	t.Helper()
	clock := newTestClock()
	b := setup(t, keyed, func(c *Config) { c.MinBulkRate, c.Now = 1, clock.now })
	require.InDelta(t, 100, b.fetchBulk(t.Context(), 2500), 20, "a small wave starts at once")
	require.False(t, b.box.Yielding())
	b.exec(`SELECT nextval('accept_pressure')`)
	clock.pass(101 * time.Millisecond)
	require.Less(t, b.fetchBulk(t.Context(), 2500), 50)
	require.True(t, b.box.Yielding())
	return b, clock
}

// fetchBulk takes as many bulk purchases from an endless backlog as the dispatcher allows, and returns their number.
// It returns 0 if ctx ends first.
func (b *testBundle) fetchBulk(ctx context.Context, room int) (n int) {
	b.t.Helper()
	err := b.box.FetchJobs(ctx, jobs.SharedQueue, room, func(limit int) ([]*rivertype.JobRow, error) {
		n = limit
		return slices.Repeat([]*rivertype.JobRow{{Kind: jobs.BuyLabel{}.Kind(), Queue: jobs.SharedQueue, Priority: int(policy.Normal)}}, n), nil
	})
	if ctx.Err() == nil {
		require.NoError(b.t, err)
	}
	return n
}

func TestOnlyNewBulkPurchasesStayInTheQueue(t *testing.T) {
	t.Parallel()
	b, clock := yielding(t)
	limit := func(queue string, room int) (n int) {
		require.NoError(t, b.box.FetchJobs(t.Context(), queue, room, func(limit int) ([]*rivertype.JobRow, error) {
			n = limit
			return nil, nil
		}))
		return n
	}
	for range 20 {
		b.accepted()
	}
	briefly, cancel := context.WithTimeout(t.Context(), 50*time.Millisecond)
	defer cancel()
	require.Zero(t, b.fetchBulk(briefly, 1000))
	require.Equal(t, 1000, limit(jobs.Queue("ups"), 1000))

	b.exec(`UPDATE river_job SET priority = $1 WHERE id IN (SELECT id FROM river_job ORDER BY id DESC LIMIT 7)`, policy.High)
	require.Equal(t, 7, limit(jobs.SharedQueue, 1000), "all packers' orders, and no bulk purchase")
	require.Equal(t, 5, limit(jobs.SharedQueue, 5))

	b.exec(`UPDATE river_job SET scheduled_at = $1 WHERE id IN (SELECT id FROM river_job ORDER BY id LIMIT 3)`, jobqueue.Front(time.Now()))
	require.Equal(t, 10, limit(jobs.SharedQueue, 1000), "released purchases have been counted already")

	clock.pass(200 * time.Millisecond)
	require.InDelta(t, 15, limit(jobs.SharedQueue, 1000), 2, "bulk purchases start in groups")
}

// yieldingGroup is the number of bulk purchases that the worker of [yielding] starts together.
const yieldingGroup = 14

// exhausted is [yielding] for a worker that may release no more bulk purchases either. The second bundle does not yield.
func exhausted(t *testing.T) (b, other *testBundle, clock *testClock) {
	t.Helper()
	b, clock = yielding(t)
	other = setupOn(t, b.db, b.carrier)
	b.warm()
	other.backlog("sim", yieldingGroup)
	require.Len(t, b.released(), yieldingGroup, "fetches have left the releases their turn")
	return b, other, clock
}

// backlog parks n bulk orders at an account that could sell them, and returns them oldest first.
func (b *testBundle) backlog(account string, n int) (ids []uuid.UUID) {
	b.t.Helper()
	b.pause(account)
	for range n {
		ids = append(ids, b.parked(func(s *accept.Submission) { s.Carrier = account }))
	}
	b.resume(account)
	return ids
}

func TestABacklogLeavesNewOrdersTheirTurnWhileYielding(t *testing.T) {
	t.Parallel()
	b, other, clock := exhausted(t)
	parked := other.backlog("sim", 3*yieldingGroup)
	var released []uuid.UUID
	for range 2 {
		for range 4 { // Rounds ask first, and more often.
			clock.pass(51 * time.Millisecond)
			released = append(released, b.released()...)
		}
		b.exec(`DELETE FROM river_job`) // A fetch of released jobs needs no turn.
		patient, cancel := context.WithTimeout(t.Context(), time.Minute)
		require.InDelta(t, yieldingGroup, b.fetchBulk(patient, 1000), 2)
		cancel()
	}
	require.InDelta(t, 2*yieldingGroup, len(released), 4)
	require.Equal(t, parked[:len(released)], released, "oldest first")
}

func TestBackloggedAccountsTakeTurnsWhileYielding(t *testing.T) {
	t.Parallel()
	b, other, clock := exhausted(t)
	names, accounts := []string{"first", "second", "third"}, map[string]purchase.Account{}
	for _, name := range names {
		accounts[name] = purchase.Account{Carrier: quoting{fakeCarrier: b.carrier, name: name}, Timeout: time.Second}
		b.exec(`INSERT INTO dispatch_accounts (carrier, memory) SELECT $1, memory FROM dispatch_accounts WHERE carrier = 'sim'`, name)
	}
	b.use(accounts)
	other.use(accounts)
	for _, name := range names {
		require.NoError(t, b.box.Accounts.Register(t.Context(), name, 0))
		other.backlog(name, 3*yieldingGroup)
	}
	for range names {
		clock.pass(201 * time.Millisecond)
		b.dispatch()
	}
	for _, name := range names {
		require.InDelta(t, yieldingGroup, b.count(`SELECT count(*) FROM dispatch_tickets WHERE carrier = $1`, name), yieldingGroup-1,
			"%s goes first in one of the rounds", name)
	}
}

func TestRoundsReleasePackersWhileYielding(t *testing.T) {
	t.Parallel()
	b, other, clock := exhausted(t)
	other.pause("sim")
	for range 3 {
		other.parked()
		other.parked(func(s *accept.Submission) { s.Priority = query.PriorityHigh })
	}
	other.resume("sim")
	b.dispatch()
	require.Zero(t, b.count(`SELECT count(*) FROM dispatch_tickets WHERE class = $1`, policy.High))
	require.Equal(t, 2, b.count(`SELECT count(*) FROM dispatch_tickets`), "one bulk purchase shares their transaction")
	clock.pass(201 * time.Millisecond)
	b.dispatch()
	require.Zero(t, b.count(`SELECT count(*) FROM dispatch_tickets`))
}

func TestAParkedPurchaseCountsOnceWhileYielding(t *testing.T) {
	t.Parallel()
	b, other, _ := exhausted(t)
	b.pause("sim")
	for range yieldingGroup {
		for _, worker := range []*testBundle{b, other} {
			_, id := b.accepted()
			require.ErrorIs(t, worker.buyer.Work(t.Context(), b.bulkJob(id)), dispatch.Parked)
		}
	}
	b.resume("sim")
	for range 2 {
		b.dispatch()
		require.Equal(t, yieldingGroup, b.count(`SELECT count(*) FROM dispatch_tickets`), "the worker releases as many as it has parked")
	}
}

// bulkJob returns the job of an order as a worker fetches it from the shared queue.
func (b *testBundle) bulkJob(id uuid.UUID) *river.Job[jobs.BuyLabel] {
	job := jobOf(b.t.Context(), b.db, id)
	job.Queue, job.Priority = jobs.SharedQueue, int(policy.Normal)
	return job
}

func TestWorkersAreToldOfCommittedJobsOnly(t *testing.T) {
	t.Parallel()
	b := setup(t, keyed)
	listener := b.listener(notify.JobsChannel)

	failed := errors.New("rolled back")
	require.ErrorIs(t, b.box.txn.InPlainTx(t.Context(), func(ctx context.Context, tx pgx.Tx) error {
		return errors.Join(jobs.Insert(ctx, tx, b.box.river, []jobs.SendEvents{{}}), failed)
	}), failed)
	b.box.txn.Notifier.Wait()

	// A notification is given up after a second, which a busy machine may need.
	require.Eventually(t, func() bool {
		b.accepted()
		waiting, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		n, err := listener.WaitForNotification(waiting)
		if err == nil && n.Payload != jobs.SharedQueue {
			t.Errorf("workers were told of the queue %s", n.Payload)
		}
		return err == nil
	}, time.Minute, time.Millisecond)
}

func TestDownloadIsOneRoundTrip(t *testing.T) {
	t.Parallel()
	b := setup(t, keyed)
	label := b.buyWith()
	b.box.txn.Notifier.Wait()
	before := b.db.Stat().AcquireCount()
	doc, _, err := b.box.Documents.Label(t.Context(), "fulfilment", label.ID, 1)
	require.NoError(t, err)
	require.NotEmpty(t, doc.Content)
	require.Equal(t, before+1, b.db.Stat().AcquireCount())

	doc, _, err = b.box.Documents.Label(t.Context(), "another caller", label.ID, 1)
	require.ErrorIs(t, err, problem.ErrNotFound)
	require.Empty(t, doc.Content)
}
