package tracking

import (
	"encoding/json/v2"
	"maps"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"waybill/carrier"
	"waybill/test/testfile"
)

func TestStatusOfPieces(t *testing.T) {
	t.Parallel()
	const created, moving, out, delivered, returned, failed, other = carrier.EventLabelCreated, carrier.EventInTransit,
		carrier.EventOutForDelivery, carrier.EventDelivered, carrier.EventReturned, carrier.EventDeliveryFailed, carrier.EventOther
	for pieces, want := range map[[2]carrier.EventKind]carrier.DeliveryStatus{
		{other, other}: "unknown", {other, created}: "pre_transit", {created, moving}: "in_transit", {delivered, other}: "in_transit",
		{out, moving}: "in_transit", {out, delivered}: "out_for_delivery", {failed, delivered}: "exception", {returned, out}: "exception",
		{returned, delivered}: "returned", {delivered, delivered}: "delivered",
	} {
		all := histories{{Events: []carrier.Event{{Kind: pieces[0]}}}, {Events: []carrier.Event{{Kind: pieces[1]}}}}
		require.Equal(t, want, all.status(), pieces)
	}
}

func TestMerge(t *testing.T) {
	t.Parallel()
	at := func(hour int, kind carrier.EventKind) carrier.Event {
		return carrier.Event{Kind: kind, Code: "X", At: time.Date(2027, 3, 1, hour, 0, 0, 0, time.UTC)}
	}
	created, moved := at(1, carrier.EventLabelCreated), at(2, carrier.EventInTransit)
	of := func(events ...carrier.Event) carrier.History { return carrier.History{Events: events} }

	require.Equal(t, of(created, moved), merge(of(created, moved), of(created, moved)), "a repeat changes nothing")
	require.Equal(t, of(created, moved), merge(of(created, moved), of(created)), "a scan is never forgotten")
	require.Equal(t, of(moved), merge(of(at(2, carrier.EventOther)), of(moved)), "a code that has become known replaces its entry")
	require.Equal(t, carrier.ScanUnknown, merge(of(created), of()).Scan().State, "an old response is no evidence")

	var long carrier.History
	for hour := range 2 * carrier.MaxEvents {
		long = merge(long, of(at(hour, carrier.EventInTransit)))
	}
	require.Len(t, long.Events, carrier.MaxEvents)
	require.Equal(t, []carrier.Event{at(0, carrier.EventInTransit), at(2*carrier.MaxEvents-1, carrier.EventInTransit)}, []carrier.Event{long.Events[0], long.Events[carrier.MaxEvents-1]})
}

func TestDeliveryRequestsGrowThroughTheDay(t *testing.T) {
	t.Parallel()
	s := Settings{DailyRequests: 3000, Delivery: true}
	for hour, want := range map[int]int{0: 100, 11: 1200, 23: 2400} {
		require.Equal(t, want, s.deliveryRequests(time.Date(2027, 3, 1, hour, 30, 0, 0, time.UTC)))
	}
}

func TestErasedFieldsAreTheSameInSQL(t *testing.T) {
	t.Parallel()
	fields := func(e carrier.Event) map[string]any {
		text, err := json.Marshal(e)
		require.NoError(t, err)
		var decoded map[string]any
		require.NoError(t, json.Unmarshal(text, &decoded))
		return decoded
	}
	event := carrier.Event{Kind: carrier.EventOther, At: time.Unix(1, 0), Local: true, Code: "X", Description: "At the door", Location: "Reno"}
	all := histories{{Events: []carrier.Event{event}}}
	all.erase()
	removed, kept := "event", fields(all[0].Events[0])
	for _, name := range slices.Sorted(maps.Keys(fields(event))) {
		if kept[name] == nil {
			removed += " - '" + name + "'"
		}
	}
	require.Contains(t, testfile.Schema(t), "jsonb_agg("+removed+" ORDER BY")
}
