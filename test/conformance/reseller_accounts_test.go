package conformance

import (
	"net/http"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"waybill/carrier"
	"waybill/test/accounts"
)

// relayedErrors returns the responses in which a reseller may pass on a carrier's message without its code.
func relayedErrors() []errorResponse {
	return []errorResponse{
		postageFailure,
		purchaseError("easypost", 422, "PARAMETER.INVALID"),
		purchaseError("shipengine", 400, "business_rules"),
		purchaseError("easyship", 400, "invalid_request"),
		{"shipengine", "/shipments", 200, `{"has_errors": true, "shipments": [{"errors": [%q]}]}`, 0},
		{"easyship", "/shipments", 202, `{"shipment": {"easyship_shipment_id": "ES1", "label_state": "not_created"}, "meta": {"errors": [%q]}}`, 0},
	}
}

func requireAccountFault(t *testing.T, r carrier.Result, context string) {
	t.Helper()
	require.Equal(t, meanings["account"], attributionOf(r), context)
}

// Serial numbers run out for one service at a time. Sales of other services therefore do not show that the order is at fault.
func TestExhaustedAccountNeverRejectsAnOrder(t *testing.T) {
	t.Parallel()
	set := accounts.Start(t)
	for _, e := range relayedErrors() {
		for _, message := range []string{
			// The start of error 160426 in USPS's error inventory.
			"Could not find available serial in range. All serials are currently in use for MID 901234567, STC 346, Channel 92, and Source 00.",
			// Error 160255.
			"An approved contract could not be found for PARCEL_SELECT. Please contact a sales representative.",
			// Invented.
			"The tracking number range is exhausted.", "No tracking numbers are available.",
		} {
			r := e.buy(t, set, plain(e.kind), message)
			requireAccountFault(t, r, e.kind+": "+message)
			require.False(t, r.FaultMayBeOrder, e.kind+": "+message)
			require.True(t, r.FaultOfService, e.kind+": "+message)
		}
	}
}

// The messages are invented. An order that waited for such a fault would wait forever, and hold up its service.
func TestOrderThatMayBeAtFaultDoesNotSetItsServiceAside(t *testing.T) {
	t.Parallel()
	set := accounts.Start(t)
	for _, e := range relayedErrors() {
		for _, message := range []string{"You have reached your monthly shipment limit.", "The insured amount is above your plan limit."} {
			r := e.buy(t, set, plain(e.kind), message)
			requireAccountFault(t, r, e.kind+": "+message)
			require.True(t, r.FaultMayBeOrder, e.kind+": "+message)
			require.False(t, r.FaultOfService, e.kind+": "+message)
		}
		for _, message := range []string{"The item has no serial numbers.", "The return has no tracking numbers."} {
			require.False(t, e.buy(t, set, plain(e.kind), message).FaultOfService, e.kind+": "+message)
		}
	}
}

func TestRelayedUSPSAccountErrorsHoldTheOrder(t *testing.T) {
	t.Parallel()
	set := accounts.Start(t)
	for _, tt := range inventoryRefusals(t) {
		if tt.want == wantHeld && tt.path == purchasePaths["usps"] {
			message := strings.TrimPrefix(strings.Join(tt.texts, ": "), ": ")
			requireAccountFault(t, purchaseError("shipengine", 400, "business_rules").buy(t, set, plain("shipengine"), message), message)
		}
	}
}

func TestMisconfiguredResellerAccountHoldsTheOrder(t *testing.T) {
	t.Parallel()
	for name, edits := range map[string][]string{
		"CarrierIsNotConnected": {"carrier: USPS", "carrier: FedEx"},
		"OtherCarrierAccount":   {"carrier: USPS", "carrier: USPS, carrier_account: ca_removed"},
		"OtherCurrency":         {"account: EP, COMMON", "account: EP, currency: CAD, secret_file: secret"},
	} {
		r := accounts.Start(t, edits...).Buy(t.Context(), "easypost", plain("easypost"))
		requireAccountFault(t, r, name)
		require.True(t, r.FaultMayBeOrder, name)
	}

	// The codes are in EasyPost's list of errors. Their status is assumed.
	set := accounts.Start(t)
	for code, want := range map[string]carrier.AccountFault{"USER.UNAUTHORIZED": carrier.BadCredentials, "USER.CHARGE.NOT_ALLOWED": carrier.OutOfFunds} {
		e := purchaseError("easypost", http.StatusUnprocessableEntity, code)
		for _, e.path = range []string{"/shipments", "/buy"} {
			require.Equal(t, want, e.buy(t, set, plain("easypost"), "No.").AccountFault, code)
		}
	}
}
