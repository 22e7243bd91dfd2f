package carrierhttp

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"waybill/carrier"
)

var (
	soldAt     = time.Date(2027, time.March, 10, 12, 0, 0, 0, time.UTC)
	monthsBack = soldAt.AddDate(0, 0, -197)
)

// eventsFrom returns events of the listed kinds, an hour apart.
func eventsFrom(start time.Time, kinds string) (events []carrier.Event) {
	for i, kind := range strings.Fields(kinds) {
		events = append(events, carrier.Event{Kind: carrier.EventKind(kind), At: start.Add(time.Duration(i) * time.Hour)})
	}
	return events
}

func kindsOf(h carrier.History) string {
	var kinds []string
	for _, e := range h.Events {
		kinds = append(kinds, string(e.Kind))
	}
	return strings.Join(kinds, " ")
}

func historyFrom(results ...TrackingResult) carrier.History {
	return Histories([]carrier.ParcelRef{{SoldAt: soldAt}}, func(carrier.ParcelRef) []TrackingResult { return results })[0]
}

func TestSummaryIsAddedOnlyIfItSaysMore(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct {
		events     string
		summary    carrier.EventKind
		added      bool
		incomplete bool
	}{
		{"", "", false, false},
		{"", carrier.EventLabelCreated, false, false},
		{"other", carrier.EventLabelCreated, false, false},
		{"", carrier.EventLabelVoided, true, false},
		{"label_voided", carrier.EventLabelVoided, false, false},
		{"label_created", carrier.EventOther, false, true},
		{"in_transit", carrier.EventOther, false, false},
		{"label_created", carrier.EventAcceptancePending, false, true},
		{"label_created acceptance_pending", carrier.EventAcceptancePending, false, false},
		{"in_transit", carrier.EventAcceptancePending, false, false},
		{"label_created", carrier.EventInTransit, true, false},
		{"label_created acceptance_pending", carrier.EventInTransit, false, false},
		{"out_for_delivery", carrier.EventInTransit, false, false},
		{"in_transit exception", carrier.EventInTransit, false, false},
		{"in_transit exception other", carrier.EventInTransit, true, false},
		{"delivered other", carrier.EventInTransit, false, false},
		{"label_created", carrier.EventException, true, false},
		{"exception", carrier.EventDeliveryFailed, true, false},
		{"in_transit", carrier.EventDelivered, true, false},
		{"delivered", carrier.EventDelivered, false, false},
		{"delivered", carrier.EventException, false, false},
		{"returned", carrier.EventDelivered, false, false},
	} {
		h, want := historyFrom(TrackingResult{Events: eventsFrom(soldAt, tt.events), Summary: carrier.Event{Kind: tt.summary}}), tt.events
		if tt.added {
			want = strings.TrimSpace(want + " " + string(tt.summary))
		}
		require.Equal(t, want, kindsOf(h), "%+v", tt)
		require.Equal(t, tt.incomplete, h.Incomplete, "%+v", tt)
	}
}

func TestSummaryHasTheTimeOfTheLatestEvent(t *testing.T) {
	t.Parallel()
	summary := carrier.Event{Kind: carrier.EventDelivered, At: soldAt.AddDate(0, 0, 3)}
	require.Equal(t, []carrier.Event{summary}, historyFrom(TrackingResult{Summary: summary}).Events)

	h := historyFrom(TrackingResult{Summary: summary, Events: []carrier.Event{{Kind: carrier.EventInTransit, At: soldAt, Local: true}}})
	require.Equal(t, carrier.Event{Kind: carrier.EventDelivered, At: soldAt, Local: true}, h.Events[1])
}

func TestAnEarlierParcelsResultIsDroppedWhole(t *testing.T) {
	t.Parallel()
	current := TrackingResult{Events: eventsFrom(soldAt, "label_created")}
	for _, earlier := range []TrackingResult{
		{Events: append(eventsFrom(monthsBack, "in_transit"), carrier.Event{Kind: carrier.EventDelivered}), Incomplete: true, Expected: "2027-03-12"},
		{Events: eventsFrom(monthsBack, "label_created"), Summary: carrier.Event{Kind: carrier.EventDelivered}},
		{Summary: carrier.Event{Kind: carrier.EventDelivered, At: monthsBack}},
	} {
		require.Zero(t, historyFrom(earlier))
		require.Equal(t, carrier.History{Events: current.Events}, historyFrom(current, earlier))
	}
}

// The summary of such a result may describe either parcel.
func TestAResultThatMixesTwoParcels(t *testing.T) {
	t.Parallel()
	mixed := func(current string, summary carrier.EventKind) carrier.History {
		events := append(eventsFrom(monthsBack, "in_transit delivered"), eventsFrom(soldAt, current)...)
		h := historyFrom(TrackingResult{Events: events, Summary: carrier.Event{Kind: summary}})
		require.Equal(t, current, kindsOf(h), summary)
		return h
	}
	for _, summary := range []carrier.EventKind{"", carrier.EventLabelCreated} {
		require.Equal(t, carrier.NotScanned, mixed("label_created", summary).Scan().State, summary)
	}
	for _, summary := range []carrier.EventKind{
		carrier.EventOther, carrier.EventAcceptancePending, carrier.EventInTransit, carrier.EventException, carrier.EventDelivered,
	} {
		require.Equal(t, carrier.ScanUnknown, mixed("label_created", summary).Scan().State, summary)
		require.False(t, mixed("label_created in_transit", summary).Incomplete, summary)
	}
}

func TestResultsAreMergedInOrderOfTime(t *testing.T) {
	t.Parallel()
	h := historyFrom(
		TrackingResult{Events: eventsFrom(soldAt.Add(time.Minute), "in_transit delivered"), Expected: "2027-03-13T00:00:00+14:00"},
		TrackingResult{Events: append(eventsFrom(soldAt, "label_created out_for_delivery"), eventsFrom(soldAt, "acceptance_pending")...), Expected: "2027-03-12"},
		TrackingResult{Incomplete: true, Expected: "soon"},
	)
	require.Equal(t, "label_created acceptance_pending in_transit out_for_delivery delivered", kindsOf(h))
	require.Equal(t, "2027-03-13", h.ExpectedOn)
	require.True(t, h.Incomplete)
}

func TestUnknownCodesAreKeptAndEmptyEntriesAreNot(t *testing.T) {
	t.Parallel()
	require.Equal(t, carrier.History{Events: []carrier.Event{{Kind: carrier.EventOther, Code: "ZZ"}}},
		historyFrom(TrackingResult{Events: []carrier.Event{{Code: "ZZ"}}}))

	events := eventsFrom(soldAt, "label_created")
	require.Equal(t, carrier.History{Events: events, Incomplete: true}, historyFrom(TrackingResult{Events: append([]carrier.Event{{}}, events...)}))
}

func TestALongHistoryKeepsItsStartAndItsEnd(t *testing.T) {
	t.Parallel()
	h := historyFrom(TrackingResult{Events: eventsFrom(soldAt, "in_transit "+strings.Repeat("other ", 2*carrier.MaxEvents)+"delivered")})
	require.Len(t, h.Events, carrier.MaxEvents)
	require.True(t, h.Incomplete)
	require.Equal(t, carrier.Scan{State: carrier.Scanned, At: soldAt}, h.Scan())
	require.Equal(t, carrier.StatusDelivered, h.Status())
}

func TestSummariesAreScrubbedToo(t *testing.T) {
	t.Parallel()
	h := historyFrom(TrackingResult{Summary: carrier.Event{Kind: carrier.EventDelivered, Description: "Handed to Ada Fable"}, Signers: []string{"ADA FABLE"}})
	require.Equal(t, "Handed to [name]", h.Events[0].Description)
}

func TestScansFollowTheOrderOfTheParcels(t *testing.T) {
	t.Parallel()
	parcels := []carrier.ParcelRef{{TrackingNo: "in_transit"}, {}, {TrackingNo: "label_created"}}
	scans, err := Scans(Histories(parcels, func(p carrier.ParcelRef) []TrackingResult {
		return []TrackingResult{{Events: eventsFrom(soldAt, p.TrackingNo)}}
	}), nil)
	require.NoError(t, err)
	require.Equal(t, []carrier.Scan{{State: carrier.Scanned, At: soldAt}, {State: carrier.ScanUnknown}, {State: carrier.NotScanned}}, scans)

	_, err = Scans(nil, ErrUnreadableTracking)
	require.ErrorIs(t, err, ErrUnreadableTracking)
}
