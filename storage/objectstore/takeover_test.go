package objectstore_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"waybill/storage/lineage"
	"waybill/storage/objectstore"
)

func (p *process) takeOver(d objectstore.Decision, replaces string) {
	p.t.Helper()
	changed, err := p.TakeOver(p.t.Context(), d, replaces)
	require.NoError(p.t, err)
	require.True(p.t, changed)
	require.Equal(p.t, objectstore.Owner, p.tick())
}

func (p *process) requireNoTakeOver(d objectstore.Decision, replaces, why string) {
	p.t.Helper()
	_, err := p.TakeOver(p.t.Context(), d, replaces)
	require.ErrorContains(p.t, err, why)
}

func TestTakeOverAfterARestore(t *testing.T) {
	t.Parallel()
	d := newDatabase(t)
	original := d.owner(first)
	id := original.buy()
	restored := d.clone().process(first)
	require.NoError(t, lineage.Raise(t.Context(), restored.pool, "a dump"))
	restored.requireNoTakeOver(forced, "", "recovery begin")

	restored.acknowledge()
	restored.pass(time.Hour)
	require.Equal(t, objectstore.Restored, restored.tick(), "although the marker is unchanged")
	restored.requireInert(id)
	restored.requireNoTakeOver(objectstore.Decision{Actor: "ada"}, "", "reason")

	restored.takeOver(operator, "")
	require.Equal(t, 1, restored.run(restored.files.DeleteObjects))
	require.Equal(t, 1, restored.run(restored.files.Move))
	changed, err := restored.TakeOver(t.Context(), operator, "")
	require.NoError(t, err)
	require.False(t, changed)
	require.Equal(t, 1, restored.count(`audit_log WHERE action = 'documents.take_over' AND actor = 'ada' AND reason = 'ticket 7'`))
	require.Equal(t, objectstore.OtherOwner, original.tick())
}

func TestTakeOverFromARunningDatabaseNeedsForce(t *testing.T) {
	t.Parallel()
	d := newDatabase(t)
	original := d.owner(first)
	staging := d.clone().process(first)
	staging.acknowledge()
	staging.meanwhile = func() { original.tick() }
	staging.requireNoTakeOver(operator, "", "another database is using")
	require.Equal(t, objectstore.Owner, original.tick())
	require.Zero(t, staging.count(`audit_log`))

	staging.takeOver(forced, "")
	require.Equal(t, 1, staging.count(`audit_log WHERE subject LIKE '%(forced)'`))
	require.Equal(t, objectstore.OtherOwner, original.tick())
}

func TestTakeOverFromOlderWorkersNeedsForce(t *testing.T) {
	t.Parallel()
	d := newDatabase(t)
	d.buyAsReleased(first)
	p := d.stranger().process(first)
	p.requireNoTakeOver(operator, "", "does not know")
	p.takeOver(forced, "")
}

func TestInterruptedTakeOverCanBeRepeated(t *testing.T) {
	t.Parallel()
	d := newDatabase(t)
	p := d.owner(first)
	d.acknowledge()
	d.buckets[first].onPut.Store(new(func(func() error) error { return errTimeout }))
	p.requireNoTakeOver(operator, "", "run the command again")
	require.Equal(t, objectstore.OtherOwner, p.tick())
	p.takeOver(operator, "")
	require.Empty(t, d.question())
}

func TestNewAddressOfTheSameBucket(t *testing.T) {
	t.Parallel()
	d := newDatabase(t)
	old := d.owner(first)
	id := old.buy()
	const renamed = "https://storage.test/bucket/first"
	d.buckets[renamed] = d.buckets[first]
	d.process(second).requireNoTakeOver(operator, first, "neither the same bucket nor a complete copy")

	p := d.process(renamed)
	p.meanwhile = func() { p.tick() }
	p.requireNoTakeOver(forced, "", "--replaces")
	p.takeOver(operator, first)
	delete(d.buckets, first)
	require.NoError(t, d.process(renamed).Verify(t.Context()))
	p.requireReadable(id)
	d.erase(id)
	require.Equal(t, 1, p.run(p.files.DeleteObjects))
	require.Empty(t, d.buckets[renamed].documents())
}
