package position

import (
	"context"
	"math/rand/v2"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"
	"github.com/stretchr/testify/require"

	"waybill/test"
	"waybill/test/testdb"
)

func TestMain(m *testing.M) { test.Main(m) }

// rig is a queue with the lanes a and b.
type rig struct {
	t       *testing.T
	db      *pgxpool.Pool
	tracker *Tracker[string]
	release func()

	// skipped is added to the process's clock, and scans counts the readings from the start.
	skipped time.Duration
	scans   int
}

// newRig holds a snapshot, and then finishes the given number of rows in lane a during the last hour.
func newRig(t *testing.T, finished int) *rig {
	t.Helper()
	r := &rig{t: t, db: testdb.Pool(t, testdb.Empty(t))}
	r.exec(`
		CREATE TABLE work (lane text, key timestamptz DEFAULT clock_timestamp()) WITH (autovacuum_enabled = off);
		CREATE INDEX work_key ON work (lane, key);
		CREATE TABLE other (n integer)`)
	r.release = testdb.HoldSnapshot(t, r.db)
	r.exec(`INSERT INTO work SELECT 'a', now() - interval '1 hour' + n * interval '50 minutes' / $1::integer FROM generate_series(1, $1) AS n`, finished)
	r.exec(`DELETE FROM work`)
	r.tracker = New(r.db, Queue[string]{
		Name: "work", Tables: []string{"work"}, Indexes: []string{"work_key"},
		Heads: func(batch *pgx.Batch, from Positions[string], found func(string, *time.Time)) {
			if from == nil {
				r.scans++
			}
			for _, lane := range []string{"a", "b"} {
				batch.Queue(`SELECT (SELECT key FROM work WHERE lane = $1 AND key >= $2 ORDER BY key LIMIT 1)`, lane, from[lane]).
					QueryRow(func(row pgx.Row) error {
						var key *time.Time
						err := row.Scan(&key)
						found(lane, key)
						return err
					})
			}
		},
	}, func() time.Time { return time.Now().Add(r.skipped) })
	return r
}

func (r *rig) exec(sql string, args ...any) {
	r.t.Helper()
	testdb.Exec(r.t, r.db, sql, args...)
}

// add inserts a row into a lane, and returns its key.
func (r *rig) add(lane string, age time.Duration) time.Time {
	r.t.Helper()
	return testdb.Value[time.Time](r.t, r.db, `INSERT INTO work VALUES ($1, now() - $2::interval) RETURNING key`, lane, age)
}

// step advances without a scan, however slow the test is.
func (r *rig) step() Positions[string] {
	r.t.Helper()
	r.tracker.scanAt = time.Now().Add(24 * time.Hour)
	require.NoError(r.t, r.tracker.Advance(r.t.Context()))
	return r.tracker.Positions()
}

func (r *rig) scan() Positions[string] {
	r.t.Helper()
	r.tracker.scanAt = time.Time{}
	require.NoError(r.t, r.tracker.Advance(r.t.Context()))
	return r.tracker.Positions()
}

func (r *rig) begin() pgx.Tx {
	r.t.Helper()
	ctx := context.WithoutCancel(r.t.Context())
	conn, err := pgx.ConnectConfig(ctx, r.db.Config().ConnConfig)
	require.NoError(r.t, err)
	r.t.Cleanup(func() { require.NoError(r.t, conn.Close(ctx)) })
	tx, err := conn.Begin(ctx)
	require.NoError(r.t, err)
	return tx
}

// hidden counts the rows that lie before their lane's position.
func (r *rig) hidden(p Positions[string]) int {
	r.t.Helper()
	return testdb.Value[int](r.t, r.db, `SELECT count(*) FROM work WHERE key < CASE lane WHEN 'a' THEN $1::timestamptz ELSE $2 END`, p["a"], p["b"])
}

func TestOnlyDeadRowsTurnPositionsOn(t *testing.T) {
	t.Parallel()
	r := newRig(t, Cheap/2)
	r.exec(`INSERT INTO work (lane) SELECT 'a' FROM generate_series(1, $1)`, 5*Cheap)
	require.Nil(t, r.scan(), "a backlog is not dead")
	require.Zero(t, r.tracker.DeadRows())

	r.exec(`DELETE FROM work`)
	require.WithinDuration(t, time.Now(), r.scan()["a"], time.Minute)
	require.InEpsilon(t, 5.5*Cheap, r.tracker.DeadRows(), 0.05)

	r.release()
	require.Eventually(t, func() bool { return r.scan() == nil }, time.Minute, 10*time.Millisecond, "scans mark the entries as dead")
}

func TestPositionFollowsTheOldestRowOfItsLane(t *testing.T) {
	t.Parallel()
	r := newRig(t, Cheap)
	first, second := r.add("a", 9*time.Minute), r.add("a", 8*time.Minute)
	require.Equal(t, first, r.scan()["a"])
	require.True(t, r.step()["b"].After(second), "another lane is not held back")
	r.exec(`DELETE FROM work WHERE key = $1`, first)
	require.Equal(t, second, r.step()["a"])
	require.Equal(t, 1, r.scans)
}

func TestScansRestInProportionToTheirCost(t *testing.T) {
	t.Parallel()
	require.Equal(t, 15*time.Second, Rest(100_000))
	require.Equal(t, MaxRest, Rest(100_000_000))

	r := newRig(t, 10*Cheap)
	began := time.Now()
	r.scan()
	rest := Rest(r.tracker.DeadRows())
	require.WithinRange(t, r.tracker.scanAt, began.Add(rest), time.Now().Add(rest))

	retried := r.add("a", 30*time.Minute)
	require.Equal(t, 1, r.hidden(r.step()))
	r.tracker.scanAt, r.skipped = time.Now().Add(MaxRest), MaxRest
	require.NoError(t, r.tracker.Advance(t.Context()))
	require.Equal(t, retried, r.tracker.Positions()["a"])
}

func TestPositionWaitsForAnOpenWriter(t *testing.T) {
	t.Parallel()
	r := newRig(t, Cheap)
	r.scan()
	unrelated := r.begin()
	testdb.Exec(t, unrelated, `SELECT FROM work; INSERT INTO other VALUES (1)`)
	late := r.begin()
	key := testdb.Value[time.Time](t, late, `INSERT INTO work (lane) VALUES ('a') RETURNING key`)
	for past := key.Add(3 * margin); testdb.Value[bool](t, r.db, `SELECT now() < $1`, past); {
		r.step()
	}
	require.True(t, r.scan()["a"].Before(key))

	require.NoError(t, late.Commit(t.Context()))
	require.Equal(t, key, r.step()["a"])
	require.True(t, r.step()["b"].After(key), "a transaction that does not write the queue holds nothing back")
}

func TestPositionsAllowForSlack(t *testing.T) {
	t.Parallel()
	r := newRig(t, Cheap)
	r.tracker.queue.Slack = 5 * time.Minute
	r.scan()
	r.step()
	r.add("a", time.Minute)
	require.Zero(t, r.hidden(r.tracker.Positions()))
	require.Zero(t, r.hidden(r.step()))
}

func TestPositionsFollowTheClockBack(t *testing.T) {
	t.Parallel()
	r := newRig(t, Cheap)
	r.scan()
	// The previous step saw a clock that was an hour ahead.
	ahead := time.Now().Add(time.Hour)
	r.tracker.positions, r.tracker.horizon.databaseTime = Positions[string]{"a": ahead, "b": ahead}, ahead
	r.add("a", 0)
	require.Zero(t, r.hidden(r.step()))
	require.Equal(t, 1, r.scans)
}

func TestPositionsAreCorrectedBeforeTheNextStep(t *testing.T) {
	t.Parallel()
	r, now := newRig(t, Cheap), time.Now()
	r.tracker.now = func() time.Time { return now }
	r.scan()
	current, databaseTime := r.tracker.Current(), r.tracker.horizon.databaseTime
	now = now.Add(10 * time.Second)

	same, moved := current.Corrected(databaseTime.Add(10 * time.Second))
	require.False(t, moved, "both clocks have kept pace")
	require.Equal(t, current.Positions, same)

	// The clock was set back by a second, and has long since passed the positions again.
	corrected, moved := current.Corrected(databaseTime.Add(9 * time.Second))
	require.True(t, moved)
	require.Equal(t, databaseTime.Add(-time.Second), corrected["a"])
}

func TestRewind(t *testing.T) {
	t.Parallel()
	r := newRig(t, 2*costlyRewind)
	r.scan()
	recent := r.add("a", time.Minute)
	r.tracker.Rewind("a", recent)
	require.Equal(t, recent, r.tracker.Positions()["a"], "it applies at once")
	require.Equal(t, recent, r.step()["a"])
	require.Zero(t, r.tracker.rewindAt, "a cheap one needs no rest")

	old := r.add("a", 2*time.Hour)
	r.tracker.Rewind("a", old)
	r.exec(`DELETE FROM work WHERE key = $1`, old)
	require.Equal(t, recent, r.step()["a"])
	require.NotZero(t, r.tracker.rewindAt)

	r.tracker.rewindAt = time.Now().Add(time.Hour)
	old = r.add("a", 2*time.Hour)
	r.tracker.Rewind("a", old)
	require.Equal(t, recent, r.step()["a"], "a row that keeps returning has to wait")
	r.tracker.rewindAt = time.Now()
	require.Equal(t, old, r.step()["a"])
}

func TestQueriesReadFromTheStartAfterAnError(t *testing.T) {
	t.Parallel()
	r := newRig(t, Cheap)
	require.NotNil(t, r.scan())
	r.exec(`ALTER INDEX work_key RENAME TO gone`)
	require.ErrorContains(t, r.tracker.Advance(t.Context()), "advancing in work")
	require.Nil(t, r.tracker.Positions())
	require.Nil(t, r.tracker.Next(t.Context()))
	r.exec(`ALTER INDEX gone RENAME TO work_key`)
	require.NotNil(t, r.tracker.Next(t.Context()))
}

func TestNoCommittedRowIsEverHidden(t *testing.T) {
	t.Parallel()
	r, random := newRig(t, Cheap), rand.New(rand.NewPCG(110, 1))
	r.scan()
	writers := map[string]pgx.Tx{}
	for i := range 300 {
		lane := []string{"a", "b"}[random.IntN(2)]
		switch tx := writers[lane]; random.IntN(40) {
		case 0:
			r.scan()
		case 1, 2:
			if tx == nil {
				writers[lane] = r.begin()
			}
			testdb.Exec(t, writers[lane], `INSERT INTO work (lane) VALUES ($1)`, lane)
		case 3:
			if delete(writers, lane); tx != nil {
				require.NoError(t, tx.Commit(t.Context()))
			}
		case 4, 5, 6:
			r.tracker.Rewind(lane, r.add(lane, time.Duration(random.IntN(300))*time.Second))
		case 7, 8, 9, 10, 11, 12, 13, 14, 15, 16:
			r.exec(`DELETE FROM work WHERE lane = $1`, lane)
		default:
			r.step()
		}
		require.Zero(t, r.hidden(r.tracker.Positions()), "after operation %d", i)
	}
}
