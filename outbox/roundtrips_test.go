package outbox

import (
	"bytes"
	"context"
	"net"
	"sync/atomic"
	"testing"
	"time"
	"uuid"

	"github.com/jackc/pgx/v5/pgxpool"
	"github.com/riverqueue/river"
	"github.com/riverqueue/river/rivertype"
	"github.com/stretchr/testify/require"

	"waybill/carrier"
	"waybill/internal/notify"
	"waybill/outbox/jobs"
	"waybill/outbox/machine"
	"waybill/outbox/query"
	"waybill/test/testdb"
)

// wire counts what a pool sends to Postgres.
type wire struct {
	roundTrips, commits atomic.Int64

	// beforeWrite, if set, may delay or fail a message.
	beforeWrite func(message []byte) error
}

type wireConn struct {
	net.Conn

	wire     *wire
	awaiting atomic.Bool
}

func (c *wireConn) Write(b []byte) (int, error) {
	if !c.awaiting.Swap(true) {
		c.wire.roundTrips.Add(1)
	}
	c.wire.commits.Add(int64(bytes.Count(b, []byte("commit\x00"))))
	if c.wire.beforeWrite != nil {
		if err := c.wire.beforeWrite(b); err != nil {
			return 0, err
		}
	}
	return c.Conn.Write(b)
}

func (c *wireConn) Read(b []byte) (int, error) {
	n, err := c.Conn.Read(b)
	c.awaiting.Store(false)
	return n, err
}

func (w *wire) pool(t *testing.T, conns int32) *pgxpool.Pool {
	t.Helper()
	return testdb.ConfiguredPool(t, testdb.URL(t), func(cfg *pgxpool.Config) {
		cfg.MaxConns = conns
		cfg.ShouldPing = func(context.Context, pgxpool.ShouldPingParams) bool { return false }
		cfg.ConnConfig.DialFunc = func(ctx context.Context, network, addr string) (net.Conn, error) {
			conn, err := new(net.Dialer).DialContext(ctx, network, addr)
			return &wireConn{Conn: conn, wire: w}, err
		}
	})
}

// Each round trip adds to a packer's wait. If a feature needs another statement, add it to a batch that is sent anyway.
func TestRoundTripsOfOneOrder(t *testing.T) {
	t.Parallel()
	for name, caps := range map[string]carrier.Capabilities{"Keyed": keyed, "Lookup": byLookup} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			w, clock := &wire{}, newTestClock()
			b := setupOn(t, w.pool(t, 1), newFakeCarrier(t, caps), func(c *Config) {
				c.Now, c.MinBulkRate, c.AccountRefresh, c.Poll, c.DetectLostCommits = clock.now, 100, 0, time.Hour, true
			})
			require.NoError(t, b.box.CheckCommits(t.Context()))
			for range 3 { // The first orders prepare the statements, and the account's first purchase needs a permit.
				b.pack(func(string) {})
				clock.pass(time.Second)
			}
			clock.pass(10 * time.Second)

			steps, commitsBefore := map[string]int64{}, w.commits.Load()
			w.roundTrips.Store(0)
			b.pack(func(step string) {
				steps[step] = w.roundTrips.Swap(0)
				clock.pass(map[string]time.Duration{"read the account, and claim": time.Second}[step]) // The carrier takes a second.
			})
			require.Equal(t, map[string]int64{
				"accept, and notify": 5, "fetch": 1, "read the account, and claim": 4, "complete, and notify": 4, "read the result": 1, "download": 1,
			}, steps)
			require.EqualValues(t, 3, w.commits.Load()-commitsBefore, "accept, claim and complete; River's fetch is the fourth")
		})
	}
}

// pack takes a packer's order from its submission to its document, and calls done after each step.
func (b *testBundle) pack(done func(step string)) {
	b.t.Helper()
	ctx, s := b.t.Context(), submission()
	s.Priority = query.PriorityHigh
	answer := b.accept(s)
	b.box.txn.Notifier.Wait()
	done("accept, and notify")

	job := &river.Job[jobs.BuyLabel]{JobRow: &rivertype.JobRow{Attempt: 1}, Args: jobs.BuyLabel{IntentID: answer.IntentID, Carrier: "sim"}}
	require.NoError(b.t, b.box.FetchJobs(ctx, jobs.SharedQueue, 100, func(int) ([]*rivertype.JobRow, error) {
		return []*rivertype.JobRow{job.JobRow}, b.db.QueryRow(ctx, `UPDATE river_job SET attempt = 1 RETURNING id, priority`).Scan(&job.ID, &job.Priority)
	}))
	done("fetch")

	b.carrier.onCall = func() { done("read the account, and claim") }
	require.NoError(b.t, b.buyer.Work(ctx, job))
	b.box.txn.Notifier.Wait()
	done("complete, and notify")

	answer, err := b.box.Waiter.Wait(ctx, answer)
	require.NoError(b.t, err)
	done("read the result")

	doc, _, err := b.box.Documents.Label(ctx, s.CallerID, answer.LabelID, 1)
	require.NoError(b.t, err)
	require.NotEmpty(b.t, doc.Content)
	done("download")
}

// Postgres sends notifications under one lock for the whole server, which a commit holds until its standby has responded.
func TestAnOrderDoesNotDependOnItsNotification(t *testing.T) {
	t.Parallel()
	var stalled atomic.Bool
	fail := make(chan struct{})
	w := &wire{beforeWrite: func(message []byte) error {
		if !bytes.Contains(message, []byte(notify.JobsChannel)) {
			return nil
		}
		stalled.Store(true)
		<-fail
		return net.ErrClosed
	}}
	b := setupOn(t, w.pool(t, 3), newFakeCarrier(t, keyed))
	var ids []uuid.UUID
	accept := func() {
		_, id := b.accepted()
		ids = append(ids, id)
	}
	for !stalled.Load() && len(ids) < 1000 { // A busy machine may give a notification up before it is sent.
		accept()
	}
	require.True(t, stalled.Load())
	accept()
	close(fail)
	b.box.txn.Notifier.Wait()
	for _, id := range ids {
		require.Equal(t, row{State: machine.Pending, KeyState: "started", Jobs: 1}, b.row(id))
	}
}
