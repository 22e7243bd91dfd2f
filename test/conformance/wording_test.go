package conformance

import (
	"fmt"
	"maps"
	"net/http"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"waybill/carrier"
	"waybill/test/accounts"
)

// attribution is the part of a result that a message may decide.
type attribution struct {
	outcome                  carrier.Outcome
	aboutOrder, outage, held bool
}

func attributionOf(r carrier.Result) attribution {
	return attribution{r.Outcome, r.AboutOrder, r.Outage, r.AccountFault != ""}
}

// meanings gives the result of each kind of message under a code that proves only that nothing was sold.
var meanings = map[string]attribution{
	"order":   {outcome: carrier.Rejected},
	"account": {outcome: carrier.NotBought, held: true},
	"outage":  {outcome: carrier.NotBought},
	"failure": {outcome: carrier.NotBought, aboutOrder: true, outage: true},
	"trouble": {outcome: carrier.NotBought, aboutOrder: true, outage: true}, // Too vague to overrule the code of a refusal.
	"unclear": {outcome: carrier.NotBought, aboutOrder: true},
}

// labelledMessages maps each message to its meaning.
func labelledMessages(t *testing.T) map[string]string {
	t.Helper()
	content, err := os.ReadFile("testdata/messages.txt")
	require.NoError(t, err)
	messages := map[string]string{}
	for line := range strings.Lines(string(content)) {
		if meaning, message, ok := strings.Cut(strings.TrimSpace(line), ": "); ok && line[0] != '#' {
			require.Contains(t, meanings, meaning)
			messages[message] = meaning
		}
	}
	return messages
}

// errorResponse is the response to a POST request. Its body has a %q for the message.
type errorResponse struct {
	kind, path string
	status     int
	body       string

	// lookupStatus replaces the status of all GET requests, unless it is 0.
	lookupStatus int
}

func (e errorResponse) buy(t *testing.T, set *accounts.Set, s carrier.Shipment, message string) carrier.Result {
	t.Helper()
	set.Intercept(func(r *http.Request) (int, []byte) {
		switch {
		case r.Method == http.MethodGet:
			return e.lookupStatus, nil
		case strings.Contains(r.URL.Path, e.path):
			return e.status, fmt.Appendf(nil, e.body, message)
		}
		return 0, nil
	})
	return set.Buy(t.Context(), e.kind, s)
}

var postageFailure = errorResponse{"easypost", "/buy", 422, `{"error": {"code": "SHIPMENT.POSTAGE.FAILURE", "message": %q}}`, 0}

// errorForms has each kind's error body and some of its codes. The first code is that of a refusal.
var errorForms = map[string]struct{ body, codes string }{
	"sim":      {`{"code": "CODE", "message": %q}`, "invalid carrier_unavailable"},
	"usps":     {`{"error": {"code": "400", "errors": [{"code": "CODE", "detail": %q}]}}`, "160900 160312 100007"},
	"ups":      {`{"response": {"errors": [{"code": "CODE", "message": %q}]}}`, "120200 120001 120021 250003"},
	"fedex":    {`{"errors": [{"code": "CODE", "message": %q}]}`, "INVALID.INPUT.EXCEPTION SYSTEM.UNEXPECTED.ERROR"},
	"easypost": {`{"error": {"code": "CODE", "message": %q}}`, "PARAMETER.INVALID SHIPMENT.POSTAGE.FAILURE SHIPMENT.POSTAGE.EXISTS NEW"},
	"easyship": {`{"error": {"code": "CODE", "message": %q}}`, "invalid_request api_error"},
	"shipengine": {
		`{"errors": [{"error_source": "carrier", "error_type": "CODE", "error_code": "unspecified", "message": %q}]}`,
		"business_rules system integrations",
	},
}

func purchaseError(kind string, status int, code string) errorResponse {
	return errorResponse{kind, purchasePaths[kind], status, strings.Replace(errorForms[kind].body, "CODE", code, 1), 0}
}

func TestWordingDecidesUnderAnAmbiguousCode(t *testing.T) {
	t.Parallel()
	for _, e := range []errorResponse{
		postageFailure,
		purchaseError("usps", 400, "160312"),
		{"easypost", "/shipments", 422, `{"error": {"code": "SHIPMENT.RATES.UNAVAILABLE", "message": %q}}`, 0},
		{"shipengine", "/labels/shipment", 400, `{"errors": [{"error_code": "no_rates_returned", "message": %q}]}`, 0},
		{"shipengine", "/shipments", 400, `{"errors": [{"error_code": "no_rates_returned", "message": %q}]}`, 0},
		{"shipengine", "/shipments", 200, `{"has_errors": true, "shipments": [{"errors": [%q]}]}`, 0},
		{"easyship", "/shipments", 202, `{"shipment": {"easyship_shipment_id": "ES1", "label_state": "not_created"}, "meta": {"errors": [%q]}}`, 0},
	} {
		t.Run(e.kind+e.path, func(t *testing.T) {
			t.Parallel()
			set := accounts.Start(t)
			for message, meaning := range labelledMessages(t) {
				require.Equal(t, meanings[meaning], attributionOf(e.buy(t, set, plain(e.kind), message)), message)
			}
		})
	}
}

func TestWordingUnderTheCodeOfARefusal(t *testing.T) {
	t.Parallel()
	want := map[string]carrier.Outcome{
		"order": carrier.Rejected, "unclear": carrier.Rejected, "trouble": carrier.Rejected,
		"account": carrier.NotBought, "outage": carrier.Unknown, "failure": carrier.Unknown,
	}
	eachKind(t, func(t *testing.T, set *accounts.Set, kind string) {
		if kind == "sim" {
			return // The connector protocol states the outcome.
		}
		e := purchaseError(kind, 400, strings.Fields(errorForms[kind].codes)[0])
		for message, meaning := range labelledMessages(t) {
			require.Equal(t, want[meaning], e.buy(t, set, plain(kind), message).Outcome, message)
		}
	})
}

func TestWordingLetsNoOrderHoldTheAccount(t *testing.T) {
	t.Parallel()
	set, s := accounts.Start(t), plain("easypost")
	require.True(t, postageFailure.buy(t, set, s, "Invalid account number").FaultMayBeOrder)

	s.ShipTo.Company = "Password Ltd"
	require.Empty(t, postageFailure.buy(t, set, s, "Password Ltd is a denied party").AccountFault)

	s.Billing = &carrier.Billing{Payer: "third_party", Account: "A1B2C3", Country: "US", PostalCode: "89501"}
	require.Equal(t, meanings["unclear"], attributionOf(postageFailure.buy(t, set, s, "Invalid account number")))
	require.Equal(t, meanings["account"], attributionOf(postageFailure.buy(t, set, s, "Invalid Access License number")))
}

func TestWordingOfUSPSAddressChecksIsUnclear(t *testing.T) {
	t.Parallel()
	set := accounts.Start(t)
	for _, tt := range []struct{ code, message, meaning string }{
		{"160311", "DPV lookup not attempted", "unclear"},
		{"160312", "Unknown error when confirming address", "unclear"},
		{"100005", "We are having trouble validating your credit card, please try again later.", "outage"},
	} {
		require.Equal(t, meanings[tt.meaning], attributionOf(purchaseError("usps", 400, tt.code).buy(t, set, plain("usps"), tt.message)), tt.code)
	}
}

// An aggregator relays USPS's messages without their codes, so those codes are an independent check of the wording rules.
func TestWordingAgreesWithUSPSCodes(t *testing.T) {
	t.Parallel()
	set, seen := accounts.Start(t), map[string]bool{}
	var orderFaults, recognised int
	for _, tt := range inventoryRefusals(t) {
		message := strings.TrimPrefix(strings.Join(tt.texts, ": "), ": ")
		if seen[message] {
			continue
		}
		seen[message] = true
		r := postageFailure.buy(t, set, plain("easypost"), message)
		if tt.want != wantRejected {
			require.NotEqual(t, carrier.Rejected, r.Outcome, message)
			continue
		}
		require.Empty(t, r.AccountFault, message)
		if orderFaults++; r.Outcome == carrier.Rejected {
			recognised++
		}
	}
	t.Logf("recognised %d of %d faults of the order, among %d messages", recognised, orderFaults, len(seen))
	require.Greater(t, recognised, orderFaults/2, "many rows concern reprints, refunds or logos, and name no part of an order")
}

func TestWordingNeverRulesOutACharge(t *testing.T) {
	t.Parallel()
	sentences := slices.Sorted(maps.Keys(labelledMessages(t)))
	words := strings.Fields(strings.Join(sentences, " "))
	parts := rapid.SliceOfN(rapid.OneOf(rapid.SampledFrom(sentences), rapid.SampledFrom(words)), 1, 4)
	eachKind(t, func(t *testing.T, set *accounts.Set, kind string) {
		var unknown []errorResponse
		for code := range strings.FieldsSeq(errorForms[kind].codes) {
			for _, status := range []int{400, 422, 200, 404, 408, 409, 500, 503} {
				e := purchaseError(kind, status, code)
				e.lookupStatus = http.StatusInternalServerError
				if e.buy(t, set, plain(kind), "No.").Outcome == carrier.Unknown {
					unknown = append(unknown, e)
				}
			}
		}
		require.NotEmpty(t, unknown)
		for _, e := range unknown {
			if e.status == http.StatusBadRequest { // Adapters read the wording mostly under this status.
				for _, message := range sentences {
					require.Equal(t, attribution{outcome: carrier.Unknown}, attributionOf(e.buy(t, set, plain(kind), message)), e.body, message)
				}
			}
		}
		rapid.Check(t, func(rt *rapid.T) {
			e, message := rapid.SampledFrom(unknown).Draw(rt, "response"), strings.Join(parts.Draw(rt, "message"), " ")
			require.Equal(rt, attribution{outcome: carrier.Unknown}, attributionOf(e.buy(t, set, plain(kind), message)))
		})
	})
}
