package easypost

import (
	"net/http"

	"waybill/carrier/sim/simserver/internal/core"
	"waybill/carrier/sim/simserver/internal/wire"
)

var failures = core.Failures{
	core.Undeliverable:  refusal(http.StatusUnprocessableEntity, "ADDRESS.VERIFY.FAILURE", "The carrier delivers nothing to this address."),
	core.Refused:        refusal(http.StatusBadRequest, "SHIPMENT.POSTAGE.FAILURE", core.RefusedMessage),
	core.OutOfFunds:     refusal(http.StatusPaymentRequired, "PAYMENT_REQUIRED", core.OutOfFundsMessage),
	core.AccountRefused: refusal(http.StatusForbidden, "APIKEY.INACTIVE", core.AccountRefusedMessage),
	core.RateLimited:    refusal(http.StatusTooManyRequests, "RATE_LIMITED", "Too many requests."),
	core.AlreadySold:    refusal(http.StatusUnprocessableEntity, "SHIPMENT.POSTAGE.EXISTS", "Postage already exists for this shipment."),
	core.Internal:       refusal(http.StatusInternalServerError, "INTERNAL_SERVER_ERROR", "Something went wrong."),
	// The status suggests a rejection, but the outcome is unknown.
	core.TimedOut: refusal(http.StatusUnprocessableEntity, "SHIPMENT.POSTAGE.TIMED_OUT", "The carrier did not answer in time."),
}

type apiError struct {
	Code    string       `json:"code"`
	Message string       `json:"message"`
	Errors  []fieldError `json:"errors"`
}

type fieldError struct {
	Field      string  `json:"field"`
	Message    string  `json:"message"`
	Suggestion *string `json:"suggestion"`
}

func refusal(status int, code, message string) http.HandlerFunc {
	return func(w http.ResponseWriter, _ *http.Request) { refuse(w, status, code, message) }
}

func refuse(w http.ResponseWriter, status int, code, message string, fields ...fieldError) {
	wire.Reply(w, status, wire.Object{"error": apiError{Code: code, Message: message, Errors: fields}})
}

func refuseInvalid(w http.ResponseWriter, field, message string) {
	refuse(w, http.StatusUnprocessableEntity, "PARAMETER.INVALID", "Invalid parameters.",
		fieldError{Field: field, Message: message})
}

func notFound(w http.ResponseWriter, _ *http.Request) {
	refuse(w, http.StatusNotFound, "NOT_FOUND", "The requested resource could not be found.")
}
