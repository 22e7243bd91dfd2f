package accept

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"testing"
	"time"
	"uuid"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"
	"github.com/prometheus/client_golang/prometheus"
	"github.com/stretchr/testify/require"
	"go.uber.org/zap/zaptest"

	"waybill/internal/groupcommit"
	"waybill/outbox/internal/txn"
	"waybill/outbox/jobs"
	"waybill/outbox/query"
	"waybill/test"
	"waybill/test/testdb"
)

// These tests control the batches. Package outbox tests accepting through its API.

func TestMain(m *testing.M) { test.Main(testdb.Lending{M: m}) }

type testBundle struct {
	t       *testing.T
	db      *pgxpool.Pool
	service *Service
}

func setup(t *testing.T) *testBundle {
	t.Helper()
	db := testdb.New(t)
	inserter, err := jobs.NewInserter(db, zaptest.NewLogger(t))
	require.NoError(t, err)
	ctx := context.WithoutCancel(t.Context())
	service := New(ctx, Config{
		Txn: txn.Runner{DB: db, Patience: 2 * time.Second}, River: inserter, Target: time.Minute,
		Batch:   groupcommit.Config{MaxBatch: 256, Queue: 256, Flushers: 2},
		Metrics: NewMetrics(prometheus.NewRegistry()), Now: time.Now,
	})
	t.Cleanup(func() { require.NoError(t, service.Close(ctx)) })
	return &testBundle{t: t, db: db, service: service}
}

var lastOrder atomic.Int64

// submission returns an order with a key and a parcel of its own.
func submission() Submission {
	n := lastOrder.Add(1)
	key := fmt.Sprintf("label:%d:1:v1", n)
	return Submission{
		CallerID: "fulfilment", Key: key, Fingerprint: sha256.Sum256([]byte(key)), RequestID: "request", Carrier: "sim",
		Parcel: query.Parcel{OrderID: n, ParcelNo: 1, LabelVersion: 1},
	}
}

func items(t *testing.T, submissions ...Submission) (batch []order) {
	t.Helper()
	for _, s := range submissions {
		o, err := newOrder(s, time.Now())
		require.NoError(t, err)
		batch = append(batch, o)
	}
	return batch
}

func (b *testBundle) accept(s Submission) Answer {
	b.t.Helper()
	a, err := b.service.Accept(b.t.Context(), s)
	require.NoError(b.t, err)
	return a
}

func (b *testBundle) accepted() (Submission, uuid.UUID) {
	b.t.Helper()
	s := submission()
	a := b.accept(s)
	require.Equal(b.t, Accepted, a.Kind)
	return s, a.IntentID
}

func (b *testBundle) begin() pgx.Tx {
	b.t.Helper()
	tx, err := b.db.Begin(b.t.Context())
	require.NoError(b.t, err)
	return tx
}

func (b *testBundle) exec(sql string) {
	b.t.Helper()
	testdb.Exec(b.t, b.db, sql)
}

func (b *testBundle) count(sql string, args ...any) int {
	b.t.Helper()
	return testdb.Value[int](b.t, b.db, sql, args...)
}

// awaitLock returns once a session of the test's database waits for a lock.
func (b *testBundle) awaitLock() {
	b.t.Helper()
	require.Eventually(b.t, func() bool {
		return b.count(`SELECT count(*) FROM pg_stat_activity WHERE datname = current_database() AND wait_event_type = 'Lock'`) > 0
	}, 20*time.Second, time.Millisecond)
}

// Every row is so slow to insert that two batches with opposite orders meet halfway.
func TestParcelsAreLockedInOneOrder(t *testing.T) {
	t.Parallel()
	b := setup(t)
	b.exec(`
		CREATE FUNCTION slow() RETURNS trigger LANGUAGE plpgsql AS $$
		BEGIN PERFORM pg_sleep(0.3); RETURN NEW; END $$`)
	b.exec(`CREATE TRIGGER slow BEFORE INSERT ON label_intents FOR EACH ROW EXECUTE FUNCTION slow()`)
	one, other := submission(), submission()
	batches := make([][]order, 2)
	for i, parcels := range [][]query.Parcel{{one.Parcel, other.Parcel}, {other.Parcel, one.Parcel}} {
		for n, parcel := range parcels {
			s := submission()
			s.Key, s.Parcel = fmt.Sprintf("batch%d:%d", i, n), parcel
			batches[i] = append(batches[i], items(t, s)...)
		}
	}
	var wg sync.WaitGroup
	errs := make([]error, len(batches))
	for i, batch := range batches {
		tx := b.begin()
		wg.Go(func() {
			_, err := b.service.insert(t.Context(), tx, batch)
			errs[i] = errors.Join(err, tx.Rollback(t.Context()))
		})
	}
	wg.Wait()
	require.Equal(t, make([]error, 2), errs)
}

func TestAcceptBatch(t *testing.T) {
	t.Parallel()

	t.Run("AKeyTwiceInOneBatch", func(t *testing.T) {
		t.Parallel()
		b := setup(t)
		s := submission()
		another := s
		another.Fingerprint[0]++
		batch := items(t, s, s, another)
		answers, err := b.service.commit(t.Context(), batch)
		require.NoError(t, err)
		require.Equal(t, []Answer{
			{Kind: Accepted, IntentID: batch[0].intentID},
			{Kind: InProgress, IntentID: batch[0].intentID},
			{Kind: KeyReused, IntentID: batch[0].intentID},
		}, answers)
	})

	// The first is refused its parcel and gives the key back; the second may have it.
	t.Run("AKeyForTwoParcelsOfWhichOneIsTaken", func(t *testing.T) {
		t.Parallel()
		b := setup(t)
		taken, id := b.accepted()
		refused, free, innocent := submission(), submission(), submission()
		refused.Parcel, free.Key, innocent.CallerID = taken.Parcel, refused.Key, "returns"
		batch := items(t, refused, free, free, refused, innocent)
		answers, err := b.service.commit(t.Context(), batch)
		require.NoError(t, err)
		require.Equal(t, []Answer{
			{Kind: ParcelLabelled, IntentID: id},
			{Kind: Accepted, IntentID: batch[1].intentID},
			{Kind: InProgress, IntentID: batch[1].intentID},
			{Kind: ParcelLabelled, IntentID: id},
			{Kind: Accepted, IntentID: batch[4].intentID},
		}, answers)
		require.Equal(t, 3, b.count(`SELECT count(*) FROM idempotency_keys`))
		require.Equal(t, 3, b.count(`SELECT count(*) FROM river_job`))
	})

	// After a commit whose outcome is unknown, the batch runs again and recognises its own rows.
	t.Run("RunTwiceGivesTheSameAnswers", func(t *testing.T) {
		t.Parallel()
		b := setup(t)
		_, taken := b.accepted()
		repeat := submission()
		repeat.Parcel.OrderID = int64(b.count(`SELECT order_id FROM label_intents WHERE intent_id = $1`, taken))
		batch := items(t, submission(), repeat, submission())
		first, err := b.service.commit(t.Context(), batch)
		require.NoError(t, err)
		again, err := b.service.commit(t.Context(), batch)
		require.NoError(t, err)
		require.Equal(t, first, again)
		require.Equal(t, 3, b.count(`SELECT count(*) FROM river_job`))
	})
}

// The second of two equal submissions waits for the first, and gets a result whether that commits or rolls back.
func TestAcceptWaitsForTheWinner(t *testing.T) {
	t.Parallel()
	for _, commits := range []bool{true, false} {
		t.Run(map[bool]string{true: "Commits", false: "RollsBack"}[commits], func(t *testing.T) {
			t.Parallel()
			b := setup(t)
			s := submission()
			winner := items(t, s)[0]
			tx := b.begin()
			_, err := b.service.insert(t.Context(), tx, []order{winner})
			require.NoError(t, err)

			second := make(chan Answer, 1)
			go func() { second <- b.accept(s) }()
			b.awaitLock()
			if !commits {
				require.NoError(t, tx.Rollback(t.Context()))
				require.Equal(t, Accepted, (<-second).Kind)
			} else {
				require.NoError(t, tx.Commit(t.Context()))
				require.Equal(t, Answer{Kind: InProgress, IntentID: winner.intentID}, <-second)
			}
			require.Equal(t, 1, b.count(`SELECT count(*) FROM label_intents`))
			require.Equal(t, 1, b.count(`SELECT count(*) FROM river_job`))
		})
	}
}
