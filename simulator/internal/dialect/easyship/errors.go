package easyship

import (
	"net/http"

	"waybill/simulator/internal/core"
	"waybill/simulator/internal/wire"
)

var failures = core.Failures{
	core.OutOfFunds:     refusal(http.StatusPaymentRequired, "payment_required", core.OutOfFundsMessage),
	core.AccountRefused: refusal(http.StatusForbidden, "forbidden", core.AccountRefusedMessage),
	core.TimedOut:       refusal(http.StatusGatewayTimeout, "internal_server_error", "The courier did not answer in time."),
	core.Internal:       refusal(http.StatusInternalServerError, "internal_server_error", "Something went wrong."),
	// Easyship's API reference relays a courier's failure in this form for another route. It is assumed for purchases.
	core.Outage: func(w http.ResponseWriter, _ *http.Request) {
		refuse(w, http.StatusInternalServerError, "internal_server_error", "Something went wrong.", core.OutageMessage)
	},
	// Public clients, such as shipzil, record this response for a quote without rates. It is assumed for purchases and outages.
	core.Unrated: func(w http.ResponseWriter, _ *http.Request) {
		refuseInvalid(w, "No shipping solutions available based on the information provided")
	},
	core.Undeliverable: func(w http.ResponseWriter, _ *http.Request) {
		refuseInvalid(w, "The destination address is not served by the courier.")
	},
	// The form of meta is recorded in karrioapi/community@5522868b1375, plugins/easyship/tests/easyship/test_shipment.py.
	core.Refused: func(w http.ResponseWriter, _ *http.Request) {
		wire.Reply(w, http.StatusAccepted, wire.Object{
			"shipment": wire.Object{"easyship_shipment_id": wire.NewID("ESUS"), "label_state": "not_created", "label_paid_at": nil, "courier": nil},
			"meta":     wire.Object{"status": "partial_success", "errors": []string{core.RefusedMessage}},
		})
	},
	core.RateLimited: func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("X-Ratelimit-Limit", "1")
		w.Header().Set("X-Ratelimit-Remaining", "0")
		refuse(w, http.StatusTooManyRequests, "too_many_requests", "Rate Limit Exceeded.")
	},
}

type apiError struct {
	Code      string   `json:"code"`
	Details   []string `json:"details"`
	Message   string   `json:"message"`
	RequestID string   `json:"request_id"`
	Type      string   `json:"type"`
}

func refusal(status int, code, message string) http.HandlerFunc {
	return func(w http.ResponseWriter, _ *http.Request) { refuse(w, status, code, message) }
}

func refuse(w http.ResponseWriter, status int, code, message string, details ...string) {
	kind := "invalid_request_error"
	if status >= http.StatusInternalServerError {
		kind = "api_error"
	}
	wire.Reply(w, status, wire.Object{"error": apiError{
		Code: code, Details: details, Message: message, RequestID: wire.NewID(""), Type: kind,
	}})
}

func refuseInvalid(w http.ResponseWriter, detail string) {
	refuse(w, http.StatusUnprocessableEntity, "invalid_content", "The request body content is not valid.", detail)
}

func notFound(w http.ResponseWriter, _ *http.Request) {
	refuse(w, http.StatusNotFound, "resource_not_found", "The resource was not found.")
}
