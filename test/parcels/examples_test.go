package parcels

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"waybill/outbox"
	"waybill/test/testdb"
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
	filter, page := outbox.LabelFilter{Order: "1", ChangedFrom: time.Unix(0, 0)}, outbox.Page{Limit: 1}
	for _, want := range []*version{first, second, first} {
		labels, _, err := w.box.Labels(t.Context(), callerID, filter, page)
		require.NoError(t, err)
		require.Equal(t, want.labelID, labels[0].ID)
		page.After = labels[0].ChangeID
		w.hold(first, "caller")
	}
	_, _, err := w.box.Labels(t.Context(), "other", filter, page)
	require.ErrorIs(t, err, outbox.ErrNoSuchPlace)
}
