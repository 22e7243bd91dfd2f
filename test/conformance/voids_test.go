package conformance

import (
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"waybill/carrier"
	"waybill/simulator"
	"waybill/test/accounts"
)

// voidRefusals holds each carrier's form of a refused void, with the usual status, and a code that leaves the cause open.
var voidRefusals = map[string]struct {
	status     int
	code, body string
}{
	"sim":        {200, "refused", `{"status": "refused", "code": %q, "message": %q}`},
	"usps":       {400, "160184", `{"error": {"code": "400", "message": "Bad Request", "errors": [{"code": %q, "detail": %q}]}}`},
	"ups":        {400, "190121", `{"response": {"errors": [{"code": %q, "message": %q}]}}`},
	"fedex":      {400, "SHIPMENT.CANCELEDWITHOUTPICKUP.FAILURE", `{"errors": [{"code": %q, "message": %q}]}`},
	"easypost":   {422, "SHIPMENT.REFUND.UNAVAILABLE", `{"error": {"code": %q, "message": %q}}`},
	"shipengine": {200, "unknown", `{"approved": false, "reason_code": %q, "message": %q}`},
	"easyship":   {422, "invalid_content", `{"error": {"code": %q, "message": %q}}`},
}

var errorStatuses = []int{200, 400, 404, 409, 422, 500}

// voidTrial is a purchased label whose voids get prepared responses. The simulator still serves the other requests.
type voidTrial struct {
	set   *accounts.Set
	kind  string
	label carrier.Label
}

func newVoidTrial(t *testing.T, set *accounts.Set, kind string) voidTrial {
	t.Helper()
	return voidTrial{set, kind, bought(t, set.Buy(t.Context(), kind, plain(kind)))}
}

func isVoid(r *http.Request) bool {
	path := r.URL.Path
	return r.Method == http.MethodDelete || strings.HasSuffix(path, "/void") || strings.HasSuffix(path, "/cancel") || strings.HasSuffix(path, "/refund")
}

// requireBody checks the state that a response leads to, for an order with its shipment and for an erased one.
func (v voidTrial) requireBody(t *testing.T, want carrier.VoidState, status int, body string) (result carrier.VoidResult) {
	t.Helper()
	v.set.Intercept(func(r *http.Request) (int, []byte) {
		if isVoid(r) {
			return status, []byte(body)
		}
		return 0, nil
	})
	for _, shipment := range []*carrier.Shipment{new(plain(v.kind)), nil} {
		result = v.set.Adapter(v.kind).Void(t.Context(), carrier.VoidRequest{LabelID: v.label.ID, Age: time.Hour, Shipment: shipment})
		require.Equal(t, want, result.State, "%s: %d %s", v.kind, status, body)
	}
	return result
}

func (v voidTrial) require(t *testing.T, want carrier.VoidState, status int, code, message string) {
	t.Helper()
	v.requireBody(t, want, status, fmt.Sprintf(voidRefusals[v.kind].body, code, message))
}

func TestVoidIsRepeatedAfterAFailureUnderAnyStatus(t *testing.T) {
	t.Parallel()
	eachKind(t, func(t *testing.T, set *accounts.Set, kind string) {
		trial := newVoidTrial(t, set, kind)
		for _, message := range []string{
			// From the error examples in FedEx's Ship API specification.
			"The service is currently unavailable and we are working to resolve the issue.", "Please check back at a later time.",
			// UPS's error 190001 and USPS's error 160377. That an aggregator relays them as a refusal is assumed.
			"Void not available at this time", "The refund request was rejected. Please try again after 24 hours.",
			// Invented.
			"Try again later.", "The carrier timed out.", "The server is busy.",
			"Unable to check whether the label has been used. Try again later.",
			"Unable to check whether the label is already cancelled: connection reset.",
		} {
			for _, status := range errorStatuses {
				trial.require(t, carrier.VoidUnknown, status, voidRefusals[kind].code, message)
			}
		}
	})
}

func TestVoidIsRepeatedAfterATransientCode(t *testing.T) {
	t.Parallel()
	codes := map[string][]string{
		"usps":  {"160377", "160368"},                                     // USPS's error inventory
		"ups":   {"190001", "190002"},                                     // "Transient" in UPS's error appendix
		"fedex": {"SERVICE.UNAVAILABLE.ERROR", "SYSTEM.UNEXPECTED.ERROR"}, // the statuses are assumed
		// The rest are assumed for a void.
		"easypost":   {"SHIPMENT.REFUND.TIMED_OUT", "SHIPMENT.POSTAGE.NO_RESPONSE", "INTERNAL_SERVER_ERROR"},
		"shipengine": {"timeout"},
		"easyship":   {"api_error", "internal_server_error", "too_many_requests"},
		"sim":        {"timeout", "try_again_later", "carrier_unavailable", "rate_limited"},
	}
	eachKind(t, func(t *testing.T, set *accounts.Set, kind string) {
		trial := newVoidTrial(t, set, kind)
		for _, code := range codes[kind] {
			for _, status := range errorStatuses {
				trial.require(t, carrier.VoidUnknown, status, code, "")
			}
		}
	})
}

func TestDefiniteRefusalEndsAVoid(t *testing.T) {
	t.Parallel()
	eachKind(t, func(t *testing.T, set *accounts.Set, kind string) {
		trial, refusal := newVoidTrial(t, set, kind), voidRefusals[kind]
		for _, message := range []string{
			// UPS's errors 190101, 190107 and 190124.
			"Time for voiding has expired.", "The Pickup Request associated with this shipment has previously been canceled",
			"Import Control Shipment cannot be voided later than 3 am of the day after the shipment uploaded.",
			// FedEx's specification, and EasyPost's message as public clients quote it.
			"The resource you requested is no longer available. Please modify your request and try again.",
			"Unable to request refund. The parcel has been shipped.",
			// Invented.
			"Refunds are unavailable after 30 days.", "The label has already been used, and cannot be cancelled.",
			"The parcel is in transit and cannot be cancelled at this time.",
			"The order was already cancelled, but the package has been delivered.",
			"A refund request has already been submitted, and was denied because the label was scanned.",
			"The shipment does not exist or is already cancelled.", "The pickup is already cancelled.",
		} {
			trial.require(t, carrier.VoidRefused, refusal.status, refusal.code, message)
		}
	})
}

// ShipEngine's specification lists status 400 for a void. The messages are invented.
func TestShipEngineErrorEndsAVoidOnlyIfItIsARefusal(t *testing.T) {
	t.Parallel()
	set := accounts.Start(t)
	trial := newVoidTrial(t, set, "shipengine")
	failure := func(errorType, code, message string) string {
		return fmt.Sprintf(`{"errors": [{"error_source": "carrier", "error_type": %q, "error_code": %q, "message": %q}]}`, errorType, code, message)
	}
	expired := failure("business_rules", "unspecified", "Time for voiding has expired.")
	trial.requireBody(t, carrier.VoidRefused, 400, expired)
	trial.requireBody(t, carrier.VoidRefused, 400, failure("validation", "invalid_identifier", "No."))
	trial.requireBody(t, carrier.VoidRefused, 400, failure("validation", "invalid_status", "No."))
	trial.requireBody(t, carrier.VoidRefused, 400, `{"approved": false, "reason_code": "label_already_used"}`)
	trial.requireBody(t, carrier.VoidUnknown, 500, expired)
	for _, body := range []string{
		failure("system", "unspecified", "No."), failure("business_rules", "timeout", "No."),
		failure("business_rules", "unspecified", "The carrier timed out."), failure("business_rules", "unspecified", "The server is busy."),
		failure("account_status", "unspecified", "No."), failure("system", "invalid_status", "No."),
	} {
		trial.requireBody(t, carrier.VoidUnknown, 400, body)
	}

	set.Intercept(func(r *http.Request) (int, []byte) {
		if r.Method == http.MethodGet {
			return 200, fmt.Appendf(nil, `{"label_id": %q, "status": "processing"}`, trial.label.ID)
		}
		return 400, []byte(failure("validation", "invalid_status", "No."))
	})
	require.Equal(t, carrier.VoidUnknown, set.Adapter("shipengine").Void(t.Context(), carrier.VoidRequest{LabelID: trial.label.ID}).State)

	set.Intercept(nil)
	require.Equal(t, carrier.Voided, set.Adapter("shipengine").Void(t.Context(), carrier.VoidRequest{LabelID: trial.label.ID}).State)
	trial.requireBody(t, carrier.Voided, 400, failure("business_rules", "unspecified", "The label has been voided."))
}

// ShipEngine's specification defines the reason code. The message is invented.
func TestCodeForAUsedLabelOverrulesTheMessage(t *testing.T) {
	t.Parallel()
	newVoidTrial(t, accounts.Start(t), "shipengine").require(t, carrier.VoidRefused, 200, "label_already_used", "An unexpected error occurred.")
}

func TestAlreadyVoidUnderAnyStatus(t *testing.T) {
	t.Parallel()
	// EasyPost and Easyship have no such code. Their adapters read the shipment instead.
	for kind, codes := range map[string][]string{
		"sim":        {"already_voided"},
		"usps":       {"160186"},               // USPS's error inventory
		"ups":        {"190117"},               // UPS's error appendix
		"shipengine": {"label_already_voided"}, // ShipEngine's specification
		// FedEx's Ship-Common-ErrorMapping.json, as a public client quotes it. The client gives no status.
		"fedex": {"MASTERTRACKINGID.TRACKINGNUMBER.CANCELLED", "CANCELSHIPMENT.TRACKINGNUMBER.DELETED", "SHIPMENT.CANCELEDWITHOUTPICKUP.SUCCESS"},
	} {
		t.Run(kind, func(t *testing.T) {
			t.Parallel()
			trial := newVoidTrial(t, accounts.Start(t), kind)
			for _, code := range codes {
				for _, status := range errorStatuses {
					trial.require(t, carrier.Voided, status, code, "The label is void and cannot be used.")
				}
				trial.require(t, carrier.VoidRefused, voidRefusals[kind].status, code, "The package has been delivered.")
			}
		})
	}
}

func TestConnectorReportsNothingToRefund(t *testing.T) {
	t.Parallel()
	trial := newVoidTrial(t, accounts.Start(t), "sim")
	result := trial.requireBody(t, carrier.Voided, 200, `{"status": "voided", "code": "nothing_to_refund", "message": "A label is billed when it is scanned."}`)
	require.Equal(t, carrier.CodeNothingToRefund, result.Code)
	trial.require(t, carrier.VoidRefused, 200, "nothing_to_refund", "")
}

// https://docs.easypost.com/docs/shipping-refund says that carriers that bill on scan tend to return not_applicable.
// That they also return it for a parcel that they have scanned is assumed.
func TestEasyPostNotApplicableIsVoidUnlessTheCarrierHasTheParcel(t *testing.T) {
	t.Parallel()
	trial := newVoidTrial(t, accounts.Start(t), "easypost")
	const formScan = `{"status": "in_transit", "tracking_details": [{"status": "in_transit", "message": "Shipment Received, Package Acceptance Pending"}]}`
	for _, tt := range []struct {
		status, tracker string
		used            bool
	}{
		{"unknown", `null`, false},
		{"pre_transit", `{"status": "pre_transit"}`, false},
		{"in_transit", formScan, false},
		{"in_transit", `null`, true},
		{"delivered", `{"status": "pre_transit"}`, true},
		{"unknown", `{"status": "out_for_delivery"}`, true},
		{"failure", `{"status": "failure", "tracking_details": [{"status": "in_transit"}, {"status": "failure"}]}`, true},
	} {
		state, code := carrier.Voided, carrier.CodeNothingToRefund
		if tt.used {
			state, code = carrier.VoidRefused, "not_applicable"
		}
		body := fmt.Sprintf(`{"id": %q, "refund_status": "not_applicable", "status": %q, "tracker": %s}`, trial.label.ID, tt.status, tt.tracker)
		require.Equal(t, code, trial.requireBody(t, state, 200, body).Code, body)
	}
}

// https://developers.easyship.com/reference/shipments_cancel says to wait and retry while the label is being generated.
func TestEasyshipVoidWaitsForALabelThatIsBeingGenerated(t *testing.T) {
	t.Parallel()
	set := accounts.Start(t)
	label := bought(t, set.Buy(t.Context(), "easyship", plain("easyship")))
	set.Intercept(func(r *http.Request) (int, []byte) {
		if r.Method == http.MethodGet {
			return 200, fmt.Appendf(nil, `{"shipment": {"easyship_shipment_id": %q, "label_state": "generating"}}`, label.ID)
		}
		return 422, []byte(`{"error": {"code": "invalid_content"}}`)
	})
	require.Equal(t, carrier.VoidUnknown, set.Adapter("easyship").Void(t.Context(), carrier.VoidRequest{LabelID: label.ID}).State)
}

func TestEasyPostOrderHasNothingToRefundUnlessAPieceIsUsed(t *testing.T) {
	t.Parallel()
	set := accounts.Start(t)
	c, label := set.Adapter("easypost"), bought(t, set.Buy(t.Context(), "easypost", inPieces("easypost", 3)))
	require.NoError(t, set.Sim.SetFaults(simulator.Faults{VoidRules: []simulator.Rule{{Fault: simulator.NothingToRefund}}}))
	for range 2 {
		require.Equal(t, carrier.VoidResult{State: carrier.Voided, Code: carrier.CodeNothingToRefund}, c.Void(t.Context(), carrier.VoidRequest{LabelID: label.ID}))
	}
	found, err := c.Find(t.Context(), carrier.Query{Reference: label.Reference})
	require.NoError(t, err)
	require.False(t, found[0].Voided, "a lookup cannot say that no refund follows")
	require.Len(t, found[0].Pieces, 3)

	require.NoError(t, set.Sim.Scan(label.Pieces[2].TrackingNo))
	require.Equal(t, carrier.VoidRefused, c.Void(t.Context(), carrier.VoidRequest{LabelID: label.ID}).State)
}

func TestEasyPostOrderWithAUsedPieceStaysWhole(t *testing.T) {
	t.Parallel()
	set := accounts.Start(t)
	c, label := set.Adapter("easypost"), bought(t, set.Buy(t.Context(), "easypost", inPieces("easypost", 3)))
	used := label.Pieces[2]
	require.NoError(t, set.Sim.Scan(used.TrackingNo))
	set.Respond(used.ID+"/refund", http.StatusUnprocessableEntity, []byte(`{"error": {"code": "SHIPMENT.REFUND.UNAVAILABLE"}}`))
	require.Equal(t, carrier.VoidRefused, c.Void(t.Context(), carrier.VoidRequest{LabelID: label.ID}).State)
	found, err := c.Find(t.Context(), carrier.Query{Reference: label.Reference})
	require.NoError(t, err)
	require.Len(t, found[0].Pieces, 3)
}

func TestEasyPostOrderExpectsARefundIfAnyPieceGetsOne(t *testing.T) {
	t.Parallel()
	set := accounts.Start(t)
	c, label := set.Adapter("easypost"), bought(t, set.Buy(t.Context(), "easypost", inPieces("easypost", 3)))
	id := label.Pieces[2].ID
	set.Respond(id+"/refund", http.StatusOK, fmt.Appendf(nil, `{"id": %q, "refund_status": "not_applicable"}`, id))
	for range 2 {
		require.Equal(t, carrier.VoidResult{State: carrier.Voided}, c.Void(t.Context(), carrier.VoidRequest{LabelID: label.ID}))
	}
}

func TestSimulatorBillsALabelWithNothingToRefundOnlyIfItIsScanned(t *testing.T) {
	t.Parallel()
	set := accounts.Start(t)
	label := bought(t, set.Buy(t.Context(), "sim", plain("sim")))
	require.NoError(t, set.Sim.SetFaults(simulator.Faults{VoidRules: []simulator.Rule{{Fault: simulator.NothingToRefund}}}))
	require.Equal(t, carrier.CodeNothingToRefund, set.Adapter("sim").Void(t.Context(), carrier.VoidRequest{LabelID: label.ID}).Code)
	void := set.Sim.Entries()[1]
	require.True(t, void.NothingToRefund)
	require.Zero(t, void.AmountCents)
	invoice, err := set.Sim.Invoice()
	require.NoError(t, err)
	require.NotContains(t, string(invoice), label.TrackingNo)

	require.NoError(t, set.Sim.Scan(label.TrackingNo))
	invoice, err = set.Sim.Invoice()
	require.NoError(t, err)
	require.Contains(t, string(invoice), "freight,"+label.TrackingNo)
	require.NotContains(t, string(invoice), "void_credit")
}
