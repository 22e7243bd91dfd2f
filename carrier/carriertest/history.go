package carriertest

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"waybill/carrier"
)

// trackedParcel buys a label. It skips the test if the adapter has no histories, or if the bench cannot add events.
func (b Bench) trackedParcel(t *testing.T) carrier.ParcelRef {
	t.Helper()
	if _, ok := b.Carrier.(carrier.HistoryTracker); !ok || b.Handover.Track == nil {
		t.Skip("the test needs a carrier.HistoryTracker and Handover.Track")
	}
	r := b.buy(t.Context(), b.purchase("1"))
	requireBought(t, r)
	return carrier.ParcelRef{LabelID: r.Label.ID, TrackingNo: r.Label.TrackingNo}
}

// history returns a parcel's history, and checks what must be true of every history.
func (b Bench) history(t *testing.T, parcel carrier.ParcelRef) carrier.History {
	t.Helper()
	histories, err := b.Carrier.(carrier.HistoryTracker).Histories(t.Context(), []carrier.ParcelRef{parcel})
	require.NoError(t, err)
	require.Len(t, histories, 1)
	h := histories[0]
	require.True(t, slices.IsSortedFunc(h.Events, func(a, b carrier.Event) int { return a.At.Compare(b.At) }), "events must be oldest first")
	for _, personal := range []string{b.Shipment.ShipTo.Name, b.Shipment.ShipTo.Street1} {
		require.NotContains(t, fmt.Sprint(h), personal)
	}
	require.Equal(t, []carrier.ScanState{h.Scan().State}, b.states(t, []carrier.ParcelRef{parcel}), "Track and Histories must agree")
	return h
}

func followsParcel(t *testing.T, b Bench) {
	parcel := b.trackedParcel(t)
	var added []carrier.EventKind
	for _, step := range []struct {
		kind   carrier.EventKind
		status carrier.DeliveryStatus
		scan   carrier.ScanState
	}{
		{carrier.EventLabelCreated, carrier.StatusPreTransit, carrier.NotScanned},
		{carrier.EventException, carrier.StatusException, carrier.ScanUnknown},
		{carrier.EventInTransit, carrier.StatusInTransit, carrier.Scanned},
		{carrier.EventOutForDelivery, carrier.StatusOutForDelivery, carrier.Scanned},
		{carrier.EventDeliveryFailed, carrier.StatusException, carrier.Scanned},
		{carrier.EventDelivered, carrier.StatusDelivered, carrier.Scanned},
		{carrier.EventException, carrier.StatusDelivered, carrier.Scanned},
		{carrier.EventReturned, carrier.StatusReturned, carrier.Scanned},
	} {
		if added = append(added, step.kind); step.kind != carrier.EventLabelCreated {
			b.Handover.Track(parcel.TrackingNo, step.kind)
		}
		h := b.history(t, parcel)
		var kinds []carrier.EventKind
		for _, e := range h.Events {
			kinds = append(kinds, e.Kind)
			require.NotZero(t, e.At, e)
			require.NotEmpty(t, e.Code, e)
		}
		require.Equal(t, added, kinds)
		require.Equal(t, step.status, h.Status(), added)
		require.Equal(t, step.scan, h.Scan().State, added)
	}
}

func ignoresEarlierParcel(t *testing.T, b Bench) {
	parcel := b.trackedParcel(t)
	b.Handover.Track(parcel.TrackingNo, carrier.EventInTransit)
	events := b.history(t, parcel).Events

	parcel.SoldAt, parcel.ShipDate = events[0].At, events[0].At.UTC().Format(time.DateOnly)
	require.Equal(t, events, b.history(t, parcel).Events)

	parcel.SoldAt = events[0].At.Add(200 * 24 * time.Hour)
	require.Zero(t, b.history(t, parcel))
}
