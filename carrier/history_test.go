package carrier_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"waybill/carrier"
)

var soldAt = time.Date(2027, time.March, 10, 12, 0, 0, 0, time.UTC)

// historyOf returns events of the listed kinds, an hour apart.
func historyOf(kinds string) (h carrier.History) {
	for i, kind := range strings.Fields(kinds) {
		h.Events = append(h.Events, carrier.Event{Kind: carrier.EventKind(kind), At: soldAt.Add(time.Duration(i) * time.Hour)})
	}
	return h
}

func TestHistoryStatusAndScan(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct {
		kinds  string
		status carrier.DeliveryStatus
		scan   carrier.ScanState
	}{
		{"", carrier.StatusUnknown, carrier.ScanUnknown},
		{"other", carrier.StatusUnknown, carrier.ScanUnknown},
		{"label_created", carrier.StatusPreTransit, carrier.NotScanned},
		{"label_created label_voided", carrier.StatusPreTransit, carrier.NotScanned},
		{"label_created acceptance_pending", carrier.StatusPreTransit, carrier.NotScanned},
		{"label_created other", carrier.StatusPreTransit, carrier.ScanUnknown},
		{"other label_created", carrier.StatusPreTransit, carrier.ScanUnknown},
		{"label_created kind_of_a_later_release", carrier.StatusPreTransit, carrier.ScanUnknown},
		{"label_created exception", carrier.StatusException, carrier.ScanUnknown},
		{"in_transit label_created", carrier.StatusInTransit, carrier.Scanned},
		{"in_transit label_voided", carrier.StatusInTransit, carrier.Scanned},
		{"other in_transit other", carrier.StatusInTransit, carrier.Scanned},
		{"in_transit exception", carrier.StatusException, carrier.Scanned},
		{"exception in_transit", carrier.StatusInTransit, carrier.Scanned},
		{"out_for_delivery", carrier.StatusOutForDelivery, carrier.Scanned},
		{"out_for_delivery in_transit", carrier.StatusInTransit, carrier.Scanned},
		{"delivery_failed", carrier.StatusException, carrier.Scanned},
		{"delivery_failed out_for_delivery", carrier.StatusOutForDelivery, carrier.Scanned},
		{"delivered", carrier.StatusDelivered, carrier.Scanned},
		{"delivered exception in_transit", carrier.StatusDelivered, carrier.Scanned},
		{"returned", carrier.StatusReturned, carrier.Scanned},
		{"delivered returned", carrier.StatusReturned, carrier.Scanned},
		{"returned in_transit out_for_delivery delivered", carrier.StatusReturned, carrier.Scanned},
	} {
		h := historyOf(tt.kinds)
		require.Equal(t, tt.status, h.Status(), tt.kinds)
		require.Equal(t, tt.scan, h.Scan().State, tt.kinds)

		h.Incomplete = true
		require.Equal(t, tt.status, h.Status(), tt.kinds)
		require.NotEqual(t, carrier.NotScanned, h.Scan().State, "an incomplete history cannot prove that a label is unused: %s", tt.kinds)
		require.Equal(t, tt.scan == carrier.Scanned, h.Scan().State == carrier.Scanned, tt.kinds)
	}
}

func TestScanTimeIsTheFirstPhysicalEventWithAZone(t *testing.T) {
	t.Parallel()
	h := historyOf("label_created exception in_transit in_transit in_transit delivered")
	h.Events[2].At, h.Events[3].Local = time.Time{}, true
	h.Events[4].At = h.Events[4].At.In(time.FixedZone("", -5*60*60))
	require.Equal(t, carrier.Scan{State: carrier.Scanned, At: soldAt.Add(4 * time.Hour)}, h.Scan())

	h.Events = h.Events[:4]
	require.Equal(t, carrier.Scan{State: carrier.Scanned}, h.Scan())
}

func TestSinceDropsAnEarlierParcel(t *testing.T) {
	t.Parallel()
	limit := soldAt.Add(-48 * time.Hour)
	events := []carrier.Event{
		{Kind: carrier.EventDelivered, At: soldAt.AddDate(0, 0, -197)},
		{Kind: carrier.EventInTransit, At: limit.Add(-time.Second)},
		{Kind: carrier.EventOther},
		{Kind: carrier.EventInTransit, At: limit, Local: true},
		{Kind: carrier.EventLabelCreated, At: soldAt},
	}
	h := carrier.History{Events: slices.Clone(events), Incomplete: true, ExpectedOn: "2027-03-07"}
	require.Equal(t, carrier.History{Events: events[2:], Incomplete: true}, h.Since(soldAt))
	require.Equal(t, events, h.Events, "the receiver is unchanged")
	require.Equal(t, h, h.Since(time.Time{}))

	h.ExpectedOn = "2027-03-08"
	require.Equal(t, "2027-03-08", h.Since(soldAt).ExpectedOn)
	require.Zero(t, carrier.History{}.Since(soldAt))
}
