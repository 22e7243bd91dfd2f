package shipengine

import (
	"cmp"
	"net/http"

	"waybill/simulator/internal/core"
	"waybill/simulator/internal/wire"
)

const relayed = "A shipping carrier error occurred: "

var failures = core.Failures{
	// A carrier's refusal has no code of its own: https://github.com/ShipEngine/shipengine-dotnet/issues/71
	core.Undeliverable: refusal(http.StatusBadRequest, "carrier", "business_rules", "unspecified", relayed+"No delivery to this address."),
	core.Refused:       refusal(http.StatusBadRequest, "carrier", "business_rules", "unspecified", relayed+core.RefusedMessage),
	// ShipEngine's guide to errors gives 5xx for a carrier's failure. https://www.shipengine.com/docs/errors/codes/ explains the fields.
	core.Outage: refusal(http.StatusInternalServerError, "carrier", "system", "unspecified", relayed+core.OutageMessage),
	// The specification lists this code. That an outage can cause it is assumed.
	core.Unrated: refusal(http.StatusBadRequest, name, "business_rules", "no_rates_returned", core.UnratedMessage),

	core.OutOfFunds:     refusal(http.StatusBadRequest, name, "business_rules", "insufficient_funds", core.OutOfFundsMessage),
	core.AccountRefused: refusal(http.StatusBadRequest, name, "business_rules", "subscription_inactive", core.AccountRefusedMessage),
	core.RateLimited:    refusal(http.StatusTooManyRequests, name, "system", "rate_limit_exceeded", "Too many requests."),
	core.TimedOut:       refusal(http.StatusGatewayTimeout, "carrier", "system", "unspecified", "The carrier did not answer in time."),
	core.Internal:       refusal(http.StatusInternalServerError, name, "system", "unspecified", "Something went wrong."),
}

// A quote lists a carrier's error in place of its rates: https://github.com/ShipEngine/shipengine-dotnet/issues/71
var ratingFailures = core.Failures{core.Outage: withoutRates(core.OutageMessage), core.Unrated: withoutRates(core.UnratedMessage)}

func withoutRates(message string) http.HandlerFunc {
	return func(w http.ResponseWriter, _ *http.Request) {
		failure := apiError{Source: "carrier", Type: "business_rules", Code: "unspecified", Message: relayed + message}
		wire.Reply(w, http.StatusOK, wire.Object{"rate_response": wire.Object{"rates": []wire.Object{}, "errors": []apiError{failure}}})
	}
}

var (
	unauthorized = refusal(http.StatusUnauthorized, name, "security", "unauthorized", "The API key is invalid.")
	notFound     = refusal(http.StatusNotFound, name, "validation", "not_found", "There is no such resource.")
)

const requestID = "00000000-0000-4000-8000-000000000000"

type errorResponse struct {
	RequestID string     `json:"request_id"`
	Errors    []apiError `json:"errors"`
}

type apiError struct {
	Source  string `json:"error_source"`
	Type    string `json:"error_type"`
	Code    string `json:"error_code"`
	Message string `json:"message"`
	Field   string `json:"field_name,omitzero"`
}

func refusal(status int, source, kind, code, message string) http.HandlerFunc {
	return func(w http.ResponseWriter, _ *http.Request) {
		refuse(w, status, apiError{Source: source, Type: kind, Code: code, Message: message})
	}
}

func refuse(w http.ResponseWriter, status int, e apiError) {
	e.Source = cmp.Or(e.Source, name)
	wire.Reply(w, status, errorResponse{RequestID: requestID, Errors: []apiError{e}})
}

func refuseInvalid(w http.ResponseWriter, field, message string) {
	refuse(w, http.StatusBadRequest, apiError{
		Type: "validation", Code: "invalid_field_value", Message: message, Field: field,
	})
}
