package objectstore_test

import (
	"testing"
	"time"
	"uuid"

	"github.com/stretchr/testify/require"

	"waybill/storage/document"
	"waybill/storage/document/documenttest"
	"waybill/storage/lineage"
	"waybill/storage/objectstore"
	"waybill/test/testdb"
)

func TestErasureDeletesTheObjectsOfEveryRelease(t *testing.T) {
	t.Parallel()
	d := newDatabase(t)
	testdb.RefuseEarlyKeys(t, d.pool, "document_deletions", "row.retry_at")
	old, _ := d.buyAsReleased(first)
	p := d.owner(first)
	d.erase(old)
	d.erase(p.buy())
	require.Equal(t, 2, p.run(p.files.DeleteObjects))
	require.Empty(t, d.buckets[first].documents())
}

func TestFailedDeletionStaysQueued(t *testing.T) {
	t.Parallel()
	d := newDatabase(t)
	old, _ := d.buyAsReleased(first)
	p := d.owner(first)
	d.erase(old)
	d.erase(p.buy())
	d.buckets[first].Down.Store(true)
	_, err := p.files.DeleteObjects(t.Context())
	require.Error(t, err)
	require.Zero(t, d.count(`document_deletions WHERE not_found`))

	d.pass(time.Hour)
	require.NoError(t, p.Gauge(t.Context()))
	require.InDelta(t, 2, p.metric("document_deletions_queued"), 0)
	require.GreaterOrEqual(t, p.metric("oldest_document_deletion_seconds"), 3600.0)
	d.buckets[first].Down.Store(false)
	require.Equal(t, 2, p.run(p.files.DeleteObjects))
}

func TestObjectInAnUnknownStoreStaysQueued(t *testing.T) {
	t.Parallel()
	d := newDatabase(t)
	elsewhere, _ := d.buyAsReleased(second)
	gone, key := d.buyAsReleased(first)
	p := d.owner(first)
	require.NoError(t, d.buckets[first].Delete(t.Context(), key))
	d.erase(elsewhere)
	d.erase(gone)
	require.Zero(t, p.run(p.files.DeleteObjects))
	status, err := p.Status(t.Context())
	require.NoError(t, err)
	require.EqualValues(t, 2, status.NotFound)

	d.process(second).takeOver(operator, "")
	d.pass(time.Hour)
	require.Equal(t, 1, p.run(p.files.DeleteObjects))
	require.Empty(t, d.buckets[second].documents())

	d.erase(p.buy())
	n, err := p.DismissDeletions(t.Context(), operator)
	require.NoError(t, err)
	require.EqualValues(t, 1, n)
	require.Equal(t, 1, d.count(`document_deletions`))
	require.Equal(t, 1, d.count(`audit_log WHERE action = 'documents.dismiss_deletions'`))
}

func TestObjectsOfLostPurchasesOutlastARecovery(t *testing.T) {
	t.Parallel()
	d := newDatabase(t)
	p := d.owner(first)
	erased := p.buy()
	var lost []string
	for i := range 2 {
		lost = append(lost, objectstore.NewKey(time.Now().Add(-2*document.OrphanGrace), uuid.New()))
		require.NoError(t, d.buckets[first].Put(t.Context(), lost[i], []byte("x")))
	}
	d.exec(`INSERT INTO maintenance_cursors (orphans_after) VALUES ('')`)
	d.exec(`INSERT INTO document_deletions (object_key) VALUES ($1)`, lost[0]) // An earlier release queued it.
	d.exec(`INSERT INTO recoveries (lost_since, began_by, began_why) VALUES (now(), 'ada', 'restore')`)
	d.erase(erased)
	require.Zero(t, p.run(p.files.FindOrphans))
	require.Equal(t, 1, p.run(p.files.DeleteObjects))
	require.ElementsMatch(t, lost, d.buckets[first].documents())

	d.exec(`UPDATE recoveries SET ended_at = now(), ended_by = 'ada', ended_why = 'done'`)
	require.Equal(t, 2, p.run(p.files.FindOrphans))
	require.Equal(t, 2, p.run(p.files.DeleteObjects))
	require.Equal(t, []string{objectstore.MarkerKey}, d.buckets[first].Keys())
}

func TestOnlyTheOwnerLooksForOrphans(t *testing.T) {
	t.Parallel()
	d := newDatabase(t)
	d.owner(first)
	require.NoError(t, d.buckets[first].Put(t.Context(), objectstore.NewKey(time.Now().Add(-2*document.OrphanGrace), uuid.New()), []byte("x")))
	p := d.stranger().process(first)
	p.exec(`INSERT INTO maintenance_cursors (orphans_after) VALUES ('')`)
	require.Zero(t, p.run(p.files.FindOrphans))
	require.Zero(t, p.count(`document_deletions`))
}

func TestCustomStoreDeletesNothingWhileInQuestion(t *testing.T) {
	t.Parallel()
	d := newDatabase(t)
	objects := &documenttest.Memory{}
	p := &process{database: d, files: document.NewStore(d.pool, objects, time.Now)}
	d.erase(p.buy())
	require.NoError(t, lineage.Raise(t.Context(), d.pool, "a dump"))
	require.Zero(t, p.run(p.files.DeleteObjects))
	d.acknowledge()
	require.Equal(t, 1, p.run(p.files.DeleteObjects))
	require.Empty(t, objects.Keys())
}
