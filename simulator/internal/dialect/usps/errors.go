package usps

import (
	"cmp"
	"net/http"
	"strconv"

	"waybill/simulator/internal/core"
	"waybill/simulator/internal/wire"
)

var failures = core.Failures{
	// The code and its fields are from the error inventory in https://github.com/USPS/api-examples.
	core.Undeliverable: refusal(http.StatusBadRequest, "160308", "toAddress", "Address Not Found."),
	// USPS's gateway refuses a request that breaks the schema with a message and no code.
	// Source: niolson/polybag, tests/Unit/Services/Carriers/UspsAdapterTest.php.
	core.Refused: func(w http.ResponseWriter, _ *http.Request) {
		wire.Reply(w, http.StatusBadRequest, errorResponse{"/labels/v3", apiError{Code: "400", Message: "OASValidation OpenAPI-Spec-Validation-Labels " +
			"with resource oas://labels-v3.yaml: failed with reason: [ERROR - [Path '/toAddress/phone'] " + core.RefusedMessage + "]"}})
	},
	// The Labels API's specification declares this status.
	core.Outage: refusal(http.StatusServiceUnavailable, "", "", core.OutageMessage),

	core.OutOfFunds:     refusal(http.StatusBadRequest, "100007", "", core.OutOfFundsMessage),
	core.AccountRefused: refusal(http.StatusBadRequest, "160302", "", core.AccountRefusedMessage),
	core.RateLimited:    refusal(http.StatusTooManyRequests, "", "", "Too many requests."),
	core.TimedOut:       refusal(http.StatusServiceUnavailable, "", "", "The service is unavailable."),
	core.KeyMismatch:    refusal(http.StatusBadRequest, "", keyHeader, "The key was used with another request."),
	core.Internal:       refusal(http.StatusInternalServerError, "", "", "Something went wrong."),
}

type errorResponse struct {
	APIVersion string   `json:"apiVersion"`
	Error      apiError `json:"error"`
}

type apiError struct {
	Code    string        `json:"code"`
	Message string        `json:"message"`
	Errors  []errorDetail `json:"errors"`
}

type errorDetail struct {
	Status string      `json:"status"`
	Code   string      `json:"code"`
	Title  string      `json:"title"`
	Detail string      `json:"detail"`
	Source errorSource `json:"source"`
}

type errorSource struct {
	Parameter string `json:"parameter"`
	Example   string `json:"example,omitzero"`
}

func refusal(status int, code, parameter, detail string) http.HandlerFunc {
	return func(w http.ResponseWriter, _ *http.Request) { refuse(w, status, code, parameter, detail) }
}

// refuse writes an error. USPS documents few of its codes, so an empty code is sent as zeros.
func refuse(w http.ResponseWriter, status int, code, parameter, detail string) {
	code = cmp.Or(code, "0000000")
	title, number := http.StatusText(status), strconv.Itoa(status)
	wire.Reply(w, status, errorResponse{"/labels/v3", apiError{
		Code:    number,
		Message: title,
		Errors:  []errorDetail{{Status: number, Code: code, Title: title, Detail: detail, Source: errorSource{Parameter: parameter}}},
	}})
}
