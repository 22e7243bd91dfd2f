package parcels

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"waybill/carrier"
	"waybill/order/records"
	"waybill/outbox/query"
	"waybill/test/testdb"
	"waybill/test/testfile"
)

func (w *warehouse) buy(p *parcel, pieces int) *version {
	v := &version{parcel: p, pieces: pieces}
	w.order(v)
	w.sell(v)
	return v
}

func TestAHoldPassesToAShipmentThatTakesInItsParcel(t *testing.T) {
	t.Parallel()
	w := newWarehouse(t, 0)
	first, second := w.buy(&parcel{order: "1", no: 1}, 1), w.buy(&parcel{order: "1", no: 2}, 1)
	w.hold(second, "operator")
	w.void(second, "caller")
	w.decideVoid(second, granted)
	together := w.buy(first.parcel, 2)
	w.poll()
	require.Equal(t, []string{"held"}, w.mirror[together.labelID].DoNotShip)
	require.Equal(t, together.labelID, w.mirror[second.labelID].ReplacedBy)

	w.release(together, "operator")
	next := w.buy(first.parcel, 2)
	w.poll()
	require.Equal(t, labelRead{Status: "active", Revision: 1}, w.mirror[next.labelID], "a released hold does not return")
}

func TestAStoppedParcelThatLeavesIsListedForSevenDays(t *testing.T) {
	t.Parallel()
	w := newWarehouse(t, 0)
	buy := func(order string) *version {
		w.parcels = append(w.parcels, &parcel{order: order, no: 1})
		v := w.buy(w.parcels[len(w.parcels)-1], 1)
		w.print(v)
		return v
	}
	voided, kept, pulled, replaced, reshipped, ordinary := buy("1"), buy("2"), buy("3"), buy("4"), buy("5"), buy("6")
	for v, result := range map[*version]carrier.VoidResult{voided: granted, kept: refused, pulled: granted} {
		w.stop(v)
		w.decideVoid(v, result)
	}
	w.pull(pulled)
	w.buy(replaced.parcel, 1)
	w.scan(reshipped)
	w.buy(reshipped.parcel, 1)
	for _, v := range []*version{voided, kept, pulled, replaced, ordinary} {
		w.scan(v)
	}
	requireLeft := func(want ...*version) {
		t.Helper()
		ids, err := w.records.Find(t.Context(), records.Filter{View: records.Left}, "", 10)
		require.NoError(t, err)
		require.ElementsMatch(t, intentIDs(want), ids)
	}
	requireLeft(voided, kept, pulled, replaced)
	testdb.Exec(t, w.db, `DELETE FROM order_views WHERE view = 'left'`) // Release 0.7.0 stored the views without this one.
	testdb.Exec(t, w.db, testfile.Migration(t, "0105_mark_stopped_parcels.sql"))
	requireLeft(voided, kept, pulled, replaced)
	w.acknowledge(kept)
	requireLeft(voided, pulled, replaced)

	// The days count from the scan, because a label may be used long after its void.
	testdb.Exec(t, w.db, `UPDATE labels SET void_requested_at = now() - interval '20 days', voided_at = now() - interval '20 days' WHERE void_state = 'voided'`)
	for v, hours := range map[*version]int{voided: 7*24 - 1, pulled: 7*24 + 1} {
		testdb.Exec(t, w.db, `UPDATE label_tracking SET scan_recorded_at = now() - make_interval(hours => $2) WHERE label_id = $1`, v.labelID, hours)
	}
	requireLeft(voided, replaced)
}

func TestPollingFindsALabelThatIsDatedInThePast(t *testing.T) {
	t.Parallel()
	w := newWarehouse(t, 0)
	v := w.buy(&parcel{order: "1", no: 1}, 1)
	testdb.Exec(t, w.db, `
		CREATE TABLE settled AS TABLE labels;
		UPDATE settled SET bought_at = bought_at - interval '3 days';
		DELETE FROM label_documents;
		DELETE FROM labels`)
	w.poll()
	testdb.Exec(t, w.db, `INSERT INTO labels TABLE settled; DROP TABLE settled`)
	w.poll()
	require.Contains(t, w.mirror, v.labelID)
}

func TestACursorKeepsItsPlaceWhenItsLabelChanges(t *testing.T) {
	t.Parallel()
	w := newWarehouse(t, 0)
	first, second := w.buy(&parcel{order: "1", no: 1}, 1), w.buy(&parcel{order: "1", no: 2}, 1)
	filter, page := query.LabelFilter{Order: "1", ChangedFrom: time.Unix(0, 0)}, query.Page{Limit: 1}
	for _, want := range []*version{first, second, first} {
		labels, _, err := w.box.Labels(t.Context(), callerID, filter, page)
		require.NoError(t, err)
		require.Equal(t, want.labelID, labels[0].ID)
		page.After = labels[0].ChangeID
		w.hold(first, "caller")
	}
	_, _, err := w.box.Labels(t.Context(), "other", filter, page)
	require.ErrorIs(t, err, query.ErrNoSuchPlace)
}
