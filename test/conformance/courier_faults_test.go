package conformance

import (
	"fmt"
	"net/http"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"waybill/carrier"
	"waybill/test/accounts"
)

// courierFaults lists error codes by what they say about the account. A fault of the payer is that of the order
// if the order names another payer.
//
// UPS's codes are from its error appendix. FedEx's are from its specifications and from public clients.
var courierFaults = []struct {
	kind, codes string
	fault       carrier.AccountFault
	ofPayer     bool
}{
	{"ups", "250001 250002 250003 250006 250007 250009 120100 120113 120120 120121 120122 120415", carrier.BadCredentials, false},
	{"ups", "120069 120070 120075 126000 126001 129059 129200", carrier.BadCredentials, false}, // The account lacks a contract.
	{"ups", "120402 120407 120411 120412 120413 120414 121267 121268 129021 129022 129046 129051", carrier.OutOfFunds, true},
	{"ups", "120202 120124 120430 120437 121210 126010 129023 129045", "", false},
	{
		"fedex", `SHIPMENT.USER.UNAUTHORIZED SHIPMENT.ACCOUNTNUMBER.UNAUTHORIZED UNAUTHORIZED.USAGE UNAUTHORIZED.ACCESS.ERROR NOT.AUTHORIZED.ERROR
			GROUND.SHIPPING.NOTAUTHORIZED CUSTOMER.ALCOHOLSPECIALSERVICETYPE.INELIGIBLE LOGIN.REAUTHENTICATE.ERROR AUTHENTICATION.TOKEN.INVALID
			FORBIDDEN.ERROR ACCOUNTNUMBER.REGISTRATION.REQUIRED ACCOUNT.NUMBERORKEY.INVALID USER.ACCOUNT.NOTFOUND`, carrier.BadCredentials, false,
	},
	{"fedex", "ACCOUNT.NUMBER.INVALID ACCOUNT.NUMBER.MISMATCH ACCOUNTVALIDATION.UNKNOWN.ERROR CRSVACCOUNT.NUMBER.INVALID", carrier.BadCredentials, true},
	{"fedex", "SHIPMENT.CREDITCARD.EXPIRED", carrier.OutOfFunds, true}, // The code is assumed.
	{"fedex", "INVALID.INPUT.EXCEPTION SHIP.RECIPIENT.POSTALCITY.MISMATCH SERVICETYPE.NOT.ALLOWED RATE.PAYMENTTYPE.NOTALLOWED", "", false},
}

func TestFaultOfACourierAccountRejectsNoOrder(t *testing.T) {
	t.Parallel()
	set := accounts.Start(t)
	statuses := map[string][]int{"ups": {400}, "fedex": {400, 422}}
	for _, tt := range courierFaults {
		for code := range strings.FieldsSeq(tt.codes) {
			for _, status := range statuses[tt.kind] {
				for _, billing := range []*carrier.Billing{nil, {Payer: carrier.ThirdParty, Account: "654321", PostalCode: "97205", Country: "US"}} {
					s, outcome, fault := plain(tt.kind), carrier.NotBought, tt.fault
					if s.Billing = billing; fault == "" || tt.ofPayer && billing != nil {
						outcome, fault = carrier.Rejected, ""
					}
					r, name := purchaseError(tt.kind, status, code).buy(t, set, s, "No."), fmt.Sprint(status, " ", code, " ", billing)
					require.Equal(t, outcome, r.Outcome, name)
					require.Equal(t, fault, r.AccountFault, name)
					require.Equal(t, code == "GROUND.SHIPPING.NOTAUTHORIZED", r.FaultOfService, name)
					require.Equal(t, fault == carrier.BadCredentials && !r.FaultOfService, r.FaultMayBeOrder, "%s: the account may be unfit for this order only", name)
				}
			}
		}
	}
}

// The message is that of UPS's error 129022. It reads like an outage, which would leave the purchase in doubt.
func TestUPSLockedCardHoldsTheAccount(t *testing.T) {
	t.Parallel()
	r := purchaseError("ups", 400, "129022").buy(t, accounts.Start(t), plain("ups"), "Please use another credit card to continue or try again later.")
	require.Equal(t, carrier.NotBought, r.Outcome)
	require.Equal(t, carrier.OutOfFunds, r.AccountFault)
}

func TestFaultOfACourierAccountLeavesAVoidOpen(t *testing.T) {
	t.Parallel()
	for _, tt := range courierFaults {
		trial, want := newVoidTrial(t, accounts.Start(t), tt.kind), carrier.VoidUnknown
		if tt.fault == "" {
			want = carrier.VoidRefused
		}
		for code := range strings.FieldsSeq(tt.codes) {
			r := trial.requireBody(t, want, http.StatusBadRequest, fmt.Sprintf(voidRefusals[tt.kind].body, code, "No."))
			require.Equal(t, tt.fault, r.AccountFault, code)
		}
	}
}

// No recording of a second void was found, so these forms are assumed. The codes are the carriers' own.
func TestCourierReportsAnEarlierVoidInAnyPartOfItsResponse(t *testing.T) {
	t.Parallel()
	set := accounts.Start(t)
	ups, fedex := newVoidTrial(t, set, "ups"), newVoidTrial(t, set, "fedex")
	ups.requireBody(t, carrier.Voided, 400, `{"response": {"errors": [{"code": "190121"}, {"code": "190117"}]}}`)
	fedex.require(t, carrier.Voided, 400, voidRefusals["fedex"].code, "Tracking number already cancelled.")
	for output, want := range map[string]carrier.VoidState{
		`"message": "Tracking number already cancelled."`:                   carrier.Voided,
		`"alerts": [{"code": "MASTERTRACKINGID.TRACKINGNUMBER.CANCELLED"}]`: carrier.Voided,
		`"alerts": [{"code": "SYSTEM.UNEXPECTED.ERROR"}]`:                   carrier.VoidUnknown,
		`"alerts": [{"code": "SHIPMENT.USER.UNAUTHORIZED"}]`:                carrier.VoidUnknown,
		`"message": "Please try again later."`:                              carrier.VoidUnknown,
		`"alerts": [{"code": "TRACKINGIDS.TRACKINGNUMBER.CLOSED"}]`:         carrier.VoidRefused,
		`"message": "The shipment does not exist or is already cancelled."`: carrier.VoidRefused,
	} {
		fedex.requireBody(t, want, 200, `{"output": {"cancelledShipment": false, "cancelledHistory": false, `+output+`}}`)
	}
}

// FedEx documents no errors of a Ground close. A failure of FedEx must not end the manifest, whatever its code.
func TestFedExCloseSurvivesAnOutageUnderTheFormOfARefusal(t *testing.T) {
	t.Parallel()
	set := accounts.Start(t)
	m, request := buyParcels(t, set, "fedex", 2)
	for message, want := range map[string]carrier.ManifestOutcome{
		"Please try again later.": carrier.ManifestUnknown, "Ship date is invalid.": carrier.ManifestRejected,
	} {
		for status, body := range map[int]string{
			400: `{"errors": [{"code": "CLOSE.FAILED", "message": %q}]}`, 200: `{"output": {"alerts": [{"code": "CLOSE.FAILED", "message": %q}]}}`,
		} {
			set.Respond("/endofday/", status, fmt.Appendf(nil, body, message))
			require.Equal(t, want, m.Manifest(t.Context(), request).Outcome, "%d %s", status, message)
		}
	}
}
