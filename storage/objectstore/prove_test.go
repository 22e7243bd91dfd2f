package objectstore_test

import (
	"context"
	"testing"
	"time"
	"uuid"

	"github.com/stretchr/testify/require"

	"waybill/migrations"
	"waybill/storage/lineage"
	"waybill/storage/objectstore"
	"waybill/test/testdb"
)

func TestOwnerUploadsAndDeletes(t *testing.T) {
	t.Parallel()
	d := newDatabase(t)
	roles := migrations.Roles{API: testdb.Role(t, d.pool), Worker: testdb.Role(t, d.pool)}
	require.NoError(t, migrations.Grant(t.Context(), d.pool, roles))
	as := func(role string) *database {
		return &database{t: t, pool: testdb.Pool(t, testdb.As(d.url, role)), buckets: d.buckets}
	}
	worker, api := as(roles.Worker).owner(first), as(roles.API).process(first)
	id := d.owner(first).buy()
	keys := d.buckets[first].documents()
	require.Len(t, keys, 1)
	listed, err := worker.List(t.Context(), "", 10)
	require.NoError(t, err)
	require.Equal(t, keys, listed)
	require.InDelta(t, 1, worker.metric("document_store_owned"), 0)

	require.NoError(t, api.Verify(t.Context()))
	api.requireReadable(id)
	api.erase(id)
	require.Equal(t, 1, worker.run(worker.files.DeleteObjects))
	require.Empty(t, d.buckets[first].documents())
	require.Zero(t, d.count(`document_deletions`))
	require.Equal(t, []any{keys[0]}, worker.logs.FilterMessage("deleted objects").All()[0].ContextMap()["keys"])
}

func TestCopyThatFellBehindRaisesTheQuestion(t *testing.T) {
	t.Parallel()
	d := newDatabase(t)
	original := d.owner(first)
	id := original.buy()
	staging := d.clone().process(first)
	require.Equal(t, objectstore.Owner, original.tick())

	require.Equal(t, objectstore.InQuestion, staging.tick())
	require.Contains(t, staging.question(), "s3.test/bucket/first")
	staging.requireInert(id)
	require.Zero(t, staging.metric("document_store_owned"))
	require.Equal(t, objectstore.Owner, original.tick())
	require.Empty(t, d.question())
}

func TestFreshCopyCannotWinTheRace(t *testing.T) {
	t.Parallel()
	d := newDatabase(t)
	original := d.owner(first)
	id := original.buy()
	staging := d.clone().process(first)

	require.Equal(t, objectstore.Unchecked, staging.state(), "the copied result of the last check does not count")
	require.Equal(t, objectstore.Watching, staging.tick())
	staging.requireInert(id)
	require.Equal(t, objectstore.Owner, original.tick())
	staging.pass(time.Minute)
	require.Equal(t, objectstore.InQuestion, staging.tick())
}

func TestCopyTakenDuringAWrite(t *testing.T) {
	t.Parallel()
	d := newDatabase(t)
	original := d.owner(first)
	id := original.buy()
	var staging *process
	d.buckets[first].onPut.Store(new(func(write func() error) error {
		staging = d.clone().process(first)
		return write()
	}))
	original.tick()
	staging.pass(time.Minute)
	require.Equal(t, objectstore.Watching, staging.tick())
	staging.requireInert(id)
	original.tick()
	require.Equal(t, objectstore.InQuestion, staging.tick())
}

func TestRestartedServerWatchesAndResumes(t *testing.T) {
	t.Parallel()
	d := newDatabase(t)
	p := d.owner(first)
	d.exec(`UPDATE document_stores SET server = 'before the restart'`)
	require.Equal(t, objectstore.Watching, p.tick())
	p.buy()

	d.buckets[first].Down.Store(true)
	d.pass(time.Minute)
	require.Error(t, p.Maintain(t.Context()))
	require.Equal(t, objectstore.Unreachable, p.state())
	d.buckets[first].Down.Store(false)
	require.Equal(t, objectstore.Watching, p.tick(), "an outage does not count as watching")

	require.NoError(t, p.AwaitOwned(t.Context()))
	require.Equal(t, 1, p.run(p.files.Move))
	require.Len(t, d.buckets[first].documents(), 1)
}

// The copy is the owner now, so the original is what has lost commits.
func TestOriginalThatReturnsAfterItsCopyStops(t *testing.T) {
	t.Parallel()
	d := newDatabase(t)
	original := d.owner(first)
	id := original.buy()
	require.NoError(t, d.clone().process(first).AwaitOwned(t.Context()))
	d.erase(id)
	require.Zero(t, original.run(original.files.DeleteObjects), "each batch needs a new proof")
	require.NotEmpty(t, d.question())
}

func TestInterruptedWrite(t *testing.T) {
	t.Parallel()
	for _, when := range []string{"Claim", "Advance"} {
		for _, arrives := range []string{"Never", "AtOnce", "AfterTheNextWrite", "AfterTwoWrites"} {
			t.Run(when+arrives, func(t *testing.T) {
				t.Parallel()
				d := newDatabase(t)
				p := d.process(first)
				if when == "Advance" {
					p.tick()
				}
				var late func() error
				d.buckets[first].onPut.Store(new(func(write func() error) error {
					late = write
					return errTimeout
				}))
				d.pass(time.Minute)
				require.ErrorIs(t, p.Maintain(t.Context()), errTimeout)
				for _, moment := range []string{"AtOnce", "AfterTheNextWrite", "AfterTwoWrites"} {
					if moment == arrives {
						require.NoError(t, late())
					}
					p.tick()
				}
				require.NoError(t, p.AwaitOwned(t.Context()))
				require.Empty(t, d.question())
			})
		}
	}
}

func TestPausedWorkerDoesNotAccuseItsOwnDatabase(t *testing.T) {
	t.Parallel()
	d := newDatabase(t)
	paused, other := d.owner(first), d.owner(first)
	d.buckets[first].onGet.Store(new(func() {
		d.pass(time.Minute)
		other.tick()
		other.tick()
	}))
	require.Equal(t, objectstore.Owner, paused.tick())
	require.Empty(t, d.question())
}

func TestStoppingWorkerLeavesTheStoreToTheOthers(t *testing.T) {
	t.Parallel()
	d := newDatabase(t)
	p := d.owner(first)
	ctx, stop := context.WithCancel(t.Context())
	defer stop()
	d.buckets[first].onGet.Store(new(func() { stop() }))
	d.pass(6 * time.Second)
	require.ErrorIs(t, p.Maintain(ctx), context.Canceled)
	require.Equal(t, objectstore.Owner, p.state())
	require.Zero(t, d.count(`document_stores WHERE lease IS NOT NULL`))
}

func TestConcurrentWorkers(t *testing.T) {
	t.Parallel()
	d := newDatabase(t)
	require.NoError(t, together(4, func() error {
		p := d.process(first)
		for range 10 {
			if _, err := d.pool.Exec(t.Context(), `UPDATE document_stores SET checked_at = 'epoch'`); err != nil {
				return err
			}
			if err := p.Maintain(t.Context()); err != nil {
				return err
			}
		}
		return nil
	}))
	d.owner(first)
	require.Equal(t, 1, d.count(`document_stores WHERE generation > 2`))
	require.Empty(t, d.question())
}

func TestLineageInQuestionStopsTheOwner(t *testing.T) {
	t.Parallel()
	d := newDatabase(t)
	p := d.owner(first)
	id := p.buy()
	require.NoError(t, lineage.Raise(t.Context(), d.pool, "a dump"))
	require.Equal(t, objectstore.InQuestion, p.tick())
	p.requireInert(id)
}

func TestAnotherInstallationIsOnlyReported(t *testing.T) {
	t.Parallel()
	d := newDatabase(t)
	d.owner(first)
	other := d.stranger()
	p := other.process(first)
	require.Equal(t, objectstore.OtherOwner, p.state())
	require.Equal(t, objectstore.OtherOwner, p.tick())
	p.buy()
	require.Empty(t, d.buckets[first].documents())
	require.ErrorIs(t, p.AwaitOwned(t.Context()), objectstore.ErrNotOwner)
	require.Empty(t, other.question())
}

func TestDeletedOrDamagedMarkerNeedsATakeOver(t *testing.T) {
	t.Parallel()
	d := newDatabase(t)
	p := d.owner(first)
	require.NoError(t, d.buckets[first].Delete(t.Context(), objectstore.MarkerKey))
	require.Equal(t, objectstore.MarkerMissing, p.tick())
	require.NoError(t, d.buckets[first].Put(t.Context(), objectstore.MarkerKey, []byte("{")))
	require.Equal(t, objectstore.OtherOwner, p.tick())
	p.takeOver(operator, "")
}

func TestFirstClaim(t *testing.T) {
	t.Parallel()
	orphans := func(d *database, n int, age time.Duration) {
		for range n {
			key := objectstore.NewKey(time.Now().Add(-age), uuid.NewV7())
			require.NoError(d.t, d.buckets[first].Put(d.t.Context(), key, []byte("x")))
		}
	}
	for name, tt := range map[string]struct {
		prepare func(*database)
		want    objectstore.State
	}{
		"Upgrade":        {func(d *database) { d.buyAsReleased(first) }, objectstore.Owner},
		"AfterACrash":    {func(d *database) { orphans(d, 2, time.Hour); d.buyAsReleased(first) }, objectstore.Owner},
		"UploadInFlight": {func(d *database) { d.buyAsReleased(first); orphans(d, 5, 0) }, objectstore.Owner},
		"EmptyDatabase":  {func(d *database) { orphans(d, 1, 1000*time.Hour) }, objectstore.Shared},
		"StaleCopy":      {func(d *database) { d.buyAsReleased(first); orphans(d, 1, 5*time.Minute) }, objectstore.Shared},
		"CopyInUse":      {func(d *database) { orphans(d, 5, 5*time.Hour); d.buyAsReleased(first) }, objectstore.Shared},
		"ChangedStore":   {func(d *database) { d.buyAsReleased(second) }, objectstore.WrongPlace},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			d := newDatabase(t)
			tt.prepare(d)
			require.Equal(t, tt.want, d.process(first).tick())
			_, err := d.buckets[first].Get(t.Context(), objectstore.MarkerKey)
			require.Equal(t, tt.want == objectstore.Owner, err == nil)
		})
	}
}
