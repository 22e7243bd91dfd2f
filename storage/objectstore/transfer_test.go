package objectstore_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"waybill/storage/document"
	"waybill/storage/objectstore"
)

func (p *process) transfer() (moved int, missing int64) {
	p.t.Helper()
	missing, err := p.Transfer(p.t.Context(), 0, func(n int) { moved += n })
	require.NoError(p.t, err)
	return moved, missing
}

func TestChangedStoreKeepsDownloadsAndErasure(t *testing.T) {
	t.Parallel()
	for name, url := range map[string]string{"Changed": second, "Removed": ""} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			d := newDatabase(t)
			old, _ := d.buyAsReleased(first)
			recent := d.owner(first).buy()
			p := d.process(url)
			require.NoError(t, p.Verify(t.Context()))
			p.tick()
			p.requireReadable(old, recent, p.buy())
			require.Len(t, d.buckets[first].documents(), 2)
			d.erase(old)
			d.erase(recent)
			require.Equal(t, 2, p.run(p.files.DeleteObjects))
			require.Empty(t, d.buckets[first].documents())
		})
	}
}

func TestVerify(t *testing.T) {
	t.Parallel()
	d := newDatabase(t)
	verify := func(url string) error { return d.process(url).Verify(t.Context()) }
	require.NoError(t, verify(""))
	d.buyAsReleased(first)
	require.ErrorContains(t, verify(""), "WAYBILL_DOCUMENT_STORE is not set")
	require.ErrorContains(t, verify(second), "not in s3.test/bucket/second")
	require.NoError(t, verify(first))
	d.buckets[first].Down.Store(true)
	require.NoError(t, verify(first), "a program starts during an outage")
	d.buckets[first].Down.Store(false)

	withoutDocuments := d.clone().process("")
	require.NoError(t, withoutDocuments.Forget(t.Context(), forced, first))
	require.NoError(t, withoutDocuments.Verify(t.Context()))

	d.owner(first)
	delete(d.buckets, first)
	require.ErrorContains(t, verify(second), "s3.test/bucket/first: no credentials")
	require.NoError(t, d.process(second).Forget(t.Context(), forced, first))
	require.NoError(t, verify(second))
}

func TestTransferAndForget(t *testing.T) {
	t.Parallel()
	for name, url := range map[string]string{"ToABucket": second, "ToPostgres": ""} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			d := newDatabase(t)
			old, _ := d.buyAsReleased(first)
			before := d.owner(first)
			recent, _ := before.buy(), before.buy()
			require.NoError(t, d.buckets[first].Delete(t.Context(), d.buckets[first].documents()[2]))
			d.exec(`INSERT INTO label_forms (label_id, file_no, kind, format, content) VALUES ($1, 1, 'cn22', 'pdf', 'form')`, old)
			require.Equal(t, 1, before.run(before.files.Move))
			require.ErrorContains(t, before.Forget(t.Context(), forced, first), "is the configured store")

			p := d.process(url)
			p.tick()
			require.ErrorContains(t, p.Forget(t.Context(), operator, first), "still has documents")
			for _, want := range []int{3, 0} {
				moved, missing := p.transfer()
				require.Equal(t, want, moved)
				require.EqualValues(t, 1, missing)
			}
			require.ErrorContains(t, p.Forget(t.Context(), operator, first), "objects to delete")
			require.Equal(t, 3, p.run(p.files.DeleteObjects))
			require.Empty(t, d.buckets[first].documents())
			require.NoError(t, p.Forget(t.Context(), operator, first))
			require.ErrorContains(t, p.Forget(t.Context(), operator, first), "not in use")

			d.buckets[first].Down.Store(true)
			p.tick()
			p.requireReadable(old, recent)
			form, err := p.files.Load(t.Context(), old, 1)
			require.NoError(t, err)
			require.Equal(t, "form", string(form.Content))

			d.buckets[first].Down.Store(false)
			d.owner(first)
		})
	}
}

func TestTransferNeedsOwnershipOfTheDestination(t *testing.T) {
	t.Parallel()
	d := newDatabase(t)
	d.owner(first).buy()
	d.stranger().owner(second)
	_, err := d.process(second).Transfer(t.Context(), 0, func(int) {})
	require.ErrorIs(t, err, objectstore.ErrNotOwner)
	require.Empty(t, d.buckets[second].documents())
}

func TestCopyMovesToItsOwnStoreWithoutDeleting(t *testing.T) {
	t.Parallel()
	d := newDatabase(t)
	original := d.owner(first)
	id := original.buy()
	staging := d.clone()
	staging.acknowledge()
	p := staging.owner(second)
	moved, _ := p.transfer()
	require.Equal(t, 1, moved)
	require.Zero(t, p.run(p.files.DeleteObjects))
	require.NoError(t, p.Forget(t.Context(), forced, first))
	require.NoError(t, p.Gauge(t.Context()))
	require.Zero(t, p.metric("document_deletions_queued"))
	p.requireReadable(id)
	original.requireReadable(id)
}

func TestMissingObject(t *testing.T) {
	t.Parallel()
	d := newDatabase(t)
	p := d.owner(first)
	id := p.buy()
	key := d.buckets[first].documents()[0]
	load := func() error {
		_, err := p.files.Load(t.Context(), id, 0)
		require.ErrorIs(t, err, document.ErrStorage)
		return err
	}
	d.buckets[first].Down.Store(true)
	require.NotErrorIs(t, load(), document.ErrMissing)
	d.buckets[first].Down.Store(false)
	require.NoError(t, d.buckets[first].Put(t.Context(), key, []byte("damaged")))
	require.ErrorIs(t, load(), document.ErrMissing)
	require.NoError(t, d.buckets[first].Delete(t.Context(), key))
	require.ErrorIs(t, load(), document.ErrMissing)
	require.InDelta(t, 2, p.metric("documents_missing_total"), 0)
}

func TestTransferKeepsOldObjectsForBackups(t *testing.T) {
	t.Parallel()
	for name, url := range map[string]string{"ToABucket": second, "ToPostgres": ""} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			d := newDatabase(t)
			erased, _ := d.buyAsReleased(first)
			kept := d.owner(first).buy()
			backup := d.clone().process(url)
			p := d.process(url)
			p.tick()
			for _, keep := range []time.Duration{48 * time.Hour, time.Hour} { // A repeat does not shorten the period.
				_, err := p.Transfer(t.Context(), keep, func(int) {})
				require.NoError(t, err)
			}
			d.pass(24 * time.Hour)
			require.Zero(t, p.run(p.files.DeleteObjects))
			backup.requireReadable(erased, kept)
			require.NoError(t, p.Gauge(t.Context()))
			require.Zero(t, p.metric("document_deletions_queued"))
			require.ErrorContains(t, p.Forget(t.Context(), operator, first), "for earlier backups")

			d.erase(erased)
			p.run(p.files.DeleteObjects)
			require.Len(t, d.buckets[first].documents(), 1, "an erasure does not wait")

			p.transfer()
			require.Equal(t, 1, p.run(p.files.DeleteObjects))
			require.Empty(t, d.buckets[first].documents())
			p.requireReadable(kept)
		})
	}
}
