package fedex

import (
	"net/http"

	"waybill/simulator/internal/core"
	"waybill/simulator/internal/wire"
)

var failures = core.Failures{
	core.Undeliverable: refusal(http.StatusBadRequest, "SHIP.RECIPIENT.POSTALCITY.MISMATCH", "Recipient Postal-City Mismatch."),
	core.Refused: func(w http.ResponseWriter, r *http.Request) {
		refuseField(w, r, http.StatusUnprocessableEntity, "requestedShipment.recipients[0].contact.phoneNumber", core.RefusedMessage)
	},
	// The status and code are those of the example in the Ship API's specification.
	core.Outage: refusal(http.StatusServiceUnavailable, "SERVICE.UNAVAILABLE.ERROR", core.OutageMessage),

	core.OutOfFunds:     refusal(http.StatusBadRequest, "SHIPMENT.CREDITCARD.EXPIRED", core.OutOfFundsMessage),
	core.AccountRefused: refusal(http.StatusBadRequest, "ACCOUNTNUMBER.REGISTRATION.REQUIRED", core.AccountRefusedMessage),
	core.RateLimited:    refusal(http.StatusTooManyRequests, "TOO.MANY.REQUESTS.ERROR", "Too many requests."),
	core.TimedOut:       refusal(http.StatusServiceUnavailable, "SERVICE.UNAVAILABLE.ERROR", "The service is currently unavailable."),
	core.Internal:       refusal(http.StatusInternalServerError, "INTERNAL.SERVER.ERROR", "An unexpected error was encountered."),
}

var (
	unauthorized = refusal(http.StatusUnauthorized, "NOT.AUTHORIZED.ERROR", "Access token expired.")
	forbidden    = refusal(http.StatusForbidden, "FORBIDDEN.ERROR", "We could not authorize your credentials.")
)

type apiError struct {
	Code          string      `json:"code"`
	ParameterList []parameter `json:"parameterList"`
	Message       string      `json:"message"`
}

type parameter struct {
	Key   string `json:"key"`
	Value string `json:"value"`
}

func refusal(status int, code, message string) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) { refuse(w, r, status, code, message) }
}

func refuse(w http.ResponseWriter, r *http.Request, status int, code, message string, parameters ...parameter) {
	wire.Reply(w, status, envelope{
		TransactionID:         wire.NewID(""),
		CustomerTransactionID: r.Header.Get(transactionHeader),
		Errors:                []apiError{{Code: code, ParameterList: parameters, Message: message}},
	})
}

func refuseInvalid(w http.ResponseWriter, r *http.Request, field, message string) {
	refuseField(w, r, http.StatusBadRequest, field, message)
}

// refuseField gives the field and the reason only in parameterList.
// Source: niolson/polybag@d919ed60c9fd, docs/issues/archive/fedex-error-detail.
func refuseField(w http.ResponseWriter, r *http.Request, status int, field, message string) {
	refuse(w, r, status, "INVALID.INPUT.EXCEPTION", "Validation failed for object='shipShipmentInputVO'. Error count: 1",
		parameter{Key: "Pattern.shipShipmentInputVO." + field, Value: message})
}
