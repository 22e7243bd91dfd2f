package carrierhttp

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"waybill/carrier"
)

func TestEachUSPSCodeHasOneKind(t *testing.T) {
	t.Parallel()
	seen := map[string]bool{}
	for _, codes := range uspsEvents {
		for code := range strings.FieldsSeq(codes) {
			require.False(t, seen[code], code)
			seen[code] = true
		}
	}
}

func TestUSPSKind(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct {
		code, description string
		want              carrier.EventKind
	}{
		{"GX", "Shipping Label Created, USPS Awaiting Item", carrier.EventLabelCreated},
		{"MA", "Pre-Shipment Info Sent to USPS", carrier.EventLabelCreated},
		{"TM", "Shipment Received, Package Acceptance Pending", carrier.EventAcceptancePending},
		{"03", "USPS in possession of item", carrier.EventInTransit},
		{"OF", "Out for Delivery", carrier.EventOutForDelivery},
		{"22", "Insufficient Address", carrier.EventDeliveryFailed},
		{"27", "Unclaimed/Being Returned to Sender", carrier.EventReturned},
		{"01", "Delivered, In/At Mailbox", carrier.EventDelivered},
		{"01", "Delivered, To Original Sender", carrier.EventReturned},
		{"60", "Delivered to Agent for Final Delivery", carrier.EventDelivered}, // Source: niolson/polybag, UspsAdapter.php.
		{"09", "", carrier.EventReturned},
		{"80", "Picked Up by Shipping Partner", ""},
		{"ZZ", "Return to Sender Requested", ""},
	} {
		require.Equal(t, tt.want, USPSKind(tt.code, tt.description), "%+v", tt)
	}
}

func TestRelayedKind(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct {
		given             carrier.EventKind
		code, description string
		want              carrier.EventKind
	}{
		{carrier.EventInTransit, "TM", "", carrier.EventAcceptancePending},
		{carrier.EventLabelCreated, "TM", "", carrier.EventAcceptancePending},
		{carrier.EventInTransit, "", "Shipment Received, Package Acceptance Pending", carrier.EventAcceptancePending},
		{carrier.EventLabelCreated, "80", "Picked Up by Shipping Partner, USPS Awaiting Item", carrier.EventOther},
		{carrier.EventInTransit, "81", "Arrived Shipping Partner Facility", carrier.EventInTransit},
		{carrier.EventDelivered, "01", "Delivered, To Original Sender", carrier.EventReturned},
		{carrier.EventInTransit, "OF", "At FedEx origin facility", carrier.EventInTransit},
	} {
		require.Equal(t, tt.want, RelayedKind(tt.given, tt.code, tt.description), "%+v", tt)
	}
}
