package conformance

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"waybill/carrier"
	"waybill/test/accounts"
)

// purchasePaths match the request that buys a label.
var purchasePaths = map[string]string{
	"sim": "/labels", "usps": "/v3/label", "ups": "/ship", "fedex": "/shipments",
	"easypost": "/buy", "shipengine": "/labels/shipment", "easyship": "/shipments",
}

// refusals has a response with several errors for each kind. The simulator's dialects cite the sources of their forms.
var refusals = map[string]struct{ body, want string }{
	"sim": {`{"code": "invalid", "message": "name: Müller is too short"}`, "name: (redacted) is too short"},
	"usps": {
		`{"error": {"code": "400", "message": "Bad Request", "errors": [
			{"code": "160900", "title": "Bad Request", "detail": "Müller is too short", "source": {"parameter": "toAddress.lastName"}},
			{"code": "160901", "title": "Bad Request", "detail": "is blank", "source": {"parameter": "toAddress.city, fromAddress.city"}}]}}`,
		"toAddress.lastName: (redacted) is too short; toAddress.city, fromAddress.city: is blank",
	},
	"ups": {
		`{"response": {"errors": [{"code": "120200", "message": "Müller is too short"}, {"code": "120202", "message": "No address line"}]}}`,
		"(redacted) is too short; No address line",
	},
	"fedex": {
		`{"errors": [{"code": "INVALID.INPUT.EXCEPTION", "message": "Validation failed for object='shipShipmentInputVO'. Error count: 2", "parameterList": [
			{"key": "Size.shipShipmentInputVO.requestedShipment.recipients[0].contact.personName", "value": "Müller is too short"},
			{"key": "NotNull.shipShipmentInputVO.requestedShipment.shipper.address.city", "value": "is blank"}]},
			{"code": "PACKAGE.WEIGHT.INVALID", "message": "Too heavy."}]}`,
		"recipients[0].contact.personName: (redacted) is too short; shipper.address.city: is blank; Too heavy.",
	},
	"easypost": {
		`{"error": {"code": "PARAMETER.INVALID", "message": "Invalid.", "errors": [
			"Müller is too short", {"field": "city", "message": "is unknown", "suggestion": "Shelbyville"}]}}`,
		"Invalid. (redacted) is too short; city: is unknown",
	},
	"shipengine": {
		`{"errors": [{"error_source": "carrier", "error_type": "business_rules", "error_code": "unspecified", "message": "Müller is too short"},
			{"error_source": "shipengine", "error_type": "validation", "error_code": "field_value_required", "message": "is blank", "field_name": "ship_to.city_locality"}]}`,
		"(redacted) is too short; ship_to.city_locality: is blank",
	},
	"easyship": {
		`{"error": {"code": "invalid_request", "message": "Invalid.", "details": ["contact_name Müller is too short", "line_1 is blank"]}}`,
		"Invalid. contact_name (redacted) is too short; line_1 is blank",
	},
}

// respondToAll replaces the response to every request, except those for tokens.
func respondToAll(set *accounts.Set, status int, body string) {
	set.Intercept(func(r *http.Request) (int, []byte) {
		if strings.HasSuffix(r.URL.Path, "/token") || strings.HasSuffix(r.URL.Path, "/payment-authorization") {
			return 0, nil
		}
		return status, []byte(body)
	})
}

func TestEveryOperationGivesTheCarriersReason(t *testing.T) {
	t.Parallel()
	eachKind(t, func(t *testing.T, set *accounts.Set, kind string) {
		c, s, tt := set.Adapter(kind), plain(kind), refusals[kind]
		s.ShipTo.Company = "City Cycles"
		label := bought(t, set.Buy(t.Context(), kind, s))
		for status, want := range map[int]carrier.Outcome{400: carrier.Rejected, 500: carrier.Unknown} {
			set.Respond(purchasePaths[kind], status, []byte(tt.body))
			r := set.Buy(t.Context(), kind, s)
			require.Equal(t, want, r.Outcome)
			require.Equal(t, tt.want, r.Message)
		}
		if kind == "easypost" || kind == "shipengine" {
			set.Intercept(func(r *http.Request) (int, []byte) {
				return map[string]int{http.MethodPost: 400}[r.Method], []byte(tt.body)
			})
			require.Equal(t, tt.want, set.Buy(t.Context(), kind, s).Message, "preparation")
		}

		respondToAll(set, 400, tt.body)
		_, err := c.Rates(t.Context(), s)
		require.ErrorContains(t, err, tt.want)
		require.Contains(t, c.Void(t.Context(), carrier.VoidRequest{LabelID: label.ID, Shipment: &s}).Message, tt.want)
		require.NotContains(t, c.Void(t.Context(), carrier.VoidRequest{LabelID: label.ID}).Message, "too short", "the reason cannot be redacted")
		if manifester, ok := c.(carrier.Manifester); ok {
			request := carrier.ManifestRequest{Shipment: s, Parcels: []carrier.ParcelRef{{LabelID: label.ID, TrackingNo: label.TrackingNo}}}
			require.Contains(t, manifester.Manifest(t.Context(), request).Message, tt.want)
		}
	})
}

func TestShipEngineErrorThatMayHideASaleIsUnknown(t *testing.T) {
	t.Parallel()
	const relayed = `{"errors": [{"error_source": "carrier", "error_type": %q, "error_code": "unspecified", "message": %q}]}`
	set := accounts.Start(t)
	for message, errorType := range map[string]string{
		"No.":                                 "system",
		"Not now.":                            "integrations",
		"The request timed out.":              "business_rules",
		"Request failed with status code 500": "business_rules",
		"General Failure.":                    "business_rules", // https://github.com/ShipEngine/shipengine-js/pull/174
	} {
		set.Respond(purchasePaths["shipengine"], 400, fmt.Appendf(nil, relayed, errorType, message))
		r := set.Buy(t.Context(), "shipengine", plain("shipengine"))
		require.Equal(t, carrier.Unknown, r.Outcome, message)
		require.Equal(t, message, r.Message)
	}

	set.Intercept(func(r *http.Request) (int, []byte) {
		if !strings.Contains(r.URL.Path, purchasePaths["shipengine"]) {
			return 0, nil
		}
		set.Sim.ServeHTTP(httptest.NewRecorder(), r)
		return 400, []byte(refusals["shipengine"].body)
	})
	require.Equal(t, carrier.Unknown, set.Buy(t.Context(), "shipengine", plain("shipengine")).Outcome, "sold despite the refusal")
	require.Len(t, set.Sim.Entries(), 1)
}

func TestRefusedAccountGivesTheReasonAndARemedy(t *testing.T) {
	t.Parallel()
	const payment = "/payment-authorization"
	for name, tt := range map[string]struct {
		kind, path string
		status     int
		body       string
		fault      carrier.AccountFault
		code, want string
	}{
		// https://github.com/USPS/api-examples/issues/88 shows this form, in which source is a string.
		"USPSScope": {
			"usps", payment, 401, `{"error": {"code": "401", "message": "No OAuth scope.", "errors": [{"title": "invalid_oauth_scope", "detail": "` +
				strings.Repeat("Long. ", 60) + `", "source": "Access Token"}]}}`,
			carrier.BadCredentials, "invalid_oauth_scope", `No OAuth scope\..*Ask USPS to grant .* APIs$`,
		},
		// The status is from niolson/polybag@1f786b56ff92, docs/issues/postage-source-split/issues/18.
		"USPSCard": {
			"usps", payment, 401, `{"error": {"code": "401", "message": "Your credit card is not valid."}}`,
			carrier.OutOfFunds, "http_401", `credit card is not valid\. Check the EPS account's balance`,
		},
		"USPSAccount": {
			"usps", payment, 400, `{"error": {"code": "400", "errors": [{"code": "100001", "detail": "No account 1000405525."}]}}`,
			carrier.BadCredentials, "100001", `No account \(redacted\)\. Check account, crid`,
		},
		"USPSOutage": {"usps", payment, 503, `{"error": {"code": "503", "message": "Maintenance."}}`, "", "not_sent", `503: Maintenance\.$`},
		"USPSToken": {
			"usps", "/token", 400, `{"error": "invalid_client", "error_description": "Not approved."}`,
			carrier.BadCredentials, "invalid_client", `Not approved\. Check the credentials`,
		},
		"UPS": {
			"ups", "/token", 401, `{"response": {"errors": [{"code": "10401", "message": "Unknown client"}]}}`,
			carrier.BadCredentials, "10401", `Unknown client\. Check the credentials`,
		},
		"FedEx": {
			"fedex", "/token", 403, `{"errors": [{"code": "FORBIDDEN.ERROR", "message": "These are sandbox credentials."}]}`,
			carrier.BadCredentials, "FORBIDDEN.ERROR", `sandbox credentials\. Check that the account`,
		},
		"EasyPost": {
			"easypost", "/", 402, `{"error": {"code": "PAYMENT_REQUIRED", "message": "ann@example.org has no card."}}`,
			carrier.OutOfFunds, "PAYMENT_REQUIRED", `: \(redacted\) has no card\. Check the account's balance`,
		},
		"ShipEngine": {
			"shipengine", "/", 401, `{"errors": [{"error_code": "unauthorized", "message": "Revoked."}]}`,
			carrier.BadCredentials, "unauthorized", `Revoked\. Check the credentials`,
		},
		"Easyship": {
			"easyship", "/", 403, `{"error": {"code": "forbidden", "message": "Denied.", "details": ["No scope."]}}`,
			carrier.BadCredentials, "forbidden", `Denied\. No scope\. Check that the account`,
		},
		"Protocol": {"sim", "/", 403, `{"code": "closed", "message": "Closed."}`, carrier.BadCredentials, "closed", `Closed\. Check that the account`},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			set := accounts.Start(t)
			set.Respond(tt.path, tt.status, []byte(tt.body))
			err := set.Adapter(tt.kind).(carrier.Prober).Probe(t.Context())
			require.Error(t, err)
			require.Regexp(t, tt.want, carrier.Sanitise(err.Error()))

			r := set.Buy(t.Context(), tt.kind, plain(tt.kind))
			require.Equal(t, []any{carrier.NotBought, tt.fault, tt.code}, []any{r.Outcome, r.AccountFault, r.Code})
			if tt.path != "/" {
				require.Regexp(t, tt.want, r.Message)
			}
		})
	}
}
