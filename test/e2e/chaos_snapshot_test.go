package e2e

import (
	"context"
	"fmt"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/stretchr/testify/require"

	"waybill/internal/pgcluster"
	"waybill/test/rig"
	"waybill/test/testdb"
)

// snapshotHolds are the percentages of a run's duration between which a snapshot is held. The holds are long, because
// the queues only start to skip dead rows once thousands have accumulated.
var snapshotHolds = []struct{ from, to int }{{5, 45}, {55, 95}}

// heldSnapshot describes a hold during which Postgres could remove no dead row.
type heldSnapshot struct {
	lasted   time.Duration
	sessions int
	jobs     int64 // enqueued meanwhile, estimated from their sequence
}

func (h heldSnapshot) String() string {
	return fmt.Sprintf("%s, in %d sessions, while about %d jobs were enqueued", h.lasted.Round(100*time.Millisecond), h.sessions, h.jobs)
}

// allowPreparedTransaction configures Postgres for [nemesis.holdSnapshot]. It restarts the server.
func (c *chaos) allowPreparedTransaction() {
	c.t.Helper()
	db := testdb.Pool(c.t, c.cluster.URL("postgres"))
	defer db.Close()
	_, err := db.Exec(c.t.Context(), `ALTER SYSTEM SET max_prepared_transactions = 1`)
	require.NoError(c.t, err)
	require.NoError(c.t, c.cluster.Restart(c.t.Context(), pgcluster.Fast))
}

// holdSnapshots runs the planned holds beside the other faults. It holds nothing once it has returned.
func (n *nemesis) holdSnapshots(ctx context.Context) {
	begin := time.Now()
	for _, planned := range snapshotHolds {
		if pause(ctx, n.duration/100*time.Duration(planned.from)-time.Since(begin)); ctx.Err() != nil {
			return
		}
		held, err := n.holdSnapshot(ctx, n.duration/100*time.Duration(planned.to-planned.from))
		n.mu.Lock()
		if err != nil {
			n.failed = append(n.failed, "snapshot held: "+err.Error())
		} else {
			n.snapshots = append(n.snapshots, held)
		}
		n.mu.Unlock()
	}
}

// holdSnapshot keeps Postgres from removing dead rows for the given time.
//
// A session holds a snapshot as pg_dump does, and is reopened when a fault ends it. Such faults come every few seconds,
// and each would let Postgres remove the dead rows. A prepared transaction prevents that, because it survives a crash.
func (n *nemesis) holdSnapshot(ctx context.Context, lasts time.Duration) (held heldSnapshot, err error) {
	var exists bool
	var firstJob, lastJob int64
	look := func(ctx context.Context, job *int64) error {
		return n.db.QueryRow(ctx, `SELECT EXISTS (SELECT FROM pg_prepared_xacts), last_value FROM river_job_id_seq`).Scan(&exists, job)
	}
	defer func() {
		if err := n.persist(func(ctx context.Context) error {
			if err := look(ctx, new(int64)); err != nil || !exists {
				return err
			}
			return n.sql(ctx, `ROLLBACK PREPARED 'snapshot'`)
		}); err != nil {
			n.t.Errorf("releasing the snapshot: %s", err)
		}
	}()
	if err := n.persist(func(ctx context.Context) error {
		if err := look(ctx, &firstJob); err != nil || exists {
			return err
		}
		return n.sql(ctx, `BEGIN; SELECT pg_current_xact_id(); PREPARE TRANSACTION 'snapshot'`)
	}); err != nil {
		return held, fmt.Errorf("preparing a transaction: %w", err)
	}

	begin := time.Now()
	holding, cancel := context.WithTimeout(ctx, lasts)
	defer cancel()
	for ; holding.Err() == nil; pause(holding, 5*poll) {
		if n.snapshotSession(holding) {
			held.sessions++
		}
	}
	held.lasted = time.Since(begin)
	if err := n.persist(func(ctx context.Context) error { return look(ctx, &lastJob) }); err != nil {
		return held, err
	}
	if !exists {
		return held, fmt.Errorf("the prepared transaction was lost within %s", held.lasted)
	}
	held.jobs = lastJob - firstJob
	return held, nil
}

// snapshotSession holds a snapshot until ctx or the session ends. It reports whether it got one.
func (n *nemesis) snapshotSession(ctx context.Context) bool {
	conn, err := pgx.Connect(ctx, n.cluster.URL("postgres"))
	if err != nil {
		return false // Postgres may be restarting.
	}
	defer func() { _ = conn.Close(context.WithoutCancel(ctx)) }()
	if _, err := conn.Exec(ctx, `BEGIN ISOLATION LEVEL REPEATABLE READ READ ONLY; SELECT count(*) FROM callers`); err != nil {
		return false
	}
	_, _ = conn.WaitForNotification(ctx) // The session listens to no channel, so this returns only when it ends.
	return true
}

// persist repeats a step until it succeeds, because a fault may interrupt it. It also works after the faults have stopped.
func (n *nemesis) persist(step func(context.Context) error) error {
	ctx, cancel := context.WithTimeout(n.t.Context(), rig.Patience)
	defer cancel()
	for {
		if err := step(ctx); err == nil || ctx.Err() != nil {
			return err
		}
		pause(ctx, 5*poll)
	}
}
