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

// errorBodies holds each carrier's error, with a place for the code and the message.
var errorBodies = map[string]string{
	"usps":       `{"error": {"code": "400", "errors": [{"code": %q, "detail": %q}]}}`,
	"ups":        `{"response": {"errors": [{"code": %q, "message": %q}]}}`,
	"fedex":      `{"errors": [{"code": %q, "message": %q}]}`,
	"easypost":   `{"error": {"code": %q, "message": %q}}`,
	"shipengine": `{"errors": [{"error_source": "carrier", "error_type": "business_rules", "error_code": %q, "message": %q}]}`,
	"easyship":   `{"error": {"code": %q, "message": %q}}`,
}

func errorBody(kind, code, message string) string {
	return fmt.Sprintf(errorBodies[kind], code, message)
}

func TestCarriersOwnFailureIsTheSameUnderStatus400And500(t *testing.T) {
	t.Parallel()
	failures := map[string][]string{
		"ups": {errorBody("ups", "120001", "No.")},
		"fedex": {
			errorBody("fedex", "SYSTEM.UNEXPECTED.ERROR", "No."), errorBody("fedex", "INTERNAL.SERVER.ERROR", "No."),
			`{"errors": [{"code": "PACKAGE.WEIGHT.INVALID", "message": "No."}, {"code": "SHIPMENT.REQUEST.TIMEOUT", "message": "No."}]}`,
		},
		"easypost": {errorBody("easypost", "INTERNAL_SERVER_ERROR", "No."), errorBody("easypost", "SHIPMENT.POSTAGE.TIMED_OUT", "No.")},
		"shipengine": {
			errorBody("shipengine", "timeout", "No."), errorBody("shipengine", "unknown", "No."),
			errorBody("shipengine", "meter_failure", "No."), errorBody("shipengine", "insurance_failure", "No."),
			`{"errors": [{"error_code": "invalid_address", "message": "No."}, {"error_type": "system", "error_code": "unspecified", "message": "No."}]}`,
		},
		"easyship": {errorBody("easyship", "api_error", "No."), errorBody("easyship", "internal_server_error", "No.")},
	}
	refusalCodes := map[string]string{
		"usps": "160900", "ups": "120200", "fedex": "PACKAGE.WEIGHT.INVALID", "easypost": "PARAMETER.INVALID",
		"shipengine": "unspecified", "easyship": "invalid_request",
	}
	for kind, code := range refusalCodes {
		t.Run(kind, func(t *testing.T) {
			t.Parallel()
			set, bodies := accounts.Start(t), failures[kind]
			// The first message is from https://github.com/ShipEngine/shipengine-js/pull/174.
			for _, message := range []string{"Unable to create FedEx shipment. General Failure.", "Something went wrong.", "Please try again later."} {
				bodies = append(bodies, errorBody(kind, code, message), errorBody(kind, "unlisted", message))
			}
			buy := func(status int, body string) carrier.Result {
				set.Respond(purchasePaths[kind], status, []byte(body))
				return set.Buy(t.Context(), kind, plain(kind))
			}
			for _, body := range bodies {
				want := buy(http.StatusInternalServerError, body)
				require.Equal(t, carrier.Unknown, want.Outcome, body)
				require.Nil(t, want.Unreadable, body)
				require.Equal(t, want, buy(http.StatusBadRequest, body), body)
				require.NotNil(t, buy(http.StatusOK, body).Unreadable, "a success status may hide a sale: %s", body)
			}
		})
	}
}

func TestErrorThatReportsNoFailureIsUnreadable(t *testing.T) {
	t.Parallel()
	set := accounts.Start(t)
	for kind := range errorBodies {
		s := plain(kind)
		s.ShipTo.Company = "Temporary Staffing"
		for _, message := range []string{"No.", "No label for Temporary Staffing."} {
			set.Intercept(func(r *http.Request) (int, []byte) {
				if r.Method != http.MethodPost || !strings.Contains(r.URL.Path, purchasePaths[kind]) {
					return 0, nil
				}
				return http.StatusConflict, []byte(errorBody(kind, "unlisted", message))
			})
			require.NotNil(t, set.Buy(t.Context(), kind, s).Unreadable, "%s: %s", kind, message)
		}
	}
}

// USPS's specification once stated 201 for a domestic label (https://github.com/USPS/api-examples/issues/24).
func TestLabelIsAcceptedUnderAnySuccessStatus(t *testing.T) {
	t.Parallel()
	eachKind(t, func(t *testing.T, set *accounts.Set, kind string) {
		// Every step of the purchase gets the simulator's body under another status.
		buy := func(status int, s carrier.Shipment) carrier.Result {
			set.Intercept(func(r *http.Request) (int, []byte) {
				if r.Method != http.MethodPost || strings.HasSuffix(r.URL.Path, "/token") {
					return 0, nil
				}
				response := httptest.NewRecorder()
				set.Sim.ServeHTTP(response, r)
				require.Equal(t, 2, response.Code/100, response.Body)
				return status, response.Body.Bytes()
			})
			return set.Buy(t.Context(), kind, s)
		}
		shipments := []carrier.Shipment{plain(kind)}
		if kind == "easypost" { // Several pieces have their own routes.
			shipments = append(shipments, plain(kind).WithPieces([]carrier.Piece{{WeightG: 3000}, {WeightG: 4000}}))
		}
		for _, s := range shipments {
			for _, status := range []int{201, 200, 202, 203, 207, 299} {
				require.NotEmpty(t, bought(t, buy(status, s)).TrackingNo, status)
			}
			for _, status := range []int{300, 400, 500} {
				require.NotEqual(t, carrier.Bought, buy(status, s).Outcome, status)
			}
		}
	})
}
