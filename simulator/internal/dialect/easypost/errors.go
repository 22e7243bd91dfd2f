package easypost

import (
	"net/http"
	"slices"

	"waybill/simulator/internal/core"
	"waybill/simulator/internal/wire"
)

var failures = core.Failures{
	// https://docs.easypost.com/docs/errors
	core.Undeliverable: refusal(http.StatusUnprocessableEntity, "ADDRESS.VERIFY.FAILURE", "The address could not be verified.",
		fieldError{Field: "address", Message: "is not served by the carrier"}),
	// https://github.com/EasyPost/easypost-csharp/issues/80
	core.Refused: refusal(http.StatusBadRequest, "SHIPMENT.POSTAGE.FAILURE", core.RefusedMessage),
	// https://www.easypost.com/what-happens-when-a-carrier-fails-upstream-from-the-API gives the status. The code is assumed.
	core.Outage:  refusal(http.StatusBadRequest, "SHIPMENT.POSTAGE.FAILURE", core.OutageMessage),
	core.Unrated: refusal(http.StatusBadRequest, "SHIPMENT.POSTAGE.FAILURE", core.UnratedMessage),

	core.OutOfFunds:     refusal(http.StatusPaymentRequired, "PAYMENT_REQUIRED", core.OutOfFundsMessage),
	core.AccountRefused: refusal(http.StatusForbidden, "APIKEY.INACTIVE", core.AccountRefusedMessage),
	core.RateLimited:    refusal(http.StatusTooManyRequests, "RATE_LIMITED", "Too many requests."),
	core.AlreadySold:    refusal(http.StatusUnprocessableEntity, "SHIPMENT.POSTAGE.EXISTS", "Postage already exists for this shipment."),
	core.Internal:       refusal(http.StatusInternalServerError, "INTERNAL_SERVER_ERROR", "Something went wrong."),
	// The status suggests a rejection, but the outcome is unknown.
	core.TimedOut: refusal(http.StatusUnprocessableEntity, "SHIPMENT.POSTAGE.TIMED_OUT", "The carrier did not answer in time."),
}

// injectOutage returns the rates unchanged, unless rating fails. Each carrier then has a message instead of its rates.
// Sources: the page on upstream failures above, and https://docs.easypost.com/docs/shipments/messages.
func (s *server) injectOutage(to address, rates []shipmentRate) (_ []shipmentRate, messages []wire.Object) {
	failure, fails := s.RatingFailure(wire.Encode(to))
	if !fails {
		return rates, nil
	}
	message := core.UnratedMessage
	if failure == core.Outage {
		message = core.OutageMessage
	}
	for _, r := range slices.CompactFunc(rates, func(a, b shipmentRate) bool { return a.Carrier == b.Carrier }) {
		messages = append(messages, wire.Object{
			"carrier": r.Carrier, "carrier_account_id": r.CarrierAccountID, "type": "rate_error", "message": message,
		})
	}
	return nil, messages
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

func refusal(status int, code, message string, fields ...fieldError) http.HandlerFunc {
	return func(w http.ResponseWriter, _ *http.Request) { refuse(w, status, code, message, fields...) }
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
